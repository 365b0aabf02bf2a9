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

/** A node of a raft group, which keeps its addresses and data across restarts. Only {@link #port} is thread-safe. */
final class GroupMember implements AutoCloseable {
    private static final String SECRET = GroupSecret.random().reveal();

    private final String raft = "127.0.0.1:" + FreePorts.allocate();
    private final int port = FreePorts.allocate();
    private final Path directory;
    private final String stores;
    private @Nullable NodeUnderTest running;

    /**
     * Creates the member without starting it.
     *
     * @param directory the parent of the directory for this node's files
     * @param stores the JSON object for the configuration key {@code Stores.MySQL}
     */
    GroupMember(Path directory, String stores) {
        this.stores = stores;
        this.directory = directory.resolve("node-" + port);
    }

    /** Returns the node's raft address, which identifies the node in the group. */
    String raftAddress() {
        return raft;
    }

    int port() {
        return port;
    }

    Path dataDirectory() {
        return directory.resolve("raft");
    }

    /** Writes the node's configuration file, with the given members as {@code RaftNodes}. */
    Path writeConfig(List<GroupMember> group) {
        String names = group.stream().map(member -> '"' + member.raft + '"').collect(Collectors.joining(", "));
        try {
            Files.createDirectories(directory);
            return Files.writeString(directory.resolve("freno.conf.json"), """
                    {"ListenPort": %d, "RaftBind": "%s", "RaftNodes": [%s], "RaftDataDir": "%s",
                     "GroupSecret": "%s", "Stores": {"MySQL": %s}}
                    """.formatted(
                            port, raft, names, dataDirectory(), SECRET, stores));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts the node in this JVM, as a member of the given group. */
    void start(List<GroupMember> group) {
        running = LocalNode.start(writeConfig(group));
    }

    /** Starts the node in a separate process, through a wrapper command such as {@code env}. */
    FrenoProcess start(List<String> by, List<GroupMember> group) {
        NodeFixture node = NodeFixture.start(by, port, writeConfig(group));
        running = node;
        return node.process();
    }

    boolean isStarted() {
        return running != null;
    }

    NodeUnderTest runningNode() {
        return Objects.requireNonNull(running, "it is stopped");
    }

    boolean respondsOk(String path) {
        return running != null && running.fetchStatus(path) == 200;
    }

    /** Deletes the raft data directory of the stopped node. */
    void deleteRaftData() throws IOException {
        try (Stream<Path> files = Files.walk(dataDirectory())) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    /** Stops the node if it is running. A node in this JVM shuts down cleanly; a separate process is killed. */
    @Override
    public void close() {
        if (running != null) {
            running.close();
            running = null;
        }
    }
}
