package dev.freno.server.group.mysql;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Throttle;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.CapturedLog;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import dev.freno.server.group.raft.LocalRulesCopy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a node logs an outage of its MySQL backend and recovers without intervention. */
@Tag("slow")
final class BackendOutageIT {
    private static final Duration SOON = Duration.ofSeconds(60);

    private final MovableMoments moments = new MovableMoments();
    private final MariaDbCluster lab = SharedTestCluster.reset();
    private final MySqlBackendFixture fixture = MySqlBackendFixture.withDefaultSchema();

    @AfterEach
    void remove() {
        lab.repairPrimary();
        fixture.server.execute("set global read_only = 0");
        fixture.close();
        SharedTestCluster.reset();
    }

    private MySqlGroup open() throws Exception {
        return fixture.openNode(MySqlBackendFixture.nodeIdentity("127.0.0.1:1"), new RecordingGroupListener(), moments)
                .group();
    }

    private MySqlGroup leader() throws Exception {
        MySqlGroup group = open();
        eventually("it leads", SOON, group::isLeader);
        return group;
    }

    private CommandResult throttle(MySqlGroup group, String app) throws Exception {
        return group.submitCommand(new ThrottleApp(
                        app,
                        null,
                        1.0,
                        Expiry.NEVER,
                        Expiry.NEVER,
                        RuleOrigin.ofTimestampOnly(moments.now().epochMillis())))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
    }

    private static void awaitUnhealthy(MySqlGroup node) {
        eventually("it is unhealthy", SOON, () -> node.status().state().equals("Unhealthy"));
    }

    /**
     * Waits until each task that uses the backend has logged its failure and its recovery. A slow task may fail again
     * afterwards.
     */
    private static void awaitLogged(CapturedLog log, String level, String why, int uses) {
        eventually(SOON, () -> {
            Map<String, List<String>> byUse = log.lines().stream()
                    .collect(Collectors.groupingBy(line -> line.replaceFirst("^\\S+ (over: )?the (\\w+) .*", "$2")));
            assertThat(byUse.values())
                    .filteredOn(said -> said.stream().anyMatch(line -> line.startsWith(level) && line.contains(why)))
                    .hasSize(uses);
            assertThat(byUse.values()).allSatisfy(said -> {
                assertThat(said.size()).isEven();
                for (int i = 0; i < said.size(); i++) {
                    assertThat(said.get(i).startsWith("INFO over: "))
                            .as("%s", said)
                            .isEqualTo(i % 2 == 1);
                }
            });
        });
    }

    @Test
    void nodeLeadsAgainWithItsRulesAfterTheBackendRestarts() throws Exception {
        try (CapturedLog log = new CapturedLog(BackendErrors.class)) {
            MySqlGroup node = leader();
            assertThat(throttle(node, "a")).isEqualTo(new CommandResult.Committed());
            lab.killPrimary();
            eventually("it gives up", SOON, () -> !node.isLeader());
            awaitUnhealthy(node);
            assertThat(throttle(node, "b")).isEqualTo(new CommandResult.NoLeader());
            assertThat(node.rules().throttles()).extracting(Throttle::app).containsExactly("a");
            lab.repairPrimary();
            eventually("it leads again", SOON, node::isLeader);
            assertThat(node.rules().throttles()).extracting(Throttle::app).containsExactly("a");
            assertThat(throttle(node, "c")).isEqualTo(new CommandResult.Committed());
            awaitLogged(log, "WARN", "MySQL backend at 127.0.0.1:" + fixture.server.port(), 3);
        }
    }

    /** A frozen server keeps connections open and accepts new ones, but never responds. */
    @Test
    void nodeFailsCommandsWhileTheBackendIsFrozenAndLeadsAgainAfterwards() throws Exception {
        MySqlGroup node = leader();
        assertThat(throttle(node, "a")).isEqualTo(new CommandResult.Committed());
        lab.freezePrimary();
        assertThat(throttle(node, "b")).isInstanceOf(CommandResult.Failed.class);
        eventually("it gives up", SOON, () -> !node.isLeader());
        assertThat(throttle(node, "c")).isEqualTo(new CommandResult.NoLeader());
        awaitUnhealthy(node);
        MySqlGroup another = open();
        another.close();
        assertThat(another.isLeader()).isFalse();

        lab.repairPrimary();
        eventually("it leads again", SOON, node::isLeader);
        assertThat(node.rules().throttles()).extracting(Throttle::app).containsExactly("a");
        assertThat(throttle(node, "d")).isEqualTo(new CommandResult.Committed());
    }

    @Test
    void nodeStepsDownButKeepsItsRulesWhileTheBackendIsReadOnly() throws Exception {
        try (CapturedLog log = new CapturedLog(BackendErrors.class)) {
            MySqlGroup node = leader();
            assertThat(throttle(node, "a")).isEqualTo(new CommandResult.Committed());
            fixture.server.execute("set global read_only = 1");
            assertThat(throttle(node, "b")).isInstanceOf(CommandResult.Failed.class);
            eventually("it gives up", SOON, () -> !node.isLeader());
            awaitUnhealthy(node);
            assertThat(node.rules().throttles()).extracting(Throttle::app).containsExactly("a");
            fixture.server.execute("set global read_only = 0");
            eventually("it leads again", SOON, node::isLeader);
            awaitLogged(log, "WARN", "read-only", 2);
        }
    }

    /** Regression: after the backend returned, a forced node kept leading beside the node that held the lease. */
    @Test
    void forcedLeadershipEndsWhenTheBackendIsAvailableAgain() throws Exception {
        lab.killPrimary();
        MySqlGroup forced = fixture.openNode(
                        fixture.settings(fixture.server.port(), true),
                        MySqlBackendFixture.nodeIdentity("127.0.0.1:2"),
                        new RecordingGroupListener(),
                        moments)
                .group();
        eventually("it leads", SOON, forced::isLeader);
        assertThat(forced.status().forced()).isTrue();

        lab.repairPrimary();
        eventually("it is not forced", SOON, () -> !forced.status().forced());
        MySqlGroup other = open();
        eventually("one leads", SOON, () -> forced.isLeader() != other.isLeader());
        assertThat(forced.status().forced()).isFalse();
    }

    /** Regression: after a restart, a forced node had no rules and allowed every throttled app. */
    @Test
    void forcedLeaderRestoresItsRulesFromTheLocalCopyAfterARestart(@TempDir Path parent) throws Exception {
        Path state = parent.resolve("not/created/yet");
        BackendNodeIdentity member = MySqlBackendFixture.nodeIdentity("127.0.0.1:2");
        int port = fixture.server.port();
        MySqlGroup before = fixture.openNode(
                        fixture.settings(port, false), member, state, new RecordingGroupListener(), moments)
                .group();
        eventually("it leads", SOON, before::isLeader);
        assertThat(throttle(before, "a")).isEqualTo(new CommandResult.Committed());
        eventually("the rules are copied", SOON, () -> before.rules().equals(new LocalRulesCopy(state).loadRules()));
        before.close();
        lab.killPrimary();

        MySqlGroup forced = fixture.openNode(
                        fixture.settings(port, true), member, state, new RecordingGroupListener(), moments)
                .group();
        eventually("it leads", SOON, forced::isLeader);
        assertThat(forced.rules()).isEqualTo(before.rules());
        assertThat(forced.warnings()).hasSize(1);

        MySqlGroup withoutCopy = fixture.openNode(
                        fixture.settings(port, true), member, null, new RecordingGroupListener(), moments)
                .group();
        eventually("it leads", SOON, withoutCopy::isLeader);
        assertThat(withoutCopy.warnings()).anyMatch(warning -> warning.contains("no copy of the rules"));
    }

    @Test
    void nodeLogsAMissingSchemaAndLeadsOnceItIsCreated() throws Exception {
        fixture.server.execute("drop database " + fixture.schema);
        try (CapturedLog log = new CapturedLog(BackendErrors.class)) {
            MySqlGroup node = open();
            eventually("it tells", SOON, () -> log.lines().size() >= 3);
            assertThat(node.isLeader()).isFalse();
            assertThat(node.status().state()).isEqualTo("Unhealthy");
            fixture.server.execute("create database " + fixture.schema + " character set utf8mb4");
            fixture.createTables(BackendSchema.createTableStatements(BackendSchema.DEFAULT_COLLATION));
            eventually("it leads", SOON, node::isLeader);
            awaitLogged(log, "ERROR", fixture.schema, 3);
        }
    }
}
