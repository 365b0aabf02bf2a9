package dev.freno.bench.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Which transactions a server has, by their writers and numbers. There may be gaps. */
final class TransactionRanges {
    /** For each writer the first and the last number of each unbroken range, in ascending order. */
    private final Map<String, List<long[]>> ranges = new TreeMap<>();

    void add(String writer, long number) {
        List<long[]> its = ranges.computeIfAbsent(writer, first -> new ArrayList<>());
        int at = its.size();
        while (at > 0 && its.get(at - 1)[0] > number) {
            at--;
        }
        its.add(at, new long[] {number, number});
        join(its, at + 1);
        join(its, at);
    }

    private static void join(List<long[]> ranges, int at) {
        if (at > 0 && at < ranges.size() && ranges.get(at - 1)[1] + 1 >= ranges.get(at)[0]) {
            ranges.get(at - 1)[1] = Math.max(ranges.get(at - 1)[1], ranges.remove(at)[1]);
        }
    }

    long last(String writer) {
        List<long[]> its = ranges.get(writer);
        return its == null ? 0 : its.getLast()[1];
    }

    /** As MySQL writes a set of GTIDs. */
    String gtids() {
        StringBuilder text = new StringBuilder();
        ranges.forEach((writer, its) -> {
            text.append(text.isEmpty() ? "" : ",").append(writer);
            its.forEach(range -> text.append(':').append(range[0]).append('-').append(range[1]));
        });
        return text.toString();
    }

    /** The last transaction of each domain and writer, as MariaDB writes the state of its log. */
    String lastOfEach() {
        StringBuilder text = new StringBuilder();
        ranges.forEach((writer, its) -> text.append(text.isEmpty() ? "" : ",")
                .append(writer)
                .append('-')
                .append(its.getLast()[1]));
        return text.toString();
    }
}
