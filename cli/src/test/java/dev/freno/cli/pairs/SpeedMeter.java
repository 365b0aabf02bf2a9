package dev.freno.cli.pairs;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Measures how many workers of an app have been writing in the last seconds, from the rows that they have committed.
 * A test polls until the speed is as expected, so a stall of the machine only delays the test.
 */
final class SpeedMeter {
    private static final long WINDOW_NANOS = Duration.ofSeconds(2).toNanos();
    private static final long SAMPLE_INTERVAL_NANOS = Duration.ofMillis(200).toNanos();

    private record Sample(long nanos, double workedSeconds) {}

    private final Databases databases;
    private final String app;
    private final Deque<Sample> samples = new ArrayDeque<>();

    SpeedMeter(Databases databases, String app) {
        this.databases = databases;
        this.app = app;
    }

    /** Returns the mean number of the app's running chunks; NaN until the meter has been polled for two seconds. */
    double pollWorkers() {
        if (samples.isEmpty() || System.nanoTime() - samples.getLast().nanos() >= SAMPLE_INTERVAL_NANOS) {
            double workedSeconds = databases.readWorkedSeconds(app);
            samples.add(new Sample(System.nanoTime(), workedSeconds));
        }
        Sample last = samples.getLast();
        return samples.reversed().stream()
                .filter(first -> last.nanos() - first.nanos() >= WINDOW_NANOS)
                .mapToDouble(
                        first -> 1e9 * (last.workedSeconds() - first.workedSeconds()) / (last.nanos() - first.nanos()))
                .findFirst()
                .orElse(Double.NaN);
    }
}
