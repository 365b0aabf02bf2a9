package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Throttle;
import dev.freno.server.group.RecordingGroupListener;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Regression: after the other nodes returned, a node with {@code ForceLeadership} kept answering as leader beside the
 * elected one.
 */
@Tag("slow")
final class RaftForcedIT {
    @TempDir
    private Path directory;

    /**
     * Polls the nodes until {@code isDone} is set. Returns the nodes that were leaders at the same time, or an empty
     * list.
     */
    private static CompletableFuture<List<Integer>> watch(RaftNodes nodes, AtomicBoolean isDone) {
        return CompletableFuture.supplyAsync(
                () -> {
                    while (!isDone.get()) {
                        List<Integer> before = nodes.currentLeaders();
                        List<Integer> after = nodes.currentLeaders();
                        if (before.size() > 1 && before.equals(after)) {
                            return before;
                        }
                        LockSupport.parkNanos(100_000);
                    }
                    return List.of();
                },
                Thread::startVirtualThread);
    }

    @Test
    void forcedNodeJoinsAsAFollowerWhileTheMajorityIsAlive() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, SingleNodeRaftFixture.STEADY)) {
            int forced = nodes.findFollower();
            nodes.close(forced);
            nodes.awaitLeader();

            RecordingGroupListener listener = new RecordingGroupListener();
            nodes.open(forced, listener, true);

            assertThat(nodes.runningNode(forced).isLeader()).isFalse();
            assertThat(nodes.runningNode(forced).status().forced()).isFalse();
            assertThat(listener.leadershipChanges()).isEmpty();
            nodes.awaitLeader();
        }
    }

    @Test
    void forcedNodeIsTheOnlyLeaderUntilAMajorityReturns() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, SingleNodeRaftFixture.STEADY)) {
            nodes.commitThrottle("job");
            nodes.awaitEqualRules();
            nodes.closeAll();

            nodes.open(0, new RecordingGroupListener(), true);
            assertThat(nodes.runningNode(0).isLeader()).isTrue();
            assertThat(nodes.runningNode(0).status().forced()).isTrue();
            assertThat(nodes.runningNode(0).warnings())
                    .singleElement()
                    .asString()
                    .contains("forced");

            AtomicBoolean isDone = new AtomicBoolean();
            CompletableFuture<List<Integer>> two = watch(nodes, isDone);
            nodes.open(1);
            nodes.open(2);
            eventually("it is not forced", () -> !nodes.runningNode(0).status().forced());
            nodes.commitThrottle("more");
            nodes.awaitEqualRules();
            isDone.set(true);
            assertThat(two.get()).as("both led").isEmpty();
        }
    }

    /**
     * Regression: after a power failure, a forced node allowed writes by an app that had been throttled in the last
     * minute.
     */
    @Test
    void forcedNodeRecoversRulesWrittenAfterTheLastSnapshot() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, SingleNodeRaftFixture.STEADY)) {
            nodes.commitThrottle("job");
            nodes.awaitEqualRules();
            nodes.closeAll();
            // Simulate a power failure: only a node that stops cleanly writes a final snapshot.
            for (Path snapshot :
                    SingleNodeRaftFixture.listFiles(nodes.fixtureOf(0).snapshotDirectory(), "snapshot.")) {
                Files.delete(snapshot);
            }

            nodes.open(0, new RecordingGroupListener(), true);
            assertThat(nodes.runningNode(0).isLeader()).isTrue();
            assertThat(nodes.runningNode(0).rules().throttles())
                    .extracting(Throttle::app)
                    .containsExactly("job");

            nodes.open(1);
            nodes.open(2);
            eventually("it is not forced", () -> !nodes.runningNode(0).status().forced());
            nodes.commitThrottle("more");
            eventually(
                    "it has both rules",
                    () -> nodes.runningNode(0).rules().throttles().size() == 2);
        }
    }
}
