package dev.freno.server;

import static dev.freno.server.LocalNode.FRESHNESS_NANOS;
import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.PrimaryHeartbeatWriter;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.CheckPoller.RecordedResponse;
import dev.freno.server.LocalNode.JsonResponse;
import dev.freno.server.group.MovableMoments;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Breaks real replication in various ways under a complete node. Each store is checked continuously, and no check that
 * is sent after a deadline may return 200.
 */
class ReplicationIT {
    private static final int MANY = 100;
    private static final long THRESHOLD_NANOS = Duration.ofSeconds(1).toNanos();

    private static final MovableMoments clock = new MovableMoments();
    private static MariaDbCluster lab;
    /** A host far below the threshold is probed only every half second, so its lag value may be that much older. */
    private static final long FRESHNESS_OF_AGES_NANOS =
            FRESHNESS_NANOS + Duration.ofMillis(500).toNanos();

    private static LocalNode node;

    @BeforeAll
    static void start() {
        lab = SharedTestCluster.reset();
        String first = lab.replica(0).address();
        String second = lab.replica(1).address();
        String primary = lab.primary().address();
        lab.primary()
                .execute("create or replace table meta.stopped (server_id int primary key, ts datetime(6) not null)");
        lab.primary().execute("insert into meta.stopped values (1, now(6))");
        lab.primary()
                .execute("grant select on meta.stopped to " + lab.probeUser().name());
        node = LocalNode.prepareConfig(
                        lab,
                        clusterJson("strict", "\"ThrottleThreshold\": 1", first, second),
                        clusterJson("one-ignored", "\"IgnoreHostsCount\": 1, \"ThrottleThreshold\": 1", first, second),
                        // A high threshold, because a healthy replica is sometimes seconds behind on a busy machine.
                        clusterJson(
                                "calm",
                                LocalNode.LONG_TIMEOUT_KEYS + ", \"IgnoreHostsCount\": 1, \"ThrottleThreshold\": 60",
                                first,
                                second),
                        clusterJson("connect-ignored", "\"IgnoreDialTcpErrors\": true", first, second),
                        clusterJson(
                                "heartbeat",
                                "\"MetricQuery\": \"" + PrimaryHeartbeatWriter.LAG_QUERY
                                        + "\", \"ThrottleThreshold\": 1",
                                first,
                                second),
                        clusterJson("silent", "\"MetricQuery\": \"heartbeat:meta.stopped\"", first, second),
                        clusterJson("with-primary", "", primary, second),
                        clusterJson(
                                "with-primary-one-ignored",
                                "\"IgnoreHostsCount\": 1, \"ThrottleThreshold\": 1",
                                primary,
                                second),
                        clusterJson(
                                "numbered",
                                LocalNode.LONG_TIMEOUT_KEYS
                                        + ", \"MetricQuery\": \"select @@server_id\", \"ThrottleThreshold\": 0",
                                first,
                                second))
                .start(clock);
    }

    @BeforeEach
    void awaitHealth() {
        lab = SharedTestCluster.reset();
        for (String store : List.of("strict", "one-ignored", "calm", "connect-ignored", "heartbeat")) {
            node.awaitCheckStatus(store, 200);
        }
    }

    @AfterEach
    void heal() {
        SharedTestCluster.reset();
    }

    @AfterAll
    static void stop() {
        node.close();
        assertThat(node.fatalErrors()).isEmpty();
    }

    @Test
    void stoppedSqlThreadRefusesWritesUntilItIsRestarted() {
        try (CheckPoller strict = CheckPoller.start(node, "strict");
                CheckPoller heartbeat = CheckPoller.start(node, "heartbeat")) {
            lab.stopReplicaSqlThread(0);
            // Before the lag passes the threshold, a late probe may cause a brief refusal, after which a 200 is correct
            // again.
            long behind = lab.heartbeatWriter().awaitNextHeartbeat() + THRESHOLD_NANOS;
            for (CheckPoller watch : List.of(strict, heartbeat)) {
                RecordedResponse refusal = awaitRefusal(watch, behind, lab.replica(0), "THRESHOLD_EXCEEDED");
                neverAllowed(watch, refusal.answeredNanos(), behind + FRESHNESS_NANOS);
            }
            node.awaitCheckStatus("one-ignored", 200);
            heal(strict, heartbeat);
        }
    }

    @Test
    void frozenReplicaRefusesWritesFromItsFreshnessDeadlineOn() {
        try (CheckPoller strict = CheckPoller.start(node, "strict");
                CheckPoller heartbeat = CheckPoller.start(node, "heartbeat");
                CheckPoller connect = CheckPoller.start(node, "connect-ignored")) {
            lab.freezeReplica(0);
            long frozen = System.nanoTime();
            for (CheckPoller watch : List.of(strict, heartbeat, connect)) {
                RecordedResponse refusal = awaitRefusal(watch, frozen, lab.replica(0), "PROBE_FAILED");
                neverAllowed(watch, refusal.answeredNanos(), frozen + FRESHNESS_OF_AGES_NANOS);
            }
            node.awaitCheckStatus("one-ignored", 200);
            heal(strict, heartbeat);
        }
    }

    @Test
    void killedReplicaFailsTheCheckUnlessItsErrorIsIgnored() {
        try (CheckPoller strict = CheckPoller.start(node, "strict");
                CheckPoller lenient = CheckPoller.start(node, "calm");
                CheckPoller connect = CheckPoller.start(node, "connect-ignored")) {
            lenient.awaitResponseCount(1);
            lab.killReplica(0);
            long killed = System.nanoTime();
            RecordedResponse refusal = awaitRefusal(strict, killed, lab.replica(0), "PROBE_FAILED");
            assertThat(refusal.body()).doesNotContain(lab.probeUser().name());
            neverAllowed(strict, refusal.answeredNanos(), killed + FRESHNESS_NANOS);
            assertThat(lenient.responses()).allMatch(seen -> seen.status() == 200);
            connect.awaitStatus(200, killed + FRESHNESS_NANOS);
            heal(strict, connect);
        }
    }

    @Test
    void primaryInTheHostListLeavesTheVerdictToTheReplicas() {
        node.awaitCheckStatus("with-primary", 200);
        lab.stopReplicaSqlThread(1);
        awaitLagOf(lab.replica(1), "with-primary");
    }

    /** The primary's lag of zero must not replace the lag of the only replica. */
    @Test
    void ignoreHostsCountDoesNotIgnoreTheOnlyReplicaBesideThePrimary() {
        node.awaitCheckStatus("with-primary-one-ignored", 200);
        lab.stopReplicaSqlThread(1);
        awaitLagOf(lab.replica(1), "with-primary-one-ignored");
        lab.killReplica(1);
        node.awaitCheckStatus("with-primary-one-ignored", 500);
    }

    /**
     * After an idle night, the first transaction in a new binary log must not be dated back to the last one before the
     * night.
     */
    @Test
    void firstWriteAfterALongIdlePeriodIsNotMistakenForLag() {
        try (CheckPoller calm = CheckPoller.start(node, "calm")) {
            lab.heartbeatWriter().pause();
            clock.moveMonotonicClock(Duration.ofHours(8));
            // No probe ran in the skipped hours, so the store briefly refuses writes.
            long quiet = calm.awaitStatus(200, System.nanoTime()).answeredNanos();
            calm.awaitResponseCount(MANY, quiet);
            lab.primary().execute("flush binary logs");
            lab.primary().execute("flush binary logs");
            lab.heartbeatWriter().resume();
            calm.awaitResponseCount(3 * MANY, System.nanoTime());
            assertThat(calm.responsesBetween(quiet, System.nanoTime())).allMatch(seen -> seen.status() == 200);
        }
    }

    /**
     * Regression: with only replicas listed, each replica was reported as lagging, with no hint that the heartbeat
     * writer had stopped.
     */
    @Test
    void explainSuspectsTheHeartbeatWriterWhenNoHostHasANewHeartbeat() {
        node.awaitCheckStatus("silent", 429);
        Eventually.eventually(
                "the conclusion",
                LocalNode.AWAIT_TIMEOUT,
                () -> node.text("/explain/app/mysql/silent"),
                text -> text.contains("no host has a newer one: does its writer run?"));
    }

    @Test
    void explainNamesTheTopologySituationAndThePrimary() {
        Eventually.eventually(
                "the situation",
                LocalNode.AWAIT_TIMEOUT,
                () -> node.text("/explain/app/mysql/strict"),
                text -> text.contains("The situation is 'steady': writes go to "
                        + lab.primary().address() + "."));
    }

    @Test
    void skipHostTakesEffectOnTheVeryNextCheck() {
        String worst = node.awaitCheckStatus("numbered", 429).stringField("Host");
        for (int i = 0; i < 20; i++) {
            assertThat(node.get("/skip-host/" + worst).status()).isEqualTo(200);
            assertThat(node.sendCheck("numbered").stringField("Host")).isNotEqualTo(worst);
            assertThat(node.get("/recover-host/" + worst).status()).isEqualTo(200);
            assertThat(node.sendCheck("numbered").stringField("Host")).isEqualTo(worst);
        }
    }

    @Test
    void skippingAllHostsFailsTheCheckWithNoHostsFound() {
        assertThat(node.get("/skip-host/127.0.0.1/ttl/5").status()).isEqualTo(200);
        JsonResponse none = node.sendCheck("strict");
        assertThat(none.status()).isEqualTo(500);
        assertThat(none.stringField("Message")).isEqualTo("No hosts found");
        assertThat(node.text("/skipped-hosts")).contains("\"127.0.0.1\"");
        assertThat(node.get("/recover-host/127.0.0.1").status()).isEqualTo(200);
        node.awaitCheckStatus("strict", 200);
    }

    /** Waits for this refusal and no other: on a busy machine, a probe of a healthy replica can time out first. */
    private static RecordedResponse awaitRefusal(
            CheckPoller watch, long fromNanos, MariaDbTestServer host, String reason) {
        return watch.awaitMatchingResponse(
                reason + " of " + host,
                fromNanos,
                seen -> seen.body().contains('"' + reason + '"') && seen.body().contains('"' + host.address() + '"'));
    }

    private static void awaitLagOf(MariaDbTestServer replica, String store) {
        var _ = Eventually.eventually(
                "the lag of " + replica,
                LocalNode.AWAIT_TIMEOUT,
                () -> node.sendCheck(store),
                reply -> reply.status() == 429 && reply.stringField("Host").equals(replica.address()));
    }

    /** Asserts that many checks are all refused, starting at the refusal or the deadline, whichever is earlier. */
    private static void neverAllowed(CheckPoller watch, long refusedNanos, long deadlineNanos) {
        watch.awaitResponseCount(MANY, deadlineNanos);
        assertThat(watch.responsesBetween(Math.min(refusedNanos, deadlineNanos), System.nanoTime()))
                .as("checks after the refusal or the deadline")
                .noneMatch(seen -> seen.status() == 200 || seen.status() == 0);
    }

    private static void heal(CheckPoller... watches) {
        lab.repairReplica(0);
        long up = System.nanoTime();
        for (CheckPoller watch : watches) {
            watch.awaitStatus(200, up);
        }
    }
}
