package dev.freno.server.features.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A sorted set of time ranges that neither overlap nor touch.
 *
 * <p>Immutable.
 */
public record Spans(List<Span> all) {
    public static final Spans NONE = new Spans(List.of());

    /**
     * A time range in epoch milliseconds, with an inclusive start and an exclusive end.
     *
     * <p>Immutable.
     */
    public record Span(long from, long to) {
        long length() {
            return to - from;
        }
    }

    static Spans of(long from, long to) {
        return from < to ? new Spans(List.of(new Span(from, to))) : NONE;
    }

    /** Returns the union of time ranges, which may be unsorted and may overlap. */
    static Spans union(List<Span> spans) {
        List<Span> joined = new ArrayList<>();
        for (Span span : spans.stream()
                .filter(any -> any.from < any.to)
                .sorted(Comparator.comparingLong(Span::from))
                .toList()) {
            if (joined.isEmpty() || joined.getLast().to < span.from) {
                joined.add(span);
            } else if (joined.getLast().to < span.to) {
                joined.set(joined.size() - 1, new Span(joined.getLast().from, span.to));
            }
        }
        return new Spans(joined);
    }

    Spans plus(Spans other) {
        List<Span> both = new ArrayList<>(all);
        both.addAll(other.all);
        return union(both);
    }

    /** Returns the parts of these time ranges that {@code others} does not cover. */
    Spans minus(Spans others) {
        List<Span> left = new ArrayList<>();
        int next = 0;
        for (Span span : all) {
            long from = span.from;
            while (next < others.all.size() && others.all.get(next).to <= from) {
                next++;
            }
            for (int i = next; i < others.all.size() && others.all.get(i).from < span.to; i++) {
                left.add(new Span(from, others.all.get(i).from));
                from = others.all.get(i).to;
            }
            left.add(new Span(from, span.to));
        }
        return union(left);
    }

    Spans within(Spans others) {
        return minus(minus(others));
    }

    boolean overlap(long from, long to) {
        return all.stream().anyMatch(span -> span.from < to && from < span.to);
    }
}
