package dev.freno.server.features.history;

import dev.freno.server.features.history.Spans.Span;
import dev.freno.server.features.history.StoreSeries.Room;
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
public final class Story {
    /** The store name under which checks of stores that are not configured are recorded. */
    static final String UNKNOWN = "unknown";

    private static final int MAGIC = 0x66687331; // "fhs1" in ASCII
    private static final int MAX_SPANS = 100_000;

    private final Steps steps;
    private final Room room;
    private final SortedMap<String, StoreSeries> stores = new TreeMap<>();
    private Spans seen;
    private Spans led;

    Story(Steps steps, Spans seen, Spans led, Room room) {
        this.steps = steps;
        this.seen = seen;
        this.led = led;
        this.room = room;
    }

    /** Creates an empty result for a history query. */
    static Story empty(Steps steps) {
        return new Story(steps, Spans.NONE, Spans.NONE, roomOfAnAnswer(steps));
    }

    /**
     * Returns the limit on time series for a query result. Fewer steps allow more series, so memory use stays about
     * equal.
     */
    static Room roomOfAnAnswer(Steps steps) {
        double more = Math.max(1, (double) Steps.MAX_POINTS / steps.count());
        return new Room(
                (int) Math.min(50 * more, History.MAX_METRICS), (int) Math.min(300 * more, History.MAX_HOSTS), (int)
                        Math.min(1_200 * more, History.MAX_COUNTS));
    }

    /** Returns the time axis that all series share. */
    public Steps steps() {
        return steps;
    }

    /** Returns the time ranges in which the node was running. */
    Spans seen() {
        return seen;
    }

    /** Returns the time ranges in which the node was the leader. */
    Spans led() {
        return led;
    }

    /** Returns the time series of each store that has data, keyed by {@code type/name}. */
    public SortedMap<String, StoreSeries> stores() {
        return Collections.unmodifiableSortedMap(stores);
    }

    /** Returns the time series of a store, and creates empty series if the store has none yet. */
    public StoreSeries of(String store) {
        return stores.computeIfAbsent(store, added -> new StoreSeries(steps.count(), room));
    }

    /** Sets a store's time series without copying them. The series must use this object's time steps. */
    void put(String store, StoreSeries series) {
        stores.put(store, series);
    }

    /** Returns the stores and apps that a query selects. The result shares its time series with this object. */
    Story about(History.Query query) {
        Story part = new Story(steps, seen, led, room);
        stores.forEach((name, series) -> {
            if (query.concerns(name, series.apps().keySet())) {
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
    void add(Story other, long fromMillis, long toMillis) {
        long from = Math.max(fromMillis, steps.fromMillis());
        long to = Math.min(toMillis, steps.toMillis());
        seen = seen.plus(other.seen.within(Spans.of(from, to)));
        led = led.plus(other.led.within(Spans.of(from, to)));
        Steps others = other.steps;
        other.stores.forEach((name, series) -> {
            StoreSeries target = of(name);
            for (int i = 0; i < others.count(); i++) {
                if (others.at(i) < to && others.at(i + 1) > from) {
                    int first = steps.nearest(others.at(i));
                    int last = steps.nearest(others.at(i + 1) - 1);
                    for (int step = first; step <= last; step++) {
                        target.addValues(step, series, i);
                    }
                    if (others.at(i) >= fromMillis) {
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
            for (Spans spans : List.of(seen, led)) {
                out.writeInt(spans.all().size());
                for (Span span : spans.all()) {
                    out.writeLong(span.from());
                    out.writeLong(span.to());
                }
            }
            out.writeInt(stores.size());
            for (Map.Entry<String, StoreSeries> store : stores.entrySet()) {
                byte[] series = SeriesBytes.write(store.getValue(), deflater);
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
    public static Story read(byte[] bytes, Steps expected) throws IOException {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
        if (in.readInt() != MAGIC
                || in.readLong() != expected.fromMillis()
                || in.readInt() != (int) expected.stepMillis()
                || in.readInt() != expected.count()) {
            throw new IOException("it is no answer to this question");
        }
        Story story = new Story(expected, readSpans(in), readSpans(in), roomOfAnAnswer(expected));
        for (int left = in.readInt(); left > 0; left--) {
            String name = in.readUTF();
            int length = in.readInt();
            if (length < 0 || length > in.available()) {
                throw new IOException("it ends too early");
            }
            story.put(name, SeriesBytes.read(in.readNBytes(length), expected.count(), story.room));
        }
        return story;
    }

    private static Spans readSpans(DataInputStream in) throws IOException {
        int count = in.readInt();
        if (count < 0 || count > MAX_SPANS) {
            throw new IOException("it has " + count + " stretches of time");
        }
        List<Span> spans = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            spans.add(new Span(in.readLong(), in.readLong()));
        }
        return Spans.union(spans);
    }
}
