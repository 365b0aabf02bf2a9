package dev.freno.server.group.mysql;

import java.time.Duration;

/**
 * Chooses how long the leader waits for the response to a lease renewal. On a fast backend, a response that is a second
 * late was probably lost, and a retry on a new connection saves the lease. On a backend whose commits take a second, the
 * same timeout would abort every renewal. So the timeout is three times the duration of the slowest recent write.
 *
 * <p>Not thread-safe.
 */
final class RenewalTimeout {
    private static final Duration SHORTEST = Duration.ofSeconds(1);
    private static final int MARGIN = 3;

    /** The effect of a slow write is halved after 35 further writes. */
    private static final double DECAY = 0.98;

    private long slowestWriteNanos;

    /** Records the duration of a write to the lease row, whether the write succeeded or timed out. */
    void recordWrite(long nanos) {
        long limitedNanos = Math.min(nanos, LeaseTable.TIMEOUT.toNanos());
        slowestWriteNanos = Math.max(limitedNanos, (long) (DECAY * slowestWriteNanos));
    }

    Duration current() {
        return Duration.ofNanos(
                Math.clamp(MARGIN * slowestWriteNanos, SHORTEST.toNanos(), LeaseTable.TIMEOUT.toNanos()));
    }
}
