package dev.freno.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A temporary directory that is removed on close or when this JVM ends. */
class TemporaryDirectory implements AutoCloseable {
    private static final long REMOVAL_LIMIT_SECONDS = 120;
    private static final Path MEMORY = Path.of("/dev/shm");
    private static final long LEAST_FREE_MEMORY_BYTES = 6L << 30;

    /**
     * A shell script that removes the temporary directory when the script's stdin closes, which also happens when this
     * JVM is killed. The script retries for 30 seconds, because servers that are being killed may still write files. It
     * also removes the shared memory segment that a killed PostgreSQL leaves behind, whose id is in postmaster.pid.
     */
    private static final String REMOVE_AT_END = """
        trap '' HUP INT QUIT TERM
        read -r _
        for file in "$1"/*/postmaster.pid; do
          [ -e "$file" ] && sed -n 7p "$file" | { read -r _ segment && ipcrm -m "$segment"; }
        done
        left=300
        while [ -e "$1" ] && [ "$left" -gt 0 ]; do
          rm -rf "$1" || sleep 0.1
          left=$((left - 1))
        done
        """;

    private final Path path;
    private final Process remover;

    TemporaryDirectory() {
        this(mayUseMemory() ? MEMORY : Path.of(System.getProperty("java.io.tmpdir")));
    }

    TemporaryDirectory(Path parent) {
        try {
            path = Files.createTempDirectory(parent, "freno-lab-").toAbsolutePath();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        remover = ChildProcess.startShellScript(REMOVE_AT_END, List.of(path.toString()), Redirect.DISCARD);
    }

    /**
     * Returns whether a server's files may be kept in memory, because InnoDB would flush them to disk for each table that
     * a test creates. Only the JVMs of tests have the property, so benchmarks and the demo always use the disk.
     */
    private static boolean mayUseMemory() {
        return Boolean.getBoolean("freno.lab.inMemory")
                && MEMORY.toFile().getUsableSpace() >= LEAST_FREE_MEMORY_BYTES
                && allowsPrograms(MEMORY);
    }

    boolean isInMemory() {
        return path.startsWith(MEMORY);
    }

    /** PostgreSQL is unpacked beside its data, and cannot start from a file system that is mounted with noexec. */
    private static boolean allowsPrograms(Path directory) {
        try {
            Path file = Files.createTempFile(directory, "freno-lab-", null);
            boolean isExecutable = file.toFile().setExecutable(true) && Files.isExecutable(file);
            Files.delete(file);
            return isExecutable;
        } catch (IOException readOnly) {
            return false;
        }
    }

    final Path path() {
        return path;
    }

    final boolean isOwnedByRoot() {
        try {
            return Files.getAttribute(path, "unix:uid").equals(0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns {@code --user=root} if this JVM runs as root, because MySQL and MariaDB otherwise refuse to start. */
    final List<String> mysqldUserOption() {
        return isOwnedByRoot() ? List.of("--user=root") : List.of();
    }

    /** Recursively copies a directory, which may be inside an archive, to a path that does not exist yet. */
    static void copyRecursively(Path from, Path to) {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(from.relativize(file).toString()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public final void close() {
        try {
            remover.getOutputStream().close();
            if (!remover.waitFor(REMOVAL_LIMIT_SECONDS, TimeUnit.SECONDS) || Files.exists(path)) {
                throw new LabException("could not remove " + path);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
