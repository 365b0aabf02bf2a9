package dev.freno.cli.node;

import dev.freno.cli.command.ConfigFileSupport;
import dev.freno.cli.watch.SeededStore;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.AtomicFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The directory in which {@code freno serve --database} keeps its rules and its known servers. There is one for each
 * address, and a lock keeps other processes out until this one ends.
 *
 * @param path null if no directory is writable
 * @param description a sentence for the user about what a restart keeps or forgets
 */
record DatabaseStateDirectory(@Nullable Path path, @Nullable FileChannel lock, String description)
        implements AutoCloseable {
    static DatabaseStateDirectory open(SeededStore store, int port, Map<String, String> environment) {
        // Root uses its home directory, too, because /var/lib/freno belongs to the user of the installed service.
        Path state = ConfigFileSupport.stateDirectory(environment, "");
        if (state == null) {
            return none("HOME is not set");
        }
        String name = AtomicFiles.toFileName(store.storeKey() + "/"
                + store.seeds().stream().map(InstanceKey::toString).sorted().collect(Collectors.joining(",")));
        try {
            Path parent = state.resolve("databases");
            // A second node for the same database, on another port, has rules of its own.
            for (Path directory : List.of(parent.resolve(name), parent.resolve(name + "-port-" + port))) {
                Files.createDirectories(
                        directory, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
                FileChannel lock = FileChannel.open(
                        directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                if (lock.tryLock() != null) {
                    return new DatabaseStateDirectory(directory, lock, describe(parent));
                }
                lock.close();
            }
            return none("another freno uses " + parent.resolve(name));
        } catch (IOException unwritable) {
            return none(state + " is not writable");
        }
    }

    static String describe(Path directory) {
        return "Rules and known servers are kept in " + directory;
    }

    private static DatabaseStateDirectory none(String reason) {
        return new DatabaseStateDirectory(
                null,
                null,
                "Warning: " + reason + ", so a restart forgets all throttles and skips, and each replica that is"
                        + " disconnected at that moment. To keep them, set XDG_STATE_HOME to a writable directory");
    }

    @Override
    public void close() throws IOException {
        if (lock != null) {
            lock.close();
        }
    }
}
