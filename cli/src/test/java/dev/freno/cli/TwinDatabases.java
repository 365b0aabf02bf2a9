package dev.freno.cli;

import dev.freno.lab.DatabaseServer;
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
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Two databases of one server that begin with the same rows: {@code freno change} works in one, the plain statement in
 * the other. Their account, {@code job}, has no password, so that a command can log in from within this process.
 */
final class TwinDatabases implements AutoCloseable {
    /** The name prefix of the tables that freno creates for itself, such as {@code freno_jobs}. */
    private static final String OWN_TABLES = "freno_";

    enum ServerProduct {
        MARIADB,
        MYSQL,
        POSTGRESQL
    }

    private final ServerProduct kind;
    private final DatabaseServer server;
    private final Runnable end;
    private Connection job;
    private Connection plain;

    private TwinDatabases(ServerProduct kind, DatabaseServer server, Runnable end) throws SQLException {
        this.kind = kind;
        this.server = server;
        this.end = end;
        this.job = connect("job");
        this.plain = connect("plain");
    }

    /** Starts a server without replicas, which takes some seconds. {@code -Dmysql.root} locates MySQL. */
    static TwinDatabases start(ServerProduct kind) throws SQLException {
        switch (kind) {
            case POSTGRESQL -> {
                // The snapshot of an automatic ANALYZE would keep a job's VACUUM from removing rows.
                PostgresCluster cluster =
                        PostgresCluster.start(TestClusterConfig.ofReplicas(0).withSetting("autovacuum", "off"));
                cluster.primary()
                        .execute(
                                "create role job superuser login",
                                "create database job owner job",
                                "create database plain owner job",
                                "copy (select 'host all all 127.0.0.1/32 trust') to '"
                                        + cluster.primary().queryText("show hba_file") + "'",
                                "select pg_reload_conf()");
                return new TwinDatabases(kind, cluster.primary(), cluster::close);
            }
            case MARIADB -> {
                MariaDbCluster cluster = MariaDbCluster.start(TestClusterConfig.ofReplicas(0)
                        .withSetting("innodb-flush-method", "nosync")
                        .withSetting("innodb-doublewrite", "OFF")
                        .withSetting("innodb-file-per-table", "OFF"));
                // A heartbeat would count as a request of the application.
                cluster.heartbeatWriter().pause();
                return createMySqlDatabases(kind, cluster.primary(), cluster::close);
            }
            case MYSQL -> {
                MySqlServer server = MySqlServer.start(
                        Path.of(System.getProperty("mysql.root", "/")),
                        1,
                        "--innodb-flush-method=nosync",
                        "--innodb-doublewrite=OFF",
                        "--innodb-file-per-table=OFF",
                        "--sync-binlog=0");
                return createMySqlDatabases(kind, server, server::close);
            }
        }
        throw new IllegalArgumentException(kind.toString());
    }

    private static TwinDatabases createMySqlDatabases(ServerProduct kind, DatabaseServer server, Runnable end)
            throws SQLException {
        server.execute(
                "create user job@'%' identified by ''",
                "grant all on *.* to job@'%' with grant option", "create database job", "create database plain");
        return new TwinDatabases(kind, server, end);
    }

    /** Opens a new connection to the database {@code job} or {@code plain}. */
    Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(
                (kind == ServerProduct.POSTGRESQL ? "jdbc:postgresql://" : "jdbc:mariadb://") + server.address() + "/"
                        + database + (kind == ServerProduct.POSTGRESQL ? "" : "?allowPublicKeyRetrieval=true"),
                "job",
                "");
    }

    /** Shuts the server down in order, starts it again, and replaces both connections. */
    void restartServer() throws SQLException {
        job.close();
        plain.close();
        server.sendShutdownSignal(kind == ServerProduct.POSTGRESQL ? "INT" : "TERM");
        server.awaitExit();
        server.start();
        job = connect("job");
        plain = connect("plain");
    }

    int port() {
        return server.port();
    }

    ServerProduct kind() {
        return kind;
    }

    /** The value of {@code --database} for the job's database. */
    String url() {
        return storeType() + "://job@" + server.address() + "/job";
    }

    /** Returns freno's store type for this server: {@code mysql} or {@code postgresql}. */
    String storeType() {
        return kind == ServerProduct.POSTGRESQL ? "postgresql" : "mysql";
    }

    /** Returns the connection to the database in which {@code freno change} runs. */
    Connection jobConnection() {
        return job;
    }

    /** Returns the connection to the database in which the plain statement runs. */
    Connection plainSqlConnection() {
        return plain;
    }

    /** Empties both databases, and executes the same statements in both. */
    void resetBothDatabases(List<String> statements) throws SQLException {
        for (Connection connection : List.of(job, plain)) {
            execute(connection, resetDatabaseSql(connection));
            execute(connection, statements);
        }
    }

    private List<String> resetDatabaseSql(Connection connection) {
        String database = connection == job ? "job" : "plain";
        return kind == ServerProduct.POSTGRESQL
                ? List.of("drop schema public cascade", "create schema public")
                : List.of("drop database " + database, "create database " + database, "use " + database);
    }

    static void execute(Connection connection, List<String> statements) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    /**
     * Returns the rows of all tables except freno's own, by table name. The rows are sorted, so that their physical
     * order does not affect a comparison.
     */
    Map<String, List<String>> readAllTables(Connection connection) throws SQLException {
        Map<String, List<String>> tables = new TreeMap<>();
        for (String table : querySortedRows(
                connection,
                "select table_name from information_schema.tables where table_type = 'BASE TABLE' and table_schema = "
                        + (kind == ServerProduct.POSTGRESQL ? "current_schema()" : "database()"))) {
            if (!table.startsWith(OWN_TABLES)) {
                tables.put(table, querySortedRows(connection, "select * from " + table));
            }
        }
        return tables;
    }

    private static List<String> querySortedRows(Connection connection, String query) throws SQLException {
        List<String> found = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            int columns = rows.getMetaData().getColumnCount();
            while (rows.next()) {
                StringBuilder row = new StringBuilder().append(rows.getString(1));
                for (int column = 2; column <= columns; column++) {
                    row.append(" | ").append(rows.getString(column));
                }
                found.add(row.toString());
            }
        }
        Collections.sort(found);
        return found;
    }

    @Override
    public void close() throws SQLException {
        job.close();
        plain.close();
        end.run();
    }
}
