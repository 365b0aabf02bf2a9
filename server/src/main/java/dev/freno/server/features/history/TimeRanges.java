package dev.freno.server.features.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * A sorted set of time ranges that neither overlap nor touch.
 *
 * <p>Immutable.
 */
public record TimeRanges(List<TimeRange> all) {
    public static final TimeRanges NONE = new TimeRanges(List.of());

    /**
     * A time range in epoch milliseconds, with an inclusive start and an exclusive end.
     *
     * <p>Immutable.
     */
    public record TimeRange(long from, long to) {
        long length() {
            return to - from;
        }
    }

    static TimeRanges of(long from, long to) {
        return from < to ? new TimeRanges(List.of(new TimeRange(from, to))) : NONE;
    }

    /** Returns the union of time ranges, which may be unsorted and may overlap. */
    static TimeRanges union(List<TimeRange> spans) {
        List<TimeRange> joined = new ArrayList<>();
        for (TimeRange span : spans.stream()
                .filter(any -> any.from < any.to)
                .sorted(Comparator.comparingLong(TimeRange::from))
                .toList()) {
            if (joined.isEmpty() || joined.getLast().to < span.from) {
                joined.add(span);
            } else if (joined.getLast().to < span.to) {
                joined.set(joined.size() - 1, new TimeRange(joined.getLast().from, span.to));
            }
        }
        return new TimeRanges(joined);
    }

    TimeRanges unionWith(TimeRanges other) {
        List<TimeRange> both = new ArrayList<>(all);
        both.addAll(other.all);
        return union(both);
    }

    /** Returns the parts of these time ranges that {@code others} does not cover. */
    TimeRanges subtract(TimeRanges others) {
        List<TimeRange> left = new ArrayList<>();
        int next = 0;
        for (TimeRange span : all) {
            long from = span.from;
            while (next < others.all.size() && others.all.get(next).to <= from) {
                next++;
            }
            for (int i = next; i < others.all.size() && others.all.get(i).from < span.to; i++) {
                left.add(new TimeRange(from, others.all.get(i).from));
                from = others.all.get(i).to;
            }
            left.add(new TimeRange(from, span.to));
        }
        return union(left);
    }

    TimeRanges intersect(TimeRanges others) {
        return subtract(subtract(others));
    }

    boolean overlaps(long from, long to) {
        return all.stream().anyMatch(span -> span.from < to && from < span.to);
    }
}
