package dev.freno.cli;

import dev.freno.lab.FreePorts;
import dev.freno.server.config.GroupSecret;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A node in a raft group. It keeps its addresses and its data while it is stopped. Not thread-safe, but for its port. */
final class GroupMember implements AutoCloseable {
    private static final String SECRET = GroupSecret.random().reveal();

    private final String raft = "127.0.0.1:" + FreePorts.allocate();
    private final int port = FreePorts.allocate();
    private final Path directory;
    private final String stores;
    private @Nullable AskedNode running;

    /**
     * Starts nothing yet.
     *
     * @param directory where it makes one for all its files
     * @param stores the JSON object of the key {@code MySQL}
     */
    GroupMember(Path directory, String stores) {
        this.stores = stores;
        this.directory = directory.resolve("node-" + port);
    }

    /** Its raft address, by which the group knows it. */
    String raft() {
        return raft;
    }

    int port() {
        return port;
    }

    Path data() {
        return directory.resolve("raft");
    }

    /** Writes the configuration that it has as one of these. */
    Path config(List<GroupMember> group) {
        String names = group.stream().map(member -> '"' + member.raft + '"').collect(Collectors.joining(", "));
        try {
            Files.createDirectories(directory);
            return Files.writeString(
                    directory.resolve("freno.conf.json"), """
                    {"ListenPort": %d, "RaftBind": "%s", "RaftNodes": [%s], "RaftDataDir": "%s",
                     "GroupSecret": "%s", "Stores": {"MySQL": %s}}
                    """.formatted(port, raft, names, data(), SECRET, stores));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts it in this JVM, as one of these. */
    void start(List<GroupMember> group) {
        running = LocalNode.start(config(group));
    }

    /** Starts it as a process of its own, which another command runs. */
    FrenoProcess start(List<String> by, List<GroupMember> group) {
        NodeFixture node = NodeFixture.start(by, port, config(group));
        running = node;
        return node.process();
    }

    boolean isStarted() {
        return running != null;
    }

    AskedNode running() {
        return Objects.requireNonNull(running, "it is stopped");
    }

    boolean answers(String path) {
        return running != null && running.status(path) == 200;
    }

    /** Loses its data while it is stopped. */
    void wipe() throws IOException {
        try (Stream<Path> files = Files.walk(data())) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** Stops it, if it runs: in order where it is in this JVM. */
    @Override
    public void close() {
        if (running != null) {
            running.close();
            running = null;
        }
    }
}
