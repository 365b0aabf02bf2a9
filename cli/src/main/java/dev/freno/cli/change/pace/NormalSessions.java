package dev.freno.cli.change.pace;

/**
 * Estimates how many of the application's sessions are active without the job, from samples that the job has not
 * influenced. Old samples fade, so the estimate follows the traffic through the day. Not thread-safe.
 */
final class NormalSessions {
    /** A sample's weight fades with this time constant, in seconds. */
    private static final double MEMORY_SECONDS = 30;

    /** The estimate rests on at most this many samples, so that it follows a surge during which the job mostly pauses. */
    private static final double MOST_SAMPLES = 150;

    /** The time constant of {@link #longTermMean}, in seconds. */
    private static final double LONG_TERM_SECONDS = 300;

    /** During this many first samples of a run, there is no earlier count to compare with. */
    private static final int FIRST_SAMPLES = 30;

    /** The normal count is at most this factor above the long-term mean, plus {@link #SUDDEN_SESSIONS}. */
    private static final double SUDDEN_FACTOR = 1.5;

    private static final double SUDDEN_SESSIONS = 2;

    /** The weight of the newest sample in {@link #recentMean}. */
    private static final double RECENT_WEIGHT = 0.05;

    /** A surge is over if the recent samples are this far below half of the mean. */
    private static final double FALLEN_SESSIONS = 0.25;

    /** The estimate then rests on only this many samples, so that the surge is soon forgotten. */
    private static final double SAMPLES_AFTER_FALL = 10;

    /** The estimate is settled from this many samples on, unless the traffic is changing. */
    private static final double SETTLED_SAMPLES = 60;

    /** Noise rarely moves {@link #recentMean} by more than this number of standard deviations of a sample. */
    private static final double RECENT_NOISE = 0.25;

    /** A sample counts up to this number of standard deviations. */
    private static final double OUTLIER = 4;

    private long allSamples;
    private double weight;
    private double mean;
    private double recentMean;
    private double variance;
    private double longTermMean;

    void advance(double elapsedSeconds) {
        weight *= Math.exp(-elapsedSeconds / MEMORY_SECONDS);
        longTermMean += (mean - longTermMean) * Math.min(1, elapsedSeconds / LONG_TERM_SECONDS);
    }

    void addSample(int sample) {
        double sessions = allSamples < FIRST_SAMPLES ? sample : limitOutlier(sample);
        allSamples++;
        recentMean += (sessions - recentMean) * Math.max(RECENT_WEIGHT, 1.0 / allSamples);
        boolean hasFallen = recentMean < mean / 2 - FALLEN_SESSIONS;
        weight = Math.min(weight + 1, hasFallen ? SAMPLES_AFTER_FALL : MOST_SAMPLES);
        double deviation = sessions - mean;
        mean += deviation / weight;
        variance += (deviation * (sessions - mean) - variance) / weight;
        if (allSamples <= FIRST_SAMPLES) {
            longTermMean = mean;
        }
    }

    /** Returns on how many samples the estimate rests, where an old sample counts only in part. */
    double samples() {
        return Math.max(1, weight);
    }

    /** Whether further samples would hardly change the estimate. */
    boolean isSettled() {
        return weight >= SETTLED_SAMPLES && Math.abs(recentMean - mean) <= RECENT_NOISE * Math.sqrt(variance);
    }

    double sessions() {
        return limitSuddenRise(mean);
    }

    /**
     * Returns the part of a number of sessions that may count as normal. If the job overloads the server, requests queue up for longer
     * than a pause lasts. Without this limit, that queue would become the normal count, and the job would speed up.
     */
    double limitSuddenRise(double sessions) {
        return Math.min(sessions, SUDDEN_FACTOR * longTermMean + SUDDEN_SESSIONS);
    }

    /** Caps a count of sessions that is far above the normal count, because a disk can also stall without the job. */
    double limitOutlier(int sample) {
        return Math.min(sample, sessions() + 1 + OUTLIER * Math.sqrt(variance()));
    }

    double variance() {
        return Math.clamp(variance, 0, sessions() * (1 + sessions()));
    }

    /**
     * Returns the part of the normal count that consists of short statements. Their number varies about as much as its
     * mean, as in a Poisson distribution. A session that stays idle in a transaction adds to the mean, but not to the
     * variance.
     */
    double shortSessions() {
        return Math.min(sessions(), variance);
    }
}
