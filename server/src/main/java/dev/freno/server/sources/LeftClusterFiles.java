package dev.freno.server.sources;

import dev.freno.server.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the known servers of the clusters that stores have left. A store reads such a copy only while it has no known server in
 * that cluster, so an outdated copy never replaces newer knowledge.
 *
 * <p>For example, a cutover points the store shop at another cluster. Before shop overwrites {@code shop.json}, the file is
 * copied to {@code shop.json.HASH.left}. If the cutover is undone, shop finds the former cluster's replicas in that copy,
 * including a replica that has been cut off meanwhile.
 */
public final class LeftClusterFiles {
    private static final Logger LOG = LoggerFactory.getLogger(LeftClusterFiles.class);

    public static final String SUFFIX = ".left";

    private LeftClusterFiles() {}

    /**
     * Copies a store's file before the store overwrites it with the servers of another cluster.
     *
     * @param hostSettings describes the former cluster's seeds or inventory. A store has at most one copy for each such text
     */
    public static void keepCopy(Path file, String hostSettings) throws IOException {
        String hash = HexFormat.of().toHexDigits(hostSettings.hashCode());
        AtomicFiles.write(file.resolveSibling(file.getFileName() + "." + hash + SUFFIX), Files.readAllBytes(file));
    }

    /**
     * Returns the newest copy that the decoder accepts; null if there is none. The store's own copies come first, because
     * another store may have ignored a replica. Blocks.
     */
    public static <T> @Nullable T findCopy(Path ownFile, FormerStoreFiles.Decoder<T> decoder) {
        String[] names = ownFile.resolveSibling(".").toFile().list((_, name) -> name.endsWith(SUFFIX));
        Comparator<String> ownFirst = Comparator.comparing(name -> !name.startsWith(ownFile.getFileName() + "."));
        return Stream.of(names == null ? new String[0] : names)
                .sorted(ownFirst.thenComparingLong(
                        name -> -FormerStoreFiles.readModifiedMillis(ownFile.resolveSibling(name))))
                .flatMap(name -> Stream.ofNullable(decodeOrSkip(ownFile.resolveSibling(name), decoder)))
                .findFirst()
                .orElse(null);
    }

    /** Returns null if the file is missing or damaged, or has the format of another kind of store. */
    public static <T> @Nullable T decodeOrSkip(Path file, FormerStoreFiles.Decoder<T> decoder) {
        try {
            return decoder.decode(Files.readAllBytes(file));
        } catch (IOException | IllegalArgumentException unusable) {
            LOG.debug("no known servers in {}", file, unusable);
            return null;
        }
    }
}
