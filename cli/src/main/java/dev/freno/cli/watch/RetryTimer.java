package dev.freno.cli.watch;

import java.time.Duration;

/** Doubles the pause between failed logins, so that a server's error log is not flooded. Not thread-safe. */
final class RetryTimer {
    private static final long FIRST_PAUSE_NANOS = Duration.ofMillis(500).toNanos();
    private static final long LONGEST_PAUSE_NANOS = Duration.ofSeconds(8).toNanos();

    private long pauseNanos;
    private long failedNanos;

    boolean isDue() {
        return pauseNanos == 0 || System.nanoTime() - failedNanos >= pauseNanos;
    }

    void postpone() {
        failedNanos = System.nanoTime();
        pauseNanos = Math.clamp(2 * pauseNanos, FIRST_PAUSE_NANOS, LONGEST_PAUSE_NANOS);
    }

    void reset() {
        pauseNanos = 0;
    }
}
