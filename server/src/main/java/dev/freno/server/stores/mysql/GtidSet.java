package dev.freno.server.stores.mysql;

import dev.freno.core.position.ReplicationPosition;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A MySQL GTID set: intervals of transaction numbers for each originating server. A set can have gaps.
 *
 * @param ranges for each server UUID, the first and last number of each interval, in ascending order
 * @param isByFile whether the server replicates by file and position, and so may lack the GTIDs of older transactions
 * @param log the same position as binlog coordinates, of the source on a replica; null if unknown. They are used if the
 *     GTIDs cannot be compared
 */
public record GtidSet(
        Map<String, long[]> ranges,
        boolean isByFile,
        @Nullable BinlogCoordinates log) implements ReplicationPosition {
    private static final int MAX_SHOWN = 120;
    static final GtidSet NONE = new GtidSet(Map.of(), false);

    private GtidSet(Map<String, long[]> ranges, boolean isByFile) {
        this(ranges, isByFile, null);
    }

    /**
     * Parses a GTID set such as {@code 3E11FA47-71CA-11E1-9E33-C80AA9429562:1-3:11-47}, including the tags of MySQL
     * 8.3.
     *
     * @throws IllegalArgumentException if the text is not a GTID set
     */
    public static GtidSet parse(String text, boolean isByFile) {
        Map<String, List<long[]>> found = new HashMap<>();
        for (String server : text.split(",", -1)) {
            String[] parts = server.strip().split(":", -1);
            String origin = parts[0];
            for (String part : Arrays.asList(parts).subList(1, parts.length)) {
                if (part.isEmpty() || Character.isDigit(part.charAt(0))) {
                    String[] ends = part.split("-", 2);
                    long first = Long.parseLong(ends[0]);
                    found.computeIfAbsent(origin, key -> new ArrayList<>())
                            .add(new long[] {first, ends.length == 1 ? first : Long.parseLong(ends[1])});
                } else {
                    origin = parts[0] + ":" + part;
                }
            }
        }
        Map<String, long[]> ranges = new HashMap<>();
        found.forEach((origin, list) -> ranges.put(origin, mergeIntervals(list)));
        return new GtidSet(Map.copyOf(ranges), isByFile);
    }

    /** Sorts intervals, and merges those that overlap or are adjacent. */
    private static long[] mergeIntervals(List<long[]> ranges) {
        ranges.sort(Comparator.comparingLong(range -> range[0]));
        long[] joined = new long[2 * ranges.size()];
        int end = 0;
        for (long[] range : ranges) {
            if (end > 0 && range[0] <= joined[end - 1] + 1) {
                joined[end - 1] = Math.max(joined[end - 1], range[1]);
            } else {
                joined[end++] = range[0];
                joined[end++] = range[1];
            }
        }
        return Arrays.copyOf(joined, end);
    }

    boolean isEmpty() {
        return ranges.isEmpty();
    }

    GtidSet withBinlogCoordinates(@Nullable BinlogCoordinates coordinates) {
        return new GtidSet(ranges, isByFile, coordinates);
    }

    /** Returns the union of two GTID sets. */
    GtidSet union(GtidSet other) {
        Map<String, long[]> all = new HashMap<>(ranges);
        other.ranges.forEach((origin, more) -> all.merge(origin, more, (ownIntervals, otherIntervals) -> {
            List<long[]> both = new ArrayList<>();
            for (long[] list : List.of(ownIntervals, otherIntervals)) {
                for (int i = 0; i < list.length; i += 2) {
                    both.add(new long[] {list[i], list[i + 1]});
                }
            }
            return mergeIntervals(both);
        }));
        return new GtidSet(Map.copyOf(all), isByFile, log);
    }

    GtidSet subtract(GtidSet other) {
        Map<String, long[]> rest = new HashMap<>();
        ranges.forEach((origin, ownIntervals) -> {
            long[] remaining = subtract(ownIntervals, other.ranges.getOrDefault(origin, new long[0]));
            if (remaining.length > 0) {
                rest.put(origin, remaining);
            }
        });
        return new GtidSet(Map.copyOf(rest), isByFile);
    }

    private static long[] subtract(long[] ownIntervals, long[] otherIntervals) {
        LongStream.Builder rest = LongStream.builder();
        int at = 0;
        for (int i = 0; i < ownIntervals.length; i += 2) {
            long first = ownIntervals[i];
            while (at < otherIntervals.length && otherIntervals[at] <= ownIntervals[i + 1]) {
                if (otherIntervals[at] > first) {
                    rest.add(first).add(otherIntervals[at] - 1);
                }
                first = Math.max(first, otherIntervals[at + 1] + 1);
                if (otherIntervals[at + 1] > ownIntervals[i + 1]) {
                    break; // The GTID interval being subtracted may also overlap this set's next interval.
                }
                at += 2;
            }
            if (first <= ownIntervals[i + 1]) {
                rest.add(first).add(ownIntervals[i + 1]);
            }
        }
        return rest.build().toArray();
    }

    /** Returns the intersection of two GTID sets. */
    GtidSet intersect(GtidSet other) {
        return subtract(subtract(other));
    }

    /** Returns the GTIDs that are missing between each server's first and last transaction in this set. */
    GtidSet gaps() {
        Map<String, long[]> gaps = new HashMap<>();
        ranges.forEach((origin, ownIntervals) -> {
            if (ownIntervals.length > 2) {
                long[] missing = new long[ownIntervals.length - 2];
                for (int i = 0; i < missing.length; i += 2) {
                    missing[i] = ownIntervals[i + 1] + 1;
                    missing[i + 1] = ownIntervals[i + 2] - 1;
                }
                gaps.put(origin, missing);
            }
        });
        return new GtidSet(Map.copyOf(gaps), isByFile);
    }

    /**
     * Returns an equal GTID set that shares unchanged intervals with an earlier one. That saves memory, because
     * thousands of sets are kept.
     */
    GtidSet shareIntervalArraysWith(GtidSet earlier) {
        Map<String, long[]> shared = new HashMap<>(earlier.ranges);
        shared.keySet().retainAll(ranges.keySet());
        ranges.forEach((origin, latest) ->
                shared.merge(origin, latest, (before, now) -> Arrays.equals(before, now) ? before : now));
        return new GtidSet(Map.copyOf(shared), isByFile);
    }

    @Override
    public boolean contains(ReplicationPosition other) {
        if (other instanceof GtidSet set && hasComparableGtids(set)) {
            return set.ranges.entrySet().stream()
                    .allMatch(origin -> containsIntervals(ranges.get(origin.getKey()), origin.getValue()));
        }
        BinlogCoordinates otherLog = binlogCoordinatesOf(other);
        return log != null && otherLog != null && log.contains(otherLog);
    }

    /** Returns the GTIDs that originated on a server, with or without a tag. */
    @Override
    public GtidSet transactionsWrittenBy(String server) {
        Map<String, long[]> own = new HashMap<>(ranges);
        own.keySet().removeIf(origin -> !origin.startsWith(server));
        return new GtidSet(Map.copyOf(own), isByFile);
    }

    @Override
    public boolean hasTransactionsFromServer(String server) {
        return !transactionsWrittenBy(server).isEmpty();
    }

    @Override
    public boolean isAheadOf(ReplicationPosition other, String server) {
        if (other instanceof BinlogCoordinates endOfLog) {
            return log != null && log.contains(endOfLog) && !endOfLog.contains(log);
        }
        long[] intervals = ranges.get(server);
        return other instanceof GtidSet set
                && intervals != null
                && !containsIntervals(set.ranges.get(server), intervals);
    }

    /**
     * Returns whether two GTID sets come from the same replication topology. Server UUIDs are unique, so it is enough
     * that this set has one transaction that originated on a server upstream of the other set's server.
     */
    @Override
    public boolean sharesHistoryWith(ReplicationPosition other, Set<String> origins) {
        return other instanceof GtidSet set
                && !set.isEmpty()
                && (contains(set) || origins.stream().anyMatch(this::hasTransactionsFromServer));
    }

    private static boolean containsIntervals(long @Nullable [] ownIntervals, long[] otherIntervals) {
        int at = 0;
        for (int i = 0; i < otherIntervals.length; i += 2) {
            while (ownIntervals != null && at < ownIntervals.length && ownIntervals[at + 1] < otherIntervals[i + 1]) {
                at += 2;
            }
            if (ownIntervals == null || at >= ownIntervals.length || ownIntervals[at] > otherIntervals[i]) {
                return false;
            }
        }
        return true;
    }

    @Override
    public boolean isComparableWith(ReplicationPosition primary) {
        BinlogCoordinates otherLog = binlogCoordinatesOf(primary);
        return (primary instanceof GtidSet set && hasComparableGtids(set))
                || (isByFile && log != null && otherLog != null && log.isComparableWith(otherLog));
    }

    private static @Nullable BinlogCoordinates binlogCoordinatesOf(ReplicationPosition position) {
        return position instanceof GtidSet set
                ? set.log
                : position instanceof BinlogCoordinates coordinates ? coordinates : null;
    }

    /**
     * Returns whether this GTID set can be compared with another one. A replica that replicates by binlog file and
     * position may never get the GTIDs from before it was set up.
     */
    private boolean hasComparableGtids(GtidSet other) {
        return !isByFile
                || other.ranges.entrySet().stream()
                        .allMatch(origin -> hasSequenceNumberAtOrBelow(origin.getKey(), origin.getValue()[0]));
    }

    @Override
    public @Nullable String describeTransactionGap(ReplicationPosition other) {
        GtidSet missing = other instanceof GtidSet set ? set.intersect(gaps()) : NONE;
        return missing.isEmpty() ? null : "it lacks " + missing.toDisplayText() + " and has later transactions";
    }

    /** Formats the GTID set as MySQL does, truncated if it is long. */
    String toDisplayText() {
        StringBuilder text = new StringBuilder();
        for (String origin : new TreeSet<>(ranges.keySet())) {
            text.append(text.isEmpty() ? "" : ",").append(origin);
            long[] intervals = Objects.requireNonNull(ranges.get(origin));
            for (int i = 0; i < intervals.length && text.length() <= MAX_SHOWN; i += 2) {
                text.append(':')
                        .append(intervals[i])
                        .append(intervals[i] == intervals[i + 1] ? "" : "-" + intervals[i + 1]);
            }
            if (text.length() > MAX_SHOWN) {
                return text.append('…').toString();
            }
        }
        return text.toString();
    }

    private boolean hasSequenceNumberAtOrBelow(String server, long first) {
        long[] ownIntervals = ranges.get(server);
        return ownIntervals != null && ownIntervals[0] <= first;
    }

    @Override
    public boolean equals(Object other) {
        return other == this || (other instanceof GtidSet set && contains(set) && set.contains(this));
    }

    @Override
    public int hashCode() {
        return ranges.keySet().hashCode();
    }
}
