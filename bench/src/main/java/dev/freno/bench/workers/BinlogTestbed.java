package dev.freno.bench.workers;

import dev.freno.lab.DatabaseServer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;

/** The tables and statements that MariaDB and MySQL have in common. */
abstract sealed class BinlogTestbed extends Testbed permits MariaDbTestbed, MySqlTestbed {
    private static final int MAX_WORKERS = 1_000;

    /** Returns the statements of one {@link Chunk.Sleep}. */
    abstract List<String> sleepingChunkSql(int worker, double seconds);

    abstract void awaitReplicaCaughtUp();

    @Override
    final String storeKind() {
        return "MySQL";
    }

    @Override
    final Connection connect(DatabaseServer server) throws SQLException {
        Connection connection = server.connect();
        try {
            connection.setCatalog("bench");
            return connection;
        } catch (SQLException e) {
            connection.close();
            throw e;
        }
    }

    @Override
    final String sleepSql(double seconds) {
        return "select sleep(" + seconds + ")";
    }

    @Override
    final String sleepWithRowLockSql(double seconds) {
        return "update beat set nanos = sleep(" + seconds + ") where id = 1";
    }

    @Override
    final long countStatements() {
        String schema = this instanceof MariaDbTestbed ? "information_schema" : "performance_schema";
        return primary()
                .queryLong("select variable_value from " + schema + ".global_status where variable_name = 'Questions'");
    }

    @Override
    final int countActiveSessions(Statement session) throws SQLException {
        try (ResultSet row = session.executeQuery("show global status like 'Threads_running'")) {
            row.next();
            return row.getInt("Value") - 1;
        }
    }

    @Override
    final void purgeLogs() {
        Stream.concat(Stream.of(primary()), replica().stream())
                .forEach(server -> server.execute("flush local binary logs", "purge binary logs before now()"));
    }

    @Override
    void createDatabase() {
        primary().execute("create database bench");
    }

    @Override
    void createUpdatedTables() throws SQLException {
        // A new index has full pages by default, so the first run would split a page for nearly each row.
        Stream.concat(Stream.of(primary()), replica().stream())
                .forEach(server -> server.execute("set global innodb_fill_factor = 70"));
        super.createUpdatedTables();
        executeOnPrimary(
                "create table counters (id int primary key, n int not null)",
                "insert into counters select n, 0 from " + numberSeriesSql(MAX_WORKERS),
                "create table slowness (id int primary key, factor int not null)",
                "insert into slowness values (1, 1)");
        if (replica().isPresent()) {
            awaitReplicaCaughtUp();
            // Further indexes make the replica slower than the primary with real rows.
            executeOnReplica("alter table bench.items add key (b, a), add key (a, b)");
        }
    }

    @Override
    void prepareUpdates(Scene scene) {
        setReplicaSlowness(0);
        awaitReplicaCaughtUp();
        setReplicaSlowness(scene.has(Scene.Condition.HEALTHY) ? 0 : 1);
    }

    @Override
    public final void setReplicaApplying(boolean isApplying) {
        replica().orElseThrow().execute((isApplying ? "start" : "stop") + " replica sql_thread");
    }

    /** Sets the factor for the sleep of each chunk on the replica. */
    final void setReplicaSlowness(int factor) {
        executeOnReplica("update bench.slowness set factor = " + factor);
    }

    static String sleepingUpdateSql(int worker, double seconds) {
        return "update counters set n = n + 1 + sleep(%s * (select factor from slowness)) where id = %s"
                .formatted(seconds, worker);
    }

    final void executeOnReplica(String sql) {
        replica().orElseThrow().execute("set sql_log_bin = 0", sql);
    }
}
