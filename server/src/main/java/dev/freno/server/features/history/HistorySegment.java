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
 * The history of a time range: the time series of stores, hosts and apps, and when the node was running and was leader.
 * One-second samples, blocks on disk and query results all use this class, with different time steps. Not thread-safe.
 */
public final class HistorySegment {
    /** The store name under which checks of stores that are not configured are recorded. */
    static final String UNKNOWN = "unknown";

    private static final int MAGIC = 0x66687331; // "fhs1" in ASCII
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
     * Returns the limit on time series for a query result. Fewer steps allow more series, so memory use stays about
     * equal.
     */
    static SeriesBudget newResultBudget(TimeSteps steps) {
        double more = Math.max(1, (double) TimeSteps.MAX_POINTS / steps.count());
        return new SeriesBudget(
                (int) Math.min(50 * more, History.MAX_METRICS), (int) Math.min(300 * more, History.MAX_HOSTS), (int)
                        Math.min(1_200 * more, History.MAX_COUNTS));
    }

    /** Returns the time axis that all series share. */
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

    /** Sets a store's time series without copying them. The series must use this object's time steps. */
    void put(String store, StoreSeries series) {
        stores.put(store, series);
    }

    /** Returns the stores and apps that a query selects. The result shares its time series with this object. */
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
     * Merges a time range of another history into this one, whose steps may have a different length. A value is copied
     * to every step that it overlaps. Check counts are divided among those steps, and are added only if their source
     * step begins within the range.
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
            // May overflow for steps of months, but the reader only compares the value.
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
