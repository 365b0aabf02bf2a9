package dev.freno.cli.request;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Decides when a job reports that it gets no turn. A short wait for a turn is normal, but a job with low priority can
 * stand still for hours. A job reports that once. Not thread-safe.
 */
public final class NoTurnWarning {
    public static final Duration DELAY = Duration.ofSeconds(30);

    private OptionalLong waitingSinceNanos = OptionalLong.empty();
    private boolean isReported;

    public static String formatLine(String app, String store) {
        return "freno: " + app + " has had no turn on " + store + " for " + DELAY.toSeconds() + " seconds";
    }

    public void recordPermission() {
        waitingSinceNanos = OptionalLong.empty();
    }

    /** Records a request that ended with {@code NO_TURN}, and returns whether the job should print the warning now. */
    public boolean recordNoTurn(long sentNanos, long answeredNanos) {
        long sinceNanos = waitingSinceNanos.orElse(sentNanos);
        waitingSinceNanos = OptionalLong.of(sinceNanos);
        boolean isDue = !isReported && answeredNanos - sinceNanos >= DELAY.toNanos();
        isReported |= isDue;
        return isDue;
    }
}
