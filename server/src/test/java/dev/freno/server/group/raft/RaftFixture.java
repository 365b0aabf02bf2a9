package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;

import dev.freno.core.time.TimeSource;
import dev.freno.lab.FreePorts;
import dev.freno.server.config.GroupSettings;
import dev.freno.server.group.GroupListener;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingListener;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** A single-node raft group that a test can reopen repeatedly with the same data directory and address. */
public final class RaftFixture {
    /** The timeout of a rule command, long enough for a busy disk. */
    static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(15);

    /** Raft settings with an election timeout that is short, but tolerates several groups running on one machine. */
    static final RaftTuning FAST = tuning(Duration.ofMillis(750));

    /** Raft settings with a long election timeout, for tests that need a stable leader. A failover takes seconds. */
    static final RaftTuning STEADY = tuning(Duration.ofSeconds(3));

    final Path directory;
    final String bind;
    final List<String> fatalErrors = new CopyOnWriteArrayList<>();

    RaftFixture(Path directory) {
        this(directory, "127.0.0.1:" + FreePorts.allocate());
    }

    RaftFixture(Path directory, String bind) {
        this.directory = directory;
        this.bind = bind;
    }

    /** Raft settings that take a snapshot every 100 commands, so that a test sees several snapshots. */
    static final RaftTuning FREQUENT = tuning(Duration.ofMillis(750), 100);

    /** A name so long that a few hundred commands containing it fill a raft log segment. */
    static final String LONG = "a".repeat(480);

    private static RaftTuning tuning(Duration electionTimeout) {
        return tuning(electionTimeout, 1000);
    }

    private static RaftTuning tuning(Duration electionTimeout, int snapshotThreshold) {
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

    GroupSettings.Raft settings(boolean forced) {
        return new GroupSettings.Raft(bind, List.of(bind), directory, forced);
    }

    RaftGroup open(RaftTuning tuning, GroupListener listener, TimeSource moments, boolean forced)
            throws GroupStartException {
        return RaftGroup.open(settings(forced), null, tuning, listener, moments, fatalErrors::add);
    }

    /** Opens the raft group with the {@link #FAST} settings, and waits until this node is the leader. */
    RaftGroup openAndAwaitLeadership() throws GroupStartException {
        return openAndAwaitLeadership(FAST);
    }

    RaftGroup openAndAwaitLeadership(RaftTuning tuning) throws GroupStartException {
        RaftGroup group = open(tuning, new RecordingListener(), new MovableMoments(), false);
        eventually("the node leads", group::isLeader);
        return group;
    }

    Path logDirectory() {
        return storage().resolve("current");
    }

    Path snapshotDirectory() {
        return storage().resolve("sm");
    }

    private Path storage() {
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
