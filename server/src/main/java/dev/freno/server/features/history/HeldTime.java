package dev.freno.server.features.history;

import dev.freno.core.check.RetryAfter;

/**
 * Estimates how long an app was throttled, from the number of its refused and allowed checks in each time step. An app
 * counts as throttled from a refused check until its next allowed check. Apps sleep between checks, so a step without
 * checks continues the wait. After {@link #PATIENCE_MILLIS} without a check, the app is assumed to have given up.
 *
 * <p>A wait that begins in one step and is over in the next counts {@link #REST_MILLIS} for each refused check. If the
 * wait continues, its first step counts in full.
 *
 * <p>In a step with both refused and allowed checks, their order is unknown. The checks are assumed to be evenly
 * spaced, but each refused check counts at least {@link #REST_MILLIS}, because clients that may write check more often
 * than clients that wait.
 *
 * <p>Immutable.
 *
 * @param millis total throttled time
 * @param longestMillis longest uninterrupted wait
 * @param stretchMillis length of the current wait, or 0 if the app is not waiting
 * @param silentMillis time since the app's last refused check, or {@link #MAY_GO_ON} if a check may have been allowed
 *     since
 * @param openMillis the uncounted remainder of the wait's first step, which is added if the wait continues
 */
record HeldTime(long millis, long longestMillis, long stretchMillis, long silentMillis, long openMillis) {
    /**
     * Time without checks after which a refused app is assumed to have given up: the longest {@code Retry-After} that
     * freno sends, plus one ten-second step.
     */
    static final long PATIENCE_MILLIS = RetryAfter.LONGEST_SECONDS * 1_000 + 10_000;

    /** The minimum time that a client is assumed to sleep after a refused check. */
    static final long REST_MILLIS = 1_000;

    private static final long MAY_GO_ON = -1;

    static final HeldTime NONE = new HeldTime(0, 0, 0, MAY_GO_ON, 0);

    /** Returns the throttled time after one more time step with the given numbers of refused and allowed checks. */
    HeldTime after(long stepMillis, long refused, long allowed) {
        if (refused == 0) {
            return allowed > 0 || silentMillis == MAY_GO_ON ? free() : silent(stepMillis);
        }
        if (allowed == 0 && silentMillis == MAY_GO_ON) {
            long part = Math.min(stepMillis, refused * REST_MILLIS);
            HeldTime begun = free().held(part, 0);
            return new HeldTime(
                    begun.millis, begun.longestMillis, begun.stretchMillis, begun.silentMillis, stepMillis - part);
        }
        if (allowed == 0) {
            return held(stepMillis, 0);
        }
        long rest = Math.max(REST_MILLIS, stepMillis / (refused + allowed));
        long part = Math.min(stepMillis, refused * rest);
        // If the app was already waiting, the refused checks finish that wait. Otherwise they start a new wait.
        return silentMillis == MAY_GO_ON
                ? free().held(part, MAY_GO_ON)
                : held(part, MAY_GO_ON).free();
    }

    private HeldTime silent(long stepMillis) {
        long left = PATIENCE_MILLIS - silentMillis;
        return stepMillis < left
                ? held(stepMillis, silentMillis + stepMillis)
                : held(left, MAY_GO_ON).free();
    }

    private HeldTime held(long more, long silent) {
        long stretch = stretchMillis + openMillis + more;
        return new HeldTime(millis + openMillis + more, Math.max(longestMillis, stretch), stretch, silent, 0);
    }

    private HeldTime free() {
        return stretchMillis == 0 && silentMillis == MAY_GO_ON
                ? this
                : new HeldTime(millis, longestMillis, 0, MAY_GO_ON, 0);
    }
}
