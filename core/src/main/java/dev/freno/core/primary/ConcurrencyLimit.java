package dev.freno.core.primary;

/**
 * A limit on the turns that run at once. It halves while the application has more sessions than are tolerated, and
 * otherwise grows if it holds workers back. Each harm lengthens the rest before the next attempt, because each attempt
 * slows the application.
 */
final class ConcurrencyLimit {
    /** The first rest, in seconds, in which the queue of one attempt drains. Until a harm, the limit doubles without rests. */
    private static final double MIN_REST = 0.5;

    /** A longer rest would keep a job slow long after the application has calmed down. */
    private static final double MAX_REST = 8;

    /** A harm divides the limit by this number, as in TCP. */
    private static final int LIMIT_DIVISOR = 2;

    /** A harm multiplies the rest by this factor. */
    private static final int REST_FACTOR = 2;

    /**
     * The step from one turn to two doubles the jobs' load, so the rests before that step are this much longer. Scene:
     * {@code primaryRunsAboutAsManyChunksAsItHasFreeCores}.
     */
    private static final double CAUTION_AT_ONE_TURN = 2.5;

    /** After a harm, the limit grows by only this share, so that an attempt overshoots little. */
    private static final double GROWTH_SHARE = 0.25;

    /** Each decision without harm divides the next rest by this number. */
    private static final double REST_DIVISOR = 1.25;

    /** After this many counts, which take two seconds, the limit changes even if their mean is near the tolerated sessions. */
    private static final int SUFFICIENT_COUNTS = 40;

    private final UsualSessions usual;
    private Sample counts = Sample.EMPTY;
    private int turns = 1;
    private double rest;
    private double restUntil = Double.NEGATIVE_INFINITY;
    private boolean isHarmed;
    private boolean hasHeldWorkers;

    ConcurrencyLimit(UsualSessions usual) {
        this.usual = usual;
    }

    /** Returns whether another turn may run. A refusal is recorded, because only a limit that is reached may grow. */
    boolean requestRoom(int running) {
        hasHeldWorkers |= running >= turns;
        return running < turns;
    }

    /** Returns whether the application has too many sessions. */
    boolean isHarmed() {
        return isHarmed;
    }

    /** Returns whether the application has too many sessions although the limit cannot fall any further. */
    boolean isExhausted() {
        return isHarmed && turns == 1;
    }

    void recordCount(int applicationSessions, int running, double now) {
        counts = counts.plus(applicationSessions);
        if (isUncertain()) {
            return;
        }
        boolean wasHarmed = isHarmed;
        isHarmed = counts.mean() > usual.tolerated();
        if (isHarmed) {
            halve(running, wasHarmed, now);
        } else if (now >= restUntil) {
            grow();
        }
        counts = Sample.EMPTY;
        hasHeldWorkers = false;
    }

    /** Single counts scatter widely, so a small difference from the tolerated sessions needs more counts than a large one. */
    private boolean isUncertain() {
        double excess = counts.mean() - usual.tolerated();
        double error = Math.sqrt(usual.variance() / counts.size());
        double varianceOfBursts = Math.max(Math.max(usual.variance(), counts.variance()), counts.mean());
        double errorOfBursts = Math.sqrt(varianceOfBursts / counts.size());
        return counts.size() == 1
                || (counts.size() < SUFFICIENT_COUNTS
                        && excess > -error
                        && excess <= Sample.SIGNIFICANCE * errorOfBursts);
    }

    private void halve(int running, boolean wasHarmed, double now) {
        int fewer = Math.max(1, Math.min(turns, running) / LIMIT_DIVISOR);
        if (turns == 1) {
            rest = Math.max(rest, MIN_REST);
        } else if (fewer == 1) {
            rest = CAUTION_AT_ONE_TURN * Math.min(REST_FACTOR * Math.max(rest, MIN_REST), MAX_REST);
        } else if (!wasHarmed) {
            rest = Math.clamp(REST_FACTOR * rest, MIN_REST, MAX_REST);
        }
        restUntil = Math.max(restUntil, now + (turns == 1 ? MIN_REST : rest));
        turns = fewer;
    }

    private void grow() {
        if (hasHeldWorkers) {
            turns += rest < MIN_REST ? turns : (int) Math.ceil(GROWTH_SHARE * turns);
        }
        rest /= REST_DIVISOR;
    }
}
