package dev.freno.server.sources;

import dev.freno.core.store.StoreKey;
import dev.freno.server.files.AtomicFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the known servers of a renamed store for its new name, before another store can overwrite them under the old name. A
 * store counts as renamed if one name has lost its host settings since the last configuration, and another name has gained them. A
 * new store also gets the servers of an unchanged store with the same host settings.
 *
 * <p>For example, a cutover renames shop to shop_old, and points shop at a new cluster. Then {@code shop.json} is copied to
 * {@code shop_old.json.renamed}, which shop_old {@linkplain FormerStoreFiles#adopt adopts} and deletes when it starts. So each
 * file of a store has at most one waiting copy.
 *
 * <p>The file {@code stores.index} keeps the last configuration across a restart. Each line has the file name of a store, a space,
 * and a hash of the store's host settings. Other lines are ignored. Thread-safe.
 */
public final class StoreRenamings {
    private static final Logger LOG = LoggerFactory.getLogger(StoreRenamings.class);

    private static final String INDEX = "stores.index";

    /** Matches a file with known servers, or its waiting copy. The groups are the store's file name and the suffix. */
    private static final Pattern STORE_FILE =
            Pattern.compile("(.+)(\\.json|\\.inventory)(?:" + Pattern.quote(FormerStoreFiles.COPY_SUFFIX) + ")?");

    private final @Nullable Path directory;

    /** The hash of the host settings by the file name of each store; null before the first configuration. */
    private @Nullable Map<String, String> lastHashes;

    /** @param directory the directory of the known servers; null if there is none */
    public StoreRenamings(@Nullable Path directory) {
        this.directory = directory;
    }

    /**
     * Copies the files of the stores that a configuration renames. Must be called before any new store of that configuration
     * starts. Blocks.
     *
     * @param hostSettings for each store, a text that identifies its servers, and does not depend on its name
     */
    public synchronized void recordConfiguration(Map<StoreKey, String> hostSettings) {
        if (directory == null) {
            return;
        }
        Path index = directory.resolve(INDEX);
        Map<String, String> before = lastHashes == null ? readIndex(index) : lastHashes;
        Map<String, String> after = new TreeMap<>();
        hostSettings.forEach((store, settings) -> after.put(
                AtomicFiles.toFileName(store.toString()),
                UUID.nameUUIDFromBytes(settings.getBytes(StandardCharsets.UTF_8))
                        .toString()));
        lastHashes = after;
        if (after.equals(before)) {
            return;
        }
        try {
            copyFilesOfRenamedStores(directory, before, after);
        } catch (IOException failed) {
            LOG.warn(
                    "freno cannot copy the known servers in {} ({}), so a renamed store may forget a disconnected replica",
                    directory,
                    failed.toString());
        }
        writeIndex(index, after);
    }

    private static void copyFilesOfRenamedStores(Path directory, Map<String, String> before, Map<String, String> after)
            throws IOException {
        Predicate<String> isUnchanged = name -> Objects.equals(before.get(name), after.get(name));
        Set<String> movedHashes = before.keySet().stream()
                .filter(isUnchanged.negate())
                .map(before::get)
                .collect(Collectors.toSet());
        // Stores with equal host settings may differ in IgnoreHosts. So the known servers of an unchanged store are
        // copied only for a new store, and only if no renamed store had the same host settings.
        Map<String, String> sources = new HashMap<>(before);
        sources.keySet().removeIf(isUnchanged.and(name -> movedHashes.contains(before.get(name))));
        Map<String, List<String>> newNamesByHash = after.keySet().stream()
                .filter(isUnchanged.negate())
                .filter(name -> !before.containsKey(name) || movedHashes.contains(after.get(name)))
                .collect(Collectors.groupingBy(after::get));
        // If two stores swap names, each source may also be a target, so all sources are read first.
        Map<FileKind, byte[]> contents = new HashMap<>();
        for (Map.Entry<FileKind, Path> source :
                findNewestFiles(directory, sources).entrySet()) {
            if (newNamesByHash.containsKey(source.getKey().hash())) {
                contents.put(source.getKey(), Files.readAllBytes(source.getValue()));
            }
        }
        for (Map.Entry<FileKind, byte[]> content : contents.entrySet()) {
            FileKind kind = content.getKey();
            for (String name : newNamesByHash.getOrDefault(kind.hash(), List.of())) {
                boolean wasNameOfRenamedStore = newNamesByHash.containsKey(before.get(name));
                FormerStoreFiles.writeCopy(
                        kind.directory().resolve(name + kind.suffix()), content.getValue(), wasNameOfRenamedStore);
            }
        }
    }

    /** Groups the interchangeable files of known servers: those with equal host settings, directory and suffix. */
    private record FileKind(String hash, Path directory, String suffix) {}

    private static Map<FileKind, Path> findNewestFiles(Path directory, Map<String, String> hashes) {
        Map<FileKind, Path> newest = new HashMap<>();
        for (Path file : listFiles(directory)) {
            Matcher name = STORE_FILE.matcher(String.valueOf(file.getFileName()));
            String hash = name.matches() ? hashes.get(name.group(1)) : null;
            if (hash != null) {
                newest.merge(
                        new FileKind(hash, Objects.requireNonNull(file.getParent()), name.group(2)),
                        FormerStoreFiles.findLatestContent(file.resolveSibling(name.group(1) + name.group(2))),
                        BinaryOperator.maxBy(Comparator.comparingLong(FormerStoreFiles::readModifiedMillis)));
            }
        }
        return newest;
    }

    /** Includes the subdirectories, which have the standbys of each PostgreSQL cluster. */
    private static List<Path> listFiles(Path directory) {
        // Files.walk would fail if a running store renamed its temporary file meanwhile.
        return listEntries(directory)
                .flatMap(entry -> Files.isDirectory(entry) ? listEntries(entry) : Stream.of(entry))
                .toList();
    }

    private static Stream<Path> listEntries(Path directory) {
        String[] names = directory.toFile().list();
        return names == null ? Stream.empty() : Stream.of(names).map(directory::resolve);
    }

    private static Map<String, String> readIndex(Path index) {
        try {
            return Files.readAllLines(index).stream()
                    .map(line -> line.split(" ", -1))
                    .filter(fields -> fields.length == 2)
                    .collect(Collectors.toMap(fields -> fields[0], fields -> fields[1], (first, _) -> first));
        } catch (IOException missingOrDamaged) {
            return Map.of();
        }
    }

    private static void writeIndex(Path index, Map<String, String> hashes) {
        String lines = hashes.entrySet().stream()
                .map(store -> store.getKey() + " " + store.getValue() + "\n")
                .collect(Collectors.joining());
        try {
            AtomicFiles.write(index, lines.getBytes(StandardCharsets.UTF_8));
        } catch (IOException failed) {
            // Each store that has known servers reports a directory that is not writable.
            LOG.debug("freno cannot write {}", index, failed);
        }
    }
}
