package dev.freno.server.stores.mysql;

import static dev.freno.server.stores.mysql.ProbedStore.parseAddress;

import dev.freno.core.store.InstanceKey;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.GaleraCluster;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.lab.TestClusterConfig;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@NeedsProgram(Program.GALERA)
class GaleraIT {
    /**
     * Regression: Galera nodes have no replication status, so they failed as "not a replica". By default they advertise
     * the address AUTO, which freno mistook for a host name.
     */
    @Test
    void nodeIsMeasuredAgainstTheOtherNodesAndFailsOutsideItsCluster() throws SQLException {
        try (GaleraCluster cluster = GaleraCluster.start()) {
            InstanceKey first = parseAddress(cluster.primary().address());
            InstanceKey second = parseAddress(cluster.replica(0).address());
            // Regression: with wsrep_sync_wait, a lagging node blocks queries until it has caught up. freno's probe
            // hung, and freno blamed the other node.
            cluster.replica(0).execute("set global wsrep_sync_wait = 1");
            try (ProbedStore store = ProbedStore.of(cluster.probeUser()).setHosts(List.of(first, second))) {
                store.awaitValue(first, lag -> lag < 1);
                store.awaitValue(second, lag -> lag < 1);

                // Otherwise Galera's flow control would make the other nodes wait for this one.
                cluster.replica(0).execute("set global wsrep_desync = on");
                try (Connection lock = cluster.replica(0).connect();
                        Statement statement = lock.createStatement()) {
                    statement.execute("flush tables with read lock");
                    cluster.primary().execute("create table meta.written (n int primary key)");
                    store.awaitValue(second, lag -> lag > 2, "its state in the cluster is Donor/Desynced"::equals);
                    store.awaitValue(first, lag -> lag < 1);
                    statement.execute("unlock tables");
                }
                store.awaitValue(second, lag -> lag < 1);

                cluster.replica(0).execute("set global wsrep_desync = off", "set global wsrep_cluster_address = ''");
                store.awaitFailure(second, "the node is not part of its cluster");
                // Regression: the last remaining node has no replication source, and writes were refused.
                store.awaitValue(first);

                // An operator wrongly bootstraps the node as a cluster of its own.
                cluster.replica(0).execute("set global wsrep_cluster_address = 'gcomm://?pc.wait_prim=no'");
                // The failure is either that too many servers accept writes, or that neither node receives the other's
                // writes.
                store.awaitFailure(first, " write");
                store.awaitFailure(second, " write");
            }
        }
    }

    /** Regression: the cluster refused writes forever once one of its nodes also replicated from an external server. */
    @Test
    void nodeWithAnExternalSourceIsAlsoMeasuredAgainstThatSource() {
        try (GaleraCluster cluster = GaleraCluster.start();
                MariaDbCluster outside =
                        MariaDbCluster.start(TestClusterConfig.ofReplicas(0).withSetting("server-id", "9"))) {
            InstanceKey first = parseAddress(cluster.primary().address());
            InstanceKey second = parseAddress(cluster.replica(0).address());
            DatabaseAccount freno = cluster.probeUser();
            outside.heartbeatWriter().pause();
            outside.primary()
                    .execute(
                            "alter user %s identified by '%s'".formatted(freno.name(), freno.password()),
                            "grant replication slave on *.* to " + freno.name());
            cluster.replica(0)
                    .execute(
                            "set global gtid_slave_pos = '" + outside.primary().queryText("select @@gtid_binlog_pos")
                                    + "'",
                            "change master to master_host = '127.0.0.1', master_port = %d, master_user = '%s', master_password = '%s', master_use_gtid = slave_pos, master_ssl = 0, master_ssl_verify_server_cert = 0"
                                    .formatted(outside.primary().port(), freno.name(), freno.password()),
                            "start slave");
            try (ProbedStore store = ProbedStore.of(freno, "lag").setHosts(List.of(first, second))) {
                store.awaitValue(first, lag -> lag < 1);
                store.awaitValue(second, lag -> lag < 1);
                cluster.replica(0).execute("stop slave sql_thread");
                outside.primary().execute("create table meta.written (n int primary key)");
                store.awaitValue(second, lag -> lag > 2);
                store.awaitValue(first, lag -> lag < 1);
                cluster.replica(0).execute("start slave sql_thread");
                store.awaitValue(second, lag -> lag < 1);
            }
        }
    }
}
