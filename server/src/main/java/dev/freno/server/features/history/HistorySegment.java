package dev.freno.server.features.history;

import dev.freno.server.features.history.StoreTimeSeries.TimeSeriesLimit;
import dev.freno.server.features.history.TimeRanges.TimeRange;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.Deflater;

/**
 * The recorded history of one time range: the time series of stores, hosts and apps, and the periods in which the freno
 * node was running and was the leader. The same class holds a one-second sample, the content of a history file, and a
 * query result; only the resolution differs. Not thread-safe.
 */
public final class HistorySegment {
    /** The placeholder store name under which the history records checks for stores that are not configured. */
    static final String UNKNOWN_STORE = "unknown";

    // The magic number that starts a history response between nodes: "fhs1" in ASCII.
    private static final int MAGIC = 0x66687331;
    private static final int MAX_SPANS = 100_000;

    private final TimeAxis steps;
    private final TimeSeriesLimit budget;
    private final SortedMap<String, StoreTimeSeries> stores = new TreeMap<>();
    private TimeRanges uptimeRanges;
    private TimeRanges leadershipRanges;

    HistorySegment(TimeAxis steps, TimeRanges uptimeRanges, TimeRanges leadershipRanges, TimeSeriesLimit budget) {
        this.steps = steps;
        this.uptimeRanges = uptimeRanges;
        this.leadershipRanges = leadershipRanges;
        this.budget = budget;
    }

    /** Creates an empty result for a history query. */
    static HistorySegment empty(TimeAxis steps) {
        return new HistorySegment(steps, TimeRanges.NONE, TimeRanges.NONE, maxTimeSeriesPerQuery(steps));
    }

    /**
     * Returns how many time series the result of a history query may hold. A query with fewer data points per series
     * may hold more series, so that the maximum memory use stays about the same.
     */
    static TimeSeriesLimit maxTimeSeriesPerQuery(TimeAxis steps) {
        double scale = Math.max(1, (double) TimeAxis.MAX_POINTS / steps.count());
        return new TimeSeriesLimit(
                (int) Math.min(50 * scale, HistoryRecorder.MAX_METRICS),
                (int) Math.min(300 * scale, HistoryRecorder.MAX_HOSTS),
                (int) Math.min(1_200 * scale, HistoryRecorder.MAX_COUNTS));
    }

    /** Returns the time axis (start, resolution and number of data points) that all series of this history share. */
    public TimeAxis timeAxis() {
        return steps;
    }

    /** Returns the time ranges in which the node was running. */
    TimeRanges uptimeRanges() {
        return uptimeRanges;
    }

    /** Returns the time ranges in which the node was the leader. */
    TimeRanges leadershipRanges() {
        return leadershipRanges;
    }

    /** Returns the time series of each store that has data, keyed by {@code type/name}. */
    public SortedMap<String, StoreTimeSeries> seriesByStore() {
        return Collections.unmodifiableSortedMap(stores);
    }

    /** Returns the time series of a store, and creates empty series if the store has none yet. */
    public StoreTimeSeries seriesOfStore(String store) {
        return stores.computeIfAbsent(store, added -> new StoreTimeSeries(steps.count(), budget));
    }

    /** Sets a store's time series without copying them. The series must have the same time axis as this history. */
    void putStoreSeries(String store, StoreTimeSeries series) {
        stores.put(store, series);
    }

    /**
     * Returns a view of this history with only the stores and apps that a query selects. The time series are shared,
     * not copied.
     */
    HistorySegment filterByQuery(HistoryRecorder.HistoryQuery query) {
        HistorySegment part = new HistorySegment(steps, uptimeRanges, leadershipRanges, budget);
        stores.forEach((name, series) -> {
            if (query.matchesStore(name, series.appNames())) {
                part.putStoreSeries(
                        name, query.app() == null ? series : series.filterByApp(query.app(), !query.includesHosts()));
            }
        });
        return part;
    }

    /**
     * Merges a time range of another history into this history, converting between resolutions. A metric value is
     * copied to every time step that it overlaps. A check count is divided among the steps that it overlaps, and is
     * skipped if its own step begins before the range, so that it is not counted twice.
     */
    void mergeTimeRangeFrom(HistorySegment other, long fromMillis, long toMillis) {
        long from = Math.max(fromMillis, steps.fromMillis());
        long to = Math.min(toMillis, steps.endMillis());
        uptimeRanges = uptimeRanges.unionWith(other.uptimeRanges.intersect(TimeRanges.of(from, to)));
        leadershipRanges = leadershipRanges.unionWith(other.leadershipRanges.intersect(TimeRanges.of(from, to)));
        TimeAxis otherSteps = other.steps;
        other.stores.forEach((name, series) -> {
            StoreTimeSeries target = seriesOfStore(name);
            for (int i = 0; i < otherSteps.count(); i++) {
                if (otherSteps.stepStartMillis(i) < to && otherSteps.stepStartMillis(i + 1) > from) {
                    int first = steps.nearestStepIndex(otherSteps.stepStartMillis(i));
                    int last = steps.nearestStepIndex(otherSteps.stepStartMillis(i + 1) - 1);
                    for (int step = first; step <= last; step++) {
                        target.mergeMetricValues(step, series, i);
                    }
                    if (otherSteps.stepStartMillis(i) >= fromMillis) {
                        target.mergeCheckCounts(first, last - first + 1, series, i);
                    }
                }
            }
        });
        stores.values().removeIf(StoreTimeSeries::isEmpty);
    }

    /** Serializes this history for the response to another node. */
    public byte[] serialize() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        Deflater deflater = new Deflater(Deflater.BEST_SPEED);
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeInt(MAGIC);
            out.writeLong(steps.fromMillis());
            // The step length overflows an int if a step lasts months. That is harmless, because the receiving node
            // only compares the number with the step length that it requested, cast in the same way.
            out.writeInt((int) steps.stepMillis());
            out.writeInt(steps.count());
            for (TimeRanges spans : List.of(uptimeRanges, leadershipRanges)) {
                out.writeInt(spans.all().size());
                for (TimeRange span : spans.all()) {
                    out.writeLong(span.from());
                    out.writeLong(span.to());
                }
            }
            out.writeInt(stores.size());
            for (Map.Entry<String, StoreTimeSeries> store : stores.entrySet()) {
                byte[] series = TimeSeriesCodec.encode(store.getValue(), deflater);
                out.writeUTF(store.getKey());
                out.writeInt(series.length);
                out.write(series);
            }
        } catch (IOException e) {
            throw new IllegalStateException("writing to memory failed", e);
        } finally {
            deflater.end();
        }
        return bytes.toByteArray();
    }

    /**
     * Parses the untrusted history response of another node.
     *
     * @param expected the time steps that were requested
     * @throws IOException if the response is malformed or has other time steps
     */
    public static HistorySegment deserialize(byte[] bytes, TimeAxis expected) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        if (in.readInt() != MAGIC
                || in.readLong() != expected.fromMillis()
                || in.readInt() != (int) expected.stepMillis()
                || in.readInt() != expected.count()) {
            throw new IOException("the response does not match the query");
        }
        HistorySegment segment =
                new HistorySegment(expected, readTimeRanges(in), readTimeRanges(in), maxTimeSeriesPerQuery(expected));
        for (int left = in.readInt(); left > 0; left--) {
            String name = in.readUTF();
            int length = in.readInt();
            if (length < 0 || length > in.available()) {
                throw new IOException("it ends too early");
            }
            segment.putStoreSeries(
                    name, TimeSeriesCodec.decode(in.readNBytes(length), expected.count(), segment.budget));
        }
        return segment;
    }

    private static TimeRanges readTimeRanges(DataInputStream in) throws IOException {
        int count = in.readInt();
        if (count < 0 || count > MAX_SPANS) {
            throw new IOException("it has " + count + " stretches of time");
        }
        List<TimeRange> spans = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            spans.add(new TimeRange(in.readLong(), in.readLong()));
        }
        return TimeRanges.union(spans);
    }
}
