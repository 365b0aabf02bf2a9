package dev.freno.server.stores.mysql;

import static dev.freno.server.stores.mysql.ProbedStore.parseAddress;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.SharedTestCluster;
import dev.freno.lab.TestClusterConfig;
import dev.freno.server.LocalNode;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the built-in metric queries on real MariaDB replication. */
@Tag("slow")
class NamedQueriesIT {
    private static final int DELAY_SECONDS = 3;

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

    private ProbedStore probing(String query) {
        return ProbedStore.of(lab.probeUser(), query).setHosts(List.of(replica));
    }

    @Test
    void delayedReplicaShowsItsLagByStatusAndByHeartbeat() {
        try (ProbedStore status = probing("replication-lag");
                ProbedStore local = probing("heartbeat:meta.heartbeat");
                ProbedStore utc = probing("heartbeat-utc:meta.heartbeat")) {
            List<ProbedStore> all = List.of(status, local, utc);
            all.forEach(store -> store.awaitValue(replica, value -> value < 2));
            lab.delayReplica(0, Duration.ofSeconds(DELAY_SECONDS));
            // The lag has whole seconds, and is computed from the clocks of two servers.
            all.forEach(store ->
                    store.awaitValue(replica, value -> value >= DELAY_SECONDS - 1 && value < 3 * DELAY_SECONDS));
            lab.repairReplica(0);
            all.forEach(store -> store.awaitValue(replica, value -> value < 2));
        }
    }

    @Test
    void stoppedIoThreadFailsTheStatusLagAndGrowsTheHeartbeatLag() {
        try (ProbedStore status = probing("replication-lag");
                ProbedStore heartbeat = probing("heartbeat:meta.heartbeat")) {
            status.awaitValue(replica);
            lab.stopReplicaIoThread(0);
            status.awaitFailure(replica, ProbeFailureKind.REPLICATION_BROKEN);
            heartbeat.awaitValue(replica, value -> value > 2);
        }
    }

    /** A list of one server whose Metrics had only the load was refused as "not a replica". */
    @Test
    void lagThatFrenoAddsAllowsALonePrimaryAndStillRefusesAStoppedReplica() {
        String load = "\"Metrics\": {\"threads-running\": {\"Ask\": \"primary\", \"ThrottleThreshold\": 100}}";
        String threads = "\"Metrics\": {\"threads-running\": {\"ThrottleThreshold\": 100}}";
        String primary = lab.primary().address();
        String clusters = String.join(
                ",",
                LocalNode.clusterJson("lone", load, primary),
                LocalNode.clusterJson("asked", "\"Metrics\": {\"lag\": {}}", primary),
                LocalNode.clusterJson("pair", load, primary, lab.replica(0).address()),
                LocalNode.clusterJson("replica", threads, lab.replica(0).address()));
        String stores = """
                "MySQL": {"User": "%s", "Password": "%s", "ThrottleThreshold": 2, %s, "Clusters": {%s}}
                """.formatted(
                        lab.probeUser().name(), lab.probeUser().password(), LocalNode.LONG_TIMEOUT_KEYS, clusters);
        try (LocalNode node = LocalNode.prepareConfigWithKeys("", stores).start()) {
            List.of("lone", "pair", "replica").forEach(store -> node.awaitCheckStatus(store, 200));
            lab.stopReplicaIoThread(0);
            List.of("pair", "replica").forEach(store -> node.awaitCheckStatus(store, 429));
            node.awaitCheckStatus("asked", 500);
            node.awaitCheckStatus("lone", 200);
        }
    }

    @Test
    void performanceSchemaLagFailsOnMariaDbNamingAlternatives() {
        try (ProbedStore store = probing("performance-schema-lag")) {
            assertThat(store.awaitFailure(replica, ProbeFailureKind.QUERY).detail())
                    .contains("this is MariaDB 1", "use lag or heartbeat:schema.table");
        }
    }

    @Test
    void privilegeGrantedLaterTakesEffectWithoutARestart() {
        DatabaseAccount late = new DatabaseAccount("late", "secret");
        MariaDbTestServer server = lab.replica(0);
        server.execute("create or replace user late@'%' identified by 'secret'");
        try (ProbedStore store = ProbedStore.of(late).setHosts(List.of(replica))) {
            store.awaitFailure(replica, ProbeFailureKind.AUTH);
            server.execute("grant slave monitor on *.* to late@'%'");
            store.awaitValue(replica);
        } finally {
            server.execute("drop user late@'%'");
        }
    }

    @Test
    void emptyOrMissingHeartbeatTableIsAFailure() {
        lab.primary()
                .execute("create or replace table meta.silent (ts varchar(26) not null, server_id int primary key)");
        lab.primary()
                .execute("grant select on meta.silent to '" + lab.probeUser().name() + "'@'%'");
        lab.repairReplica(0);
        try (ProbedStore silent = probing("heartbeat:meta.silent");
                ProbedStore secret = probing("heartbeat:meta.none")) {
            assertThat(silent.awaitFailure(replica, ProbeFailureKind.PARSE).detail())
                    .isEqualTo("no row");
            secret.awaitFailure(replica, ProbeFailureKind.AUTH);
            lab.primary().execute("insert into meta.silent values ('no time', 1)");
            lab.repairReplica(0);
            silent.awaitFailure(replica, "NULL");
            lab.primary().execute("insert into meta.silent values (date_format(now(6), '%Y-%m-%dT%T.%f'), 77)");
            lab.primary().execute("delete from meta.silent where server_id = 1");
            lab.repairReplica(0);
            assertThat(silent.awaitValue(replica).value()).isLessThan(60);
        } finally {
            lab.primary().execute("drop table meta.silent");
        }
    }

    @Test
    void loadMetricsAreReadFromServerCounters() {
        try (ProbedStore threads = probing("threads-running");
                ProbedStore history = probing("history-list-length")) {
            assertThat(threads.awaitValue(replica).value()).isBetween(1.0, 1_000.0);
            assertThat(history.awaitValue(replica).value()).isBetween(0.0, 1e6);
        }
    }

    /** Two sessions are working, one waits for a row lock, and the session that holds the lock is idle. */
    @Test
    void busyMetricCountsWorkingSessionsButNotIdleOrLockedOnes() throws SQLException {
        InstanceKey primary = parseAddress(lab.primary().address());
        lab.primary().execute("create or replace table meta.busy as select 1 as id");
        lab.primary().execute("create or replace table meta.work (n int)");
        String work = "insert into meta.work values (sleep(600))";
        try (Connection owner = lab.primary().connect()) {
            owner.setAutoCommit(false);
            owner.createStatement().execute("select id from meta.busy for update");
            for (String statement : List.of(work, work, "update meta.busy set id = 2")) {
                Thread.startVirtualThread(
                        () -> assertThatThrownBy(() -> lab.primary().execute(statement)));
            }
            try (ProbedStore store = ProbedStore.of(lab.rootUser(), "busy").setHosts(List.of(replica))) {
                store.awaitValue(primary, value -> Math.abs(value - 2) < 0.1);
            } finally {
                String ids = lab.primary()
                        .queryText("select group_concat(id) from information_schema.processlist" + " where info = '"
                                + work + "' or info = 'update meta.busy set id = 2'");
                for (String id : ids.split(",", -1)) {
                    lab.primary().execute("kill " + id);
                }
            }
        }
        lab.primary().execute("drop table meta.busy, meta.work");
    }

    @Test
    void busyMetricFailsWithoutTheProcessPrivilege() {
        try (ProbedStore store = probing("busy")) {
            assertThat(store.awaitFailure(parseAddress(lab.primary().address()), ProbeFailureKind.AUTH)
                            .detail())
                    .contains("PROCESS");
        }
    }

    @Test
    void multiSourceReplicaHasTheLagOfItsWorstChannel() {
        try (MariaDbCluster first = MariaDbCluster.start(TestClusterConfig.ofReplicas(1));
                MariaDbCluster second = MariaDbCluster.start(TestClusterConfig.ofReplicas(0))) {
            MariaDbTestServer both = first.replica(0);
            second.primary().execute("SET GLOBAL server_id = 77");
            connect("second", both, second);
            InstanceKey host = parseAddress(both.address());
            try (ProbedStore store = ProbedStore.of(first.probeUser()).setHosts(List.of(host))) {
                store.awaitValue(host, value -> value < 2);
                both.execute("STOP SLAVE 'second'");
                // The applier stops first.
                assertThat(store.awaitFailure(host, "receiver running: No").kind())
                        .isEqualTo(ProbeFailureKind.REPLICATION_BROKEN);
                // The applier sleeps for whole seconds, so the lag can stay one second below the delay.
                both.execute("CHANGE MASTER 'second' TO MASTER_DELAY=" + (DELAY_SECONDS + 1));
                both.execute("START SLAVE 'second'");
                store.awaitValue(host, value -> value >= DELAY_SECONDS && value < 3 * DELAY_SECONDS);
                Eventually.eventually(
                        "the first source is not to blame",
                        () -> both.secondsBehindPrimary().orElse(Long.MAX_VALUE) < 2);
            }
        }
    }

    /** Adds a channel by file and position, because the GTIDs of the two sources would collide. */
    private static void connect(String name, MariaDbTestServer replica, MariaDbCluster source) {
        replica.execute(
                "CHANGE MASTER '%s' TO MASTER_HOST='%s', MASTER_PORT=%d, MASTER_USER='%s', MASTER_PASSWORD='%s',"
                                .formatted(
                                        name,
                                        source.primary().host(),
                                        source.primary().port(),
                                        source.rootUser().name(),
                                        source.rootUser().password())
                        + " MASTER_LOG_FILE='" + source.primary().queryText("SHOW MASTER STATUS")
                        + "', MASTER_LOG_POS=4,"
                        + " MASTER_USE_GTID=no, MASTER_SSL=0, MASTER_SSL_VERIFY_SERVER_CERT=0");
        replica.execute("START SLAVE '" + name + "'");
    }
}
