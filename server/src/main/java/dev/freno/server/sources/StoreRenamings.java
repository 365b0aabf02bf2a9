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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the known servers of a renamed store for its new name, before another store can overwrite them under the old name. A
 * store counts as renamed if one name has lost its host settings since the last configuration, and another name has gained them.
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
        Map<String, List<String>> newNamesByHash = after.keySet().stream()
                .filter(name -> !Objects.equals(after.get(name), before.get(name)))
                .collect(Collectors.groupingBy(after::get));
        Set<String> oldNames = before.keySet().stream()
                .filter(name -> !Objects.equals(before.get(name), after.get(name))
                        && newNamesByHash.containsKey(before.get(name)))
                .collect(Collectors.toSet());
        if (oldNames.isEmpty()) {
            return;
        }
        Map<Path, Path> sourcesByTarget = new HashMap<>();
        for (Path file : listFiles(directory)) {
            Matcher name = STORE_FILE.matcher(String.valueOf(file.getFileName()));
            if (name.matches() && oldNames.contains(name.group(1))) {
                Path source = FormerStoreFiles.findLatestContent(file.resolveSibling(name.group(1) + name.group(2)));
                for (String newName : newNamesByHash.getOrDefault(before.get(name.group(1)), List.of())) {
                    sourcesByTarget.merge(
                            file.resolveSibling(newName + name.group(2)),
                            source,
                            BinaryOperator.maxBy(Comparator.comparingLong(FormerStoreFiles::readModifiedMillis)));
                }
            }
        }
        // If two stores swap names, each source may also be a target.
        Map<Path, byte[]> contents = new HashMap<>();
        for (Map.Entry<Path, Path> copy : sourcesByTarget.entrySet()) {
            contents.put(copy.getKey(), Files.readAllBytes(copy.getValue()));
        }
        for (Map.Entry<Path, byte[]> copy : contents.entrySet()) {
            Matcher name = STORE_FILE.matcher(String.valueOf(copy.getKey().getFileName()));
            FormerStoreFiles.writeCopy(
                    copy.getKey(), copy.getValue(), name.matches() && oldNames.contains(name.group(1)));
        }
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
