package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Throttle;
import dev.freno.lab.Eventually;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests leader leases, rule replication and failover in a raft group of three nodes. */
final class RaftThreeNodesIT {
    @TempDir
    private Path directory;

    private final MovableMoments moments = new MovableMoments();
    private RaftNodes nodes;

    @BeforeEach
    void open() throws Exception {
        nodes = new RaftNodes(3, directory, SingleNodeRaftFixture.STEADY, moments);
        nodes.openAll();
    }

    @AfterEach
    void close() {
        nodes.close();
        assertThat(nodes.fatalErrors).isEmpty();
    }

    @Test
    void commandToTheLeaderReachesAllNodesAndFollowersRejectCommands() throws Exception {
        nodes.commitThrottles("a", 1);

        nodes.awaitEqualRules();
        int leader = nodes.awaitLeader();
        for (int node : nodes.open()) {
            eventually(
                    "all know the leader",
                    () -> nodes.raftAddressOf(leader)
                            .equals(nodes.runningNode(node).status().leader()));
            eventually(
                    "the rule",
                    () -> nodes.runningNode(node).rules().throttles().size() == 1);
            if (node != leader) {
                assertThat(nodes.runningNode(node).status().state()).isEqualTo("Follower");
                assertThat(nodes.throttleApp(node, "b")).isEqualTo(new CommandResult.NoLeader());
            }
        }
    }

    @Test
    @Tag("slow")
    void expiredRulesAreRemovedOnAllNodes() throws Exception {
        Expiry soon = Expiry.afterMinutes(moments.now().epochMillis(), 60);
        nodes.commitThrottles("never", 1);
        assertThat(nodes.runningNode(nodes.awaitLeader())
                        .submitCommand(
                                new ThrottleApp("soon", null, 1.0, soon, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0)))
                        .toCompletableFuture()
                        .get(60, TimeUnit.SECONDS))
                .isEqualTo(new CommandResult.Committed());

        moments.moveWallClock(Duration.ofMinutes(61));

        for (int node : nodes.open()) {
            eventually(
                    "only the rule that never expires is left",
                    () -> nodes.runningNode(node).rules().throttles().stream()
                            .map(Throttle::app)
                            .toList()
                            .equals(List.of("never0")));
        }
    }

    /**
     * Here a lease is shorter than the interval of the periodic step, so that step alone would never observe a valid
     * lease.
     */
    @Test
    @Tag("slow")
    void listenerIsNotifiedOfALeaseGainedBetweenTwoPeriodicSteps() throws Exception {
        RaftTuning slow = new RaftTuning(
                Duration.ofMillis(500),
                SingleNodeRaftFixture.FAST.commandTimeout(),
                SingleNodeRaftFixture.FAST.maxInFlight(),
                SingleNodeRaftFixture.FAST.dropExpiredEvery(),
                SingleNodeRaftFixture.FAST.snapshotEvery(),
                SingleNodeRaftFixture.FAST.snapshotThreshold(),
                SingleNodeRaftFixture.FAST.heartbeatEvery(),
                SingleNodeRaftFixture.FAST.electionTimeout());
        List<RecordingGroupListener> listeners =
                List.of(new RecordingGroupListener(), new RecordingGroupListener(), new RecordingGroupListener());
        try (RaftNodes lazy = new RaftNodes(3, directory.resolve("lazy"), slow)) {
            for (int node = 0; node < 3; node++) {
                lazy.open(node, listeners.get(node), false);
            }
            eventually(
                    "leadership is told",
                    () -> listeners.stream()
                            .anyMatch(listener -> listener.leadershipChanges().contains(true)));
        }
    }

    @Test
    void newLeaderHasAllRulesAndAnnouncesItsHttpAddress() throws Exception {
        nodes.commitThrottles("a", 1);
        int first = nodes.awaitLeader();
        awaitHttp(first);

        nodes.close(first);
        int second = nodes.awaitLeaderOtherThan(first);
        assertThat(nodes.runningNode(second).rules().throttles()).hasSize(1);
        nodes.commitThrottles("b", 1);
        awaitHttp(nodes.awaitLeader());

        nodes.open(first);
        awaitHttp(nodes.awaitLeader());
    }

    private void awaitHttp(int leader) {
        for (int node : nodes.open()) {
            eventually(
                    "node " + node + " knows the leader's HTTP",
                    () -> RaftNodes.httpAddressOf(leader)
                            .equals(nodes.runningNode(node).status().leaderHttp()));
        }
    }

    /** A leader detects the loss of its followers only through the expiry of its lease. */
    @Test
    void leaderStepsDownWhenItLosesTheQuorum() throws Exception {
        int leader = nodes.awaitLeader();
        nodes.throttleApp(leader, "a");
        nodes.open().stream().filter(node -> node != leader).forEach(nodes::close);

        eventually("the claim has run out", () -> !nodes.runningNode(leader).isLeader());
        assertThat(nodes.runningNode(leader).status().leader()).isNull();
        assertThat(nodes.throttleApp(leader, "b")).isNotEqualTo(new CommandResult.Committed());
    }

    @Test
    @Tag("slow")
    void handoverElectsAnotherLeaderAndLosesNoRule() throws Exception {
        nodes.commitThrottles("a", 1);
        int first = nodes.awaitLeader();

        nodes.runningNode(first).handOverLeadership();

        assertThat(nodes.runningNode(first).isLeader()).isFalse();
        assertThat(nodes.runningNode(first).status().leader()).isNotNull().isNotEqualTo(nodes.raftAddressOf(first));
        nodes.awaitLeaderOtherThan(first);
        nodes.commitThrottles("b", 1);
        nodes.awaitEqualRules();
        for (int node : nodes.open()) {
            assertThat(nodes.runningNode(node).handoverEndNanos())
                    .as("node %d has noticed the handover", node)
                    .isPositive();
        }
        nodes.runningNode(first).handOverLeadership();
        nodes.close(first);
        nodes.commitThrottles("c", 1);
    }

    @Test
    @Tag("slow")
    void handoverReturnsEvenWithoutASuccessor() throws Exception {
        int leader = nodes.awaitLeader();
        nodes.open().stream().filter(node -> node != leader).forEach(nodes::close);

        nodes.runningNode(leader).handOverLeadership();

        assertThat(nodes.runningNode(leader).isLeader()).isFalse();
    }

    @Test
    @Tag("slow")
    void transferRequestMakesTheNamedNodeLeader() throws Exception {
        int first = nodes.awaitLeader();
        int target = nodes.findFollower();

        assertThat(queryStateMachine(first, "transfer " + nodes.raftAddressOf(target)))
                .isEqualTo("ok");

        assertThat(nodes.awaitLeaderOtherThan(first)).isEqualTo(target);
        assertThat(queryStateMachine(target, "transfer " + nodes.raftAddressOf(target)))
                .contains("leads already");
        assertThat(queryStateMachine(target, "transfer 127.0.0.1:1")).contains("not a member that answers");
        assertThat(queryStateMachine(target, "sing")).contains("not understood");
    }

    private String queryStateMachine(int node, String text) throws Exception {
        return nodes.runningNode(node).queryStateMachine(text).get(60, TimeUnit.SECONDS);
    }

    @Test
    @Tag("slow")
    void groupKeepsWorkingAfterATransferToAnUnreachableNode() throws Exception {
        int first = nodes.awaitLeader();
        int target = nodes.findFollower();
        try (RaftNetworkPartition isolation = new RaftNetworkPartition()) {
            int changesBefore = eventually(
                            "the listener is notified of the leadership",
                            Eventually.DEFAULT_TIMEOUT,
                            () -> nodes.leadershipChangesOf(first),
                            changes -> !changes.isEmpty() && changes.getLast())
                    .size();
            isolation.isolate(nodes.raftAddressOf(target));

            String answer = queryStateMachine(first, "transfer " + nodes.raftAddressOf(target));

            // On a busy machine, the leader may notice first that the target is gone.
            assertThat(answer).isIn("ok", nodes.raftAddressOf(target) + " is not a member that answers");
            if (answer.equals("ok")) {
                // The lease is suspended only until the transfer fails, which polling isLeader could miss.
                eventually(
                        "the lease has been suspended",
                        () -> nodes.leadershipChangesOf(first).size() > changesBefore);
            }
            assertThat(nodes.awaitLeader()).isNotEqualTo(target);
            nodes.commitThrottles("a", 1);
            assertThat(nodes.runningNode(nodes.awaitLeader()).rules().throttles())
                    .extracting(Throttle::app)
                    .containsExactly("a0");
        }
    }
}
