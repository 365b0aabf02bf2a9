package dev.freno.cli.change.status;

import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Decides when a job that does not count its rows, as with {@code --quiet}, estimates them from a sample. A job that ends
 * within a second takes no sample. Not thread-safe.
 */
public final class RemainingRowsEstimator {
    private static final Duration FIRST_DELAY = Duration.ofSeconds(1);

    /** The error of an old estimate would be large compared with the few rows that are left near the job's end. */
    private static final Duration INTERVAL = Duration.ofMinutes(10);

    private final Supplier<OptionalLong> sample;
    private final RunTracker tracker;
    private Duration dueTime;

    public RemainingRowsEstimator(Supplier<OptionalLong> sample, RunTracker tracker) {
        this.sample = sample;
        this.tracker = tracker;
        this.dueTime = tracker.status().elapsed().plus(FIRST_DELAY);
    }

    /** Call it between two chunks of the job. */
    public void estimateIfDue() {
        Duration elapsed = tracker.status().elapsed();
        if (elapsed.compareTo(dueTime) >= 0) {
            dueTime = elapsed.plus(INTERVAL);
            sample.get().ifPresent(tracker::onRowsEstimated);
        }
    }
}
