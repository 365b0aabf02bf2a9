package dev.freno.cli.change.pace;

/**
 * Estimates how many of the application's sessions are active without the job, from samples that the job has not
 * influenced. Old samples fade, so the estimate follows the load through the day. Not thread-safe.
 */
final class NormalLoad {
    /** A sample's weight fades with this time constant, in seconds. */
    private static final double MEMORY_SECONDS = 15;

    /** The estimate rests on at most this many samples, so that it follows a surge during which the job mostly pauses. */
    private static final double MOST_SAMPLES = 150;

    /** The time constant of {@link #longTermMean}, in seconds. */
    private static final double LONG_TERM_SECONDS = 300;

    /** During this first part of a run, in seconds, there is no earlier load to compare with. */
    private static final double FIRST_SECONDS = 1;

    /** The normal load is at most this factor above the long-term mean, plus {@link #SUDDEN_SESSIONS}. */
    private static final double SUDDEN_FACTOR = 1.5;

    private static final double SUDDEN_SESSIONS = 2;

    private double seconds;
    private double weight;
    private double mean;
    private double variance;
    private double longTermMean;

    void advance(double elapsedSeconds) {
        seconds += elapsedSeconds;
        weight *= Math.exp(-elapsedSeconds / MEMORY_SECONDS);
        longTermMean += (mean - longTermMean) * Math.min(1, elapsedSeconds / LONG_TERM_SECONDS);
    }

    void addSample(int sessions) {
        weight = Math.min(weight + 1, MOST_SAMPLES);
        double deviation = sessions - mean;
        mean += deviation / weight;
        variance += (deviation * (sessions - mean) - variance) / weight;
        if (seconds <= FIRST_SECONDS) {
            longTermMean = mean;
        }
    }

    double sessions() {
        return limitSuddenRise(mean);
    }

    /**
     * Returns the part of a load that may count as normal. If the job overloads the server, requests queue up for longer
     * than a pause lasts. Without this limit, that queue would become the normal load, and the job would speed up.
     */
    double limitSuddenRise(double sessions) {
        return Math.min(sessions, SUDDEN_FACTOR * longTermMean + SUDDEN_SESSIONS);
    }

    double variance() {
        return Math.min(variance, sessions() * (1 + sessions()));
    }

    /**
     * Returns the part of the normal load that consists of short statements. Their number varies about as much as its
     * mean, as in a Poisson distribution. A session that stays idle in a transaction adds to the mean, but not to the
     * variance.
     */
    double shortSessions() {
        return Math.min(sessions(), variance);
    }
}
