package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand.SkipHost;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.Throttle;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests one node of three through a long outage, a full disk and a leadership handover. */
@Tag("slow")
final class RaftFailuresIT {
    /** A name so long that a few hundred commands fill a raft log segment. */
    private static final String LONG = "a".repeat(480);

    private static final int BATCH = 100;

    /** Enough batches that old log segments are purged. */
    private static final int BATCHES_PAST_COMPACTION = 12;

    private static final CommandResult MOVED =
            new CommandResult.OutcomeUnknown("this node ceased to lead while it was under way");
    private static final int MAX_MOVES = 10;

    @TempDir
    private Path directory;

    private static RaftTuning snapshots(int threshold, Duration every) {
        return new RaftTuning(
                Duration.ofMillis(20),
                SingleNodeRaftFixture.COMMAND_TIMEOUT,
                1000,
                Duration.ofMillis(50),
                every,
                threshold,
                Duration.ofMinutes(10),
                SingleNodeRaftFixture.STEADY.electionTimeout());
    }

    /**
     * The original freno wrote empty snapshots, so a node returned from an outage without rules (D16 in
     * compatibility.md).
     */
    @Test
    void nodeThatMissedCompactedEntriesReceivesASnapshotAndKeepsIt() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, snapshots(100, Duration.ofMinutes(10)))) {
            nodes.commitThrottles("early", 3);
            int away = nodes.findFollower();
            nodes.close(away);
            for (int i = 0; i < BATCHES_PAST_COMPACTION; i++) {
                nodes.commitThrottles(LONG + i + "-", BATCH);
            }
            int leader = nodes.awaitLeader();
            eventually(
                    "a dead member does not keep the log",
                    () -> SingleNodeRaftFixture.listFiles(
                                    nodes.fixtureOf(leader).logDirectory(), "log_0")
                            .isEmpty());

            nodes.open(away);
            eventually(
                    "it has caught up",
                    () -> nodes.runningNode(away)
                            .rules()
                            .equals(nodes.runningNode(nodes.awaitLeader()).rules()));
            assertThat(SingleNodeRaftFixture.listFiles(nodes.fixtureOf(away).snapshotDirectory(), "snapshot"))
                    .isNotEmpty();
            eventually(
                    "what it had before is purged",
                    () -> SingleNodeRaftFixture.listFiles(nodes.fixtureOf(away).logDirectory(), "log_0")
                            .isEmpty());

            nodes.close(away);
            nodes.commitThrottles("late", 1);
            nodes.open(away);
            eventually(
                    "it has the rest",
                    () -> nodes.runningNode(away)
                            .rules()
                            .equals(nodes.runningNode(nodes.awaitLeader()).rules()));
            assertThat(nodes.runningNode(away).rules().throttles())
                    .extracting(Throttle::app)
                    .contains("early0", "late0")
                    .hasSize(3 + BATCHES_PAST_COMPACTION * BATCH + 1);
            assertThat(nodes.fatalErrors).isEmpty();
        }
    }

    /** A commit must not wait for a node that is down or catching up. */
    @Test
    void commandsCommitOnTheFirstAttemptWhileOneOfThreeNodesIsDownOrCatchingUp() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, snapshots(100, Duration.ofMinutes(10)))) {
            nodes.commitThrottles("warm", BATCH);
            int away = nodes.findFollower();
            nodes.close(away);
            commitOneByOne(nodes, "dead", BATCH);
            nodes.open(away);
            commitOneByOne(nodes, "back", BATCH);
            nodes.awaitEqualRules();
            assertThat(nodes.runningNode(away).rules().throttles()).hasSize(3 * BATCH);
        }
    }

    private static void commitOneByOne(RaftNodes nodes, String beginning, int count) throws Exception {
        int moves = 0;
        int committed = 0;
        while (committed < count) {
            CommandResult result = nodes.throttleApp(nodes.awaitLeader(), beginning + committed);
            if (result.equals(new CommandResult.Committed())) {
                committed++;
            } else {
                // On a busy machine, the two remaining nodes may lose contact, and elect a leader again.
                assertThat(result).isIn(new CommandResult.NoLeader(), MOVED);
                assertThat(++moves).isLessThan(MAX_MOVES);
            }
        }
    }

    /**
     * In the original freno, each log replay restarted the TTL of a skipped host, so nodes disagreed (D25 in
     * compatibility.md).
     */
    @Test
    void idleGroupTakesSnapshotsThatPreserveExpiryTimes() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, snapshots(1000, Duration.ofMillis(200)))) {
            int leader = nodes.awaitLeader();
            SkipHost skip = new SkipHost("replica-1", new Expiry(4_000_000_000_000L), RuleOrigin.ofTimestampOnly(0));
            assertThat(nodes.runningNode(leader)
                            .submitCommand(skip)
                            .toCompletableFuture()
                            .get(60, TimeUnit.SECONDS))
                    .isEqualTo(new CommandResult.Committed());
            Rules before = nodes.runningNode(leader).rules();
            for (int node : nodes.open()) {
                eventually(
                        "a snapshot is there",
                        () -> !SingleNodeRaftFixture.listFiles(
                                        nodes.fixtureOf(node).snapshotDirectory(), "snapshot")
                                .isEmpty());
            }

            nodes.closeAll();
            nodes.openAll();

            nodes.awaitLeader();
            nodes.awaitEqualRules();
            assertThat(nodes.runningNode(0).rules()).isEqualTo(before);
        }
    }

    @Test
    void memberWhoseLogCannotGrowStopsAndNoAcknowledgedCommandIsLost() throws Exception {
        for (boolean ofTheLeader : new boolean[] {false, true}) {
            Path place = Files.createDirectory(directory.resolve("of-the-leader-" + ofTheLeader));
            try (RaftNodes nodes = RaftNodes.openThreeNodes(place)) {
                int victim = ofTheLeader ? nodes.awaitLeader() : nodes.findFollower();
                Path log = nodes.fixtureOf(victim).logDirectory();
                obstruct(log);
                Set<String> acknowledged = new HashSet<>();
                for (int i = 0; nodes.fatalErrors.isEmpty() && i < 3000; i += BATCH) {
                    acknowledged.addAll(submitAll(nodes, i));
                }

                eventually("it dies", () -> !nodes.fatalErrors.isEmpty());
                assertThat(nodes.fatalErrors).hasSize(1);
                assertThat(nodes.fatalErrors.getFirst()).startsWith(victim + ": ");
                assertThat(nodes.runningNode(victim).isLeader()).isFalse();
                nodes.awaitLeaderOtherThan(victim);
                nodes.commitThrottles("after", 1);
                assertThat(acknowledged).hasSizeGreaterThan(BATCH);
                assertThat(nodes.runningNode(nodes.awaitLeader()).rules().throttles())
                        .extracting(Throttle::app)
                        .containsAll(acknowledged);
                removeObstacles(log);
            }
        }
    }

    private static Set<String> submitAll(RaftNodes nodes, int from) throws Exception {
        RaftGroup leader = nodes.runningNode(nodes.awaitLeader());
        List<CompletableFuture<CommandResult>> results = new ArrayList<>();
        for (int i = from; i < from + BATCH; i++) {
            results.add(
                    leader.submitCommand(RaftNodes.throttleCommand(LONG + i)).toCompletableFuture());
        }
        Set<String> acknowledged = new HashSet<>();
        for (int i = 0; i < BATCH; i++) {
            if (results.get(i).get(60, TimeUnit.SECONDS) instanceof CommandResult.Committed) {
                acknowledged.add(LONG + (from + i));
            }
        }
        return acknowledged;
    }

    /** Creates directories under the names of the next log segments, so that the log cannot grow. */
    private static void obstruct(Path log) throws IOException {
        for (int i = 1; i < 1500; i++) {
            Path obstacle = log.resolve("log_inprogress_" + i);
            if (Files.notExists(obstacle)) {
                Files.createFile(Files.createDirectory(obstacle).resolve("obstacle"));
            }
        }
    }

    private static void removeObstacles(Path log) throws IOException {
        for (Path path : SingleNodeRaftFixture.listFiles(log, "log_inprogress")) {
            if (Files.isDirectory(path)) {
                Files.deleteIfExists(path.resolve("obstacle"));
                Files.deleteIfExists(path);
            }
        }
    }

    @Test
    void handoverUnderLoadLosesNoAcknowledgedCommand() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, SingleNodeRaftFixture.STEADY)) {
            int first = nodes.awaitLeader();
            Set<String> acknowledged = ConcurrentHashMap.newKeySet();
            Set<String> refused = ConcurrentHashMap.newKeySet();
            RaftGroup group = nodes.runningNode(first);
            Thread stream = Thread.ofPlatform().start(() -> send(group, acknowledged, refused));
            eventually("commands flow", () -> acknowledged.size() > 50);

            group.handOverLeadership();

            assertThat(stream.join(Duration.ofMinutes(1))).isTrue();
            int second = nodes.awaitLeaderOtherThan(first);
            Set<String> there = new HashSet<>();
            nodes.runningNode(second).rules().throttles().forEach(rule -> there.add(rule.app()));
            assertThat(there).containsAll(acknowledged);
            assertThat(refused).isNotEmpty().doesNotContainAnyElementsOf(there);
        }
    }

    /** Sends commands one at a time, until one is rejected because this node is no longer the leader. */
    private static void send(RaftGroup group, Set<String> acknowledged, Set<String> refused) {
        for (int i = 0; refused.isEmpty(); i++) {
            String app = "app" + i;
            CommandResult result = group.submitCommand(RaftNodes.throttleCommand(app))
                    .toCompletableFuture()
                    .join();
            switch (result) {
                case CommandResult.Committed _ -> acknowledged.add(app);
                case CommandResult.NoLeader _ -> refused.add(app);
                default -> {}
            }
        }
    }
}
