package dev.freno.core.reading;

import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.InstanceKey;
import org.jspecify.annotations.Nullable;

/**
 * How fast the lag of one host is growing, measured from the lowest recent reading to the latest reading. The window is
 * about as long as the threshold, and consists of two halves.
 *
 * <p>Small lags and small rises are ignored as noise. So is growth with an infrequent heartbeat, where the lag rises
 * between any two heartbeats. All these limits are fractions of the threshold.
 *
 * <p>Immutable. Each host has its own trend, because the maximum over all hosts jumps from one host to another.
 *
 * @param growth seconds of lag gained per second, from 0 to 1; also 0 if the growth is unknown
 * @param load the latest reading divided by the threshold, plus the growth. Above 1, the lag would exceed the threshold
 *     even if writes stopped now
 * @param lowest the lowest reading in the current half of the window
 * @param lowestBefore the lowest reading in the previous half of the window
 * @param sinceNanos when the current half of the window began
 * @param heartbeatInterval the estimated interval between heartbeats
 */
public record LagTrend(
        InstanceKey host,
        Value latest,
        double growth,
        double load,
        Value lowest,
        Value lowestBefore,
        long sinceNanos,
        HeartbeatInterval heartbeatInterval) {
    /** A lag up to this fraction of the threshold is harmless, and its growth is ignored. */
    public static final double HARMLESS_LAG_FRACTION = 0.2;

    /** A rise of the lag up to this fraction of the threshold is ignored as noise. */
    private static final double NOISE_FRACTION = 0.1;

    /**
     * If heartbeats are further apart than this fraction of the threshold, growth is ignored: the pause between two
     * heartbeats would look like a stalled replica.
     */
    private static final double MAX_HEARTBEAT_FRACTION = 0.12;

    private static final double NANOS = 1e9;

    /**
     * The longest time span used in lag calculations, about a hundred years. A huge threshold is capped at this value,
     * so that adding the threshold to a timestamp cannot overflow.
     */
    private static final double LONGEST_NANOS = 3e18;

    /**
     * Estimates the heartbeat interval as the smallest step by which the heartbeat time on a host advances between two
     * closely spaced readings.
     *
     * @param leastNanos the smallest step in the current batch of steps
     * @param leastBeforeNanos the smallest step in the previous batch. Older batches are forgotten, so that a slower
     *     heartbeat is noticed
     * @param steps the number of steps in the current batch
     */
    record HeartbeatInterval(long leastNanos, long leastBeforeNanos, int steps) {
        private static final int STEPS_PER_BATCH = 100;
        private static final HeartbeatInterval UNKNOWN = new HeartbeatInterval(Long.MAX_VALUE, Long.MAX_VALUE, 0);

        /**
         * Updates the estimated heartbeat interval with the amount by which a host's heartbeat timestamp has advanced
         * between two probes. An advance of up to half the time between the probes is ignored as jitter.
         */
        private HeartbeatInterval withObservedHeartbeatStep(long stepNanos, long gapNanos) {
            if (stepNanos <= gapNanos / 2) {
                return this;
            }
            long least = Math.min(leastNanos, stepNanos);
            return steps + 1 == STEPS_PER_BATCH
                    ? new HeartbeatInterval(Long.MAX_VALUE, least, 0)
                    : new HeartbeatInterval(least, leastBeforeNanos, steps + 1);
        }

        private boolean isLongerThan(double nanos) {
            return Math.min(leastNanos, leastBeforeNanos) > nanos;
        }
    }

    /** Returns a host's trend updated with a new reading, or starts a trend if {@code before} is null. */
    static LagTrend startOrUpdate(@Nullable LagTrend before, InstanceKey host, Value latest, double threshold) {
        return before == null
                ? fromFirstReading(host, latest, threshold, HeartbeatInterval.UNKNOWN)
                : before.withReading(latest, threshold);
    }

    private static LagTrend fromFirstReading(
            InstanceKey host, Value first, double threshold, HeartbeatInterval heartbeatInterval) {
        return new LagTrend(
                host, first, 0, ratioToThreshold(first, threshold), first, first, first.atNanos(), heartbeatInterval);
    }

    private LagTrend withReading(Value next, double threshold) {
        double thresholdNanos = threshold * NANOS;
        long gap = next.atNanos() - latest.atNanos();
        HeartbeatInterval steps = gap > thresholdNanos * MAX_HEARTBEAT_FRACTION
                ? heartbeatInterval
                : heartbeatInterval.withObservedHeartbeatStep(
                        replicaCaughtUpToNanos(next) - replicaCaughtUpToNanos(), gap);
        if (gap > thresholdNanos) {
            return fromFirstReading(host, next, threshold, steps);
        }
        boolean startsNewHalf = next.atNanos() - sinceNanos >= thresholdNanos / 2;
        Value before = startsNewHalf ? lowest : lowestBefore;
        Value low = startsNewHalf || next.value() <= lowest.value() ? next : lowest;
        double newGrowth = steps.isLongerThan(thresholdNanos * MAX_HEARTBEAT_FRACTION)
                ? 0
                : lagGrowthRate(before.value() <= low.value() ? before : low, next, threshold);
        return new LagTrend(
                host,
                next,
                newGrowth,
                ratioToThreshold(next, threshold) + newGrowth,
                low,
                before,
                startsNewHalf ? next.atNanos() : sinceNanos,
                steps);
    }

    private static double ratioToThreshold(Value value, double threshold) {
        return value.value() == 0 ? 0 : value.value() / threshold;
    }

    private static double lagGrowthRate(Value from, Value to, double threshold) {
        double rise = to.value() - from.value();
        return to.value() <= HARMLESS_LAG_FRACTION * threshold || rise <= NOISE_FRACTION * threshold
                ? 0
                : Math.min(1, rise * NANOS / (to.atNanos() - from.atNanos()));
    }

    /**
     * Returns whether this host's worst-case current lag is higher than the other host's. Ties are broken by host name.
     */
    boolean mayLagMoreThan(LagTrend other) {
        return sortsFirstWithHostTieBreak(
                Long.compare(replicaCaughtUpToNanos(), other.replicaCaughtUpToNanos()), other);
    }

    /**
     * Returns whether this host's load (lag divided by threshold, plus the lag's growth rate) is higher than the other
     * host's. Ties are broken by host name.
     */
    boolean hasHigherLoadThan(LagTrend other) {
        return sortsFirstWithHostTieBreak(Double.compare(other.load, load), other);
    }

    private boolean sortsFirstWithHostTieBreak(int order, LagTrend other) {
        return order != 0 ? order < 0 : host.compareTo(other.host) < 0;
    }

    boolean isGrowing() {
        return growth > 0;
    }

    /** Returns the time up to which the host has certainly applied all writes: the probe time minus the lag. */
    public long replicaCaughtUpToNanos() {
        return replicaCaughtUpToNanos(latest);
    }

    private static long replicaCaughtUpToNanos(Value age) {
        return age.atNanos() - (long) (age.value() * NANOS);
    }

    /** Returns the last time at which the host's lag is guaranteed to be within the threshold, given in seconds. */
    public long withinThresholdUntilNanos(double threshold) {
        return replicaCaughtUpToNanos() + (long) Math.min(threshold * NANOS, LONGEST_NANOS);
    }

    /** Returns the host's highest possible lag in seconds, assuming that it has applied nothing since its probe. */
    public double maxPossibleLag(long nowNanos) {
        return (nowNanos - replicaCaughtUpToNanos()) / NANOS;
    }
}
