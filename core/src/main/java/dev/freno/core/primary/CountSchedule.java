package dev.freno.core.primary;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;

/**
 * Computes the interval between two counts of a primary's active sessions, from what a count costs the server. All times
 * are seconds. Not thread-safe.
 */
public final class CountSchedule {
    /** The interval at which a node measures the application's normal load. */
    public static final double IDLE_INTERVAL = 1;

    /** The interval while the primary may have to limit jobs. */
    public static final double FREQUENT_INTERVAL = 0.05;

    /**
     * The server lists all its sessions for a count, so with thousands of sessions, the counts are further apart. This
     * factor keeps them below a tenth of a core, although most counts take longer than the quickest one.
     */
    private static final int PAUSE_PER_WORK_TIME = 16;

    /** However costly the counts are, the latest count must not become stale. */
    private static final double MAX_PAUSE_FOR_COST = 1;

    /** The quickest of this many queries shows their cost. On an overloaded primary, the others have waited for a core. */
    private static final int TIMED_QUERIES = 16;

    /** The first pause after a failed count. A store with a capacity holds its jobs meanwhile, so its pauses never grow. */
    private static final double MIN_RETRY_PAUSE = 1;

    /**
     * The longest pause after a failed count in a store without a capacity. The pauses grow gradually, because a count
     * can also time out on an overloaded primary, when it is needed most.
     */
    private static final double MAX_RETRY_PAUSE = 60;

    private final double idleInterval;
    private final Deque<Double> countTimes = new ArrayDeque<>();
    private final Deque<Double> roundTrips = new ArrayDeque<>();
    private double pause = FREQUENT_INTERVAL;

    /**
     * Creates the schedule of one store.
     *
     * @param idleInterval the least interval while no job needs frequent counts; on a node, the {@link #IDLE_INTERVAL}
     */
    public CountSchedule(double idleInterval) {
        this.idleInterval = idleInterval;
    }

    /** Returns the time from the start of the latest count to the start of the next one. */
    public double interval(boolean needsFrequentCounts) {
        return needsFrequentCounts ? pause : Math.max(idleInterval, pause);
    }

    /**
     * Records the time of a query that costs the primary almost nothing. That part of a count's time is the network's,
     * and is no reason for a pause. Scene: {@code distantNodeProtectsTheApplication}.
     */
    public void recordRoundTrip(double seconds) {
        addLatest(roundTrips, seconds);
    }

    /** Records for how long the node has waited for all queries of one count. */
    public void recordCount(double queryTime, int queries) {
        addLatest(countTimes, queryTime);
        double roundTrip = roundTrips.isEmpty() ? 0 : Collections.min(roundTrips);
        // The first count is slow for other reasons, such as the server's cold caches.
        double workTime = countTimes.size() == 1 ? 0 : Collections.min(countTimes) - queries * roundTrip;
        pause = Math.clamp(PAUSE_PER_WORK_TIME * workTime, FREQUENT_INTERVAL, MAX_PAUSE_FOR_COST);
    }

    /** Records that the server has rejected a count, or has not answered in time. */
    public void recordFailure(boolean hasCapacity) {
        pause = hasCapacity ? MIN_RETRY_PAUSE : Math.clamp(2 * pause, MIN_RETRY_PAUSE, MAX_RETRY_PAUSE);
    }

    private static void addLatest(Deque<Double> times, double seconds) {
        if (times.size() == TIMED_QUERIES) {
            times.removeFirst();
        }
        times.addLast(seconds);
    }
}
