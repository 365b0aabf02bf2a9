package dev.freno.core.position;

import java.util.ArrayList;
import java.util.List;

/**
 * Estimates how long a replica will need to apply its backlog, from its recent apply rate. Lag describes past writes,
 * while this estimate predicts the lag of a write made now: a replica that has just slowed down may lag by 0.2 s, but
 * need 2 s to catch up.
 *
 * <p>Not thread-safe: use it from one thread, or under the owner's lock.
 */
public final class CatchUpEstimator {
    /**
     * A replica whose backlog is smaller than this number of bytes counts as caught up. Its apply rate is then unknown,
     * because it may have been idle.
     */
    static final double CAUGHT_UP_BYTES = 1e6;

    private static final long RATE_WINDOW_NANOS = 500_000_000;
    private static final double NANOS = 1e9;

    /** The replica's positions in about the last 500 ms. Cleared whenever the replica has caught up. */
    private final List<Sample> samples = new ArrayList<>();

    private record Sample(ReplicationPosition applied, long atNanos) {}

    /**
     * Records the position that a replica has applied, and returns the estimated seconds until it has caught up.
     * Returns 0 while the apply rate is unknown.
     *
     * @param missingBytes the replica's backlog at that time
     * @param atNanos the time of the probe, later than in the previous call
     */
    public double estimateCatchUpSeconds(ReplicationPosition applied, double missingBytes, long atNanos) {
        double appliedBytes = samples.isEmpty() ? 0 : samples.getFirst().applied.missingBytes(applied);
        if (missingBytes < CAUGHT_UP_BYTES || Double.isNaN(appliedBytes)) {
            samples.clear();
            return 0;
        }
        samples.add(new Sample(applied, atNanos));
        // Catch-up time = backlog / apply rate. Adding CAUGHT_UP_BYTES avoids a division by zero if the replica is
        // stalled; the estimate then grows with the length of the stall.
        double seconds =
                missingBytes * ((atNanos - samples.getFirst().atNanos) / NANOS) / (appliedBytes + CAUGHT_UP_BYTES);
        while (samples.size() > 1 && atNanos - samples.get(1).atNanos >= RATE_WINDOW_NANOS) {
            samples.removeFirst();
        }
        return seconds;
    }
}
