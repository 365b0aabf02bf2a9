package dev.freno.server.stores.mysql;

import static dev.freno.server.stores.mysql.ProbedStore.parseAddress;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.PrimaryHeartbeatWriter;
import dev.freno.lab.SharedTestCluster;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Probes against real replication. */
@Tag("slow")
class ProbingIT {
    private MariaDbCluster lab;
    private InstanceKey replica;

    @BeforeEach
    void heal() {
        lab = SharedTestCluster.reset();
        replica = parseAddress(lab.replica(0).address());
    }

    @AfterEach
    void healAgain() {
        SharedTestCluster.reset();
    }

    @Test
    void healthyReplicasHaveALagValue() {
        InstanceKey other = parseAddress(lab.replica(1).address());
        try (ProbedStore store = ProbedStore.of(lab.probeUser()).setHosts(List.of(replica, other))) {
            store.awaitValue(replica, value -> value < 5);
            store.awaitValue(other, value -> value < 5);
        }
    }

    @Test
    void primaryAloneFailsAsNotAReplicaInsteadOfZeroLag() {
        InstanceKey primary = parseAddress(lab.primary().address());
        try (ProbedStore store = ProbedStore.of(lab.probeUser()).setHosts(List.of(primary))) {
            store.awaitFailure(primary, ProbeFailureKind.NOT_A_REPLICA);
            assertThat(store.readings(primary)).noneMatch(MetricReading.Value.class::isInstance);
        }
    }

    @Test
    void stoppedReplicationThreadGrowsTheLagAndIsNamedInTheNote() {
        try (ProbedStore store = ProbedStore.of(lab.probeUser()).setHosts(List.of(replica))) {
            store.awaitValue(replica);
            lab.stopReplicaSqlThread(0);
            store.awaitValue(replica, value -> value > 2, note -> note.contains("applier running: No"));
            lab.repairReplica(0);
            store.awaitValue(replica, value -> value < 2);
            lab.stopReplicaIoThread(0);
            store.awaitValue(replica, value -> value > 2, note -> note.contains("receiver running: No"));
        }
    }

    /** The driver buffers the whole result, so a few such servers could exhaust the heap. */
    @Test
    void oversizedQueryResultFailsAtTheSizeLimit() {
        String tooLarge = "select repeat('9', " + MySqlSettings.MAX_ANSWER_BYTES + ")";
        String large = "select char_length(repeat('9', " + MySqlSettings.MAX_ANSWER_BYTES + "))";
        try (ProbedStore store = ProbedStore.of(lab.probeUser(), tooLarge).setHosts(List.of(replica))) {
            assertThat(store.awaitFailure(replica, ProbeFailureKind.QUERY).detail())
                    .isEqualTo("the answer is larger than " + MySqlSettings.MAX_ANSWER_BYTES + " bytes");
        }
        try (ProbedStore store = ProbedStore.of(lab.probeUser(), large).setHosts(List.of(replica))) {
            store.awaitValue(replica);
        }
    }

    @Test
    void frozenServerTimesOutWithoutLeakingSocketsAndRecovers() {
        try (ProbedStore store = ProbedStore.of(lab.probeUser()).setHosts(List.of(replica))) {
            store.awaitValue(replica);
            lab.replica(0).closeIdleConnection();
            // A frozen server cannot finish closing the lab's connection, which would count as a leak.
            Eventually.eventually(
                    "only freno's connection",
                    () -> Sockets.tcpStatesToPort(replica.port()).size() == 1);
            lab.freezeReplica(0);
            store.awaitFailure(replica, ProbeFailureKind.TIMEOUT);
            int before = store.failureCount();
            Eventually.eventually("more attempts", () -> store.failureCount() >= before + 3);
            assertThat(Sockets.tcpStatesToPort(replica.port()))
                    .as("the abandoned session, which the frozen server still counts, and one login")
                    .hasSizeLessThanOrEqualTo(2);
            lab.repairReplica(0);
            store.awaitValue(replica);
        }
    }

    @Test
    void killedServerIsAConnectFailureUntilItIsBack() {
        try (ProbedStore store = ProbedStore.of(lab.probeUser()).setHosts(List.of(replica))) {
            store.awaitValue(replica);
            lab.killReplica(0);
            store.awaitFailure(replica, ProbeFailureKind.CONNECT);
            lab.repairReplica(0);
            store.awaitValue(replica);
        }
    }

    @Test
    void wrongPasswordIsAnAuthFailure() {
        DatabaseAccount stranger = new DatabaseAccount(lab.probeUser().name(), "wrong");
        try (ProbedStore store = ProbedStore.of(stranger).setHosts(List.of(replica))) {
            MetricReading.Failure failure = store.awaitFailure(replica, ProbeFailureKind.AUTH);
            assertThat(failure.detail()).doesNotContain("wrong");
        }
    }

    @Test
    void missingPrivilegeIsAnAuthFailureOnASingleConnection() {
        try (ProbedStore store = ProbedStore.of(lab.probeUser(), "select count(*) from mysql.global_priv")
                .setHosts(List.of(replica))) {
            store.awaitFailure(replica, ProbeFailureKind.AUTH);
            Eventually.eventually(
                    "more readings",
                    ProbedStore.SOON,
                    () -> store.readings(replica).size() > 2);
            String connections = "select count(*) from information_schema.processlist where user = '"
                    + lab.probeUser().name() + "'";
            Eventually.eventually("one connection", () -> lab.replica(0).queryLong(connections) == 1);
        }
    }

    @Test
    void eachOfSeveralMetricsSucceedsOrFailsIndependently() {
        try (ProbedStore store = ProbedStore.of(
                        lab.probeUser(),
                        PrimaryHeartbeatWriter.LAG_QUERY,
                        "show global status like 'Threads_connected'",
                        "select 'NaN'",
                        "select 1, 2",
                        "select 1 from dual where 1 = 0",
                        "  WITH t AS (select 3 as n) select n from t",
                        "select unknown_column",
                        "select -0.5",
                        "select -2",
                        "select cast('4.25' as char)")
                .setHosts(List.of(replica))) {
            // The first answer of a busy machine may come too late.
            Eventually.eventually(ProbedStore.SOON, () -> {
                List<MetricReading> round = store.latestReading();
                assertThat(round).hasSize(10);
                assertThat(value(round.get(0))).isBetween(0.0, 5.0);
                assertThat(value(round.get(1))).isGreaterThanOrEqualTo(1);
                assertThat(kind(round.get(2))).isEqualTo(ProbeFailureKind.PARSE);
                assertThat(kind(round.get(3))).isEqualTo(ProbeFailureKind.PARSE);
                assertThat(kind(round.get(4))).isEqualTo(ProbeFailureKind.PARSE);
                assertThat(value(round.get(5))).isEqualTo(3);
                assertThat(kind(round.get(6))).isEqualTo(ProbeFailureKind.QUERY);
                assertThat(value(round.get(7))).isEqualTo(0);
                assertThat(kind(round.get(8))).isEqualTo(ProbeFailureKind.PARSE);
                assertThat(value(round.get(9))).isEqualTo(4.25);
            });
        }
    }

    private static double value(MetricReading reading) {
        return ((MetricReading.Value) reading).value();
    }

    private static ProbeFailureKind kind(MetricReading reading) {
        return ((MetricReading.Failure) reading).kind();
    }
}
