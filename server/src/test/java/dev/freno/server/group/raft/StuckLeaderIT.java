package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static dev.freno.server.group.raft.RatisInternals.callMethod;
import static dev.freno.server.group.raft.RatisInternals.currentTermOf;
import static dev.freno.server.group.raft.RatisInternals.leaderStateOf;
import static dev.freno.server.group.raft.RatisInternals.readField;
import static dev.freno.server.group.raft.RatisInternals.serverOf;
import static dev.freno.server.group.raft.RatisInternals.writeField;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import dev.freno.server.group.raft.ratis.RaftPeerClient;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.util.FileUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests leaders that Ratis keeps in office although they can no longer do their work. */
@Tag("slow")
class StuckLeaderIT {
    /** Regression: a leader whose disk hung without an error kept leading, and every command failed. */
    @Test
    void anotherNodeBecomesLeaderWhenTheLeadersDiskHangs(@TempDir Path directory) throws Exception {
        RaftTuning tuning = new RaftTuning(
                Duration.ofMillis(20),
                Duration.ofSeconds(1),
                1000,
                Duration.ofSeconds(2),
                Duration.ofMinutes(10),
                1000,
                Duration.ofSeconds(2),
                Duration.ofMillis(750));
        CountDownLatch repaired = new CountDownLatch(1);
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, tuning)) {
            int leader = nodes.awaitLeader();
            nodes.commitThrottles("before", 1);
            hangDisk(nodes.runningNode(leader), repaired);

            int next = nodes.awaitLeaderOtherThan(leader);
            nodes.commitThrottles("after", 1);

            assertThat(nodes.runningNode(next).rules().throttles()).hasSize(2);
            repaired.countDown();
            nodes.awaitEqualRules();
        } finally {
            repaired.countDown();
        }
    }

    /** Blocks the thread that writes the raft log after its next write. */
    private static void hangDisk(RaftGroup group, CountDownLatch repaired) throws Exception {
        Object log = callMethod(serverOf(group).getDivision(ConfiguredMembers.GROUP), "getRaftLog");
        Object writer = readField(log, "fileLogWorker");
        Consumer<Object> hang = index -> {
            try {
                repaired.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        };
        writeField(writer, "traceIndexChange", hang);
    }

    /**
     * Regression: Ratis may restart the log appender of a node just as the leader removes that node. The leader then
     * could not add any node, so a node that had lost its data could not rejoin until the leader changed.
     */
    @Test
    void leaderStuckReplicatingToARemovedNodeEndsItsTermSoTheNodeCanRejoin(@TempDir Path directory) throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, SingleNodeRaftFixture.STEADY)) {
            int leader = nodes.awaitLeader();
            int lost = nodes.findFollower();
            nodes.close(lost);
            remove(nodes, lost, leader);
            sendTo(nodes.runningNode(leader), InstanceKey.parse(nodes.raftAddressOf(lost), 1));
            FileUtils.deleteFully(nodes.dataDirectory(lost));
            Path joining = Files.createDirectories(nodes.dataDirectory(lost)).resolve("joining");
            Files.writeString(joining, "returns\n");
            long stuckTerm = currentTermOf(nodes.runningNode(leader));

            nodes.open(lost);

            eventually("the returning node has a vote", () -> !Files.exists(joining));
            // The same node may win a later election, because each term starts with new log appenders.
            assertThat(currentTermOf(nodes.runningNode(nodes.awaitLeader()))).isGreaterThan(stuckTerm);
        }
    }

    private static void remove(RaftNodes nodes, int lost, int leader) throws Exception {
        ConfiguredMembers members = ConfiguredMembers.of(nodes.settings(lost, false));
        Set<InstanceKey> all = new TreeSet<>(members.all());
        new RaftPeerClient(members, new Parameters())
                .changeMembership(InstanceKey.parse(nodes.raftAddressOf(leader), 1), all, members.otherNodes());
    }

    /** Starts a log appender for the removed node, as Ratis does when it restarts one. */
    private static void sendTo(RaftGroup leader, InstanceKey removed) throws Exception {
        Object state = leaderStateOf(leader);
        Method start = state.getClass().getDeclaredMethod("addAndStartSenders", Collection.class);
        start.setAccessible(true);
        start.invoke(state, List.of(ConfiguredMembers.toRaftPeer(removed)));
    }
}
