package dev.freno.core.primary;

/**
 * Detects that the chunks leave the primary no free core. A session whose next statement waits for a core still shows
 * as idle, so on MariaDB, an application with a queue of seconds can have fewer active sessions than usual. But the
 * query that the node times at each count then waits for a core, too. Scene:
 * {@code slowCountsLimitTheTurnsOnlyIfTheChunksStarveAnApplication}.
 */
final class CoreShortage {
    /** About one time slice of the scheduler, in seconds. Shorter delays also come from the network. */
    private static final double WAIT_FOR_CORE = 0.002;

    /** A count is slow if it takes this many times as long as usual, and the wait for a core on top. */
    private static final double SLOW_FACTOR = 1.5;

    /** The weight of the latest count in the share of slow counts. */
    private static final double SHARE_GAIN = 0.15;

    /** The weight of a quick count in the usual query time. */
    private static final double QUICK_COUNT_GAIN = 0.15;

    /** A slow count weighs less, because the application also uses all cores while its queue drains. */
    private static final double SLOW_COUNT_GAIN = 1.0 / 40;

    /** The share of slow counts without jobs follows about this many counts. */
    private static final int USUAL_COUNTS = 40;

    private double usualQueryTime = Double.NaN;
    /** 1 if the latest count was slow, and otherwise 0. */
    private double latestSlowness;
    /** The share of the recent counts that were slow. */
    private double slowShare;
    /**
     * The share of the counts that are slow even without jobs, as on a link with jitter. Scene:
     * {@code countsThatAreOftenSlowWithoutJobsDoNotLimitTheTurns}.
     */
    private double usualSlowShare;

    private int usualCounts;

    void recordCount(double queryTime, boolean hasChunks) {
        if (Double.isNaN(usualQueryTime)) {
            usualQueryTime = queryTime;
        }
        double slowQueryTime = SLOW_FACTOR * usualQueryTime + WAIT_FOR_CORE;
        latestSlowness = queryTime > slowQueryTime ? 1 : 0;
        slowShare += SHARE_GAIN * (latestSlowness - slowShare);
        if (!hasChunks) {
            double gain = queryTime < slowQueryTime ? QUICK_COUNT_GAIN : SLOW_COUNT_GAIN;
            usualQueryTime += gain * (Math.min(queryTime, slowQueryTime) - usualQueryTime);
        }
    }

    /** Records that neither chunks nor a queue that they have left can have slowed the latest count. */
    void acceptLatestCountAsUsual() {
        usualCounts = Math.min(usualCounts + 1, USUAL_COUNTS);
        usualSlowShare += (latestSlowness - usualSlowShare) / usualCounts;
    }

    /** Returns whether the share of slow count queries is more than 50 percentage points higher than without jobs. */
    boolean isOn() {
        return 2 * (slowShare - usualSlowShare) > 1;
    }
}
