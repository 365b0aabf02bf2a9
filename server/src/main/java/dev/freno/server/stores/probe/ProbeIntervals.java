package dev.freno.server.stores.probe;

import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.stores.check.FreshReadings;
import java.time.Duration;

/** How often the servers of a store are asked. Guarded by the store's lock. */
public final class ProbeIntervals {
    /** The longest interval between two probes of the replication status while clients send checks. */
    public static final Duration REPLICATION_STATUS = Duration.ofSeconds(1);

    /** The part of a threshold between two questions to the primary, while all replicas are far below it. */
    private static final int SAMPLES_PER_THRESHOLD = 10;

    private static final long MAX_SAMPLE_NANOS = Duration.ofMillis(500).toNanos();

    /** The shortest time between two questions of one kind. */
    private static final long SHORTEST_NANOS = Duration.ofMillis(10).toNanos();

    private static final double NANOS = 1e9;

    private final StoreConfig config;
    private final FreshReadings demand;
    private final ServerThreads threads;
    private final Duration standby;

    /** Whether this node leads: else it answers no check. */
    private boolean leads;

    /** Whether the servers are asked as those of a dormant store. */
    private boolean isSlow;

    /**
     * The pace of one store, on a node that does not lead yet.
     *
     * @param demand how closely clients look at it
     * @param standby the least time between two questions while this node does not lead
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

    /** Whether the store is no longer dormant, but was until now. */
    public boolean wakesUp() {
        boolean wakesUp = isSlow && !demand.isDormant();
        isSlow &= !wakesUp;
        return wakesUp;
    }

    /** The time between two questions: as configured while this node leads and clients ask about the store, else longer. */
    public Duration interval() {
        Duration usual = config.probe().interval();
        Duration awake = leads ? usual : longer(usual, standby);
        return demand.isDormant() ? longer(awake, config.probe().dormant()) : awake;
    }

    private static Duration longer(Duration one, Duration other) {
        return one.compareTo(other) >= 0 ? one : other;
    }

    /** The time between two questions for a metric, unless its {@link Schedule} knows better. */
    public long metricNanos(int metric, long nowNanos) {
        // Where a server is takes no more than to ask it for its lag: closely while a job wants to know the load.
        boolean isClose = ServerSettings.isByPosition(config, metric) && demand.wantsLoad(nowNanos);
        long pause = isClose ? 0 : ServerSettings.of(config).pause(metric).toNanos();
        return Math.max(Math.max(interval().toNanos(), pause), threads.leastIntervalNanos());
    }

    /** The time before a server is asked again whom it follows. */
    public long replicationNanos() {
        return Math.max(REPLICATION_STATUS.toNanos(), isSlower() ? interval().toNanos() : 0);
    }

    /** The time before a primary is asked again how far it has come. */
    public long positionNanos(boolean hasReplicas, long nowNanos) {
        if (!hasReplicas) {
            // Nobody can be behind it: it is only of interest whether it takes writes.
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

    /** A node that receives no checks need not know the lag exactly. */
    private long standbyNanos() {
        return isSlower() ? interval().toNanos() / 2 : 0;
    }

    /** Whether servers are asked more rarely than for checks. */
    private boolean isSlower() {
        return interval().compareTo(config.probe().interval()) > 0;
    }
}
