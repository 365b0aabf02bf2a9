package dev.freno.bench.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** What has happened in a history, in sentences, which are built only if they are printed. */
final class EventLog {
    private static final double NANOS = 1e9;

    private final List<Line> lines = new ArrayList<>();

    private record Line(long atNanos, Supplier<String> sentence) {
        String text() {
            return String.format(Locale.ROOT, "%7.3f s  %s", atNanos / NANOS - 1, sentence.get());
        }
    }

    void tell(long atNanos, Supplier<String> sentence) {
        lines.add(new Line(atNanos, sentence));
    }

    @Override
    public String toString() {
        return lines.stream().map(Line::text).collect(Collectors.joining(System.lineSeparator()));
    }
}
