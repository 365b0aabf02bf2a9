package dev.freno.server.stores.probe;

import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.stores.check.OnDemandProbing;
import java.time.Duration;

/** Computes the intervals at which a store's servers are probed. Guarded by the store's lock. */
public final class ProbeIntervals {
    /** The longest interval between two probes of the replication status while clients send checks. */
    public static final Duration REPLICATION_STATUS = Duration.ofSeconds(1);

    /**
     * The primary's replication position is probed at least this many times per lag threshold: with a lowest threshold
     * of 1 s, this many times a second.
     */
    private static final int SAMPLES_PER_THRESHOLD = 10;

    private static final long MAX_SAMPLE_NANOS = Duration.ofMillis(500).toNanos();

    /** The shortest interval between two probes of a primary's position. */
    private static final long SHORTEST_NANOS = Duration.ofMillis(10).toNanos();

    private static final double NANOS_PER_SECOND = 1e9;

    private final StoreConfig config;
    private final OnDemandProbing demand;
    private final ProbeThreads threads;
    private final Duration followerInterval;

    /** Whether this freno node is the leader. A follower answers no checks, and so probes less often. */
    private boolean isLeader;

    /** Whether the servers are being probed at a slow rate because no client has checked the store recently. */
    private boolean isDormantRate;

    /**
     * Creates the probe intervals of one store, on a node that is not the leader yet.
     *
     * @param demand the thresholds and the activity of recent checks
     * @param followerInterval the shortest time between two probes while this node is not the leader
     */
    public ProbeIntervals(StoreConfig config, OnDemandProbing demand, ProbeThreads threads, Duration followerInterval) {
        this.config = config;
        this.demand = demand;
        this.threads = threads;
        this.followerInterval = followerInterval;
    }

    public boolean isLeader() {
        return isLeader;
    }

    public void setLeader(boolean latest) {
        isLeader = latest;
    }

    public void switchToIdleProbeRate() {
        isDormantRate = true;
    }

    /**
     * Returns to the normal probe rate if a client has checked a store that was probed slowly for lack of checks.
     * Returns whether the rate has changed.
     */
    public boolean resumeNormalRateIfChecked() {
        boolean wakesUp = isDormantRate && !demand.isDormant();
        isDormantRate &= !wakesUp;
        return wakesUp;
    }

    /**
     * Returns the basic interval between two probes. The freno leader uses the configured interval. A longer interval
     * applies on a follower node, and to a store that no client has checked recently.
     */
    public Duration baseInterval() {
        Duration usual = config.probe().interval();
        Duration awake = isLeader ? usual : longerInterval(usual, followerInterval);
        return demand.isDormant() ? longerInterval(awake, config.probe().dormantInterval()) : awake;
    }

    private static Duration longerInterval(Duration one, Duration other) {
        return one.compareTo(other) >= 0 ? one : other;
    }

    /**
     * Returns the interval between two probes of a metric. {@link ProbeSchedule} may adjust the interval.
     *
     * @param hasTrend false for a constant metric, such as the lag of a primary without replicas
     */
    public long metricIntervalNanos(int metric, long nowNanos, boolean hasTrend) {
        // A bulk job that paces itself by the store's load (lag relative to threshold) needs fresh values. So ignore
        // the minimum pause between lag probes meanwhile; reading a replication position is cheap.
        boolean skipsMinimumPause = hasTrend
                && ServerSettings.measuresLagByPosition(config, metric)
                && demand.hasClientRequestedLoad(nowNanos);
        long pause = skipsMinimumPause
                ? 0
                : ServerSettings.of(config).minProbeInterval(metric).toNanos();
        return Math.max(Math.max(baseInterval().toNanos(), pause), threads.minProbeIntervalNanos());
    }

    /** Returns the interval between two probes of a server's replication status. */
    public long statusIntervalNanos() {
        return Math.max(
                REPLICATION_STATUS.toNanos(), isProbingSlowly() ? baseInterval().toNanos() : 0);
    }

    /** Returns the interval between two probes of a primary's write position. */
    public long primaryPositionIntervalNanos(boolean hasReplicas, long nowNanos) {
        if (!hasReplicas) {
            // Without replicas there is no lag to measure. The probe only detects whether the primary is writable.
            return Math.max(MAX_SAMPLE_NANOS, minPositionProbeIntervalNanos());
        }
        double lowest = demand.lowestThreshold(nowNanos);
        boolean needsTrend = demand.hasClientRequestedLoad(nowNanos);
        StoreSpec.RecoveryPeriod recovery = config.spec().policy().recovery();
        if (recovery != null && config.spec().metrics().getFirst().isTimeLagMetric()) {
            lowest = Math.min(lowest, recovery.threshold());
        }
        for (MetricSpec metric : config.databaseMetrics()) {
            lowest = Math.min(lowest, metric.isTimeLagMetric() ? metric.threshold() : Double.POSITIVE_INFINITY);
        }
        long usual = config.probe().interval().toNanos();
        long thresholdBasedNanos =
                (long) Math.min((double) MAX_SAMPLE_NANOS, lowest * NANOS_PER_SECOND / SAMPLES_PER_THRESHOLD);
        return Math.max(
                needsTrend ? Math.min(usual, thresholdBasedNanos) : thresholdBasedNanos,
                Math.max(SHORTEST_NANOS, minPositionProbeIntervalNanos()));
    }

    /**
     * Returns the shortest allowed interval between two probes of a primary's replication position. That is normally 0.
     * It is half the probe interval where the lag need not be exact: on a follower node, and for a store that no client
     * has checked recently.
     */
    private long minPositionProbeIntervalNanos() {
        return isProbingSlowly() ? baseInterval().toNanos() / 2 : 0;
    }

    /**
     * Returns whether the servers are probed less often than configured, because this freno node is a follower or
     * because no client has checked the store recently.
     */
    private boolean isProbingSlowly() {
        return baseInterval().compareTo(config.probe().interval()) > 0;
    }
}
