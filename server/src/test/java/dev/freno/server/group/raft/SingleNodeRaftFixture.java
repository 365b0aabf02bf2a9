package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.group.GroupListener;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** A single-node raft group that a test can reopen repeatedly with the same data directory and address. */
public final class SingleNodeRaftFixture {
    /** The timeout of a rule command, long enough for a busy disk. */
    static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(15);

    /** Raft settings with an election timeout that is short, but tolerates several groups running on one machine. */
    static final RaftTuning FAST = createTuning(Duration.ofMillis(750));

    /** Raft settings with a long election timeout, for tests that need a stable leader. A failover takes seconds. */
    static final RaftTuning STEADY = createTuning(Duration.ofSeconds(3));

    final Path directory;
    final String bind;
    final List<String> fatalErrors = new CopyOnWriteArrayList<>();
    private boolean wasOpened;

    SingleNodeRaftFixture(Path directory) {
        this(directory, "127.0.0.1:" + FreePorts.allocate());
    }

    SingleNodeRaftFixture(Path directory, String bind) {
        this.directory = directory;
        this.bind = bind;
    }

    /** Raft settings that take a snapshot every 100 commands, so that a test sees several snapshots. */
    static final RaftTuning FREQUENT_SNAPSHOTS = createTuning(Duration.ofMillis(750), 100);

    /** A name so long that a few hundred commands containing it fill a raft log segment. */
    static final String LONG_NAME = "a".repeat(480);

    private static RaftTuning createTuning(Duration electionTimeout) {
        return createTuning(electionTimeout, 1000);
    }

    static RaftTuning createTuning(Duration electionTimeout, int snapshotThreshold) {
        return new RaftTuning(
                Duration.ofMillis(20),
                COMMAND_TIMEOUT,
                1000,
                Duration.ofMillis(50),
                Duration.ofMinutes(10),
                snapshotThreshold,
                Duration.ofSeconds(20),
                electionTimeout);
    }

    NodeGroupSettings.Raft settings(boolean forced) {
        return new NodeGroupSettings.Raft(bind, List.of(bind), directory, forced);
    }

    RaftGroup open(RaftTuning tuning, GroupListener listener, TimeSource moments, boolean forced)
            throws GroupStartException {
        if (wasOpened) {
            awaitPortReleased(bind);
        }
        RaftGroup group = RaftGroup.open(settings(forced), null, tuning, listener, moments, fatalErrors::add);
        wasOpened = true;
        return group;
    }

    /**
     * Waits until the raft port of a closed node can be bound again. {@link RaftGroup#close} waits only half a second
     * for the raft server to stop listening, because a real node's process exits afterwards.
     */
    static void awaitPortReleased(String raftAddress) {
        InstanceKey address = InstanceKey.parse(raftAddress, 1);
        eventually(Eventually.DEFAULT_TIMEOUT, () -> {
            try (Socket socket = new Socket()) {
                socket.setReuseAddress(true);
                socket.bind(new InetSocketAddress(address.host(), address.port()));
            }
        });
    }

    /** Opens the raft group with the {@link #FAST} settings, and waits until this node is the leader. */
    RaftGroup openAndAwaitLeadership() throws GroupStartException {
        return openAndAwaitLeadership(FAST);
    }

    RaftGroup openAndAwaitLeadership(RaftTuning tuning) throws GroupStartException {
        RaftGroup group = open(tuning, new RecordingGroupListener(), new MovableMoments(), false);
        eventually("the node leads", group::isLeader);
        return group;
    }

    Path logDirectory() {
        return raftStorageDirectory().resolve("current");
    }

    Path snapshotDirectory() {
        return raftStorageDirectory().resolve("sm");
    }

    Path raftStorageDirectory() {
        return directory
                .resolve("raft")
                .resolve(ConfiguredMembers.GROUP.getUuid().toString());
    }

    /** Returns the files in a directory whose names start with the given prefix, sorted by name. */
    public static List<Path> listFiles(Path directory, String beginning) {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.getFileName().toString().startsWith(beginning))
                    .sorted()
                    .toList();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
