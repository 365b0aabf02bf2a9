package dev.freno.core.backlog;

/**
 * The part of a delay that fewer writes would not remove, such as a replica's distance, or the time to apply one chunk.
 * It is the lowest delay in the present period and the one before. Not thread-safe.
 */
public final class UsualDelay {
    /** A delay spans a probe of the primary and one of the replica, so it is uncertain by about this many seconds. */
    public static final double RESOLUTION = 0.1;

    /** The length of a period, in thresholds. Periods follow the clock, so stores that share a replica drain together. */
    private static final double PERIOD = 4;

    /** The application keeps writing during a drain, so the drain lasts longer than the backlog alone would need. */
    private static final double DRAIN_MARGIN = 1.25;

    /** A rise of the lowest delay by up to this share of the threshold needs no drain. */
    private static final double TOLERANCE = 0.05;

    private long period;
    private boolean hasDrained;
    private double lowest = Double.POSITIVE_INFINITY;
    private double lowestBefore = Double.POSITIVE_INFINITY;

    /** Returns 0 before the first delay. */
    public double seconds() {
        return Double.isFinite(lowest) ? Math.min(lowest, lowestBefore) : 0;
    }

    void forgetDelays() {
        lowest = Double.POSITIVE_INFINITY;
        lowestBefore = Double.POSITIVE_INFINITY;
    }

    /**
     * Records a delay. If no delay in the first half of a period was as low as before, returns for how long busy jobs
     * should pause, so that their next write meets no backlog; otherwise 0. Without such a drain, the jobs' own backlog
     * would become the usual delay, and creep up to the threshold. The replica keeps working during a drain.
     */
    public double record(double delay, double threshold, double now) {
        double periods = now / (PERIOD * threshold);
        if ((long) periods != period) {
            period = (long) periods;
            lowestBefore = lowest;
            lowest = delay;
            hasDrained = false;
        }
        lowest = Math.min(lowest, delay);
        if (hasDrained
                || periods - period < 0.5
                || lowest - lowestBefore < TOLERANCE * threshold
                || delay > threshold) {
            return 0;
        }
        hasDrained = true;
        return DRAIN_MARGIN * (delay - seconds());
    }
}
