package dev.freno.client;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks how long an app has waited for a store during the last hour, by minute and by cause. All timestamps come from
 * {@link System#nanoTime()}. Thread-safe.
 */
final class WaitStatistics {
    private static final long MINUTE_NANOS = Duration.ofMinutes(1).toNanos();
    private static final int MINUTES = 60;

    /** The fraction of an hour that an app must have spent waiting before a summary is logged. */
    private static final double MIN_LOGGED_SHARE = 0.1;

    private final long beganNanos;
    private final Deque<MinuteBucket> minutes = new ArrayDeque<>();
    private long loggedNanos;

    /** The time that an app spent waiting during one minute, by cause (a host or a rule). */
    private record MinuteBucket(long number, Map<String, Long> nanosByCause) {}

    WaitStatistics(long nowNanos) {
        beganNanos = nowNanos;
        loggedNanos = nowNanos;
    }

    /**
     * Records a finished wait for permission to write.
     *
     * @param cause the cause of the wait, such as a lagging host, or empty if unknown
     */
    synchronized void recordWait(long fromNanos, long toNanos, String cause) {
        long from = Math.max(fromNanos - beganNanos, toNanos - beganNanos - MINUTES * MINUTE_NANOS);
        long to = toNanos - beganNanos;
        while (from < to) {
            long number = Math.floorDiv(from, MINUTE_NANOS);
            long end = Math.min(to, (number + 1) * MINUTE_NANOS);
            if (minutes.isEmpty() || minutes.getLast().number < number) {
                minutes.add(new MinuteBucket(number, new HashMap<>()));
            }
            minutes.getLast().nanosByCause.merge(cause, end - from, Long::sum);
            from = end;
        }
        dropExpiredMinutes(to);
    }

    private void dropExpiredMinutes(long at) {
        while (!minutes.isEmpty() && minutes.getFirst().number <= Math.floorDiv(at, MINUTE_NANOS) - MINUTES) {
            minutes.removeFirst();
        }
    }

    /** Summarizes the waits for a log message, such as "for 62 % of the last hour, mostly by replica-2:3306". */
    synchronized String summarize(long nowNanos) {
        dropExpiredMinutes(nowNanos - beganNanos);
        Map<String, Long> causes = new HashMap<>();
        minutes.forEach(minute -> minute.nanosByCause.forEach((cause, nanos) -> causes.merge(cause, nanos, Long::sum)));
        String mainCause = causes.entrySet().stream()
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .orElse("");
        long observed = windowLengthNanos(nowNanos);
        String time = observed < MINUTES * MINUTE_NANOS ? Math.max(1, observed / MINUTE_NANOS) + " min" : "hour";
        return "for " + Math.round(100 * waitingFraction(nowNanos)) + " % of the last " + time
                + (mainCause.isEmpty() ? "" : ", " + (causes.size() > 1 ? "mostly " : "") + "by " + mainCause);
    }

    /** Returns true at most once per hour, if the app has spent at least a tenth of the last hour waiting. */
    synchronized boolean isSummaryDue(long nowNanos) {
        if (nowNanos - loggedNanos < MINUTES * MINUTE_NANOS || waitingFraction(nowNanos) < MIN_LOGGED_SHARE) {
            return false;
        }
        loggedNanos = nowNanos;
        return true;
    }

    private double waitingFraction(long nowNanos) {
        dropExpiredMinutes(nowNanos - beganNanos);
        long held = minutes.stream()
                .flatMap(minute -> minute.nanosByCause.values().stream())
                .mapToLong(Long::longValue)
                .sum();
        return Math.min(1, (double) held / Math.max(1, windowLengthNanos(nowNanos)));
    }

    private long windowLengthNanos(long nowNanos) {
        return Math.min(nowNanos - beganNanos, MINUTES * MINUTE_NANOS);
    }
}
