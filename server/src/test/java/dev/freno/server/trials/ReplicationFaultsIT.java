package dev.freno.server.trials;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.FaultProxy;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.trials.LagVerifyingNode.Seen;
import dev.freno.server.trials.LagVerifyingNode.Store;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the default lag metric under replication faults and failovers. P is the primary, and R1 and R2 are its
 * replicas. After each test, the class verifies that no check was wrongly allowed and that all stores allow writes
 * again.
 */
@Tag("slow")
class ReplicationFaultsIT {
    private static final Duration FAR_BEHIND = Duration.ofSeconds(2);
    private static final int MANY = 100;

    private static MariaDbCluster lab;
    private static LagVerifyingNode node;

    /** A store that lists only the replicas, as most configurations do. */
    private static Store replicas;

    private static Store withPrimary;
    private static Store onlyR2;

    @BeforeAll
    static void start() {
        lab = SharedTestCluster.reset();
        lab.primary().execute("create or replace table meta.own_rows (n int)");
        replicas = new Store("replicas", lab.replica(0), lab.replica(1));
        withPrimary = new Store("with-primary", lab.primary(), lab.replica(0), lab.replica(1));
        onlyR2 = new Store("only-r2", lab.replica(1));
        node = new LagVerifyingNode("", replicas, withPrimary, onlyR2);
    }

    @AfterEach
    void judge() {
        SharedTestCluster.reset();
        node.judge();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    /** Seconds_Behind_Master on R2 stays 0 throughout. */
    @Test
    void checkIsRefusedOnASlowReplicationLink() {
        lab.primary().execute("create or replace table meta.texts (t text)");
        lab.limitReplicaBandwidth(1, 20);
        lab.primary().execute("insert into meta.texts select repeat('x', 1000) from meta.seq_1_to_300");
        node.awaitLag(lab.replica(1), FAR_BEHIND);
    }

    /** Like a firewall that drops a connection silently: R2 waits for a minute before it reconnects. */
    @Test
    void checkIsRefusedOnADeadReplicationLink() {
        try (FaultProxy link = FaultProxy.startForPort(lab.primary().port())) {
            lab.changeReplicationSource(1, link.port());
            onlyR2.awaitAllowed();
            link.blockTraffic();
            node.awaitLag(lab.replica(1), FAR_BEHIND);
            lab.repairReplica(1);
        }
    }

    @Test
    void chainedReplicaIsRefusedWhenItsRelayStopsApplying() {
        lab.chainReplica(1, 0);
        onlyR2.awaitAllowed();
        lab.stopReplicaSqlThread(0);
        node.awaitLag(lab.replica(1), FAR_BEHIND);
    }

    /** Seconds_Behind_Master has whole seconds, and would report a lag of 1.6 s as 1. */
    @Test
    void delayedReplicaIsRefusedAtAFractionOfASecondAboveTheThreshold() {
        // Retried, because how far the lag exceeds the delay depends on the moment at which the delay begins.
        Eventually.eventually(Duration.ofMinutes(1), () -> {
            lab.delayReplica(1, Duration.ofSeconds(1));
            node.awaitLag(lab.replica(1), Duration.ofMillis(1_550), Duration.ofSeconds(3));
        });
    }

    /** The replication threads, and then the whole server, restart during the delay and have nothing to apply yet. */
    @Test
    void delayedReplicaIsStillRefusedAfterARestart() {
        lab.delayReplica(1, Duration.ofSeconds(4));
        node.awaitLag(lab.replica(1), FAR_BEHIND);
        lab.replica(1).execute("stop slave");
        lab.replica(1).execute("start slave");
        node.awaitLag(lab.replica(1), FAR_BEHIND);
        lab.killReplica(1);
        lab.restoreReplicaSpeed(1);
        onlyR2.awaitRefused("THRESHOLD_EXCEEDED");
    }

    /**
     * Regression: a restarted replica reports a lag of 0 before it has applied anything, which released a waiting job.
     */
    @Test
    void restartedReplicationIsRefusedUntilTheReplicaCatchesUp() {
        for (int round = 0; round < 3; round++) {
            lab.replica(1).execute("stop slave");
            node.awaitLag(lab.replica(1), FAR_BEHIND);
            lab.replica(1).execute("start slave");
            replicas.awaitAllowed();
        }
    }

    /** No replica lags behind a primary that commits nothing, but the writes of a job would hang. */
    @Test
    void frozenPrimaryRefusesChecksOnceTheThresholdHasElapsed() {
        lab.freezePrimary();
        long frozenNanos = System.nanoTime();
        for (Store store : new Store[] {replicas, withPrimary, onlyR2}) {
            assertThat(store.awaitSince(frozenNanos + LagVerifyingNode.THRESHOLD.toNanos(), MANY))
                    .noneMatch(Seen::isAllowed);
        }
    }

    /** The writes of a job would fail on a read-only primary. */
    @Test
    void readOnlyPrimaryRefusesChecks() {
        lab.primary().execute("set global read_only=1");
        for (Store store : new Store[] {replicas, withPrimary, onlyR2}) {
            store.awaitRefused("READ_ONLY");
            assertThat(store.awaitSince(System.nanoTime(), MANY)).noneMatch(Seen::isAllowed);
        }
    }

    /** R2 lags, R1 is promoted after the primary crashes, and R2 still lags behind R1. */
    @Test
    void checkIsRefusedAfterAFailoverWhileAReplicaLags() {
        lab.stopReplicaSqlThread(1);
        node.awaitLag(lab.replica(1), FAR_BEHIND);
        lab.killPrimary();
        lab.promote(0);
        node.awaitLag(lab.replica(1), FAR_BEHIND);
        lab.replica(1).execute("start slave");
        replicas.awaitAllowed();
        onlyR2.awaitAllowed();
    }

    /** A client that has missed the promotion of R1 keeps writing to P. */
    @Test
    void writesToTheOldPrimaryDoNotCountAsLagOfTheNewTopology() {
        lab.promote(0);
        lab.primary().execute("create or replace table meta.lost (n int)");
        lab.primary().execute("insert into meta.lost select seq from meta.seq_1_to_100");
        replicas.awaitAllowed();
        onlyR2.awaitAllowed();
        node.awaitLag(lab.primary(), FAR_BEHIND);
        lab.demotePrimary();
        withPrimary.awaitAllowed();
    }

    /** The channel was configured once, and is not part of the current replication topology. */
    @Test
    void neverStartedReplicationChannelIsIgnored() {
        lab.replica(0)
                .execute("change master 'old' to master_host='127.0.0.1', master_port=" + FreePorts.allocate()
                        + ", master_user='x'");
        try {
            // A refusal and a recovery prove that freno has probed R1 since the change.
            lab.stopReplicaSqlThread(0);
            replicas.awaitRefused("THRESHOLD_EXCEEDED");
            lab.repairReplica(0);
            replicas.awaitAllowed();
        } finally {
            lab.replica(0).execute("reset slave 'old' all");
        }
    }

    /**
     * Regression: R2 was mistaken for the primary, and so for up to date. Many servers share server_id 1, which is
     * MariaDB's default.
     */
    @Test
    void detachedReplicaWithThePrimarysServerIdIsRefused() {
        long number = lab.replica(1).queryLong("select @@server_id");
        lab.replica(1).execute("stop slave", "reset slave all", "set global server_id = 1", "set global read_only = 0");
        try {
            lab.replica(1).execute("kill user " + lab.probeUser().name());
            for (Store store : new Store[] {replicas, withPrimary}) {
                store.awaitRefused("PROBE_FAILED");
                assertThat(store.awaitSince(System.nanoTime(), MANY)).noneMatch(Seen::isAllowed);
            }
        } finally {
            lab.replica(1).execute("set global server_id = " + number, "set global read_only = 1");
            lab.replica(1).execute("kill user " + lab.probeUser().name());
        }
    }

    /**
     * Regression: R1 appeared up to date because of its own writes, as with programs that write a heartbeat on every
     * server.
     */
    @Test
    void replicaWithLocalWritesIsRefusedWhileItsApplierIsStopped() {
        lab.stopReplicaSqlThread(0);
        writeOnR1();
        node.awaitLag(lab.replica(0), FAR_BEHIND);
    }

    /** Regression: the local writes of R1 reached R2, which then also appeared up to date. */
    @Test
    void chainedReplicaIsRefusedWhenItReceivesOnlyTheRelaysLocalWrites() {
        lab.chainReplica(1, 0);
        onlyR2.awaitAllowed();
        lab.stopReplicaSqlThread(0);
        writeOnR1();
        node.awaitLag(lab.replica(1), FAR_BEHIND);
        // Let R2 catch up first: P rejects a replica whose last GTID is one that only R1 has written.
        lab.repairReplica(0);
        node.awaitCaughtUp(lab.replica(1));
    }

    private static void writeOnR1() {
        lab.replica(0)
                .execute("begin not atomic for i in 1..1000 do insert into meta.own_rows values (i); end for; end");
    }
}
