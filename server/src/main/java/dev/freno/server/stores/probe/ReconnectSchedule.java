package dev.freno.server.stores.probe;

import dev.freno.server.net.Backoff;
import dev.freno.server.net.ReconnectPolicy;
import java.util.EnumMap;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * Computes when a probe loop connects again, with jitter, and with a {@link Backoff} for each {@link ReconnectPolicy}. The
 * pause counts from the start of the failed attempt, so an attempt that timed out is followed by the next one almost at
 * once. Not thread-safe.
 */
final class ReconnectSchedule {
    private static final long SHORTEST_PAUSE_NANOS =
            ReconnectPolicy.SOON.pauses().first().toNanos();

    private final RandomGenerator random;
    private final Map<ReconnectPolicy, Backoff> backoffs = new EnumMap<>(ReconnectPolicy.class);

    ReconnectSchedule(RandomGenerator random) {
        this.random = random;
    }

    /** Returns the instant of the next connection attempt, given the start and the end of the failed one. */
    long nextRetryNanos(ReconnectPolicy retry, long beganNanos, long nowNanos) {
        Backoff backoff = backoffs.computeIfAbsent(retry, _ -> new Backoff());
        backoff.recordFailure(beganNanos, retry.pauses());
        return Math.max(beganNanos + withJitter(backoff.pauseNanos()), nowNanos + withJitter(SHORTEST_PAUSE_NANOS));
    }

    void reset() {
        backoffs.clear();
    }

    private long withJitter(long nanos) {
        return nanos / 2 + random.nextLong(nanos / 2 + 1);
    }
}
