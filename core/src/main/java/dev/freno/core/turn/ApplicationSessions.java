package dev.freno.core.turn;

/** Compares the application's active sessions on a primary with their normal number. */
final class ApplicationSessions {
    enum State {
        NORMAL,
        UNCERTAIN,
        OVERLOADED
    }

    /** The counts in the normal number: a minute without workers, or three seconds with workers at the floor. */
    private static final int MEMORY = 60;

    /** After this many counts, even a small difference from the tolerated sessions decides. */
    private static final int MAX_COUNTS = 40;

    private double normalMean;
    private double normalVariance;
    private int normalCounts;
    private double sum;
    private int counts;

    /**
     * Records a count, and judges the counts since the last certain state.
     *
     * @param isAtFloor whether each app runs at most one turn, so that fewer turns could not help the application
     */
    State record(int sessions, boolean isAtFloor) {
        if (isAtFloor || normalCounts == 0) {
            normalCounts = Math.min(MEMORY, normalCounts + 1);
            double deviation = sessions - normalMean;
            normalMean += deviation / normalCounts;
            normalVariance += (deviation * (sessions - normalMean) - normalVariance) / normalCounts;
        }
        sum += sessions;
        counts++;
        State state = judge(sum / counts);
        if (state != State.UNCERTAIN) {
            forgetRecentCounts();
        }
        return state;
    }

    double variance() {
        return normalVariance;
    }

    /** Forgets the sessions of a surge. As the normal number, they would let the jobs cause the next overload. */
    void lowerNormalTo(double sessions) {
        normalMean = Math.min(normalMean, sessions);
        normalVariance = Math.min(normalVariance, sessions);
    }

    void forgetRecentCounts() {
        sum = 0;
        counts = 0;
    }

    /** Single counts scatter widely, so a small difference from the tolerated sessions needs more counts than a large one. */
    private State judge(double mean) {
        double tolerated = 1.15 * normalMean + 0.25;
        double error = Math.sqrt((normalVariance + 0.05) / counts);
        double errorOfBursts = 2 * Math.sqrt(Math.max(normalVariance, mean) / counts);
        if (counts == 1 || (counts < MAX_COUNTS && mean > tolerated - error && mean <= tolerated + errorOfBursts)) {
            return State.UNCERTAIN;
        }
        return mean > tolerated ? State.OVERLOADED : State.NORMAL;
    }
}
