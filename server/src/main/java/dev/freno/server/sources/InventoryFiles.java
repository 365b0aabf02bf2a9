package dev.freno.server.sources;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.files.AtomicFiles;
import dev.freno.server.json.JsonFields;
import dev.freno.server.json.JsonWriter;
import dev.freno.server.log.OutageTracker;
import dev.freno.server.net.fetch.FetchException;
import dev.freno.server.workers.BackgroundWorker;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the hosts that each store has from a proxy, DNS, Patroni or Vitess in a JSON file, so that a restart does not forget
 * a replica which that inventory omits. Thread-safe.
 */
public final class InventoryFiles implements AutoCloseable {
    private static final int VERSION = 1;
    private static final String SUFFIX = ".inventory";
    private static final Logger LOG = LoggerFactory.getLogger(InventoryFiles.class);

    private final @Nullable Path directory;
    private final FormerStoreFiles formerStores;
    private final @Nullable BackgroundWorker writer;
    private final Map<StoreKey, SavedHosts> latest = new ConcurrentHashMap<>();
    private final Set<StoreKey> unwritten = ConcurrentHashMap.newKeySet();
    private final OutageTracker outage = new OutageTracker();
    private boolean isClosed;

    /**
     * The hosts of one store.
     *
     * @param source the {@linkplain HostDiscoverySource#describe description} of the inventory
     * @param lineages the {@linkplain HostSighting#lineage lineage} of each host
     * @param omittedSinceMillis for each host that the inventory does not list as a member, since when that is so
     */
    record SavedHosts(
            String source, Map<InstanceKey, Set<String>> lineages, Map<InstanceKey, Long> omittedSinceMillis) {
        static final SavedHosts NONE = new SavedHosts("", Map.of(), Map.of());

        /** Returns whether these hosts are from the given inventory, perhaps at a former address of that inventory. */
        boolean belongTo(HostDiscoverySource inventory, DiscoveredHosts answer) {
            return source.equals(inventory.describe()) || hasHostOf(answer);
        }

        boolean hasHostOf(DiscoveredHosts answer) {
            return lineages.keySet().stream().anyMatch(answer::mentions);
        }
    }

    /** @param directory null to keep the hosts only in this instance */
    public InventoryFiles(@Nullable Path directory, TimeSource moments) {
        this(directory, new FormerStoreFiles(), moments);
    }

    public InventoryFiles(@Nullable Path directory, FormerStoreFiles formerStores, TimeSource moments) {
        this.directory = directory;
        this.formerStores = formerStores;
        this.writer = directory == null ? null : new BackgroundWorker("freno-saved-hosts", moments);
    }

    /**
     * Returns the saved hosts of a store. Blocks.
     *
     * @throws FetchException if the file is damaged or has a newer version, so that the store refuses checks
     */
    SavedHosts read(StoreKey store) throws FetchException {
        SavedHosts saved = latest.get(store);
        if (saved != null) {
            return saved;
        }
        Path file = findFile(store);
        try {
            return file == null || !Files.exists(file) ? SavedHosts.NONE : decode(Files.readAllBytes(file));
        } catch (IOException | IllegalArgumentException unusable) {
            throw new FetchException("freno cannot read the known servers in " + file + " ("
                    + String.valueOf(unusable.getMessage()).lines().findFirst().orElse("")
                    + "). Delete that file to start with only the hosts that are listed now");
        }
    }

    /**
     * Adopts the hosts of the former stores that had this inventory, for a store that may have been renamed. Blocks.
     *
     * @return the store's hosts after the adoption; null if nothing was adopted
     */
    @Nullable SavedHosts adoptFilesOfFormerNames(StoreKey store, String source, DiscoveredHosts answer) {
        Path file = findFile(store);
        if (file == null) {
            return null;
        }
        // During a reload, the store that had this name may replace the entry in `latest` at any time.
        AtomicReference<SavedHosts> merged = new AtomicReference<>();
        formerStores.<SavedHosts>adopt(
                file, SUFFIX, content -> decodeIfOfInventory(content, source, answer), (adopted, own) -> {
                    SavedHosts all = merge(source, Stream.concat(adopted.stream(), Stream.ofNullable(own)));
                    merged.set(all);
                    latest.put(store, all);
                    unwritten.add(store);
                    write(store);
                    return !unwritten.contains(store);
                });
        return merged.get();
    }

    /** Returns the hosts that an inventory had when a store of this node left it, which may be none. Blocks. */
    SavedHosts findLeftHosts(StoreKey store, String source, DiscoveredHosts answer) {
        Path file = findFile(store);
        SavedHosts left = file == null
                ? null
                : LeftClusterFiles.findCopy(file, content -> decodeIfOfInventory(content, source, answer));
        return left == null ? SavedHosts.NONE : left;
    }

    /** One host must match, too, because unrelated ProxySQL servers often have the same description. */
    private static @Nullable SavedHosts decodeIfOfInventory(byte[] content, String source, DiscoveredHosts answer)
            throws IOException {
        SavedHosts saved = decode(content);
        return saved.source().equals(source) && saved.hasHostOf(answer) ? saved : null;
    }

    /** Deletes the copy for a store that has kept its hosts in memory through a renaming, because the copy would get outdated. */
    void discardCopy(StoreKey store) {
        Path file = findFile(store);
        if (file != null) {
            try {
                FormerStoreFiles.deleteCopy(file);
            } catch (IOException failed) {
                // The store's next write reports a directory that is not writable.
                LOG.debug("the copy of {} remains", file, failed);
            }
        }
    }

    private static SavedHosts merge(String source, Stream<SavedHosts> newestFirst) {
        Map<InstanceKey, Set<String>> lineages = new HashMap<>();
        Map<InstanceKey, Long> omittedSinceMillis = new HashMap<>();
        newestFirst.forEachOrdered(saved -> {
            saved.lineages().forEach(lineages::putIfAbsent);
            saved.omittedSinceMillis().forEach(omittedSinceMillis::putIfAbsent);
        });
        return new SavedHosts(source, lineages, omittedSinceMillis);
    }

    /** Saves the hosts of a store in the background if they have changed, or if the last write has failed. */
    void save(StoreKey store, SavedHosts hosts) {
        boolean hasChanged = !hosts.equals(latest.put(store, hosts));
        if (writer != null && (hasChanged || unwritten.contains(store))) {
            unwritten.add(store);
            writer.execute(() -> write(store));
        }
    }

    private synchronized void write(StoreKey store) {
        Path file = findFile(store);
        if (isClosed || file == null || !unwritten.remove(store)) {
            return;
        }
        try {
            SavedHosts hosts = latest.getOrDefault(store, SavedHosts.NONE);
            keepCopyIfClusterIsLeft(file, hosts);
            AtomicFiles.write(file, encode(hosts));
            outage.recordSuccess();
        } catch (IOException failed) {
            unwritten.add(store);
            if (outage.recordFailure()) {
                LOG.warn(
                        "freno cannot write {} ({}), so a restart forgets the replicas that their inventory omits",
                        file,
                        failed.toString());
            }
        }
    }

    private static void keepCopyIfClusterIsLeft(Path file, SavedHosts latest) throws IOException {
        SavedHosts saved = LeftClusterFiles.decodeOrSkip(file, InventoryFiles::decode);
        if (saved != null
                && !saved.lineages().isEmpty()
                && Collections.disjoint(
                        saved.lineages().keySet(), latest.lineages().keySet())) {
            LeftClusterFiles.keepCopy(file, saved.source());
        }
    }

    /** The suffix is not {@code .json}, which the files of discovery by replication have in the same directory. */
    private @Nullable Path findFile(StoreKey store) {
        return directory == null ? null : directory.resolve(AtomicFiles.toFileName(store.toString()) + SUFFIX);
    }

    private static byte[] encode(SavedHosts hosts) {
        return JsonWriter.startObject(json -> writeFields(json, hosts))
                .finish()
                .toString()
                .getBytes(StandardCharsets.UTF_8);
    }

    static void writeFields(JsonWriter json, SavedHosts hosts) {
        json.put("Version", VERSION).put("Source", hosts.source()).openArray("Hosts");
        new TreeMap<>(hosts.lineages()).forEach((host, lineage) -> {
            json.openObject()
                    .put("Address", host.toString())
                    .put("Lineage", lineage.stream().sorted().toList());
            Long omittedSinceMillis = hosts.omittedSinceMillis().get(host);
            if (omittedSinceMillis != null) {
                json.put("OmittedSinceMillis", omittedSinceMillis.longValue());
            }
            json.closeObject();
        });
        json.closeArray();
    }

    private static SavedHosts decode(byte[] bytes) throws IOException {
        return decode(JsonFields.parse(bytes));
    }

    static SavedHosts decode(JsonFields json) throws IOException {
        long version = json.getLong("Version", 0);
        if (version != VERSION || !(json.get("Hosts") instanceof List)) {
            throw new IOException(
                    version > VERSION ? "a newer freno wrote it, in version " + version : "it is no list of hosts");
        }
        Map<InstanceKey, Set<String>> lineages = new HashMap<>();
        Map<InstanceKey, Long> omittedSinceMillis = new HashMap<>();
        for (JsonFields host : json.getObjects("Hosts")) {
            InstanceKey address = InstanceKey.parse(host.getString("Address"), InstanceKey.NO_PORT);
            lineages.put(address, Set.copyOf(host.getStrings("Lineage")));
            if (host.hasField("OmittedSinceMillis")) {
                omittedSinceMillis.put(address, host.getLong("OmittedSinceMillis", 0));
            }
        }
        return new SavedHosts(json.getString("Source"), lineages, omittedSinceMillis);
    }

    /** Writes what is still unwritten, and ignores later changes. Blocks. */
    @Override
    public synchronized void close() {
        List.copyOf(unwritten).forEach(this::write);
        isClosed = true;
        if (writer != null) {
            var _ = writer.close(Duration.ZERO);
        }
    }
}
