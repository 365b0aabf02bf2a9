package dev.freno.bench.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The sequence numbers of the transactions that a server has executed, for each writer. There may be gaps. */
final class TransactionRanges {
    /** For each writer, the first and the last number of each unbroken range, in ascending order. */
    private final Map<String, List<long[]>> rangesByWriter = new TreeMap<>();

    void add(String writer, long number) {
        List<long[]> ranges = rangesByWriter.computeIfAbsent(writer, _ -> new ArrayList<>());
        int index = ranges.size();
        while (index > 0 && ranges.get(index - 1)[0] > number) {
            index--;
        }
        ranges.add(index, new long[] {number, number});
        joinWithPrevious(ranges, index + 1);
        joinWithPrevious(ranges, index);
    }

    private static void joinWithPrevious(List<long[]> ranges, int index) {
        if (index > 0 && index < ranges.size() && ranges.get(index - 1)[1] + 1 >= ranges.get(index)[0]) {
            ranges.get(index - 1)[1] = Math.max(ranges.get(index - 1)[1], ranges.remove(index)[1]);
        }
    }

    /** The highest sequence number of a writer; 0 if there is none. */
    long last(String writer) {
        List<long[]> ranges = rangesByWriter.get(writer);
        return ranges == null ? 0 : ranges.getLast()[1];
    }

    /** In the format of MySQL's {@code gtid_executed}. */
    String gtidExecuted() {
        StringBuilder text = new StringBuilder();
        rangesByWriter.forEach((writer, ranges) -> {
            text.append(text.isEmpty() ? "" : ",").append(writer);
            ranges.forEach(
                    range -> text.append(':').append(range[0]).append('-').append(range[1]));
        });
        return text.toString();
    }

    /** In the format of MariaDB's {@code gtid_binlog_state}: the last transaction of each domain and server. */
    String gtidBinlogState() {
        StringBuilder text = new StringBuilder();
        rangesByWriter.forEach((writer, ranges) -> text.append(text.isEmpty() ? "" : ",")
                .append(writer)
                .append('-')
                .append(ranges.getLast()[1]));
        return text.toString();
    }
}
