package dev.freno.server.trials;

import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MariaDbTestServer;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.trials.LagVerifyingNode.Store;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests heartbeats that every server writes into its own row, as when {@code pt-heartbeat --update} runs on all
 * servers.
 */
@Tag("slow")
class OwnHeartbeatsIT {
    private static final Duration FAR_BEHIND = Duration.ofSeconds(2);
    private static final long INTERVAL_NANOS = Duration.ofMillis(100).toNanos();

    private static MariaDbCluster lab;
    private static LagVerifyingNode node;
    private static volatile boolean writing = true;
    private static volatile boolean replicasWrite;

    @BeforeAll
    static void start() {
        lab = SharedTestCluster.reset();
        lab.primary()
                .execute("create or replace table meta.beats (server_id int primary key, ts datetime(6) not null)");
        lab.primary()
                .execute("grant select on meta.beats to '" + lab.probeUser().name() + "'");
        // Behind a relay, R2 receives updates of rows that it never had.
        lab.replica(1).execute("set global slave_exec_mode='IDEMPOTENT'");
        lab.repairAllServers();
        List<MariaDbTestServer> servers = lab.servers();
        servers.forEach(server ->
                Thread.ofPlatform().daemon().name("beats of " + server.name()).start(() -> write(server)));
        node = new LagVerifyingNode(
                "\"MetricQuery\": \"heartbeat:meta.beats\",", new Store("replicas", lab.replica(0), lab.replica(1)));
    }

    private static void write(MariaDbTestServer server) {
        while (writing) {
            try (Connection connection = server.connect();
                    Statement statement = connection.createStatement()) {
                while (writing) {
                    if (replicasWrite || server == lab.primary()) {
                        statement.execute("replace into meta.beats values (@@server_id, now(6))");
                    }
                    LockSupport.parkNanos(INTERVAL_NANOS);
                }
            } catch (SQLException e) {
                LockSupport.parkNanos(INTERVAL_NANOS);
            }
        }
    }

    @BeforeEach
    void write() {
        replicasWrite = true;
    }

    @AfterEach
    void judge() {
        SharedTestCluster.reset();
        node.judge();
    }

    @AfterAll
    static void stop() {
        writing = false;
        node.close();
        lab.replica(1).execute("set global slave_exec_mode='STRICT'");
    }

    @Test
    void stoppedReplicaIsRefusedDespiteItsOwnHeartbeats() {
        lab.replica(1).execute("stop slave");
        node.awaitLag(lab.replica(1), FAR_BEHIND);
    }

    @Test
    void chainedReplicaIsRefusedWhenItReceivesOnlyTheRelaysHeartbeats() {
        lab.chainReplica(1, 0);
        lab.stopReplicaSqlThread(0);
        node.awaitLag(lab.replica(1), FAR_BEHIND);
        // P would reject a replica whose last GTID was written on R1.
        replicasWrite = false;
        lab.repairReplica(0);
        node.awaitCaughtUp(lab.replica(1));
        // Delete the row of the former source, which is no longer updated and would count as lag forever.
        long former = lab.replica(0).queryLong("select @@server_id");
        SharedTestCluster.reset();
        lab.replica(1).execute("delete from meta.beats where server_id = " + former);
    }
}
