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
    private static final long NO_VERSION = 0;

    /**
     * Number of snapshot versions for which a removal is remembered. A client that is further behind gets a full
     * snapshot.
     */
    private static final long REMEMBERED_VERSIONS = 600;

    final FragmentSet stores = new FragmentSet();
    final FragmentSet apps = new FragmentSet();
    private final FragmentSet fields = new FragmentSet();
    private final FragmentSet events = new FragmentSet();

    /**
     * Prefix of all snapshot ids of this process, so that ids from another node or an earlier run are recognized as
     * invalid.
     */
    private final String idPrefix;

    private final Map<Long, SnapshotUpdate> updates = new HashMap<>();
    private long version = NO_VERSION;
    private long atMillis;

    /**
     * One JSON fragment of the snapshot, such as a store or an app.
     *
     * @param changeKey a value that changes exactly when clients need the fragment again
     * @param json empty if the item was removed
     */
    private record JsonFragment(String name, Object changeKey, String json, long changed) {}

    /** The snapshot's JSON fragments of one kind (stores, apps, fields or events), by name. */
    final class FragmentSet {
        private final NavigableMap<String, JsonFragment> byName = new TreeMap<>();

        void put(String name, Object changeKey, Supplier<String> json) {
            JsonFragment existing = byName.get(name);
            if (existing == null || existing.json.isEmpty() || !existing.changeKey.equals(changeKey)) {
                byName.put(name, new JsonFragment(name, changeKey, json.get(), version));
            }
        }

        /** Marks the fragments whose names fail the predicate as removed, and drops old removal markers. */
        void retain(Predicate<String> isThere) {
            byName.values().removeIf(part -> part.json.isEmpty() && part.changed <= version - REMEMBERED_VERSIONS);
            byName.replaceAll((name, part) -> part.json.isEmpty() || isThere.test(name)
                    ? part
                    : new JsonFragment(name, part.changeKey, "", version));
        }

        private List<JsonFragment> changedAfter(long clientVersion, boolean gone) {
            return byName.values().stream()
                    .filter(part -> part.changed > clientVersion && part.json.isEmpty() == gone)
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
    record SnapshotUpdate(String id, boolean isAll, Buffer json) {}

    /** Creates an empty snapshot. */
    LiveSnapshot(long nowMillis) {
        idPrefix = Long.toString(nowMillis, Character.MAX_RADIX) + "-";
    }

    /** Starts the next snapshot version. Fragments that are not set again keep their content. */
    void beginVersion(long nowMillis) {
        version++;
        atMillis = nowMillis;
        updates.clear();
    }

    /**
     * Sets a group of top-level JSON fields, keyed by the first field's name. The supplier returns an unclosed JSON
     * object.
     */
    void put(String name, Object changeKey, Supplier<JsonWriter> json) {
        fields.put(name, changeKey, () -> json.get().text().substring(1));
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
    SnapshotUpdate changesSince(@Nullable String id) {
        long clientVersion = NO_VERSION;
        if (id != null && id.startsWith(idPrefix)) {
            try {
                clientVersion = Long.parseLong(id, idPrefix.length(), id.length(), 10);
            } catch (NumberFormatException none) {
                // A malformed snapshot id is treated like a missing one, so the client gets a full snapshot.
            }
        }
        boolean isKnown = clientVersion > NO_VERSION
                && clientVersion <= version
                && clientVersion >= version - REMEMBERED_VERSIONS;
        return updates.computeIfAbsent(isKnown ? clientVersion : NO_VERSION, this::buildUpdate);
    }

    private SnapshotUpdate buildUpdate(long clientVersion) {
        boolean isAll = clientVersion == NO_VERSION;
        JsonWriter json = JsonWriter.object().put("Now", atMillis);
        fields.changedAfter(clientVersion, false).forEach(part -> json.addRaw(part.json));
        putList(json, "Stores", stores.changedAfter(clientVersion, false), isAll);
        putList(json, "Apps", apps.changedAfter(clientVersion, false), isAll);
        putList(json, "Events", events.changedAfter(clientVersion, false), isAll);
        List<JsonFragment> goneStores = stores.changedAfter(clientVersion, true);
        List<JsonFragment> goneApps = apps.changedAfter(clientVersion, true);
        if (!isAll && !(goneStores.isEmpty() && goneApps.isEmpty())) {
            json.openObject("Gone")
                    .put("Stores", goneStores.stream().map(JsonFragment::name).toList())
                    .put("Apps", goneApps.stream().map(JsonFragment::name).toList())
                    .closeObject();
        }
        return new SnapshotUpdate(idPrefix + version, isAll, Buffer.buffer(json.text()));
    }

    private static void putList(JsonWriter json, String name, List<JsonFragment> changed, boolean evenIfEmpty) {
        if (evenIfEmpty || !changed.isEmpty()) {
            json.openArray(name);
            changed.forEach(part -> json.addRaw(part.json));
            json.closeArray();
        }
    }
}
