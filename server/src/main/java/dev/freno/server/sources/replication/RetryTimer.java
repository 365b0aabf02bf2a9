package dev.freno.server.sources.replication;

import java.time.Duration;

/** Doubles the pause between failed logins, so that a server's error log is not flooded. Not thread-safe. */
final class RetryTimer {
    private static final long FIRST_PAUSE_NANOS = Duration.ofMillis(500).toNanos();
    private static final long LONGEST_PAUSE_NANOS = Duration.ofSeconds(8).toNanos();

    private long pauseNanos;
    private long failedNanos;

    boolean isDue(long nowNanos) {
        return pauseNanos == 0 || nowNanos - failedNanos >= pauseNanos;
    }

    void postpone(long nowNanos) {
        failedNanos = nowNanos;
        pauseNanos = Math.clamp(2 * pauseNanos, FIRST_PAUSE_NANOS, LONGEST_PAUSE_NANOS);
    }

    void reset() {
        pauseNanos = 0;
    }
}
