package dev.freno.bench.users;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A linear chart axis with labels at round values.
 *
 * @param from the value at the start of the axis
 * @param step the difference between two adjacent labels
 * @param steps the number of intervals between labels
 * @param length the length of the axis in characters or pixels
 */
record ChartAxis(double from, double step, int steps, int length) {
    private static final int MAX_STEPS = 5;

    /**
     * Returns the shortest chart axis that starts at {@code from} and includes {@code highest}, which must be greater.
     */
    static ChartAxis coveringRange(double highest, double from, int length) {
        double magnitude = Math.pow(10, Math.floor(Math.log10((highest - from) / MAX_STEPS)));
        double step = Stream.of(1, 2, 5, 10)
                .map(digit -> digit * magnitude)
                .filter(size -> size * MAX_STEPS >= highest - from)
                .findFirst()
                .orElseThrow();
        return new ChartAxis(from, step, (int) Math.ceil((highest - from) / step), length);
    }

    /** Returns a value's distance from the start of the axis. Values out of range are clamped to the axis. */
    int positionOf(double value) {
        return (int) Math.round(Math.clamp((value - from) / (step * steps), 0, 1) * length);
    }

    /** Returns the values at which the axis has a label. */
    List<Double> labelValues() {
        return IntStream.rangeClosed(0, steps)
                .mapToObj(number -> from + number * step)
                .toList();
    }
}
