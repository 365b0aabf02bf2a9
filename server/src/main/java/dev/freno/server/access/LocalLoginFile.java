package dev.freno.server.access;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The URL of a running node and a read-only token, stored in a file in the node's state directory. Root and the node's
 * user can read that file, so their commands need no login to read reports, and find the node even if the configured
 * port has changed since the start. Immutable.
 *
 * @param url the base URL for clients on this machine
 * @param token valid until the node stops
 */
public record LocalLoginFile(String url, String token) {
    private static final String FILE = "local-access";

    /**
     * Reads the {@code local-access} file in a node's state directory. Returns null if the file is missing or
     * unreadable.
     */
    public static @Nullable LocalLoginFile read(Path directory) {
        try {
            List<String> lines = Files.readAllLines(directory.resolve(FILE));
            return lines.size() == 2 ? new LocalLoginFile(lines.getFirst(), lines.getLast()) : null;
        } catch (IOException e) {
            return null;
        }
    }

    /**
     * Writes the {@code local-access} file, readable only by this process's user. Closing the result deletes the file.
     */
    public AutoCloseable write(Path directory) throws IOException {
        Path file = directory.resolve(FILE);
        Path draft = Files.createTempFile(
                directory,
                FILE,
                "",
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        Files.writeString(draft, url + "\n" + token + "\n");
        Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        return () -> Files.deleteIfExists(file);
    }

    @Override
    public String toString() {
        return "LocalAccess[" + url + "]";
    }
}
