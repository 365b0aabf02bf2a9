package dev.freno.core.primary;

/** The application's usual number of active sessions, from counts without chunks, and the limits that follow from it. */
final class UsualSessions {
    /** At a given rate of requests, sessions are proportional to latency, so jobs may add 15 % to the latency. */
    private static final double TOLERATED_FACTOR = 1.15;

    /** An almost idle application has a session now and then, whatever the jobs do. */
    private static final double TOLERATED_EXTRA = 0.25;

    /** Fewer sessions on average are monitoring and occasional clients, and no application. */
    private static final double MIN_SESSIONS_OF_APPLICATION = 0.25;

    /** The daily rise of an application's load is slower than this factor within the {@link #MEMORY}. */
    private static final double SURGE_FACTOR = 1.5;

    /** So few sessions are a report or a backup, and no exhausted connection pool. */
    private static final double FEW_SESSIONS = 2;

    /** The time constant of the mean while no job runs, in seconds. An overload must build up more slowly to go unseen. */
    private static final double MEMORY = 300;

    /** A count stands for at most this many seconds, so that it gains no weight from a gap in the counts. */
    private static final double MAX_SECONDS_PER_COUNT = 1;

    /** The least weight of a count in the variance, which so follows about the last 40 counts. */
    private static final double VARIANCE_GAIN = 1.0 / 40;

    /**
     * The lowest weight of a {@link MeasuringPause} in the mean. The weight is small, because a pause counts the sessions
     * for only one second, which may be untypical.
     */
    private static final double MIN_WEIGHT_OF_PAUSE = 0.25;

    /** More sessions than usual whose variance is below this share of the usual variance are an exhausted pool. */
    private static final double VARIANCE_SHARE_OF_EXHAUSTED_POOL = 0.25;

    /** The variance of independent requests equals their mean. Sessions with up to this many times less may be such requests. */
    private static final double MAX_MEAN_PER_VARIANCE = 2;

    /** Added to the variance of a new node's counts, because a few sessions can be constant by chance. */
    private static final double VARIANCE_ALLOWANCE = 2;

    /** A pause begins in a lull, so a rise in a pause is compared with only this share of the variance. */
    private static final double VARIANCE_SHARE_FOR_RISE = 0.25;

    /** A node accepts its first counts as they are, because a single one may fall into a lull. */
    private static final int TRUSTED_COUNTS = 3;

    private double mean;
    private double variance;
    private long countsSoFar;

    /** @param elapsed the time for which this count stands */
    void recordCount(int count, double elapsed) {
        // A high count may be the first of a stall.
        double sessions = isKnown() ? Math.min(count, queueLevel()) : count;
        countsSoFar++;
        // The first counts of a busy application may have been cut off at too low a level, so later counts weigh more.
        // Scene: newNodeCorrectsItsLowFirstCounts.
        double weightOnNewNode = hasApplication() ? 2.0 / (countsSoFar + 1) : 1.0 / countsSoFar;
        double weight = Math.max(weightOnNewNode, Math.min(elapsed, MAX_SECONDS_PER_COUNT) / MEMORY);
        double deviation = sessions - mean;
        mean += weight * deviation;
        variance += Math.max(weight, VARIANCE_GAIN) * (deviation * (sessions - mean) - variance);
    }

    /**
     * Adopts the numbers of an upper bound if the mean exceeds that bound. The first counts of a leader that is elected
     * during a stall are those of an exhausted pool. Scene: {@code leaderThatIsElectedDuringAStallSparesTheApplication}.
     */
    void limitTo(UsualSessions upperBound) {
        if (mean > upperBound.mean) {
            mean = upperBound.mean;
            variance = upperBound.variance;
            countsSoFar = upperBound.countsSoFar;
        }
    }

    /**
     * Moves the mean towards that of a pause: the further, the less their difference can be chance.
     *
     * @param hasLasted whether the pause has counted a surge that has become usual
     */
    void recordPause(Sample counts, boolean hasLasted) {
        boolean isNewLevel = hasLasted || counts.mean() > severeLevel();
        if (!isNewLevel
                && counts.mean() > Math.max(tolerated(), FEW_SESSIONS)
                && counts.variance() < VARIANCE_SHARE_OF_EXHAUSTED_POOL * variance) {
            // More sessions that vary less are an exhausted pool, which may be too small for a surge.
            // Test: pauseWithASmallExhaustedPoolLeavesTheUsualNumber.
            return;
        }
        double shift = counts.mean() - mean;
        countsSoFar += counts.size();
        double weight = isNewLevel ? 1 : Math.max(MIN_WEIGHT_OF_PAUSE, (double) counts.size() / countsSoFar);
        if (shift != 0) {
            // A pause begins in a lull, so a rise is rarely chance. But sessions that vary little may be a full pool.
            // Scene: busier.
            boolean isBusier = shift > 0 && MAX_MEAN_PER_VARIANCE * counts.variance() > counts.mean();
            double varianceOfShift = (isBusier ? VARIANCE_SHARE_FOR_RISE : 1) * Math.max(variance, counts.variance());
            weight = Math.max(weight, shift * shift / (shift * shift + varianceOfShift));
        }
        mean += weight * shift;
        variance += weight * (counts.variance() - variance);
    }

    boolean isKnown() {
        return countsSoFar >= TRUSTED_COUNTS;
    }

    /** Returns whether the primary has an application that jobs could slow. */
    boolean hasApplication() {
        return mean > MIN_SESSIONS_OF_APPLICATION;
    }

    /** Returns whether the counts so far have hardly found a session. */
    boolean isAlmostIdle() {
        return Math.round(mean * countsSoFar) <= 1;
    }

    double mean() {
        return mean;
    }

    double variance() {
        return variance;
    }

    /** Returns the mean of the application's sessions above which fewer turns should run. */
    double tolerated() {
        return TOLERATED_FACTOR * mean + TOLERATED_EXTRA;
    }

    /** Returns the sessions above which the application's requests queue. */
    double queueLevel() {
        return queueLevelAbove(mean);
    }

    /** Returns the sessions that neither a few reports nor a somewhat busier application explain. */
    double severeLevel() {
        return queueLevelAbove(queueLevel());
    }

    static double queueLevelAbove(double sessions) {
        return SURGE_FACTOR * sessions + FEW_SESSIONS;
    }

    /**
     * Returns the queue level for a node that may have started during an overload. The variance of independent requests
     * equals their mean, so far more sessions than that may be an exhausted pool.
     */
    double cautiousQueueLevel() {
        return queueLevelAbove(Math.min(mean, MAX_MEAN_PER_VARIANCE * (variance + VARIANCE_ALLOWANCE)));
    }

    /** Returns whether a count without chunks shows that no queue is left. */
    boolean showsNoQueue(int sessions) {
        return sessions <= Math.max(mean, FEW_SESSIONS);
    }
}
