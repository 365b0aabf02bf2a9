package dev.freno.cli.change.pace;

/**
 * Estimates how many more of the application's sessions are active during a chunk than without the job. A single sample
 * says little: on a small server, a chunk that doubles the latency adds about one session, and the samples vary by two.
 * Not thread-safe.
 */
final class ExtraSessions {
    /** A sample's weight fades with this time constant, in seconds. */
    private static final double MEMORY_SECONDS = 15;

    /** The samples age by at most this time for each chunk, so that a job with long chunks also collects enough of them. */
    private static final double MOST_SECONDS_PER_SAMPLE = 0.5;

    /** The weight of the newest sample in {@link #recentMean}, which detects a surge within a few chunks. */
    private static final double RECENT_WEIGHT = 0.125;

    /** Noise can raise {@link #recentMean} by this number of standard deviations of a sample. */
    private static final double RECENT_NOISE = 0.8;

    private final NormalSessions normal;
    private final double sensitivity;
    private double weight;
    private double mean;
    private double recentMean;

    /** The normal count at the time of the samples. */
    private double meanNormal;

    /** @param sensitivity see {@link SessionCounter#sensitivity} */
    ExtraSessions(NormalSessions normal, double sensitivity) {
        this.normal = normal;
        this.sensitivity = sensitivity;
    }

    /** Records the number of active sessions during a chunk, and the time since the previous such sample. */
    void addSample(int sessions, double elapsedSeconds) {
        double extra = normal.limitOutlier(sessions) - normal.sessions();
        if (normal.sessions() < meanNormal / 2) {
            // After a surge, its samples would keep the job slow for a minute.
            weight = 0;
        }
        weight = 1 + weight * Math.exp(-Math.min(elapsedSeconds, MOST_SECONDS_PER_SAMPLE) / MEMORY_SECONDS);
        mean += (extra - mean) / weight;
        meanNormal += (normal.sessions() - meanNormal) / weight;
        recentMean += (extra - recentMean) * RECENT_WEIGHT;
    }

    /**
     * Returns the value nearest to an assumption that is within one standard error of the samples' mean. So the assumption
     * holds until enough samples contradict it. Needs at least one sample.
     */
    double estimate(double assumed) {
        double standardError = Math.sqrt(normal.variance() * (1 / weight + 1 / normal.samples()));
        // Only the mean is corrected. A larger margin of error would slow a job that does no harm at all.
        double corrected = mean / sensitivity;
        return Math.max(
                Math.clamp(assumed, corrected - standardError, corrected + standardError),
                recentMean - RECENT_NOISE * Math.sqrt(normal.variance()));
    }
}
