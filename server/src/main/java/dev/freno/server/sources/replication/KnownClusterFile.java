package dev.freno.server.sources.replication;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.files.AtomicFiles;
import dev.freno.server.json.JsonFields;
import dev.freno.server.json.JsonWriter;
import dev.freno.server.sources.FormerStoreFiles;
import dev.freno.server.sources.KnownStandbys;
import dev.freno.server.sources.KnownStandbys.LastConnection;
import dev.freno.server.sources.LeftClusterFiles;
import dev.freno.server.topology.ServerIdentity;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link KnownCluster} of one store in memory, and in a JSON file if the node has a directory. A node has one
 * instance for each store, which outlasts reloads. Thread-safe.
 */
public final class KnownClusterFile {
    /** Raise this only for a change that earlier releases must not read. They ignore fields that they do not know. */
    static final int VERSION = 1;

    /** The prefix of the fields for the standbys of the previous cluster. */
    private static final String PREVIOUS = "Previous";

    private static final Logger LOG = LoggerFactory.getLogger(KnownClusterFile.class);

    private static final String SUFFIX = KnownServersDirectory.SUFFIX;

    private final KnownServersDirectory directory;
    private final @Nullable Path file;

    /** When the file was last saved before this instance was created; 0 if it did not exist. */
    private final long savedAtStartMillis;

    private @Nullable KnownCluster current;
    private @Nullable String writeFailure;
    private boolean isFirstWrite = true;
    private boolean isStopped;
    private volatile boolean hasReadOtherStores;

    /** @param directory the directory of the files of all stores; null to keep nothing across a restart */
    public KnownClusterFile(@Nullable Path directory, StoreKey store) {
        var own = new KnownServersDirectory(directory, new FormerStoreFiles());
        this(own, own.findFile(store));
    }

    KnownClusterFile(KnownServersDirectory directory, @Nullable Path file) {
        this.directory = directory;
        this.file = file;
        this.savedAtStartMillis = file == null ? 0 : file.toFile().lastModified();
    }

    /**
     * Returns the known cluster.
     *
     * @throws IOException with a message for the operator, if the file is damaged or has a newer version
     */
    synchronized KnownCluster read() throws IOException {
        if (current == null) {
            try {
                current = file == null || !Files.exists(file) ? KnownCluster.NONE : decode(Files.readAllBytes(file));
            } catch (IOException | IllegalArgumentException unusable) {
                throw new IOException(
                        "freno cannot read the known servers in " + file + " ("
                                + String.valueOf(unusable.getMessage())
                                        .lines()
                                        .findFirst()
                                        .orElse("")
                                + "). Delete that file to search afresh, which finds only the connected replicas",
                        unusable);
            }
        }
        return current;
    }

    /**
     * Saves the known cluster if it has changed. The first call saves it in any case, so that a full disk is reported at
     * the start. Returns a warning if the file cannot be written; otherwise null.
     */
    synchronized @Nullable String write(KnownCluster latest) {
        boolean hasChanged = writeFailure != null || !latest.equals(current);
        if (file != null && !isStopped && (hasChanged || isFirstWrite)) {
            isFirstWrite = false;
            try {
                keepCopyIfClusterIsLeft(file, latest);
                AtomicFiles.write(file, encode(latest));
                directory.recordContent(file, latest);
                if (!hasChanged && savedAtStartMillis > 0) {
                    // Other nodes adopt the servers of a file that is newer than their own.
                    Files.setLastModifiedTime(file, FileTime.fromMillis(savedAtStartMillis));
                }
                writeFailure = null;
            } catch (IOException failed) {
                String warning = "freno cannot write " + file + " (" + failed
                        + "), so a restart forgets the replicas that are disconnected at that moment";
                if (writeFailure == null) {
                    LOG.warn(warning);
                }
                writeFailure = warning;
            }
        }
        current = latest;
        return writeFailure;
    }

    private static void keepCopyIfClusterIsLeft(Path file, KnownCluster latest) throws IOException {
        KnownCluster saved = LeftClusterFiles.decodeOrSkip(file, KnownClusterFile::decode);
        if (saved != null
                && !saved.seeds().equals(latest.seeds())
                && !saved.isBlank()
                && !saved.isContinuedBy(latest)) {
            LeftClusterFiles.keepCopy(file, saved.seeds().toString());
        }
    }

    /** Returns a matching cluster that a store of this node has left; null if there is none. Blocks. */
    @Nullable KnownCluster findLeftCluster(Predicate<KnownCluster> matches) {
        return file == null
                ? null
                : LeftClusterFiles.findCopy(file, content -> {
                    KnownCluster left = decode(content);
                    return matches.test(left) ? left : null;
                });
    }

    /**
     * Returns whether the store had no file, and has not called {@link #findOtherStores} yet, or if it has last watched a
     * PostgreSQL cluster with another kind of source. Blocks.
     */
    boolean isNewOrOutdated(String systemId) {
        return (!wasSaved() && !hasReadOtherStores) || (file != null && directory.hasNewerFileOfStore(file, systemId));
    }

    /** Calls {@link KnownServersDirectory#findOtherStores} for this store. Blocks. */
    List<KnownCluster> findOtherStores(String systemId, Set<InstanceKey> addresses, Predicate<KnownCluster> matches) {
        hasReadOtherStores = true;
        return file == null ? List.of() : directory.findOtherStores(file, systemId, addresses, matches);
    }

    /**
     * Adds the servers that another node has found, if that node has saved them later and knows one of the seeds. A node
     * that is started with another address of the cluster, or beside a running node, thus knows the replicas that are
     * disconnected. Must be called before this node starts.
     */
    public synchronized void adoptServersOf(KnownClusterFile otherNode, List<InstanceKey> seeds) {
        try {
            if (otherNode.savedAtStartMillis > savedAtStartMillis
                    && seeds.stream().anyMatch(otherNode.read()::hasAddress)) {
                var _ = write(read().union(otherNode.read(), seeds));
            }
        } catch (IOException damaged) {
            // Each node reports its own damaged file, and refuses checks.
            LOG.debug("no servers adopted", damaged);
        }
    }

    /**
     * Returns the known cluster for a starting store. Holds the lock from the adoption to the read, because during a reload the
     * store that had this name still writes its own cluster.
     */
    synchronized KnownCluster readAtStoreStart(List<InstanceKey> seeds) throws IOException {
        adoptFileOfFormerName(seeds);
        return read();
    }

    /**
     * Adopts the newest file that a former store with the same seeds has left. A store that was renamed thus still knows the
     * replicas that are disconnected. A store without a file also adopts that of a configured store with the same seeds.
     */
    synchronized void adoptFileOfFormerName(List<InstanceKey> seeds) {
        adoptFormerFiles(
                content -> decodeIfOfSeeds(content, seeds),
                (adopted, own) ->
                        write(own == null ? adopted.getFirst() : own.union(adopted.getFirst(), seeds)) == null);
        File[] siblings = file == null || current != null || Files.exists(file)
                ? null
                : file.resolveSibling(".").toFile().listFiles((_, name) -> name.endsWith(SUFFIX));
        if (siblings == null) {
            return;
        }
        KnownCluster newest = null;
        long newestMillis = Long.MIN_VALUE;
        for (File sibling : siblings) {
            try {
                KnownCluster other = decodeIfOfSeeds(Files.readAllBytes(sibling.toPath()), seeds);
                if (other != null && sibling.lastModified() > newestMillis) {
                    newest = other;
                    newestMillis = sibling.lastModified();
                }
            } catch (IOException | IllegalArgumentException damaged) {
                // The store that owns the damaged file reports the damage.
                LOG.debug("no servers adopted", damaged);
            }
        }
        if (newest != null) {
            var _ = write(newest.toAdopted(Set.of()));
        }
    }

    /** Offers the files of the former stores in this directory to an adopter, which must {@link #write} the result. */
    synchronized void adoptFormerFiles(
            FormerStoreFiles.Decoder<KnownCluster> decoder, FormerStoreFiles.Adopter<KnownCluster> adopter) {
        if (file != null && !isStopped) {
            directory.formerStores().adopt(file, SUFFIX, decoder, adopter);
        }
    }

    /** Returns null for a file with other seeds. */
    private static @Nullable KnownCluster decodeIfOfSeeds(byte[] content, List<InstanceKey> seeds) throws IOException {
        // At a first start, each of hundreds of stores comes here, and must not parse the files of all the others.
        if (!new String(content, StandardCharsets.ISO_8859_1)
                .contains(seeds.getFirst().host())) {
            return null;
        }
        KnownCluster cluster = decode(content);
        return Set.copyOf(cluster.seeds()).equals(Set.copyOf(seeds)) ? cluster : null;
    }

    /** Returns whether a node had saved this store's servers before this instance was created. */
    public boolean wasSaved() {
        return savedAtStartMillis > 0;
    }

    /** Returns when the file was last saved before this instance was created; 0 if it did not exist. */
    public long savedAtStartMillis() {
        return savedAtStartMillis;
    }

    /** Returns whether one of these addresses is a saved seed, or belongs to a saved server. */
    public boolean hasAnyAddress(List<InstanceKey> addresses) throws IOException {
        return addresses.stream().anyMatch(read()::hasAddress);
    }

    public List<String> listSeeds() throws IOException {
        return toSortedTexts(read().seeds());
    }

    /** Replaces only the standbys. Does nothing before the file has been read. */
    synchronized void writeStandbys(KnownStandbys latest) {
        if (current != null) {
            var _ = write(current.withStandbys(latest));
        }
    }

    /** Waits for a running write, and ignores later ones, because a round of discovery can outlast its node. */
    public synchronized void stopWriting() {
        isStopped = true;
    }

    static byte[] encode(KnownCluster cluster) {
        JsonWriter json = JsonWriter.startObject();
        writeFields(json, cluster);
        return json.finishAsText().getBytes(StandardCharsets.UTF_8);
    }

    static void writeFields(JsonWriter json, KnownCluster cluster) {
        json.put("Version", VERSION)
                .put(
                        "Seeds",
                        cluster.seeds().stream().map(InstanceKey::toString).toList())
                .openArray("Servers");
        for (KnownServer server : cluster.servers()) {
            writeServer(json, server.address(), server.identity())
                    .put("Aliases", toSortedTexts(server.aliases()))
                    .put("IsReplica", server.isReplica())
                    .put("LeastReplicaCount", server.unreached().leastCount())
                    .openArray("UnreachedReplicas");
            for (UnreachedReplicas.Row row : server.unreached().rows()) {
                json.openObject()
                        .put("ServerId", row.serverId())
                        .put("Uuid", row.uuid())
                        .put("ConfirmAtMillis", row.confirmAtMillis());
                if (!row.location().isEmpty()) {
                    json.put("Location", row.location());
                }
                json.closeObject();
            }
            json.closeArray().closeObject();
        }
        json.closeArray().openArray("Forgotten");
        cluster.forgotten()
                .forEach((address, identity) ->
                        writeServer(json, address, identity).closeObject());
        json.closeArray().openArray("Superseded");
        cluster.superseded()
                .forEach((address, identity) ->
                        writeServer(json, address, identity).closeObject());
        json.closeArray().put("AppliedCommands", toSortedTexts(cluster.appliedCommands()));
        writeStandbyFields(json, "", cluster.standbys());
        if (!cluster.standbys().subscriptions().isEmpty()) {
            json.openArray("Subscriptions");
            cluster.standbys()
                    .subscriptions()
                    .forEach((slot, timeline) -> json.openObject()
                            .put("Slot", slot)
                            .put("Timeline", timeline)
                            .closeObject());
            json.closeArray();
        }
        if (!cluster.standbys().exclusions().isEmpty()) {
            Map<String, String> exclusions = new TreeMap<>(cluster.standbys().exclusions());
            json.put("Exclusions", List.copyOf(exclusions.keySet()))
                    .put("ExcludedNames", List.copyOf(exclusions.values()));
        }
        if (!cluster.standbys().lastConnections().isEmpty()) {
            json.openArray("LastConnections");
            cluster.standbys()
                    .lastConnections()
                    .forEach((address, last) -> json.openObject()
                            .put("Address", address.toString())
                            .put("Name", last.name().toString())
                            .put("ClientAddress", last.clientAddress())
                            .put("ServerId", last.serverId())
                            .closeObject());
            json.closeArray();
        }
        KnownStandbys previous = cluster.standbys().ofPreviousCluster();
        if (previous != null) {
            writeStandbyFields(json, PREVIOUS, previous);
        }
    }

    private static void writeStandbyFields(JsonWriter json, String prefix, KnownStandbys standbys) {
        json.put(prefix + "Timeline", standbys.systemIdAndTimeline())
                .put(prefix + "Standbys", toSortedTexts(standbys.names()))
                .put(prefix + "UsedSlots", toSortedTexts(standbys.usedSlots()));
    }

    private static JsonWriter writeServer(JsonWriter json, InstanceKey address, ServerIdentity identity) {
        return json.openObject()
                .put("Address", address.toString())
                .put("ServerId", identity.serverId())
                .put("Uuid", identity.uuid())
                .put("Location", identity.location())
                .put("Origins", toSortedTexts(identity.origins()))
                .put("Progress", identity.progress());
    }

    private static List<String> toSortedTexts(Collection<?> values) {
        return values.stream().map(Object::toString).sorted().toList();
    }

    static KnownCluster decode(byte[] bytes) throws IOException {
        return decode(JsonFields.parse(bytes));
    }

    static KnownCluster decode(JsonFields json) throws IOException {
        long version = json.getLong("Version", 0);
        if (version != VERSION || !(json.get("Servers") instanceof List)) {
            throw new IOException(
                    version > VERSION ? "a newer freno wrote it, in version " + version : "it is no list of servers");
        }
        return new KnownCluster(
                json.getStrings("Seeds").stream().map(KnownClusterFile::toHost).toList(),
                json.mapObjectArray(
                        "Servers",
                        server -> new KnownServer(
                                toHost(server.getString("Address")),
                                toHosts(server.getStrings("Aliases")),
                                toIdentity(server),
                                server.isTrue("IsReplica"),
                                toUnreachedReplicas(server))),
                toIdentitiesByAddress(json, "Forgotten"),
                toIdentitiesByAddress(json, "Superseded"),
                Set.copyOf(json.getStrings("AppliedCommands")),
                toStandbys(json, "", json.hasField(PREVIOUS + "Timeline") ? toStandbys(json, PREVIOUS, null) : null));
    }

    private static Map<InstanceKey, ServerIdentity> toIdentitiesByAddress(JsonFields json, String field) {
        Map<InstanceKey, ServerIdentity> servers = new HashMap<>();
        json.getObjects(field).forEach(server -> servers.put(toHost(server.getString("Address")), toIdentity(server)));
        return servers;
    }

    private static UnreachedReplicas toUnreachedReplicas(JsonFields server) {
        return new UnreachedReplicas(
                (int) server.getLong("LeastReplicaCount", 0),
                server.mapObjectArray(
                        "UnreachedReplicas",
                        row -> new UnreachedReplicas.Row(
                                row.getString("ServerId"),
                                row.getString("Uuid"),
                                row.getLong("ConfirmAtMillis", 0),
                                row.getString("Location"))));
    }

    private static KnownStandbys toStandbys(JsonFields json, String prefix, @Nullable KnownStandbys ofPreviousCluster) {
        return new KnownStandbys(
                json.getString(prefix + "Timeline"),
                toHosts(json.getStrings(prefix + "Standbys")),
                Set.copyOf(json.getStrings(prefix + "UsedSlots")),
                ofPreviousCluster,
                json.getObjects(prefix + "Subscriptions").stream()
                        .collect(Collectors.toMap(
                                slot -> slot.getString("Slot"),
                                slot -> slot.getString("Timeline"),
                                (first, _) -> first)),
                toExclusions(json.getStrings(prefix + "Exclusions"), json.getStrings(prefix + "ExcludedNames")),
                Set.of(),
                toLastConnections(json, prefix + "LastConnections"));
    }

    private static Map<String, String> toExclusions(List<String> entries, List<String> names) {
        Map<String, String> exclusions = new HashMap<>();
        for (int i = 0; i < entries.size(); i++) {
            exclusions.put(entries.get(i), i < names.size() ? names.get(i) : "");
        }
        return exclusions;
    }

    private static Map<InstanceKey, LastConnection> toLastConnections(JsonFields json, String field) {
        Map<InstanceKey, LastConnection> connections = new HashMap<>();
        for (JsonFields last : json.getObjects(field)) {
            connections.put(
                    toHost(last.getString("Address")),
                    new LastConnection(
                            toHost(last.getString("Name")),
                            last.getString("ClientAddress"),
                            last.getString("ServerId")));
        }
        return connections;
    }

    private static ServerIdentity toIdentity(JsonFields server) {
        return new ServerIdentity(
                server.getString("ServerId"),
                server.getString("Uuid"),
                server.getString("Location"),
                Set.copyOf(server.getStrings("Origins")),
                server.getLong("Progress", 0));
    }

    private static InstanceKey toHost(String text) {
        return InstanceKey.parse(text, InstanceKey.NO_PORT);
    }

    private static Set<InstanceKey> toHosts(List<String> texts) {
        return texts.stream().map(KnownClusterFile::toHost).collect(Collectors.toSet());
    }
}
