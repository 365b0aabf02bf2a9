package dev.freno.bench.workers;

import dev.freno.bench.users.LatencyBenchDatabase;
import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.DatabaseServer;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;

/** A running primary with the benchmark's tables, and at most one replica. Serves one run after the other. */
public abstract sealed class Testbed implements AutoCloseable permits BinlogTestbed, PostgresTestbed {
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

    /** Removes the backlog and the old row versions of the previous run, and gives the replica the scene's speed. */
    public abstract void prepareRun(Scene scene) throws SQLException;

    /** Stops or restarts the replica's applier. */
    public abstract void setReplicaApplying(boolean isApplying);

    /** Returns this testbed for a scene whose chunks sleep, which only replication of statements can imitate. */
    final BinlogTestbed requireBinlog() {
        return (BinlogTestbed) this;
    }

    void createTables() throws SQLException {
        executeOnPrimary(
                "create table beat (id int primary key, nanos bigint not null)",
                "insert into beat values (1, 0)",
                "create table items (id int primary key, a bigint not null, b char(32) not null)",
                "insert into items select n, mod(n * 2654435761, 4294967296), md5(concat(n)) from "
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

    @Override
    public abstract void close();
}
