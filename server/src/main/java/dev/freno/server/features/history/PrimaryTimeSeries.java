package dev.freno.server.features.history;

import dev.freno.core.primary.PrimaryLoad;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of one store's primary, with the highest value of each time step. The series are stored like those of
 * {@link WaitSeriesCodec}, under labels that older releases skip. Not thread-safe.
 */
final class PrimaryTimeSeries {
    /** A value is kept in tenths, plus 1, so that 0 can stand for a step without a value. */
    private static final double TENTHS = 10;

    /** The names are the stored labels. */
    enum Kind {
        PRIMARY_ACTIVE("ActiveSessions"),
        PRIMARY_USUAL("UsualSessions"),
        PRIMARY_CAPACITY("Capacity"),
        PRIMARY_OVERLOADED("OverloadedSeconds");

        final String jsonKey;

        Kind(String jsonKey) {
            this.jsonKey = jsonKey;
        }
    }

    private final int steps;
    private final Map<Kind, int[]> series = new EnumMap<>(Kind.class);

    PrimaryTimeSeries(int steps) {
        this.steps = steps;
    }

    boolean isEmpty() {
        return series.isEmpty();
    }

    @Nullable Double findValue(Kind kind, int step) {
        int[] numbers = series.get(kind);
        return numbers == null || numbers[step] <= 0 ? null : Double.valueOf((numbers[step] - 1) / TENTHS);
    }

    /** Returns 0 if no step has a value. */
    double findHighest(Kind kind) {
        int[] numbers = series.get(kind);
        return numbers == null ? 0 : (IntStream.of(numbers).reduce(1, Math::max) - 1) / TENTHS;
    }

    void addLoad(int step, PrimaryLoad load) {
        keepHighest(Kind.PRIMARY_ACTIVE, step, toNumber(load.activeSessions()));
        keepHighest(Kind.PRIMARY_USUAL, step, toNumber(load.usualSessions()));
        if (load.capacity() > 0) {
            keepHighest(Kind.PRIMARY_CAPACITY, step, toNumber(load.capacity()));
        }
        if (load.isOverloaded()) {
            keepHighest(Kind.PRIMARY_OVERLOADED, step, toNumber(load.overloadedSeconds()));
        }
    }

    private static int toNumber(double value) {
        return (int) Math.rint(TENTHS * value + 1);
    }

    void mergeStep(int step, PrimaryTimeSeries other, int from) {
        other.series.forEach((kind, numbers) -> keepHighest(kind, step, numbers[from]));
    }

    private void keepHighest(Kind kind, int step, int number) {
        if (number > 0) {
            int[] numbers = series.computeIfAbsent(kind, _ -> new int[steps]);
            numbers[step] = Math.max(numbers[step], number);
        }
    }

    List<WaitSeriesCodec.LabelledSeries> encode() {
        return series.entrySet().stream()
                .map(entry ->
                        new WaitSeriesCodec.LabelledSeries("", entry.getKey().name(), step -> entry.getValue()[step]))
                .toList();
    }

    /**
     * Restores a series from the stored history if the label names a {@link Kind}, such as {@code PRIMARY_ACTIVE}. Other
     * labels, such as those of the apps' waits, are ignored.
     */
    void decode(String label, int[] numbers) {
        for (Kind kind : Kind.values()) {
            if (kind.name().equals(label)) {
                series.put(kind, numbers);
            }
        }
    }
}
