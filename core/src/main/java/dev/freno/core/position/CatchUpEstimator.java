package dev.freno.core.position;

import dev.freno.core.backlog.ApplySpeed;
import org.jspecify.annotations.Nullable;

/**
 * Computes a standby's metric {@code unreplayed}: the bytes that it lacks, divided by its {@link ApplySpeed}. Unlike
 * the backlog that paces jobs, this one needs only the LSNs of ordinary probes, and so has a value while no job asks.
 *
 * <p>Not thread-safe: use it from one thread, or under the owner's lock.
 */
public final class CatchUpEstimator {
    /**
     * A replica whose backlog is smaller than this number of bytes counts as caught up. Its apply rate is then unknown,
     * because it may have been idle.
     */
    static final double CAUGHT_UP_BYTES = 1e6;

    /** The speed is measured over up to this many seconds. */
    private static final double SPEED_SPAN = 0.5;

    private static final double NANOS = 1e9;

    private ApplySpeed speed = new ApplySpeed();
    /** The replica's position at its previous probe; null if it had caught up. */
    private @Nullable ReplicationPosition previous;

    private long previousNanos;
    private double behindFor;

    /**
     * Records the position that a replica has applied, and returns the estimated seconds until it has caught up.
     * Returns 0 while the apply rate is unknown.
     *
     * @param missingBytes the replica's backlog at that time
     * @param atNanos the time of the probe, later than in the previous call
     */
    public double estimateCatchUpSeconds(ReplicationPosition applied, double missingBytes, long atNanos) {
        double appliedBytes = previous == null ? Double.NaN : previous.missingBytes(applied);
        double elapsed = (atNanos - previousNanos) / NANOS;
        previous = missingBytes < CAUGHT_UP_BYTES ? null : applied;
        previousNanos = atNanos;
        if (previous == null || Double.isNaN(appliedBytes) || elapsed <= 0) {
            speed = new ApplySpeed();
            behindFor = 0;
            return 0;
        }
        behindFor = Math.min(behindFor + elapsed, SPEED_SPAN);
        speed.recordStep(appliedBytes, elapsed, behindFor, true, true, atNanos / NANOS);
        // The added speed avoids a division by zero if the replica is stalled; the estimate then grows with the stall.
        return missingBytes / (speed.bytesPerSecond(atNanos / NANOS) + CAUGHT_UP_BYTES / behindFor);
    }
}
