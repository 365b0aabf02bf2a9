package dev.freno.server.features.history;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory of history files, which is private to the owner and locked while open. Without a directory, the files
 * are kept in memory. Each file is written under a temporary name and then renamed atomically, so a killed process
 * leaves either the old or the new version. Thread-safe, but only one thread may write.
 */
final class HistoryFiles implements AutoCloseable {
    /** Maximum number of damaged history files that are kept for inspection. */
    static final int MAX_DAMAGED_FILES = 3;

    private static final Logger LOG = LoggerFactory.getLogger(HistoryFiles.class);
    private static final String LOCK = "lock";
    private static final String DRAFT = "draft";
    private static final String DAMAGED_SUFFIX = ".damaged";
    private static final FileAttribute<Set<PosixFilePermission>> DIRECTORY_PERMISSIONS =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));
    private static final FileAttribute<Set<PosixFilePermission>> FILE_PERMISSIONS =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

    private final @Nullable Path path;
    private final @Nullable FileChannel lock;

    /** File contents by file name, used when no directory is configured. */
    private final Map<String, byte[]> memory = new ConcurrentHashMap<>();

    private HistoryFiles(@Nullable Path path, @Nullable FileChannel lock) {
        this.path = path;
        this.lock = lock;
    }

    static HistoryFiles inMemory() {
        return new HistoryFiles(null, null);
    }

    /**
     * Creates the history directory if necessary, and locks it.
     *
     * @throws IOException if the directory is unusable, or locked by another process
     */
    static HistoryFiles openDirectory(Path path) throws IOException {
        if (!Files.isDirectory(path)) {
            Files.createDirectories(path, DIRECTORY_PERMISSIONS);
        }
        FileChannel lock = FileChannel.open(
                path.resolve(LOCK), Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE), FILE_PERMISSIONS);
        if (!tryLock(lock)) {
            lock.close();
            throw new IOException("another freno uses it");
        }
        return new HistoryFiles(path, lock);
    }

    private static boolean tryLock(FileChannel channel) throws IOException {
        try {
            return channel.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            return false;
        }
    }

    boolean isInMemoryOnly() {
        return path == null;
    }

    List<String> listFileNames() {
        if (path == null) {
            return List.copyOf(memory.keySet());
        }
        try (Stream<Path> files = Files.list(path)) {
            return files.map(file -> String.valueOf(file.getFileName()))
                    .filter(name -> !name.equals(LOCK) && !name.equals(DRAFT))
                    .toList();
        } catch (IOException e) {
            LOG.warn("cannot list {}: {}", path, e.toString());
            return List.of();
        }
    }

    /** Opens a history file for reading, and throws {@link NoSuchFileException} if the file does not exist. */
    InputStream openFile(String name) throws IOException {
        if (path != null) {
            return Files.newInputStream(path.resolve(name));
        }
        byte[] bytes = memory.get(name);
        if (bytes == null) {
            throw new NoSuchFileException(name);
        }
        return new ByteArrayInputStream(bytes);
    }

    long fileSize(String name) {
        return path == null
                ? memory.getOrDefault(name, new byte[0]).length
                : path.resolve(name).toFile().length();
    }

    /** Creates or atomically replaces a history file. */
    void writeFileAtomically(String name, byte[] bytes) throws IOException {
        if (path == null) {
            memory.put(name, bytes);
            return;
        }
        Path draft = path.resolve(DRAFT);
        Files.deleteIfExists(draft);
        Files.write(Files.createFile(draft, FILE_PERMISSIONS), bytes);
        Files.move(draft, path.resolve(name), StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    void deleteFile(String name) {
        memory.remove(name);
        try {
            if (path != null) {
                Files.deleteIfExists(path.resolve(name));
            }
        } catch (IOException e) {
            LOG.warn("cannot delete {}: {}", name, e.toString());
        }
    }

    /** Renames an unreadable history file to {@code *.damaged}, so that queries no longer read it. */
    void markAsDamaged(String name) {
        memory.remove(name);
        try {
            if (path != null) {
                Files.move(
                        path.resolve(name), path.resolve(name + DAMAGED_SUFFIX), StandardCopyOption.REPLACE_EXISTING);
                listFileNames().stream()
                        .filter(other -> other.endsWith(DAMAGED_SUFFIX))
                        .sorted(Comparator.reverseOrder())
                        .skip(MAX_DAMAGED_FILES)
                        .forEach(this::deleteFile);
            }
        } catch (IOException e) {
            LOG.warn("cannot set {} aside: {}", name, e.toString());
        }
    }

    @Override
    public String toString() {
        return path == null ? "memory" : path.toString();
    }

    /** Releases the lock on the history directory. */
    @Override
    public void close() {
        try {
            if (lock != null) {
                lock.close();
            }
        } catch (IOException e) {
            LOG.warn("cannot close the lock of {}: {}", path, e.toString());
        }
    }
}
