package dev.freno.bench.users;

import dev.freno.lab.DatabaseCluster;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/**
 * The database of the latency benchmark: a real primary without replicas. The application uses the table {@code accounts},
 * and the job changes the table {@code orders}. The commands log in as {@code job}, which has no monitoring privilege.
 */
public abstract sealed class LatencyBenchDatabase implements AutoCloseable permits PostgresPrimary, MariaDbPrimary {
    public static final int ACCOUNTS = 100_000;

    private final DatabaseCluster<?> lab;
    private final int rows;

    LatencyBenchDatabase(DatabaseCluster<?> lab, int rows) {
        this.lab = lab;
        this.rows = rows;
    }

    final void createTables(String accountsOptions) throws SQLException {
        execute(
                "create table accounts (id int primary key, balance int not null, note varchar(80) not null)"
                        + accountsOptions,
                "insert into accounts select n, 0, repeat('x', 80) from " + numberSeriesSql(ACCOUNTS),
                "create table orders (id int primary key, customer int not null, region int not null,"
                        + " version int not null, note varchar(80) not null)");
        insertFirstOrders(rows);
        execute("create index orders_region on orders (region)");
    }

    /**
     * Inserts the orders with the keys from 0 to {@code count - 1}. Customers and regions are scattered. With regions
     * in round-robin order, InnoDB would split and merge an index page for every third row of a small chunk.
     */
    final void insertFirstOrders(int count) throws SQLException {
        String scattered = "mod(n * 1.0 * n, 1000003)";
        execute("insert into orders select n, mod(%1$s, 50000), mod(%1$s, 1000), 0, repeat('x', 40) from %2$s"
                .formatted(scattered, numberSeriesSql(count)));
    }

    /** Returns an SQL table expression whose column {@code n} holds the numbers from 0 to {@code count - 1}. */
    abstract String numberSeriesSql(int count);

    /** Connects to the benchmark's tables as the administrator. */
    abstract Connection connect() throws SQLException;

    /** Returns the value for {@code freno change --database}. */
    abstract String jobUrl();

    /** Removes the old row versions that a job has left, so that their cleanup does not disturb the next run. */
    abstract void cleanUpAfterRun() throws SQLException;

    /** Returns the database's product name. */
    public abstract String name();

    final void execute(String... statements) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    /** Returns the number of rows in the table {@code orders}. */
    final int rows() {
        return rows;
    }

    final int port() {
        return lab.primary().port();
    }

    final Path jobLog() {
        return lab.directory().resolve("job.log");
    }

    @Override
    public void close() {
        lab.close();
    }
}
