package dev.freno.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A per-user cache of directories that are slow to create, such as an unpacked MariaDB. Each directory is moved into
 * place atomically, so a killed process never leaves a partial directory in the cache.
 */
record DirectoryCache(Path directory) {
    /**
     * Creates and fills a directory that is then cached, such as an unpacked MariaDB. The target does not exist yet.
     */
    interface DirectoryBuilder {
        void buildDirectory(Path target) throws IOException;
    }

    /** The user's cache under XDG_CACHE_HOME or HOME, or a temporary cache for this JVM if neither is writable. */
    static final DirectoryCache OF_USER = findUserCacheDirectory(System.getenv())
            .orElseGet(() -> new DirectoryCache(new TemporaryDirectory().path()));

    static Optional<DirectoryCache> findUserCacheDirectory(Map<String, String> environment) {
        return Stream.of(
                        Path.of(environment.getOrDefault("XDG_CACHE_HOME", ""), "freno"),
                        Path.of(environment.getOrDefault("HOME", ""), ".cache/freno"))
                .filter(Path::isAbsolute)
                .filter(directory -> directory.toFile().mkdirs() || Files.isWritable(directory))
                .map(DirectoryCache::new)
                .findFirst();
    }

    /** Returns the cached directory with this name, and creates the directory first if it is missing. */
    Path getOrCreate(String name, DirectoryBuilder builder) {
        Path cached = directory.resolve(name);
        if (!Files.isDirectory(cached)) {
            try (TemporaryDirectory unfinished = new TemporaryDirectory(directory)) {
                Path made = unfinished.path().resolve("made");
                builder.buildDirectory(made);
                Files.move(made, cached, StandardCopyOption.ATOMIC_MOVE);
            } catch (IOException e) {
                boolean wasCreatedConcurrently = e instanceof FileSystemException && Files.isDirectory(cached);
                if (!wasCreatedConcurrently) {
                    throw new UncheckedIOException("cannot make " + cached, e);
                }
            }
        }
        return cached;
    }
}
