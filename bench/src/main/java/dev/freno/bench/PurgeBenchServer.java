package dev.freno.bench;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MySqlServer;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;

/**
 * A database server for the purge benchmarks. Rows of the table {@code orders} in the database {@code bulk} are deleted
 * by an indexed date. The account {@code job} has all privileges and no password.
 */
abstract sealed class PurgeBenchServer implements AutoCloseable {
    static final List<String> NAMES = List.of("mariadb", "postgresql", "mysql", "postgresql-standby");
    static final String USER = "job";
    static final String DATABASE = "bulk";

    /** The timeout for the server's background cleanup, such as InnoDB's purge of deleted rows. */
    private static final Duration CLEANUP_TIMEOUT = Duration.ofMinutes(10);

    private static final int LEAST_MEGABYTES = 256;
    private static final int ROWS_PER_MEGABYTE = 3_000;
    private static final int FIRST_ROWS = 1_000;
    private static final int ROWS_PER_MINUTE = 10;

    private final String name;
    private final DatabaseServer server;
    private final AutoCloseable end;

    private PurgeBenchServer(String name, DatabaseServer server, AutoCloseable end) {
        this.name = name;
        this.server = server;
        this.end = end;
    }

    /**
     * Starts a database server with enough cache memory for a table with the given number of rows.
     *
     * @param server one of {@link #NAMES}
     * @param mySqlRoot the directory in which MySQL is installed
     */
    static PurgeBenchServer start(String server, Path mySqlRoot, int rows) throws SQLException {
        int megabytes = LEAST_MEGABYTES + rows / ROWS_PER_MEGABYTE;
        return switch (server) {
            case "mariadb" -> startMariaDb(megabytes);
            case "mysql" -> startMySql(mySqlRoot, megabytes);
            case "postgresql-standby" -> startPostgreSql(megabytes, 1);
            default -> startPostgreSql(megabytes, 0);
        };
    }

    private static PurgeBenchServer startMariaDb(int megabytes) throws SQLException {
        MariaDbCluster cluster = MariaDbCluster.start(TestClusterConfig.ofReplicas(0)
                .withSetting("innodb-buffer-pool-size", megabytes + "M")
                .withSetting("innodb-log-file-size", "1G"));
        // Pause the heartbeat writer, whose UPDATEs also read rows and would distort the count of rows that the purge
        // reads.
        cluster.heartbeatWriter().pause();
        return new MySqlPurgeServer("MariaDB", cluster.primary(), cluster);
    }

    private static PurgeBenchServer startMySql(Path root, int megabytes) throws SQLException {
        MySqlServer server = MySqlServer.start(
                root, 1, "--innodb-buffer-pool-size=" + megabytes + "M", "--innodb-redo-log-capacity=1G");
        return new MySqlPurgeServer("MySQL", server, server);
    }

    private static PurgeBenchServer startPostgreSql(int megabytes, int standbys) throws SQLException {
        PostgresCluster cluster = PostgresCluster.start(TestClusterConfig.ofReplicas(standbys)
                .withSetting("shared_buffers", megabytes + "MB")
                .withSetting("max_wal_size", "8GB")
                // Turn off full-page writes, so that the WAL grows evenly with each deleted row and can measure a
                // purge's progress.
                .withSetting("full_page_writes", "off")
                // Turn off autovacuum, which would run during only some of the measured purges and distort the
                // comparison.
                .withSetting("autovacuum", "off"));
        cluster.primary()
                .execute(
                        "create role job superuser login",
                        "create database bulk owner job",
                        "copy (select 'host all all 127.0.0.1/32 trust') to '"
                                + cluster.primary().queryText("show hba_file") + "'",
                        "select pg_reload_conf()");
        return new PostgresPurgeServer(cluster);
    }

    /** Returns the server's URL for the option {@code --database} of {@code freno change}. */
    abstract String databaseUrl();

    abstract String jdbcUrl();

    /** Returns an SQL expression for the timestamp that is the given number of minutes after 2020-01-01. */
    abstract String timestampSql(String minutes);

    /** Waits until InnoDB's purge or VACUUM has removed the deleted rows, and updates the table's statistics. */
    abstract void vacuumOrAwaitInnoDbPurge() throws SQLException;

    /**
     * Returns how many rows and index entries the database server has read in all tables. Reads by sessions that are
     * still open may not be included yet.
     */
    abstract long rowsRead() throws SQLException;

    /**
     * Returns a query that measures a purge's progress. Its last column, such as {@code Handler_delete} or the WAL
     * position, grows by about the same amount with each deleted row.
     */
    abstract String progressQuery();

    /** Returns the DELETE statement for one chunk of a typical hand-written purge loop, with ORDER BY and LIMIT. */
    abstract String deleteChunkStatement(String table, String condition, int rows);

    /** Returns the statements that open a transaction with a snapshot, which prevents the cleanup of deleted rows. */
    abstract String[] beginSnapshotTransactionSql();

    /** Starts retaining the binary log or WAL, so that {@link #transactionSizes} can read the transactions later. */
    abstract void startRetainingTransactionLog() throws SQLException;

    /**
     * The size in bytes of each transaction since {@link #startRetainingTransactionLog}: in the binary log, or as text of
     * PostgreSQL's logical decoding.
     */
    abstract LongSummaryStatistics transactionSizes() throws SQLException;

    final List<String> frenoChangeCommand(List<String> launcher, String table, String condition) {
        return ChildProcess.appendArguments(
                launcher, "change", "--database", databaseUrl(), "--delete-from", table, "--where", condition);
    }

    final void requireNoMatchingOrders(String tool, String condition) throws SQLException {
        long left = queryLong("select count(*) from orders where " + condition);
        if (left > 0) {
            throw new GuaranteeViolatedException(tool + " has left " + left + " rows");
        }
    }

    final int port() {
        return server.port();
    }

    final Connection connect() throws SQLException {
        return DriverManager.getConnection(jdbcUrl(), USER, "");
    }

    final void execute(String... statements) throws SQLException {
        try (Connection connection = connect()) {
            execute(connection, statements);
        }
    }

    static void execute(Connection connection, String... statements) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    /** Executes a query and returns the first column of the first row. */
    final String queryText(String query) throws SQLException {
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            row.next();
            return row.getString(1);
        }
    }

    /** Executes a query and returns the first column of all rows. */
    final List<String> queryColumn(String query) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Connection connection = connect();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            while (row.next()) {
                values.add(row.getString(1));
            }
        }
        return values;
    }

    final long queryLong(String query) throws SQLException {
        return Long.parseLong(queryText(query));
    }

    /** Recreates and fills the table {@code orders}. Dates ascend with the primary key unless {@code isScattered}. */
    final void fillOrdersTable(int rows, boolean isScattered) throws SQLException {
        String columns = " (id bigint not null primary key, created " + dateColumnType()
                + " not null, customer int not null," + " note varchar(60) not null)";
        execute(
                "drop table if exists orders",
                "drop table if exists no_orders",
                "create table no_orders" + columns,
                "create table orders" + columns,
                "create index orders_created on orders (created)",
                "create index no_orders_created on no_orders (created)");
        StringBuilder first = new StringBuilder();
        for (int id = 1; id <= Math.min(rows, FIRST_ROWS); id++) {
            first.append(id == 1 ? "" : ", ")
                    .append("(" + id + ", " + createdDateSql("" + id, rows, isScattered) + ", " + id % 1_000
                            + ", 'two shirts and a pair of shoes, sent by mail')");
        }
        execute("insert into orders values " + first);
        for (int filled = FIRST_ROWS; filled < rows; filled *= 2) {
            String id = "(id + " + filled + ")";
            execute("insert into orders select " + id + ", " + createdDateSql(id, rows, isScattered)
                    + ", customer, note from orders where id <= " + (rows - filled));
        }
        vacuumOrAwaitInnoDbPurge();
    }

    abstract String dateColumnType();

    private String createdDateSql(String id, int rows, boolean isScattered) {
        return timestampSql(
                (isScattered ? "floor(" + id + " * 7919 % " + rows : "floor(" + id) + " / " + ROWS_PER_MINUTE + ")");
    }

    /** Returns a WHERE condition that matches approximately the given number of oldest rows. */
    final String oldestRowsCondition(long rows) throws SQLException {
        return "created <= '" + queryText("select created from orders order by created limit 1 offset " + (rows - 1))
                + "'";
    }

    @Override
    public final String toString() {
        return name;
    }

    @Override
    public final void close() {
        try {
            end.close();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    /** The purge benchmark's SQL for MySQL and MariaDB. */
    private static final class MySqlPurgeServer extends PurgeBenchServer {
        /**
         * InnoDB's purge of deleted rows counts as finished once the history list length has fallen to this value,
         * because the length may never reach 0.
         */
        private static final int MAX_HISTORY_LIST_LENGTH = 100;

        private final boolean isMariaDb;
        private int firstRecordedLog;

        MySqlPurgeServer(String name, DatabaseServer server, AutoCloseable end) throws SQLException {
            super(name, server, end);
            isMariaDb = name.equals("MariaDB");
            server.execute(
                    "create user job@'%' identified by ''",
                    "grant all on *.* to job@'%'", "create database " + DATABASE);
        }

        @Override
        String databaseUrl() {
            return "mysql://" + USER + "@127.0.0.1:" + port() + "/" + DATABASE;
        }

        @Override
        String jdbcUrl() {
            return "jdbc:mariadb://127.0.0.1:" + port() + "/" + DATABASE + "?allowPublicKeyRetrieval=true";
        }

        @Override
        String dateColumnType() {
            return "datetime";
        }

        @Override
        String timestampSql(String minutes) {
            return "timestamp '2020-01-01 00:00:00' + interval " + minutes + " minute";
        }

        @Override
        void vacuumOrAwaitInnoDbPurge() throws SQLException {
            String history = isMariaDb
                    ? "select variable_value from information_schema.global_status where variable_name = 'innodb_history_list_length'"
                    : "select count from information_schema.innodb_metrics where name = 'trx_rseg_history_len'";
            Eventually.eventually(
                    "deleted rows are removed", CLEANUP_TIMEOUT, () -> queryLong(history) <= MAX_HISTORY_LIST_LENGTH);
            execute("analyze table orders");
        }

        @Override
        long rowsRead() throws SQLException {
            try (Connection connection = connect();
                    Statement statement = connection.createStatement();
                    ResultSet row = statement.executeQuery("show global status like 'Handler_read%'")) {
                long sum = 0;
                while (row.next()) {
                    sum += row.getLong(2);
                }
                return sum;
            }
        }

        @Override
        String progressQuery() {
            return "show global status like 'Handler_delete'";
        }

        @Override
        String deleteChunkStatement(String table, String condition, int rows) {
            return "delete from " + table + " where " + condition + " order by created limit " + rows;
        }

        @Override
        String[] beginSnapshotTransactionSql() {
            return new String[] {"start transaction with consistent snapshot", "select 1 from orders limit 1"};
        }

        @Override
        void startRetainingTransactionLog() throws SQLException {
            execute("set global binlog_expire_logs_seconds = 0", "flush binary logs");
            firstRecordedLog = queryColumn("show binary logs").size() - 1;
        }

        @Override
        LongSummaryStatistics transactionSizes() throws SQLException {
            LongSummaryStatistics sizes = new LongSummaryStatistics();
            List<String> logs = queryColumn("show binary logs");
            try (Connection connection = connect();
                    Statement statement = connection.createStatement()) {
                for (String log : logs.subList(firstRecordedLog, logs.size())) {
                    try (ResultSet event = statement.executeQuery("show binlog events in '" + log + "'")) {
                        long begin = 0;
                        while (event.next()) {
                            String type = event.getString("Event_type");
                            if (type.endsWith("Gtid")) {
                                begin = event.getLong("Pos");
                            } else if (type.equals("Xid")) {
                                sizes.accept(event.getLong("Pos") - begin);
                            }
                        }
                    }
                }
            }
            return sizes;
        }
    }

    private static final class PostgresPurgeServer extends PurgeBenchServer {
        private final PostgresCluster cluster;

        PostgresPurgeServer(PostgresCluster cluster) {
            super(
                    cluster.replicas().isEmpty() ? "PostgreSQL" : "PostgreSQL with a standby",
                    cluster.primary(),
                    cluster);
            this.cluster = cluster;
        }

        @Override
        String databaseUrl() {
            return "postgresql://" + USER + "@127.0.0.1:" + port() + "/" + DATABASE;
        }

        @Override
        String jdbcUrl() {
            return "jdbc:postgresql://127.0.0.1:" + port() + "/" + DATABASE;
        }

        @Override
        String dateColumnType() {
            return "timestamp";
        }

        @Override
        String timestampSql(String minutes) {
            return "timestamp '2020-01-01' + " + minutes + " * interval '1 minute'";
        }

        @Override
        void vacuumOrAwaitInnoDbPurge() throws SQLException {
            execute("vacuum analyze orders");
            // This also waits for a standby, so that the next purge begins without lag.
            cluster.checkpoint();
        }

        /**
         * Returns the number of rows and index entries that PostgreSQL has read. Waits for other sessions to end first,
         * because PostgreSQL may publish a session's statistics only when the session ends.
         */
        @Override
        long rowsRead() throws SQLException {
            Eventually.eventually(
                    "other sessions have ended",
                    CLEANUP_TIMEOUT,
                    () -> queryLong("select count(*) from pg_stat_activity where datname = current_database()"
                                    + " and state <> 'idle in transaction'")
                            == 1);
            return queryLong("select (select sum(seq_tup_read) from pg_stat_user_tables)"
                    + " + (select sum(idx_tup_read) from pg_stat_user_indexes)");
        }

        @Override
        String progressQuery() {
            return "select pg_current_wal_insert_lsn() - '0/0'";
        }

        @Override
        String deleteChunkStatement(String table, String condition, int rows) {
            return "delete from " + table + " where id = any(array(select id from " + table + " where " + condition
                    + " order by created limit " + rows + "))";
        }

        @Override
        String[] beginSnapshotTransactionSql() {
            return new String[] {"begin isolation level repeatable read", "select 1 from orders limit 1"};
        }

        @Override
        void startRetainingTransactionLog() throws SQLException {
            execute("select pg_create_logical_replication_slot('recorded', 'test_decoding')");
        }

        @Override
        LongSummaryStatistics transactionSizes() throws SQLException {
            List<String> sizes =
                    queryColumn("select sum(length(data)) from pg_logical_slot_get_changes('recorded', null,"
                            + " null, 'skip-empty-xacts', 'on') group by xid::text");
            execute("select pg_drop_replication_slot('recorded')");
            return sizes.stream().mapToLong(Long::parseLong).summaryStatistics();
        }
    }
}
