package dev.freno.server.events;

import java.time.Duration;
import java.util.Locale;

/** Formats durations for people, in the node and in the commands. */
public final class DurationText {
    private DurationText() {}

    /** Formats a duration for a report, such as "12 s", "20 min", "3 h 05 min" or "24 h". */
    public static String formatDuration(long millis) {
        if (millis < 60_000) {
            return Math.max(0, millis / 1_000) + " s";
        }
        long minutes = Math.round(millis / 60e3);
        if (minutes < 90) {
            return minutes + " min";
        }
        long rest = minutes % 60;
        return minutes / 60 + " h" + (rest == 0 ? "" : (rest < 10 ? " 0" : " ") + rest + " min");
    }

    /** Like {@link #formatDuration}, for sentences such as "was held for …", in which "0 s" would be false. */
    public static String formatNonZero(long millis) {
        return millis < 1_000 ? "less than 1 s" : formatDuration(millis);
    }

    /**
     * Formats a duration for an event or a diagnosis as one number and one unit, such as "40 ms", "75.2 s" or "3 h". Programs
     * may match these texts in logs and webhooks.
     */
    public static String formatInOneUnit(Duration time) {
        long millis = time.toMillis();
        if (millis < 1_000) {
            return millis + " ms";
        }
        if (millis < 120_000) {
            return String.format(Locale.ROOT, "%.1f s", millis / 1e3);
        }
        return time.toMinutes() < 120 ? time.toMinutes() + " min" : time.toHours() + " h";
    }
}
