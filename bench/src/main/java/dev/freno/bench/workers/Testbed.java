package dev.freno.bench.workers;

import dev.freno.bench.users.LatencyBenchDatabase;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.Eventually;
import dev.freno.lab.FaultProxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;

/** A running primary with the benchmark's tables, and at most one replica. Serves one run after the other. */
public abstract sealed class Testbed implements AutoCloseable permits BinlogTestbed, PostgresTestbed {
    private static final Duration CATCH_UP_LIMIT = Duration.ofMinutes(10);

    private Optional<FaultProxy> limitedLink = Optional.empty();

    abstract DatabaseServer primary();

    abstract Optional<? extends DatabaseServer> replica();

    /** Returns the key below {@code Stores} in freno's configuration. */
    abstract String storeKind();

    abstract DatabaseAccount frenoAccount();

    /** Returns a temporary directory, which is removed on close. */
    abstract Path directory();

    /** Connects to the benchmark's tables as the administrator. */
    abstract Connection connect(DatabaseServer server) throws SQLException;

    /** Returns an SQL table expression whose column {@code n} holds the numbers from 0 to {@code count - 1}. */
    abstract String numberSeriesSql(int count);

    /** Returns an SQL expression for 32 hexadecimal digits that depend on a text. MySQL 9.6 has no {@code MD5()}. */
    String hashSql(String text) {
        return "left(sha2(" + text + ", 256), 32)";
    }

    /** Returns a query that keeps its session active for this long. */
    abstract String sleepSql(double seconds);

    /** Returns a statement that holds the lock of one fixed row for this long, so that such statements queue. */
    abstract String sleepWithRowLockSql(double seconds);

    /** Returns how many statements the primary has run since its start. */
    abstract long countStatements();

    /** Returns how many sessions are active on the server, apart from the given session. */
    abstract int countActiveSessions(Statement session) throws SQLException;

    /** Points the replica at a proxy for the primary. Called before the first write. */
    abstract void replicateFrom(int port);

    /** Frees the disk space of the binary logs or the WAL that the replica has applied. */
    abstract void purgeLogs();

    /** Does the work of {@link #prepareRun} for a scene of {@link Scenes}. */
    abstract void prepareUpdates(Scene scene) throws SQLException;

    /** Removes the backlog and the old row versions of the previous run, and gives the replica the scene's speed. */
    public final void prepareRun(Scene scene) throws SQLException {
        if (limitedLink.isEmpty()) {
            prepareUpdates(scene);
            return;
        }
        limitedLink.get().clearFaults();
        InsertTable.truncateAll(this);
        awaitHeartbeatOnReplica();
        purgeLogs();
        limitedLink.get().serverToClient().limitBandwidth(scene.linkBytesPerSecond());
    }

    /** Waits until the replica has applied all writes so far. */
    final void awaitHeartbeatOnReplica() throws SQLException {
        long nanos = System.nanoTime();
        executeOnPrimary("update beat set nanos = " + nanos);
        Eventually.eventually("that the replica has caught up", CATCH_UP_LIMIT, () -> hasReplicaApplied(nanos));
    }

    private boolean hasReplicaApplied(long heartbeatNanos) throws SQLException {
        try (Connection connection = connect(replica().orElseThrow());
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("select 1 from beat where nanos = " + heartbeatNanos)) {
            return row.next();
        }
    }

    /** Stops or restarts the replica's applier. */
    public abstract void setReplicaApplying(boolean isApplying);

    /** Returns this testbed for a scene whose chunks sleep, which only replication of statements can imitate. */
    final BinlogTestbed requireBinlog() {
        return (BinlogTestbed) this;
    }

    final void setUp(boolean hasLimitedLink) throws SQLException {
        if (hasLimitedLink) {
            limitedLink = Optional.of(FaultProxy.startForPort(primary().port()));
            replicateFrom(limitedLink.get().port());
        }
        createDatabase();
        executeOnPrimary(
                "create table beat (id int primary key, nanos bigint not null)", "insert into beat values (1, 0)");
        if (hasLimitedLink) {
            InsertTable.createAll(this);
        } else {
            createUpdatedTables();
        }
    }

    /** Creates the database that {@link #connect} uses, unless the server has it from the start. */
    void createDatabase() {}

    void createUpdatedTables() throws SQLException {
        executeOnPrimary(
                "create table items (id int primary key, a bigint not null, b char(32) not null)",
                "insert into items select n, mod(n * 2654435761, 4294967296), " + hashSql("concat(n)") + " from "
                        + numberSeriesSql(replica().isPresent() ? 50_000 : 800_000),
                "create index items_a on items (a)");
        if (replica().isEmpty()) {
            executeOnPrimary(
                    "create table accounts (id int primary key, balance int not null)",
                    "insert into accounts select n, 0 from " + numberSeriesSql(LatencyBenchDatabase.ACCOUNTS));
        }
    }

    public final Connection connectToPrimary() throws SQLException {
        return connect(primary());
    }

    final void executeOnPrimary(String... statements) throws SQLException {
        try (Connection connection = connectToPrimary();
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    abstract void stopServers();

    @Override
    public final void close() {
        limitedLink.ifPresent(FaultProxy::close);
        stopServers();
    }
}
