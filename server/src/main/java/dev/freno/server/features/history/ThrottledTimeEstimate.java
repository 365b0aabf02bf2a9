package dev.freno.server.features.history;

import dev.freno.core.check.RetryAfter;

/**
 * Estimates how long an app was throttled, from the number of its refused and allowed checks in each time step. An app
 * counts as throttled from a refused check until its next allowed check. Apps sleep between checks, so a step without
 * checks continues the wait. After {@link #GIVE_UP_MILLIS} without a check, the app is assumed to have given up.
 *
 * <p>A wait that begins in one step and is over in the next counts {@link #MIN_SLEEP_MILLIS} for each refused check. If
 * the wait continues, its first step counts in full.
 *
 * <p>In a step with both refused and allowed checks, their order is unknown. The checks are assumed to be evenly
 * spaced, but each refused check counts at least {@link #MIN_SLEEP_MILLIS}, because clients that may write check more
 * often than clients that wait.
 *
 * <p>Immutable.
 *
 * @param millis total throttled time
 * @param longestMillis longest uninterrupted wait
 * @param currentWaitMillis length of the current wait, or 0 if the app is not waiting
 * @param sinceRefusalMillis time since the app's last refused check, or {@link #NOT_WAITING} if a check may have been allowed
 *     since
 * @param uncountedMillis the uncounted remainder of the wait's first step, which is added if the wait continues
 */
record ThrottledTimeEstimate(
        long millis, long longestMillis, long currentWaitMillis, long sinceRefusalMillis, long uncountedMillis) {
    /**
     * Time without checks after which a refused app is assumed to have given up: the longest {@code Retry-After} that
     * freno sends, plus one ten-second step.
     */
    static final long GIVE_UP_MILLIS = RetryAfter.LONGEST_SECONDS * 1_000 + 10_000;

    /** The minimum time that a client is assumed to sleep after a refused check. */
    static final long MIN_SLEEP_MILLIS = 1_000;

    private static final long NOT_WAITING = -1;

    static final ThrottledTimeEstimate NONE = new ThrottledTimeEstimate(0, 0, 0, NOT_WAITING, 0);

    /** Returns the throttled time after one more time step with the given numbers of refused and allowed checks. */
    ThrottledTimeEstimate addTimeStep(long stepMillis, long refused, long allowed) {
        if (refused == 0) {
            return allowed > 0 || sinceRefusalMillis == NOT_WAITING
                    ? endThrottledPeriod()
                    : addTimeStepWithoutChecks(stepMillis);
        }
        if (allowed == 0 && sinceRefusalMillis == NOT_WAITING) {
            long part = Math.min(stepMillis, refused * MIN_SLEEP_MILLIS);
            ThrottledTimeEstimate begun = endThrottledPeriod().extendThrottledPeriod(part, 0);
            return new ThrottledTimeEstimate(
                    begun.millis,
                    begun.longestMillis,
                    begun.currentWaitMillis,
                    begun.sinceRefusalMillis,
                    stepMillis - part);
        }
        if (allowed == 0) {
            return extendThrottledPeriod(stepMillis, 0);
        }
        long rest = Math.max(MIN_SLEEP_MILLIS, stepMillis / (refused + allowed));
        long part = Math.min(stepMillis, refused * rest);
        // This time step has both refused and allowed checks. If the app was already waiting, assume that the refused
        // checks came first and prolonged that wait. Otherwise count them as a new, short wait.
        return sinceRefusalMillis == NOT_WAITING
                ? endThrottledPeriod().extendThrottledPeriod(part, NOT_WAITING)
                : extendThrottledPeriod(part, NOT_WAITING).endThrottledPeriod();
    }

    private ThrottledTimeEstimate addTimeStepWithoutChecks(long stepMillis) {
        long left = GIVE_UP_MILLIS - sinceRefusalMillis;
        return stepMillis < left
                ? extendThrottledPeriod(stepMillis, sinceRefusalMillis + stepMillis)
                : extendThrottledPeriod(left, NOT_WAITING).endThrottledPeriod();
    }

    private ThrottledTimeEstimate extendThrottledPeriod(long extraMillis, long sinceRefusal) {
        long stretch = currentWaitMillis + uncountedMillis + extraMillis;
        return new ThrottledTimeEstimate(
                millis + uncountedMillis + extraMillis, Math.max(longestMillis, stretch), stretch, sinceRefusal, 0);
    }

    private ThrottledTimeEstimate endThrottledPeriod() {
        return currentWaitMillis == 0 && sinceRefusalMillis == NOT_WAITING
                ? this
                : new ThrottledTimeEstimate(millis, longestMillis, 0, NOT_WAITING, 0);
    }
}
