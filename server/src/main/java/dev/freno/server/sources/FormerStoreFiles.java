package dev.freno.server.sources;

import dev.freno.core.store.StoreKey;
import dev.freno.server.files.AtomicFiles;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a starting store the known servers of the stores that are no longer configured, because one of those may be its former
 * name. The file of a configured store is no candidate: two stores may watch one cluster, and count different replicas.
 *
 * <p>For example, the store shop is renamed to orders. Then orders adopts {@code shop.json}, and writes the name of its own file
 * to {@code shop.json.adopted}. A store that would read {@code shop.json} later reads {@code orders.json} instead, which has the
 * replicas that were found or retired since. That also applies if the store gets the name shop again. No store's file
 * is deleted, so a rollback finds them all.
 *
 * <p>Another store may overwrite {@code shop.json} before orders starts, so orders also adopts the copy that {@link StoreRenamings}
 * has made for it.
 *
 * <p>Thread-safe.
 */
public final class FormerStoreFiles {
    private static final Logger LOG = LoggerFactory.getLogger(FormerStoreFiles.class);

    private static final String MARKER_SUFFIX = ".adopted";

    /** The suffix of a copy that waits beside the file of a renamed store, until that store starts. */
    static final String COPY_SUFFIX = ".renamed";

    /** The file names of the configured stores, without a suffix. */
    private volatile Set<String> configuredNames = Set.of();

    /** Parses the content of a file, and returns null if the file belongs to another cluster than the starting store. */
    public interface Decoder<T> {
        @Nullable T decode(byte[] content) throws IOException;
    }

    /** Writes the file of the starting store. */
    public interface Adopter<T> {
        /**
         * Combines and saves the known servers, and returns whether they are on disk.
         *
         * @param adopted the contents of the former stores' files, the store's copy first and then the newest; never empty
         * @param own the content of the store's own file; null if that file is missing, outdated or of another cluster
         */
        boolean save(List<T> adopted, @Nullable T own);
    }

    /** Records the stores of the current configuration. Must be called before any new store of that configuration starts. */
    public void setConfiguredStores(Set<StoreKey> stores) {
        configuredNames = stores.stream()
                .map(store -> AtomicFiles.toFileName(store.toString()))
                .collect(Collectors.toSet());
    }

    /**
     * Calls the adopter if a copy waits for the starting store, or if a former store of the same cluster has a newer file. Skips
     * damaged files. Blocks.
     *
     * @param ownFile the file of the starting store, which need not exist
     */
    public <T> void adopt(Path ownFile, String suffix, Decoder<T> decoder, Adopter<T> adopter) {
        boolean isOwnCurrent = Files.exists(ownFile) && readSuccessor(ownFile) == null;
        Map<Path, T> adopted = new LinkedHashMap<>();
        Path copy = toCopy(ownFile);
        Stream<Path> candidates = Stream.concat(
                Stream.of(copy).filter(Files::exists), findCandidates(ownFile, suffix, isOwnCurrent).stream());
        for (Path file : candidates.distinct().toList()) {
            if (adopted.containsKey(copy) && !isOfFormerStore(file, suffix)) {
                continue;
            }
            try {
                T content = decoder.decode(Files.readAllBytes(file));
                if (content != null) {
                    adopted.put(file, content);
                }
            } catch (IOException | IllegalArgumentException damaged) {
                LOG.warn("freno cannot read {}, the file of a store that is no longer configured", file);
            }
        }
        // A successor that is still configured may count other replicas than the starting store did.
        boolean keepsOwn = isOwnCurrent
                || (Files.exists(ownFile)
                        && !adopted.keySet().stream()
                                .allMatch(file -> file.equals(copy) || isOfFormerStore(file, suffix)));
        try {
            if (adopted.isEmpty()
                    || adopter.save(
                            List.copyOf(adopted.values()),
                            keepsOwn ? decoder.decode(Files.readAllBytes(ownFile)) : null)) {
                recordAdoption(ownFile, suffix, adopted.keySet());
            }
        } catch (IOException | IllegalArgumentException failed) {
            // The store itself reports a damaged file of its own, and a directory that is not writable.
            LOG.debug("the adoption of known servers by {} is incomplete", ownFile, failed);
        }
    }

    /** Returns the files that may be more recent than the starting store's own file, the newest first. */
    private List<Path> findCandidates(Path ownFile, String suffix, boolean isOwnCurrent) {
        File[] found =
                ownFile.resolveSibling(".").toFile().listFiles((File file) -> isOfFormerStore(file.toPath(), suffix));
        Stream<Path> former =
                found == null ? Stream.empty() : Stream.of(found).map(file -> ownFile.resolveSibling(file.getName()));
        long ownMillis = readModifiedMillis(ownFile);
        Stream<Path> candidates = isOwnCurrent
                ? former.filter(file -> readModifiedMillis(file) > ownMillis && readSuccessor(file) == null)
                : Stream.concat(Stream.of(ownFile), former).map(FormerStoreFiles::findLastSuccessor);
        // Another store may write its file during the sort.
        Map<Path, Long> modifiedMillis = candidates
                .filter(file -> !file.equals(ownFile))
                .distinct()
                .collect(Collectors.toMap(file -> file, FormerStoreFiles::readModifiedMillis));
        return modifiedMillis.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns whether a file has this suffix, and the name of no configured store. */
    public boolean isOfFormerStore(Path file, String suffix) {
        String fileName = String.valueOf(file.getFileName());
        return fileName.endsWith(suffix)
                && !configuredNames.contains(fileName.substring(0, fileName.length() - suffix.length()));
    }

    private void recordAdoption(Path ownFile, String suffix, Set<Path> adopted) throws IOException {
        Files.deleteIfExists(toMarker(ownFile));
        deleteCopy(ownFile);
        for (Path file : adopted) {
            if (isOfFormerStore(file, suffix)) {
                writeMarker(file, ownFile);
            }
        }
    }

    private static void writeMarker(Path file, Path successor) throws IOException {
        AtomicFiles.write(
                toMarker(file), String.valueOf(successor.getFileName()).getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Leaves the known servers of a renamed store beside the file of its new name.
     *
     * @param replacesFile whether that file belongs to another renamed store, so that its servers must not be added to the copy
     */
    static void writeCopy(Path file, byte[] content, boolean replacesFile) throws IOException {
        AtomicFiles.write(toCopy(file), content);
        if (replacesFile) {
            writeMarker(file, toCopy(file));
        }
    }

    static void deleteCopy(Path file) throws IOException {
        Files.deleteIfExists(toCopy(file));
    }

    /** Returns the copy that a store has not adopted yet, or else the store's file. */
    static Path findLatestContent(Path file) {
        return Files.exists(toCopy(file)) ? toCopy(file) : file;
    }

    private static Path toCopy(Path file) {
        return file.resolveSibling(file.getFileName() + COPY_SUFFIX);
    }

    /** Follows the markers of several renamings. */
    private static Path findLastSuccessor(Path file) {
        Set<Path> visited = new HashSet<>();
        Path last = file;
        for (Path next = file; next != null && visited.add(next); next = readSuccessor(next)) {
            last = next;
        }
        return last;
    }

    /** Returns the file that has adopted a file; null if there is none, or if the adopted file has been written since. */
    private static @Nullable Path readSuccessor(Path file) {
        Path marker = toMarker(file);
        if (!Files.exists(file) || readModifiedMillis(marker) < readModifiedMillis(file)) {
            return null;
        }
        try {
            Path successor = file.resolveSibling(Files.readString(marker).strip());
            return Files.isRegularFile(successor) ? successor : null;
        } catch (IOException | IllegalArgumentException damaged) {
            return null;
        }
    }

    private static Path toMarker(Path file) {
        return file.resolveSibling(file.getFileName() + MARKER_SUFFIX);
    }

    /** Returns 0 if the file does not exist. */
    static long readModifiedMillis(Path file) {
        return file.toFile().lastModified();
    }
}
