package dev.freno.server.features.live;

import dev.freno.server.events.Entry;
import dev.freno.server.events.EventBus;
import dev.freno.server.net.JsonWriter;
import dev.freno.server.responses.LiveUpdate;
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
    /** Maximum number of recent events that the web page's live data includes. */
    static final int MAX_EVENTS = EventBus.MAX_KEPT;

    /**
     * The version number assumed for a browser that has not received any live data yet, and so needs the full state.
     */
    private static final long NO_VERSION = 0;

    /**
     * For this many versions of the web page's live data, freno remembers that a store or app was removed, so that it
     * can notify browsers. A browser that is further behind gets the full state instead of the changes.
     */
    private static final long REMEMBERED_VERSIONS = 600;

    final FragmentSet stores = new FragmentSet();
    final FragmentSet apps = new FragmentSet();
    private final FragmentSet fields = new FragmentSet();
    private final FragmentSet events = new FragmentSet();

    /**
     * Prefix of the version ids that this process sends to browsers. A browser that sends back an id from another node
     * or from before a restart is recognized by the prefix, and gets the full state.
     */
    private final String idPrefix;

    private final Map<Long, SnapshotUpdate> updates = new HashMap<>();
    private long version = NO_VERSION;
    private long atMillis;

    /**
     * The JSON of one item on the web page, such as a store or an app, and the version in which the item last changed.
     *
     * @param changeKey a value that changes exactly when clients need the fragment again
     * @param json empty if the item was removed
     */
    private record JsonFragment(String name, Object changeKey, String json, long changed) {}

    /** The JSON of all items of one kind on the web page (stores, apps, top-level fields or events), by name. */
    final class FragmentSet {
        private final NavigableMap<String, JsonFragment> byName = new TreeMap<>();

        void put(String name, Object changeKey, Supplier<String> json) {
            JsonFragment existing = byName.get(name);
            if (existing == null || existing.json.isEmpty() || !existing.changeKey.equals(changeKey)) {
                byName.put(name, new JsonFragment(name, changeKey, json.get(), version));
            }
        }

        /**
         * Marks each item whose name fails the predicate as removed, so that browsers are notified of the removal.
         * Markers older than {@link #REMEMBERED_VERSIONS} are dropped.
         */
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
     * One update of the web page's live data, to be sent to a browser.
     *
     * @param id the snapshot's id, which the client sends back to get later changes
     * @param isAll whether the update is a full snapshot rather than only the changes
     * @param json a JSON object without its closing brace, so that fields can be appended
     */
    record SnapshotUpdate(String id, boolean isAll, Buffer json) {}

    LiveSnapshot(long nowMillis) {
        idPrefix = Long.toString(nowMillis, Character.MAX_RADIX) + "-";
    }

    /**
     * Starts the next version of the web page's live data. Items that are not set again keep their previous content.
     */
    void beginVersion(long nowMillis) {
        version++;
        atMillis = nowMillis;
        updates.clear();
    }

    /**
     * Sets one or more top-level JSON fields of the web page's live data, which are sent to browsers as a unit. The
     * name is that of the first field, and the supplier returns a JSON object without its closing brace.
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
     * Returns what has changed in the web page's live data since the version that a client last received. The result is
     * cached for other clients at the same version.
     *
     * @param id the snapshot id that the client sent, or null to get a full snapshot
     */
    SnapshotUpdate changesSince(@Nullable String id) {
        long clientVersion = NO_VERSION;
        if (id != null && id.startsWith(idPrefix)) {
            try {
                clientVersion = Long.parseLong(id, idPrefix.length(), id.length(), 10);
            } catch (NumberFormatException none) {
                // The client sent a malformed version id. Treat the id as missing, so that the client gets the full
                // state.
            }
        }
        boolean isKnown = clientVersion > NO_VERSION
                && clientVersion <= version
                && clientVersion >= version - REMEMBERED_VERSIONS;
        return updates.computeIfAbsent(isKnown ? clientVersion : NO_VERSION, this::buildUpdate);
    }

    private SnapshotUpdate buildUpdate(long clientVersion) {
        boolean isAll = clientVersion == NO_VERSION;
        JsonWriter json = JsonWriter.object().put(LiveUpdate.NOW, atMillis);
        fields.changedAfter(clientVersion, false).forEach(part -> json.addRaw(part.json));
        putList(json, LiveUpdate.STORES, stores.changedAfter(clientVersion, false), isAll);
        putList(json, "Apps", apps.changedAfter(clientVersion, false), isAll);
        putList(json, LiveUpdate.EVENTS, events.changedAfter(clientVersion, false), isAll);
        List<JsonFragment> goneStores = stores.changedAfter(clientVersion, true);
        List<JsonFragment> goneApps = apps.changedAfter(clientVersion, true);
        if (!isAll && !(goneStores.isEmpty() && goneApps.isEmpty())) {
            json.openObject(LiveUpdate.REMOVED)
                    .put(
                            LiveUpdate.STORES,
                            goneStores.stream().map(JsonFragment::name).toList())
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
