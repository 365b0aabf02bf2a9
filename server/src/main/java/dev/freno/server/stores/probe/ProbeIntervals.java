package dev.freno.server.stores.probe;

import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.stores.check.FreshReadings;
import java.time.Duration;

/** Computes the intervals at which a store's servers are probed. Guarded by the store's lock. */
public final class ProbeIntervals {
    /** The longest interval between two probes of the replication status while clients send checks. */
    public static final Duration REPLICATION_STATUS = Duration.ofSeconds(1);

    /** The primary's position is probed at least this many times within the lowest lag threshold. */
    private static final int SAMPLES_PER_THRESHOLD = 10;

    private static final long MAX_SAMPLE_NANOS = Duration.ofMillis(500).toNanos();

    /** The shortest interval between two probes of a primary's position. */
    private static final long SHORTEST_NANOS = Duration.ofMillis(10).toNanos();

    private static final double NANOS = 1e9;

    private final StoreConfig config;
    private final FreshReadings demand;
    private final ServerThreads threads;
    private final Duration standby;

    /** Whether this freno node is the leader. A follower answers no checks, and so probes less often. */
    private boolean leads;

    /** Whether the servers are being probed at the slow rate of a dormant store. */
    private boolean isSlow;

    /**
     * Creates the probe intervals of one store, on a node that is not the leader yet.
     *
     * @param demand the thresholds and the activity of recent checks
     * @param standby the shortest time between two probes while this node is not the leader
     */
    public ProbeIntervals(StoreConfig config, FreshReadings demand, ServerThreads threads, Duration standby) {
        this.config = config;
        this.demand = demand;
        this.threads = threads;
        this.standby = standby;
    }

    public boolean leads() {
        return leads;
    }

    public void leadershipChanged(boolean latest) {
        leads = latest;
    }

    public void fellAsleep() {
        isSlow = true;
    }

    /** Ends the slow probe rate if the store is no longer dormant, and returns whether that has just happened. */
    public boolean wakeIfChecked() {
        boolean wakesUp = isSlow && !demand.isDormant();
        isSlow &= !wakesUp;
        return wakesUp;
    }

    /**
     * Returns the base probe interval: the configured one on the leader, and a longer one on a follower or while the
     * store is dormant.
     */
    public Duration interval() {
        Duration usual = config.probe().interval();
        Duration awake = leads ? usual : longer(usual, standby);
        return demand.isDormant() ? longer(awake, config.probe().dormant()) : awake;
    }

    private static Duration longer(Duration one, Duration other) {
        return one.compareTo(other) >= 0 ? one : other;
    }

    /** Returns the interval between two probes of a metric. {@link Schedule} may lengthen or shorten it. */
    public long metricNanos(int metric, long nowNanos) {
        // While a job requests the store's load, ignore the minimum pause between probes of a lag metric, because
        // reading a position is cheap.
        boolean isClose = ServerSettings.isByPosition(config, metric) && demand.wantsLoad(nowNanos);
        long pause = isClose ? 0 : ServerSettings.of(config).pause(metric).toNanos();
        return Math.max(Math.max(interval().toNanos(), pause), threads.leastIntervalNanos());
    }

    /** Returns the interval between two probes of a server's replication status. */
    public long replicationNanos() {
        return Math.max(REPLICATION_STATUS.toNanos(), isSlower() ? interval().toNanos() : 0);
    }

    /** Returns the interval between two probes of a primary's write position. */
    public long positionNanos(boolean hasReplicas, long nowNanos) {
        if (!hasReplicas) {
            // Without replicas there is no lag to measure. The probe only detects whether the primary is writable.
            return Math.max(MAX_SAMPLE_NANOS, standbyNanos());
        }
        double lowest = demand.lowestThreshold(nowNanos);
        boolean isWatched = demand.wantsLoad(nowNanos);
        StoreSpec.Recovery recovery = config.spec().policy().recovery();
        if (recovery != null && config.spec().metrics().getFirst().isAge()) {
            lowest = Math.min(lowest, recovery.threshold());
        }
        for (MetricSpec metric : config.databaseMetrics()) {
            lowest = Math.min(lowest, metric.isAge() ? metric.threshold() : Double.POSITIVE_INFINITY);
            isWatched |= metric.foresight();
        }
        long usual = config.probe().interval().toNanos();
        long rare = (long) Math.min((double) MAX_SAMPLE_NANOS, lowest * NANOS / SAMPLES_PER_THRESHOLD);
        return Math.max(isWatched ? Math.min(usual, rare) : rare, Math.max(SHORTEST_NANOS, standbyNanos()));
    }

    /**
     * Returns the lower limit for the interval between probes of a primary's position: half the probe interval on a
     * follower node or for a dormant store, where the lag need not be exact, and otherwise 0.
     */
    private long standbyNanos() {
        return isSlower() ? interval().toNanos() / 2 : 0;
    }

    /** Returns whether the servers are probed less often than configured, as on a follower or for a dormant store. */
    private boolean isSlower() {
        return interval().compareTo(config.probe().interval()) > 0;
    }
}
