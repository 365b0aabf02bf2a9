package dev.freno.bench.workers;

import dev.freno.bench.Percentiles;
import java.util.List;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/**
 * The measurements of one run. Times are seconds since its start. A figure that the scene does not have is NaN.
 *
 * @param lag the true lag over time; empty without a replica
 * @param errors how often the original's Ruby gem would have raised {@code WaitedTooLong}
 */
public record RunResult(
        double seconds, List<LagSample> lag, List<Commit> commits, double applicationP95Millis, int errors, Cost cost) {
    private static final double FULL_SPEED = 0.9;

    public record LagSample(double at, double lag) {}

    /**
     * What it has cost to ask freno.
     *
     * @param queries freno's queries on the primary; valid only in {@link InsertScenes}
     * @param burstSeconds the mean time from the end of a worker's pause to the start of its next pause
     */
    public record Cost(long requests, long refusals, long queries, double burstSeconds) {}

    /** One chunk that the primary has committed. */
    public record Commit(double at, String app, int work) {}

    /** Returns a percentile of the lag: 0.5 gives the median, and 1 the worst lag. */
    public double lagPercentile(double share) {
        return lag.isEmpty() ? Double.NaN : Percentiles.of(lag, LagSample::lag).percentile(share);
    }

    public double percentAboveThreshold() {
        return 100.0
                * lag.stream()
                        .filter(sample -> sample.lag > SceneNodes.THRESHOLD_SECONDS)
                        .count()
                / lag.size();
    }

    /** Counts only the chunks that the replica has applied by the end, because a backlog is not finished work. */
    public double chunksPerSecond() {
        return commitsBetween(0, appliedUntil(seconds)).count() / seconds;
    }

    double appliedWork() {
        return workBetween(0, appliedUntil(seconds));
    }

    /** Returns an app's share of the work that the primary has committed. */
    double percentOfWork(String app) {
        return 100
                * commitsBetween(0, seconds)
                        .filter(commit -> commit.app.equals(app))
                        .mapToDouble(Commit::work)
                        .sum()
                / workBetween(0, seconds);
    }

    /**
     * Returns the time from the end of the scene's disturbance until the end of the first second in which the workers
     * write 90 % of what the replica applied per second before the disturbance. That is at least 1, and infinite if the
     * run has no such second.
     */
    double secondsToFullSpeed(Scene scene) {
        if (scene.endOfDisturbance().isEmpty()) {
            return Double.NaN;
        }
        double begin = Scene.TURNING_POINT * seconds;
        double end = scene.endOfDisturbance().getAsDouble() * seconds;
        double usualWork = workBetween(appliedUntil(begin / 2), appliedUntil(begin)) / (begin / 2);
        return DoubleStream.iterate(1, after -> end + after <= seconds, after -> after + 0.1)
                .filter(after -> workBetween(end + after - 1, end + after) > FULL_SPEED * usualWork)
                .findFirst()
                .orElse(Double.POSITIVE_INFINITY);
    }

    /** Returns the moment up to which the replica had applied the primary's writes at the given time. */
    private double appliedUntil(double time) {
        return lag.isEmpty()
                ? time
                : lag.stream()
                        .filter(sample -> sample.at <= time)
                        .mapToDouble(sample -> sample.at - sample.lag)
                        .max()
                        .orElse(0);
    }

    private double workBetween(double from, double until) {
        return commitsBetween(from, until).mapToDouble(Commit::work).sum();
    }

    private Stream<Commit> commitsBetween(double from, double until) {
        return commits.stream().filter(commit -> commit.at > from && commit.at <= until);
    }
}
