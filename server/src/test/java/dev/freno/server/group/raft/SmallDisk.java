package dev.freno.server.group.raft;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A tmpfs that a test can really fill. A child process mounts it in a private mount namespace, which needs no root, and
 * the test reaches it through that process's working directory in {@code /proc}. The mount ends with the test's JVM at
 * the latest.
 */
final class SmallDisk implements AutoCloseable {
    private static final int BYTES = 8 << 20;
    private static final String MOUNT = """
            [ "$(id -u)" = 0 ] || as_root=--map-root-user
            exec unshare --mount $as_root sh -ec '
              mount -t tmpfs -o size=$1 none "$0"
              mkdir "$0/disk" && cd "$0/disk" && mkdir data && echo mounted && exec cat' "$@"
            """;

    private final Process owner;
    private final Path root;

    /** Mounts a disk, and creates {@code link} as a symbolic link to an empty directory on that disk. */
    SmallDisk(Path link) throws IOException {
        Path mountPoint = Files.createDirectory(Path.of(link + "-mount"));
        owner = new ProcessBuilder("sh", "-c", MOUNT, "sh", mountPoint.toString(), String.valueOf(BYTES))
                .redirectErrorStream(true)
                .start();
        String output = owner.inputReader(UTF_8).readLine();
        assumeTrue("mounted".equals(output), "this user cannot mount a tmpfs in a namespace: " + output);
        root = Path.of("/proc/" + owner.pid() + "/cwd");
        Files.createSymbolicLink(link, root.resolve("data"));
    }

    /** Fills the disk. As beside a runaway log, replacing a file frees no room: a hard link keeps its blocks in use. */
    void fill() throws IOException {
        linkFiles(root.resolve("data"));
        assertThatIOException().isThrownBy(() -> Files.write(root.resolve("filler"), new byte[BYTES]));
    }

    private void linkFiles(Path path) throws IOException {
        try {
            if (Files.isDirectory(path)) {
                try (Stream<Path> entries = Files.list(path)) {
                    for (Path entry : entries.toList()) {
                        linkFiles(entry);
                    }
                }
            } else {
                Files.createLink(root.resolve(UUID.randomUUID().toString()), path);
            }
        } catch (NoSuchFileException ignored) {
            // The running node has just renamed a temporary file.
        }
    }

    /** Leaves this many bytes free, rounded up to whole blocks. */
    void fillExcept(int bytes) throws IOException {
        Path placeholder = Files.write(root.resolve("placeholder"), new byte[bytes]);
        fill();
        Files.delete(placeholder);
    }

    void makeRoom() throws IOException {
        Files.deleteIfExists(root.resolve("filler"));
    }

    @Override
    public void close() {
        owner.destroy();
        owner.onExit().join();
    }
}
