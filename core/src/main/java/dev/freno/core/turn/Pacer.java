package dev.freno.core.turn;

/**
 * Spreads the grants of a window over its round. Turns that all start together queue up on the replica even if it has
 * capacity to spare. Evenly spaced turns would not overlap, though, and MySQL applies statements in parallel only if
 * they overlapped on the primary. So grants come in groups. Scene: {@code parallelAppliersGetChunksThatOverlap}.
 */
final class Pacer {
    /**
     * The longest pause, in seconds, for replicas that have nothing left to apply. Pauses are computed from delays, and
     * a threshold of a minute would otherwise let one stall stop a job for a further minute.
     */
    static final double MAX_IDLE_PAUSE = 1;

    /** Grants may follow each other this much faster than the window needs. */
    private static final double PACE = 1.2;

    /** The grants that are due within such a period come together at its start. */
    private static final double GROUP_SECONDS = 0.1;

    /** Longer turns overlap anyway. Their groups only make up for the time between two runs of the node's timer. */
    private static final double MIN_GROUP_SECONDS = 0.02;

    private double spacing;
    private double groupSeconds;
    private double groupEndsAt = Double.NEGATIVE_INFINITY;
    private double nextGrantAt = Double.NEGATIVE_INFINITY;

    void spreadGrants(double turns, double seconds, double runTime, Target target) {
        spacing = Math.min(seconds / (PACE * turns), MAX_IDLE_PAUSE);
        // Groups are shorter if the threshold exceeds the usual delay by less than a second.
        double longest = GROUP_SECONDS * Math.min(1, target.threshold() - target.usualDelay());
        double wanted = runTime < longest ? longest : 0;
        groupSeconds = Math.max(wanted, MIN_GROUP_SECONDS);
    }

    boolean isGrantDue(double now) {
        return nextGrantAt <= Math.max(now, groupEndsAt);
    }

    /** A grant that came early, because the window did not apply, leaves no debt for later groups. */
    void recordGrant(double now) {
        if (now >= groupEndsAt) {
            groupEndsAt = now + groupSeconds;
            nextGrantAt = Math.max(nextGrantAt, now - MIN_GROUP_SECONDS);
        }
        nextGrantAt = Math.min(nextGrantAt, groupEndsAt) + spacing;
    }
}
