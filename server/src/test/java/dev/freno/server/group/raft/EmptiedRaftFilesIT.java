package dev.freno.server.group.raft;

import static dev.freno.server.group.raft.SingleNodeRaftFixture.listFiles;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.freno.core.rules.Throttle;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the start of nodes whose files freno 1.9.0 has emptied on a full disk. */
@Tag("slow")
final class EmptiedRaftFilesIT {
    private static final String BEFORE_COMMAND = "owner: ";

    @TempDir
    private Path directory;

    /** Regression: the error was only "Failed to load raft-meta", and a group with two such nodes stayed down. */
    @ParameterizedTest(name = "{0} of three nodes")
    @ValueSource(ints = {1, 3})
    void commandInTheErrorRestoresNodesWithTheirRulesInANewTerm(int damaged) throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory.resolve("freno's data"))) {
            nodes.commitThrottle("before");
            long oldTerm = RatisInternals.currentTermOf(nodes.runningNode(nodes.awaitLeader()));
            for (int node = 0; node < damaged; node++) {
                nodes.close(node);
                for (Path file : listFiles(nodes.fixtureOf(node).logDirectory(), "raft-meta")) {
                    Files.write(file, new byte[0]);
                }
            }

            for (int node = 0; node < damaged; node++) {
                followAdvice(nodes, node);
                assertThat(RatisInternals.currentTermOf(nodes.open(node))).isGreaterThan(oldTerm);
            }

            nodes.commitThrottle("after");
            nodes.awaitEqualRules();
            assertThat(nodes.runningNode(0).rules().throttles())
                    .extracting(Throttle::app)
                    .containsExactlyInAnyOrder("before", "after");
        }
    }

    @Test
    void operatorWhoDeletedTheEmptyFileGetsTheSameCommand() throws Exception {
        try (RaftNodes nodes = new RaftNodes(1, directory, SingleNodeRaftFixture.FAST)) {
            nodes.open(0);
            nodes.commitThrottle("before");
            nodes.close(0);
            Files.delete(nodes.fixtureOf(0).logDirectory().resolve("raft-meta"));

            followAdvice(nodes, 0);

            nodes.open(0);
            assertThat(nodes.runningNode(nodes.awaitLeader()).rules().throttles())
                    .hasSize(1);
        }
    }

    /** Regression: with an empty MD5 file of an older snapshot, snapshots and the log grew without a limit. */
    @Test
    void oldSnapshotsAreDeletedDespiteAnEmptyMd5File() throws Exception {
        try (RaftNodes nodes = new RaftNodes(1, directory, SingleNodeRaftFixture.FAST)) {
            addSnapshot(nodes);
            List<Path> snapshotAndMd5 = listFiles(nodes.fixtureOf(0).snapshotDirectory(), "snapshot");
            addSnapshot(nodes);
            Files.write(snapshotAndMd5.getLast(), new byte[0]);

            addSnapshot(nodes);

            assertThat(snapshotAndMd5).hasSize(2).noneMatch(Files::exists);
        }
    }

    /** A node takes a snapshot when it stops. */
    private static void addSnapshot(RaftNodes nodes) throws Exception {
        nodes.open(0);
        nodes.commitThrottle("app");
        nodes.close(0);
    }

    private static void followAdvice(RaftNodes nodes, int node) throws Exception {
        String error = String.valueOf(catchThrowable(() -> nodes.open(node)));
        assertThat(error).contains("term and vote are lost", BEFORE_COMMAND);
        assertThat(nodes.fixtureOf(node).logDirectory().resolve("raft-meta"))
                .as("the command keeps the owner only of a file that exists")
                .isEmptyFile();
        String command = error.substring(error.indexOf(BEFORE_COMMAND) + BEFORE_COMMAND.length());
        assertThat(new ProcessBuilder("sh", "-c", command).start().waitFor()).isZero();
    }
}
