package dev.freno.bench.workers;

import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.Eventually;
import dev.freno.lab.FaultProxy;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.TestClusterConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A MariaDB primary, alone or with a replica that applies serially, which is MariaDB's default. */
final class MariaDbTestbed extends BinlogTestbed {
    private static final Duration DISTANCE = Duration.ofMillis(600);

    private final MariaDbCluster lab;
    private final FaultProxy distantLink;

    /** The address of a distant replica's source. freno probes the primary there, too, but must not be delayed. */
    private final FaultProxy sourceAddress;

    MariaDbTestbed(int replicas) {
        lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(replicas)
                .withSetting("innodb-buffer-pool-size", "512M")
                .withSetting("innodb-log-file-size", "512M")
                .withSetting("innodb-flush-log-at-trx-commit", "0")
                .withSetting("max-binlog-size", "1G")
                .withSetting("log-warnings", "0"));
        lab.heartbeatWriter().pause();
        distantLink = FaultProxy.startForPort(lab.primary().port());
        sourceAddress = FaultProxy.startForPort(lab.primary().port());
    }

    @Override
    DatabaseServer primary() {
        return lab.primary();
    }

    @Override
    Optional<? extends DatabaseServer> replica() {
        return lab.replicas().stream().findFirst();
    }

    /** Without a replica, freno discovers the hosts, for which the probe account lacks the privileges. */
    @Override
    DatabaseAccount frenoAccount() {
        return replica().isPresent() ? lab.probeUser() : lab.rootUser();
    }

    @Override
    Path directory() {
        return lab.directory();
    }

    @Override
    String numberSeriesSql(int count) {
        return "(select seq as n from seq_0_to_" + (count - 1) + ") numbers";
    }

    @Override
    List<String> sleepingChunkSql(int worker, double seconds) {
        return List.of(sleepingUpdateSql(worker, seconds));
    }

    @Override
    void replicateFrom(int port) {
        lab.changeReplicationSource(0, port);
    }

    /** Also connects a distant replica directly to the primary again. */
    @Override
    void awaitReplicaCaughtUp() {
        lab.repairReplica(0);
    }

    @Override
    void prepareUpdates(Scene scene) {
        if (replica().isEmpty()) {
            // The assignment returns when InnoDB's purge has caught up.
            primary().execute("set global innodb_max_purge_lag_wait = 0", "reset master");
            return;
        }
        super.prepareUpdates(scene);
        if (scene.has(Scene.Condition.DISTANT)) {
            replicateThroughDistantLink();
        }
    }

    private void replicateThroughDistantLink() {
        distantLink.clearFaults();
        sourceAddress.redirectToPort(distantLink.port());
        lab.changeReplicationSource(0, sourceAddress.port());
        Eventually.eventually(
                "replication", () -> lab.replica(0).secondsBehindPrimary().isPresent());
        sourceAddress.redirectToPort(lab.primary().port());
        distantLink.serverToClient().setLatency(DISTANCE);
    }

    @Override
    void stopServers() {
        sourceAddress.close();
        distantLink.close();
        lab.close();
    }
}
