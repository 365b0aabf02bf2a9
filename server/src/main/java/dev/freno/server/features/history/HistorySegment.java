package dev.freno.server.features.history;

import dev.freno.server.features.history.StoreSeries.SeriesBudget;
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
    static final String UNKNOWN = "unknown";

    // The magic number that starts a history response between nodes: "fhs1" in ASCII.
    private static final int MAGIC = 0x66687331;
    private static final int MAX_SPANS = 100_000;

    private final TimeSteps steps;
    private final SeriesBudget budget;
    private final SortedMap<String, StoreSeries> stores = new TreeMap<>();
    private TimeRanges runningRanges;
    private TimeRanges leaderRanges;

    HistorySegment(TimeSteps steps, TimeRanges runningRanges, TimeRanges leaderRanges, SeriesBudget budget) {
        this.steps = steps;
        this.runningRanges = runningRanges;
        this.leaderRanges = leaderRanges;
        this.budget = budget;
    }

    /** Creates an empty result for a history query. */
    static HistorySegment empty(TimeSteps steps) {
        return new HistorySegment(steps, TimeRanges.NONE, TimeRanges.NONE, newResultBudget(steps));
    }

    /**
     * Returns how many time series the result of a history query may hold. A query with fewer data points per series
     * may hold more series, so that the maximum memory use stays about the same.
     */
    static SeriesBudget newResultBudget(TimeSteps steps) {
        double more = Math.max(1, (double) TimeSteps.MAX_POINTS / steps.count());
        return new SeriesBudget(
                (int) Math.min(50 * more, History.MAX_METRICS), (int) Math.min(300 * more, History.MAX_HOSTS), (int)
                        Math.min(1_200 * more, History.MAX_COUNTS));
    }

    /** Returns the time axis (start, resolution and number of data points) that all series of this history share. */
    public TimeSteps steps() {
        return steps;
    }

    /** Returns the time ranges in which the node was running. */
    TimeRanges runningRanges() {
        return runningRanges;
    }

    /** Returns the time ranges in which the node was the leader. */
    TimeRanges leaderRanges() {
        return leaderRanges;
    }

    /** Returns the time series of each store that has data, keyed by {@code type/name}. */
    public SortedMap<String, StoreSeries> stores() {
        return Collections.unmodifiableSortedMap(stores);
    }

    /** Returns the time series of a store, and creates empty series if the store has none yet. */
    public StoreSeries of(String store) {
        return stores.computeIfAbsent(store, added -> new StoreSeries(steps.count(), budget));
    }

    /** Sets a store's time series without copying them. The series must have the same time axis as this history. */
    void put(String store, StoreSeries series) {
        stores.put(store, series);
    }

    /**
     * Returns a view of this history with only the stores and apps that a query selects. The time series are shared,
     * not copied.
     */
    HistorySegment select(History.Query query) {
        HistorySegment part = new HistorySegment(steps, runningRanges, leaderRanges, budget);
        stores.forEach((name, series) -> {
            if (query.matchesStore(name, series.apps().keySet())) {
                part.put(name, query.app() == null ? series : series.ofApp(query.app(), !query.hosts()));
            }
        });
        return part;
    }

    /**
     * Merges a time range of another history into this history, converting between resolutions. A metric value is
     * copied to every time step that it overlaps. A check count is divided among the steps that it overlaps, and is
     * skipped if its own step begins before the range, so that it is not counted twice.
     */
    void add(HistorySegment other, long fromMillis, long toMillis) {
        long from = Math.max(fromMillis, steps.fromMillis());
        long to = Math.min(toMillis, steps.toMillis());
        runningRanges = runningRanges.plus(other.runningRanges.intersect(TimeRanges.of(from, to)));
        leaderRanges = leaderRanges.plus(other.leaderRanges.intersect(TimeRanges.of(from, to)));
        TimeSteps others = other.steps;
        other.stores.forEach((name, series) -> {
            StoreSeries target = of(name);
            for (int i = 0; i < others.count(); i++) {
                if (others.startOf(i) < to && others.startOf(i + 1) > from) {
                    int first = steps.nearestStep(others.startOf(i));
                    int last = steps.nearestStep(others.startOf(i + 1) - 1);
                    for (int step = first; step <= last; step++) {
                        target.addValues(step, series, i);
                    }
                    if (others.startOf(i) >= fromMillis) {
                        target.addChecks(first, last - first + 1, series, i);
                    }
                }
            }
        });
        stores.values().removeIf(StoreSeries::isEmpty);
    }

    /** Serializes this history for the response to another node. */
    public byte[] write() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        Deflater deflater = new Deflater(Deflater.BEST_SPEED);
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeInt(MAGIC);
            out.writeLong(steps.fromMillis());
            // The step length overflows an int if a step lasts months. That is harmless, because the receiving node
            // only compares the number with the step length that it requested, cast in the same way.
            out.writeInt((int) steps.stepMillis());
            out.writeInt(steps.count());
            for (TimeRanges spans : List.of(runningRanges, leaderRanges)) {
                out.writeInt(spans.all().size());
                for (TimeRange span : spans.all()) {
                    out.writeLong(span.from());
                    out.writeLong(span.to());
                }
            }
            out.writeInt(stores.size());
            for (Map.Entry<String, StoreSeries> store : stores.entrySet()) {
                byte[] series = SeriesCodec.write(store.getValue(), deflater);
                out.writeUTF(store.getKey());
                out.writeInt(series.length);
                out.write(series);
            }
        } catch (IOException e) {
            throw new IllegalStateException("there is no disk here", e);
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
    public static HistorySegment read(byte[] bytes, TimeSteps expected) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        if (in.readInt() != MAGIC
                || in.readLong() != expected.fromMillis()
                || in.readInt() != (int) expected.stepMillis()
                || in.readInt() != expected.count()) {
            throw new IOException("it is no answer to this question");
        }
        HistorySegment segment = new HistorySegment(expected, readSpans(in), readSpans(in), newResultBudget(expected));
        for (int left = in.readInt(); left > 0; left--) {
            String name = in.readUTF();
            int length = in.readInt();
            if (length < 0 || length > in.available()) {
                throw new IOException("it ends too early");
            }
            segment.put(name, SeriesCodec.read(in.readNBytes(length), expected.count(), segment.budget));
        }
        return segment;
    }

    private static TimeRanges readSpans(DataInputStream in) throws IOException {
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
