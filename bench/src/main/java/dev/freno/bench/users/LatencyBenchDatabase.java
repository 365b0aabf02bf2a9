package dev.freno.bench.users;

import dev.freno.lab.DatabaseCluster;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * The database of the latency benchmark: a real primary with an optional replica. The simulated users and the bulk job
 * each have their own table.
 */
public abstract sealed class LatencyBenchDatabase implements AutoCloseable permits PostgresPrimary, MariaDbPrimary {
    static final int ACCOUNTS = 100_000;

    /** The number of chunks into which the bulk job's table is divided, by the column {@code part}. */
    static final int PARTS = 200;

    static final int ROWS_OF_PART = 2_000;

    private final DatabaseCluster<?> lab;

    LatencyBenchDatabase(DatabaseCluster<?> lab) {
        this.lab = lab;
    }

    /**
     * Creates and fills the benchmark's tables. In the scenario {@code READING}, the column in the bulk job's WHERE
     * clause gets no index, so that each chunk scans the whole table.
     */
    final void createTables(LoadScenario scenario) {
        lab.primary()
                .execute(
                        "create schema bench",
                        "create table bench.accounts (id int primary key, balance int not null, note varchar(80) not null)"
                                + tableStorageOptions(),
                        "insert into bench.accounts select n, 0, repeat('x', 80) from " + numberSeriesSql(ACCOUNTS),
                        "create table bench.old_rows (id int primary key, part int not null, changes int not null,"
                                + " note varchar(80) not null)"
                                + tableStorageOptions(),
                        "insert into bench.old_rows select n, floor(n / %d), 0, repeat('x', 80) from %s"
                                .formatted(ROWS_OF_PART, numberSeriesSql(PARTS * ROWS_OF_PART)));
        lab.primary()
                // An index on the updated column makes the UPDATE as expensive as a typical bulk job.
                .execute("create index changes on bench.old_rows (changes)");
        if (scenario != LoadScenario.READING) {
            lab.primary().execute("create index parts on bench.old_rows (part)");
        }
    }

    /** Returns an SQL table expression whose column {@code n} holds the numbers from 0 to {@code count - 1}. */
    abstract String numberSeriesSql(int count);

    /** Returns the storage options for {@code CREATE TABLE} that let updated rows stay in their page. */
    abstract String tableStorageOptions();

    final Connection connect() throws SQLException {
        return lab.primary().connect();
    }

    /** Returns a temporary directory that exists until this primary is closed. */
    public final Path directory() {
        return lab.directory();
    }

    /** Returns the JSON for the key {@code Stores} of a freno configuration that monitors this database. */
    public abstract String storesJson();

    /** Returns the store's type and name as clients use them in a check, such as {@code mysql/lab}. */
    public abstract String storeName();

    /**
     * Returns a query that counts the active sessions that wait neither for a lock nor for their client. The query
     * excludes its own session and freno's sessions.
     */
    abstract String busySessionsQuery();

    /** Makes the replica apply changes slowly, until {@link #cleanUpAfterRun} is called. */
    abstract void slowDownReplica();

    /** Returns the replica's lag in seconds, or 0 if there is no replica. */
    abstract double replicaLagSeconds() throws SQLException;

    /** Cleans up after a bulk job, restores the replica's full speed, and waits until the replica has caught up. */
    abstract void cleanUpAfterRun();

    @Override
    public void close() throws SQLException {
        lab.close();
    }
}
