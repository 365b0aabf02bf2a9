package dev.freno.cli.change.status;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import org.jspecify.annotations.Nullable;

/**
 * Estimates when a job will be done, from its speed during the second half of its working time so far. That leaves out
 * the small chunks at the start. Waits for replicas are rare and uneven, so their share is taken from the whole run.
 *
 * <p>Not thread-safe.
 */
final class CompletionForecast {
    /** How long a job must run before its end is estimated. An earlier estimate would fluctuate too much. */
    static final Duration MIN_ELAPSED = Duration.ofMinutes(1);

    private static final double LEAST_SHARE = 0.01;
    private static final int MOST_SAMPLES = 512;

    private final Deque<Sample> samples = new ArrayDeque<>();
    private Duration minSampleInterval = Duration.ZERO;

    /**
     * The number of rows done at one moment of a job. {@code worked} is the elapsed time without the time that the job
     * waited because its checks were refused.
     */
    private record Sample(Duration at, Duration worked, long done) {}

    /**
     * Records that the job has done this many rows in the time {@code at}, which includes the waiting time {@code
     * held}.
     */
    void addSample(Duration at, Duration held, long done) {
        if (!samples.isEmpty() && at.minus(samples.getLast().at()).compareTo(minSampleInterval) < 0) {
            return;
        }
        samples.add(new Sample(at, at.minus(held), done));
        if (samples.size() > MOST_SAMPLES) {
            dropEverySecondSample();
        }
    }

    /** Discards every second progress sample, to bound the memory of a long job. */
    private void dropEverySecondSample() {
        minSampleInterval = samples.getLast().at().dividedBy(MOST_SAMPLES / 2);
        boolean stays = true;
        for (Iterator<Sample> each = samples.iterator(); each.hasNext(); stays = !stays) {
            each.next();
            if (!stays) {
                each.remove();
            }
        }
    }

    /** Returns the job's speed in rows per second, allowing for the time that the job waits for replicas. */
    double rowsPerSecond() {
        if (samples.isEmpty()) {
            return 0;
        }
        Sample last = samples.getLast();
        Sample middle = samples.getFirst();
        for (Sample sample : samples) {
            if (2 * sample.worked().toNanos() <= last.worked().toNanos()) {
                middle = sample;
            }
        }
        double seconds = last.worked().minus(middle.worked()).toNanos() / 1e9;
        double worked = (double) last.worked().toNanos() / last.at().toNanos();
        return seconds <= 0 ? 0 : (last.done() - middle.done()) / seconds * worked;
    }

    /**
     * Estimates the remaining time until {@code total} rows are done. Returns null while it is too early to estimate.
     */
    @Nullable Duration remainingTime(long total) {
        double speed = rowsPerSecond();
        if (speed <= 0
                || samples.getLast().at().compareTo(MIN_ELAPSED) < 0
                || samples.getLast().done() < LEAST_SHARE * total) {
            return null;
        }
        return Duration.ofMillis(
                (long) (1e3 * Math.max(0, total - samples.getLast().done()) / speed));
    }
}
