package dev.freno.server.sources.replication;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.server.files.AtomicFiles;
import dev.freno.server.sources.FormerStoreFiles;
import dev.freno.server.sources.LeftClusterFiles;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The directory with the {@link KnownClusterFile} of each store of a node. A store that meets a primary for the first time looks
 * here for the replicas that other stores have seen at that primary, because the primary does not list those that are cut off.
 *
 * <p>For example, the list of the PostgreSQL store shop is replaced by seeds. Its new file {@code shop.json} then gets the
 * standbys from {@code standbys-SYSTEM_ID/shop.json}. Thread-safe.
 */
public final class KnownServersDirectory {
    static final String SUFFIX = ".json";

    private final @Nullable Path directory;
    private final FormerStoreFiles formerStores;

    /** Spares each of a thousand new stores the reading of the other 999 files. */
    private final Map<Path, Set<InstanceKey>> addressesByFile = new ConcurrentHashMap<>();

    private record SavedCluster(KnownCluster cluster, long modifiedMillis) {}

    /** @param directory null to keep nothing across a restart */
    public KnownServersDirectory(@Nullable Path directory, FormerStoreFiles formerStores) {
        this.directory = directory;
        this.formerStores = formerStores;
    }

    FormerStoreFiles formerStores() {
        return formerStores;
    }

    /** Returns the file of a store with seeds. A node must keep one instance for each store. */
    public KnownClusterFile openFile(StoreKey store) {
        return new KnownClusterFile(this, findFile(store));
    }

    @Nullable Path findFile(StoreKey store) {
        return directory == null ? null : directory.resolve(toFileName(store));
    }

    /** Returns the file that a PostgreSQL store with a list or an inventory has for one cluster. */
    KnownClusterFile openStandbysFile(StoreKey store, String systemId) {
        return new KnownClusterFile(
                this,
                directory == null ? null : resolveStandbys(directory, systemId).resolve(toFileName(store)));
    }

    private static String toFileName(StoreKey store) {
        return AtomicFiles.toFileName(store.toString()) + SUFFIX;
    }

    private static Path resolveStandbys(Path directory, String systemId) {
        return directory.resolve("standbys-" + systemId.replaceAll("\\W", ""));
    }

    /** Must be called after each write of a file. */
    void recordContent(Path file, KnownCluster cluster) {
        addressesByFile.put(file, cluster.listAddresses());
    }

    /**
     * Returns the matching files of all other configured stores. If there is none, returns the newest matching file that a store
     * has left behind, which may have servers that were retired since. Skips damaged files. Blocks.
     *
     * @param systemId the system identifier of a PostgreSQL cluster; empty for MySQL and MariaDB
     * @param addresses a matching file has at least one of these
     */
    List<KnownCluster> findOtherStores(
            Path ownFile, String systemId, Set<InstanceKey> addresses, Predicate<KnownCluster> matches) {
        Predicate<Path> isConfigured = file ->
                String.valueOf(file.getFileName()).endsWith(SUFFIX) && !formerStores.isOfFormerStore(file, SUFFIX);
        // A store's own standbys also apply if it has another address of the primary now.
        Stream<KnownCluster> ofSameStore = listFilesOfSameStore(ownFile, systemId)
                .flatMap(this::read)
                .map(SavedCluster::cluster)
                .filter(own -> own.standbys().systemIdAndTimeline().startsWith(systemId + "/"));
        Stream<KnownCluster> ofOtherStores = listFiles(systemId)
                .filter(file -> mayHaveAny(file, addresses) && isConfigured.test(file))
                .filter(file -> !Objects.equals(file.getFileName(), ownFile.getFileName()))
                .filter(file -> !hasNewerFileOfStore(file, systemId))
                .flatMap(this::read)
                .map(SavedCluster::cluster)
                .filter(matches);
        List<KnownCluster> ofConfiguredStores =
                Stream.concat(ofSameStore, ofOtherStores).toList();
        if (!ofConfiguredStores.isEmpty()) {
            return ofConfiguredStores;
        }
        // The files are listed again, because a store may have left its cluster meanwhile, and made a copy.
        return listFiles(systemId)
                .filter(file -> !file.equals(ownFile) && mayHaveAny(file, addresses) && !isConfigured.test(file))
                .flatMap(this::read)
                .filter(saved -> matches.test(saved.cluster()))
                .max(Comparator.comparingLong(SavedCluster::modifiedMillis))
                .map(SavedCluster::cluster)
                .stream()
                .toList();
    }

    /** A PostgreSQL store that has changed between a list and seeds has a file for each, and updates only the current one. */
    boolean hasNewerFileOfStore(Path file, String systemId) {
        long modifiedMillis = file.toFile().lastModified();
        return listFilesOfSameStore(file, systemId)
                .anyMatch(other -> other.toFile().lastModified() > modifiedMillis);
    }

    /** Returns the other file that the store of a file can have, which need not exist. */
    private Stream<Path> listFilesOfSameStore(Path file, String systemId) {
        return listDirectories(systemId)
                .map(parent -> parent.resolve(String.valueOf(file.getFileName())))
                .filter(other -> !other.equals(file));
    }

    private Stream<Path> listDirectories(String systemId) {
        if (directory == null) {
            return Stream.empty();
        }
        return systemId.isEmpty() ? Stream.of(directory) : Stream.of(directory, resolveStandbys(directory, systemId));
    }

    private Stream<Path> listFiles(String systemId) {
        return listDirectories(systemId)
                .flatMap(parent -> Stream.ofNullable(parent.toFile().list())
                        .flatMap(Stream::of)
                        .filter(name -> name.endsWith(SUFFIX) || name.endsWith(LeftClusterFiles.SUFFIX))
                        .map(parent::resolve));
    }

    private boolean mayHaveAny(Path file, Set<InstanceKey> addresses) {
        return !Collections.disjoint(addressesByFile.getOrDefault(file, addresses), addresses);
    }

    private Stream<SavedCluster> read(Path file) {
        KnownCluster cluster = LeftClusterFiles.decodeOrSkip(file, KnownClusterFile::decode);
        if (cluster == null) {
            return Stream.empty();
        }
        // A copy can be replaced without a call of recordContent.
        if (String.valueOf(file.getFileName()).endsWith(SUFFIX)) {
            addressesByFile.putIfAbsent(file, cluster.listAddresses());
        }
        return Stream.of(new SavedCluster(cluster, file.toFile().lastModified()));
    }
}
