package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Throttle;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingListener;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The same code as a group of three: one leads by proof, all have the rules, another takes over. */
final class RaftThreeNodesIT {
    @TempDir
    private Path directory;

    private final MovableMoments moments = new MovableMoments();
    private RaftNodes nodes;

    @BeforeEach
    void open() throws Exception {
        nodes = new RaftNodes(3, directory, RaftFixture.STEADY, moments);
        nodes.openAll();
    }

    @AfterEach
    void close() {
        nodes.close();
        assertThat(nodes.fatalErrors).isEmpty();
    }

    @Test
    void submit_whenToTheLeader_isInForceOnAll() throws Exception {
        nodes.commitThrottles("a", 1);

        nodes.awaitEqualRules();
        int leader = nodes.awaitLeader();
        for (int node : nodes.open()) {
            eventually(
                    "all know the leader",
                    () -> nodes.name(leader).equals(nodes.get(node).status().leader()));
            if (node != leader) {
                assertThat(nodes.get(node).status().state()).isEqualTo("Follower");
                assertThat(nodes.throttle(node, "b")).isEqualTo(new CommandResult.NoLeader());
            }
        }
    }

    @Test
    void expiredRules_areDroppedOnAll() throws Exception {
        Expiry soon = Expiry.afterMinutes(moments.now().epochMillis(), 60);
        nodes.commitThrottles("never", 1);
        assertThat(nodes.get(nodes.awaitLeader())
                        .submit(new ThrottleApp("soon", null, 1.0, soon, Expiry.NEVER, RuleOrigin.ofTime(0)))
                        .toCompletableFuture()
                        .get(60, TimeUnit.SECONDS))
                .isEqualTo(new CommandResult.Committed());

        moments.moveWallClock(Duration.ofMinutes(61));

        for (int node : nodes.open()) {
            eventually(
                    "only the rule that never expires is left",
                    () -> nodes.get(node).rules().throttles().stream()
                            .map(Throttle::app)
                            .toList()
                            .equals(List.of("never0")));
        }
    }

    /** A lease holds for less than the time between two steps here, so a step alone never sees one. */
    @Test
    void leadershipChanged_whenAClaimIsConfirmedBetweenSteps_isToldThen() throws Exception {
        RaftTuning slow = new RaftTuning(
                Duration.ofMillis(500),
                RaftFixture.FAST.commandTimeout(),
                RaftFixture.FAST.maxInFlight(),
                RaftFixture.FAST.dropExpiredEvery(),
                RaftFixture.FAST.snapshotEvery(),
                RaftFixture.FAST.snapshotThreshold(),
                RaftFixture.FAST.heartbeatEvery(),
                RaftFixture.FAST.electionTimeout());
        List<RecordingListener> listeners =
                List.of(new RecordingListener(), new RecordingListener(), new RecordingListener());
        try (RaftNodes lazy = new RaftNodes(3, directory.resolve("lazy"), slow)) {
            for (int node = 0; node < 3; node++) {
                lazy.open(node, listeners.get(node), false);
            }
            eventually(
                    "leadership is told",
                    () -> listeners.stream()
                            .anyMatch(listener -> listener.leaderships().contains(true)));
        }
    }

    @Test
    void close_whenOfTheLeader_letsAnotherTakeOverWithAllRulesAndAllKnowItsHttp() throws Exception {
        nodes.commitThrottles("a", 1);
        int first = nodes.awaitLeader();
        awaitHttp(first);

        nodes.close(first);
        int second = nodes.awaitLeaderOtherThan(first);
        assertThat(nodes.get(second).rules().throttles()).hasSize(1);
        nodes.commitThrottles("b", 1);
        awaitHttp(nodes.awaitLeader());

        nodes.open(first);
        awaitHttp(nodes.awaitLeader());
    }

    private void awaitHttp(int leader) {
        for (int node : nodes.open()) {
            eventually(
                    "node " + node + " knows the leader's HTTP",
                    () -> RaftNodes.http(leader).equals(nodes.get(node).status().leaderHttp()));
        }
    }

    /** Nothing tells a leader that the others are gone but the clock. */
    @Test
    void isLeading_whenTheQuorumIsGone_endsByItself() throws Exception {
        int leader = nodes.awaitLeader();
        nodes.throttle(leader, "a");
        nodes.open().stream().filter(node -> node != leader).forEach(nodes::close);

        eventually("the claim has run out", () -> !nodes.get(leader).isLeader());
        assertThat(nodes.get(leader).status().leader()).isNull();
        assertThat(nodes.throttle(leader, "b")).isNotEqualTo(new CommandResult.Committed());
    }

    @Test
    void handOver_letsAnotherLeadAtOnceAndThisOneNeverAgain() throws Exception {
        nodes.commitThrottles("a", 1);
        int first = nodes.awaitLeader();

        nodes.get(first).handOverLeadership();

        assertThat(nodes.get(first).isLeader()).isFalse();
        assertThat(nodes.get(first).status().leader()).isNotNull().isNotEqualTo(nodes.name(first));
        nodes.awaitLeaderOtherThan(first);
        nodes.commitThrottles("b", 1);
        nodes.awaitEqualRules();
        nodes.get(first).handOverLeadership();
        nodes.close(first);
        nodes.commitThrottles("c", 1);
    }

    @Test
    void handOver_whenNobodyCanTakeOver_returnsInTime() throws Exception {
        int leader = nodes.awaitLeader();
        nodes.open().stream().filter(node -> node != leader).forEach(nodes::close);

        nodes.get(leader).handOverLeadership();

        assertThat(nodes.get(leader).isLeader()).isFalse();
    }

    @Test
    void transferAsked_forANamedNode_makesThatOneLead() throws Exception {
        int first = nodes.awaitLeader();
        int target = nodes.follower();

        assertThat(ask(first, "transfer " + nodes.name(target))).isEqualTo("ok");

        assertThat(nodes.awaitLeaderOtherThan(first)).isEqualTo(target);
        assertThat(ask(target, "transfer " + nodes.name(target))).contains("leads already");
        assertThat(ask(target, "transfer 127.0.0.1:1")).contains("not a member that answers");
        assertThat(ask(target, "sing")).contains("not understood");
    }

    private String ask(int node, String text) throws Exception {
        return nodes.get(node).queryStateMachine(text).get(60, TimeUnit.SECONDS);
    }

    @Test
    void transferAsked_whenTheTargetCannot_goesOnLeading() throws Exception {
        int first = nodes.awaitLeader();
        int target = nodes.follower();
        try (RaftIsolation isolation = new RaftIsolation()) {
            isolation.isolate(nodes.name(target));

            String answer = ask(first, "transfer " + nodes.name(target));

            // On a busy machine, the leader may notice first that the target is gone.
            assertThat(answer).isIn("ok", nodes.name(target) + " is not a member that answers");
            if (answer.equals("ok")) {
                eventually("the claim is held", () -> !nodes.get(first).isLeader());
            }
            assertThat(nodes.awaitLeader()).isNotEqualTo(target);
            nodes.commitThrottles("a", 1);
            assertThat(nodes.get(nodes.awaitLeader()).rules().throttles())
                    .extracting(Throttle::app)
                    .containsExactly("a0");
        }
    }
}
