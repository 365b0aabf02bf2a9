package dev.freno.server.stores.schedule;

import java.time.Duration;

/**
 * The intervals at which a store's servers are probed while the store is awake, and during a round.
 *
 * @param metricNanos the shortest time between two probes of a metric. A lag far below its threshold is probed less often
 * @param positionNanos the time between two probes of a primary's write position, if the primary has replicas
 * @param statusNanos the longest time between two probes of a server's replication status
 * @param followsTrend whether a lag is probed in each interval, even if it is far below its threshold
 */
public record ProbePlan(long metricNanos, long positionNanos, long statusNanos, boolean followsTrend) {
    /** The interval between two probes of the replication status on the leader. */
    public static final Duration STATUS_INTERVAL = Duration.ofSeconds(1);

    /** The interval between two probes of a primary's position is this share of the lowest lag threshold. */
    private static final double POSITION_SHARE_OF_THRESHOLD = 0.1;

    /** The age of the primary's position counts as lag, so even a shortage leaves the position this frequent. */
    private static final double MAX_POSITION_SHARE_OF_THRESHOLD = 0.2;

    private static final long MIN_POSITION_NANOS = Duration.ofMillis(10).toNanos();
    private static final long MAX_POSITION_NANOS = Duration.ofMillis(500).toNanos();
    private static final double NANOS_PER_SECOND = 1e9;

    /**
     * Computes the plan of one store.
     *
     * @param interval the store's {@code ProbeIntervalMillis}
     * @param standbyInterval the shortest interval of a node that is not the leader; zero on the leader
     * @param threshold the lowest threshold of a lag that the store or a client uses, in seconds
     */
    public static ProbePlan of(
            DemandLevel demand,
            Duration interval,
            Duration standbyInterval,
            double threshold,
            ProbeBudget.Limits limits) {
        boolean followsTrend = demand == DemandLevel.PACED && !limits.shortage().slowsAskedStores();
        long intervalNanos = interval.toNanos();
        long standbyNanos = standbyInterval.compareTo(interval) > 0 ? standbyInterval.toNanos() : 0;

        long wantedNanos = toPositionNanos(threshold * POSITION_SHARE_OF_THRESHOLD);
        if (followsTrend) {
            wantedNanos = Math.clamp(intervalNanos, MIN_POSITION_NANOS, wantedNanos);
        }
        long affordableNanos = limits.shortage().slowsAskedStores()
                ? Math.min(limits.minIntervalNanos(), toPositionNanos(threshold * MAX_POSITION_SHARE_OF_THRESHOLD))
                : 0;

        return new ProbePlan(
                Math.max(Math.max(intervalNanos, standbyNanos), limits.minIntervalNanos()),
                Math.max(Math.max(wantedNanos, standbyNanos / 2), affordableNanos),
                Math.max(STATUS_INTERVAL.toNanos(), standbyNanos),
                followsTrend);
    }

    private static long toPositionNanos(double seconds) {
        return Math.clamp((long) (seconds * NANOS_PER_SECOND), MIN_POSITION_NANOS, MAX_POSITION_NANOS);
    }

    /** Returns the interval for a primary without replicas, whose probe only shows whether the primary is writable. */
    public long positionNanosWithoutReplicas() {
        return Math.max(positionNanos, MAX_POSITION_NANOS);
    }
}
