package dev.freno.server.features.live;

import dev.freno.server.events.Entry;
import dev.freno.server.events.EventBus;
import dev.freno.server.net.JsonWriter;
import io.vertx.core.buffer.Buffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The current state shown on the web page, as JSON fragments. Each fragment records the snapshot version in which it
 * last changed, so a client can be sent only the changes since the version that it last received. Not thread-safe.
 */
final class LiveSnapshot {
    /** Maximum number of events in a snapshot. */
    static final int MAX_EVENTS = EventBus.MAX_KEPT;

    /** The snapshot version of a client that has received nothing yet. */
    private static final long NOTHING = 0;

    /**
     * Number of snapshot versions for which a removal is remembered. A client that is further behind gets a full
     * snapshot.
     */
    private static final long REMEMBERED = 600;

    final Parts stores = new Parts();
    final Parts apps = new Parts();
    private final Parts fields = new Parts();
    private final Parts events = new Parts();

    /**
     * Prefix of all snapshot ids of this process, so that ids from another node or an earlier run are recognized as
     * invalid.
     */
    private final String run;

    private final Map<Long, News> news = new HashMap<>();
    private long number = NOTHING;
    private long atMillis;

    /**
     * One JSON fragment of the snapshot, such as a store or an app.
     *
     * @param look a value that changes exactly when clients need the fragment again
     * @param json empty if the item was removed
     */
    private record Part(String name, Object look, String json, long changed) {}

    /** The snapshot's JSON fragments of one kind (stores, apps, fields or events), by name. */
    final class Parts {
        private final NavigableMap<String, Part> byName = new TreeMap<>();

        void put(String name, Object look, Supplier<String> json) {
            Part known = byName.get(name);
            if (known == null || known.json.isEmpty() || !known.look.equals(look)) {
                byName.put(name, new Part(name, look, json.get(), number));
            }
        }

        /** Marks the fragments whose names fail the predicate as removed, and drops old removal markers. */
        void retain(Predicate<String> isThere) {
            byName.values().removeIf(part -> part.json.isEmpty() && part.changed <= number - REMEMBERED);
            byName.replaceAll((name, part) ->
                    part.json.isEmpty() || isThere.test(name) ? part : new Part(name, part.look, "", number));
        }

        private List<Part> changedAfter(long seen, boolean gone) {
            return byName.values().stream()
                    .filter(part -> part.changed > seen && part.json.isEmpty() == gone)
                    .toList();
        }
    }

    /**
     * A snapshot update for one client.
     *
     * @param id the snapshot's id, which the client sends back to get later changes
     * @param isAll whether the update is a full snapshot rather than only the changes
     * @param json a JSON object without its closing brace, so that fields can be appended
     */
    record News(String id, boolean isAll, Buffer json) {}

    /** Creates an empty snapshot. */
    LiveSnapshot(long nowMillis) {
        run = Long.toString(nowMillis, Character.MAX_RADIX) + "-";
    }

    /** Starts the next snapshot version. Fragments that are not set again keep their content. */
    void begin(long nowMillis) {
        number++;
        atMillis = nowMillis;
        news.clear();
    }

    /**
     * Sets a group of top-level JSON fields, keyed by the first field's name. The supplier returns an unclosed JSON
     * object.
     */
    void put(String name, Object look, Supplier<JsonWriter> json) {
        fields.put(name, look, () -> json.get().text().substring(1));
    }

    /** Inserts an event in timestamp order, because events from other nodes can arrive after newer local events. */
    void add(Entry event) {
        String newestFirst = "%019d %s".formatted(Long.MAX_VALUE - event.at().toEpochMilli(), event.id());
        events.put(newestFirst, event, event::json);
        while (events.byName.size() > MAX_EVENTS) {
            events.byName.pollLastEntry();
        }
    }

    /**
     * Returns the changes since a client's last snapshot. The result is cached for all clients at the same version.
     *
     * @param id the snapshot id that the client sent, or null to get a full snapshot
     */
    News since(@Nullable String id) {
        long seen = NOTHING;
        if (id != null && id.startsWith(run)) {
            try {
                seen = Long.parseLong(id, run.length(), id.length(), 10);
            } catch (NumberFormatException none) {
                // A malformed snapshot id is treated like a missing one, so the client gets a full snapshot.
            }
        }
        boolean isKnown = seen > NOTHING && seen <= number && seen >= number - REMEMBERED;
        return news.computeIfAbsent(isKnown ? seen : NOTHING, this::write);
    }

    private News write(long seen) {
        boolean isAll = seen == NOTHING;
        JsonWriter json = JsonWriter.object().put("Now", atMillis);
        fields.changedAfter(seen, false).forEach(part -> json.addRaw(part.json));
        putList(json, "Stores", stores.changedAfter(seen, false), isAll);
        putList(json, "Apps", apps.changedAfter(seen, false), isAll);
        putList(json, "Events", events.changedAfter(seen, false), isAll);
        List<Part> goneStores = stores.changedAfter(seen, true);
        List<Part> goneApps = apps.changedAfter(seen, true);
        if (!isAll && !(goneStores.isEmpty() && goneApps.isEmpty())) {
            json.openObject("Gone")
                    .put("Stores", goneStores.stream().map(Part::name).toList())
                    .put("Apps", goneApps.stream().map(Part::name).toList())
                    .closeObject();
        }
        return new News(run + number, isAll, Buffer.buffer(json.text()));
    }

    private static void putList(JsonWriter json, String name, List<Part> changed, boolean evenIfEmpty) {
        if (evenIfEmpty || !changed.isEmpty()) {
            json.openArray(name);
            changed.forEach(part -> json.addRaw(part.json));
            json.closeArray();
        }
    }
}
