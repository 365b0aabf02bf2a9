package dev.freno.bench.workers;

import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PostgresServer;
import dev.freno.lab.TestClusterConfig;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;

/** A PostgreSQL primary, alone or with a slow standby. */
final class PostgresTestbed extends Testbed {
    private static final double REPLAY_SHARE_OF_TIME = 0.1;

    private final PostgresCluster lab;

    PostgresTestbed(int standbys) {
        lab = PostgresCluster.start(TestClusterConfig.ofReplicas(standbys)
                .withSetting("shared_buffers", "1GB")
                .withSetting("max_wal_size", "4GB")
                .withSetting("wal_level", "replica")
                .withSetting("autovacuum", "off"));
    }

    @Override
    DatabaseServer primary() {
        return lab.primary();
    }

    @Override
    Optional<? extends DatabaseServer> replica() {
        return lab.replicas().stream().findFirst();
    }

    @Override
    String storeKind() {
        return "PostgreSQL";
    }

    @Override
    DatabaseAccount frenoAccount() {
        return lab.probeUser();
    }

    @Override
    Path directory() {
        return lab.directory();
    }

    @Override
    Connection connect(DatabaseServer server) throws SQLException {
        return server.connect();
    }

    @Override
    String hashSql(String text) {
        return "md5(" + text + ")";
    }

    @Override
    String numberSeriesSql(int count) {
        return "generate_series(0, " + (count - 1) + ") n";
    }

    @Override
    String sleepSql(double seconds) {
        return "select pg_sleep(" + seconds + ")";
    }

    @Override
    String sleepWithRowLockSql(double seconds) {
        return sleepSql(seconds) + " from (select id from beat for update) locked_row";
    }

    /** Counts transactions, which each session reports about once a second. */
    @Override
    long countStatements() {
        return primary().queryLong("select sum(xact_commit + xact_rollback) from pg_stat_database");
    }

    /** Like freno, also counts a session between two statements of a transaction, where it often waits for a core. */
    @Override
    int countActiveSessions(Statement session) throws SQLException {
        try (ResultSet row = session.executeQuery(
                "select count(*) from pg_stat_activity where backend_type = 'client backend' and state <> 'idle'")) {
            row.next();
            return row.getInt(1) - 1;
        }
    }

    /** Gives the standby a slot, because a checkpoint would remove WAL that still waits for the limited link. */
    @Override
    void replicateFrom(int port) {
        lab.primary().execute("select pg_create_physical_replication_slot('standby')");
        lab.standby(0).alterSystemSetting("primary_slot_name", "standby");
        lab.standby(0).replicateFrom(port);
    }

    @Override
    void purgeLogs() {
        lab.checkpoint();
        lab.standby(0).execute("checkpoint");
    }

    @Override
    void prepareUpdates(Scene scene) throws SQLException {
        lab.replicas().forEach(PostgresServer::resumeProcess);
        executeOnPrimary("cluster items using items_pkey", "vacuum analyze");
        lab.checkpoint();
        lab.replicas().forEach(standby -> standby.slowDownReplay(REPLAY_SHARE_OF_TIME));
    }

    @Override
    public void setReplicaApplying(boolean isApplying) {
        lab.replicas().forEach(isApplying ? PostgresServer::resumeReplay : PostgresServer::pauseReplay);
    }

    @Override
    void stopServers() {
        lab.close();
    }
}
