package dev.freno.server.trials;

import dev.freno.lab.DatabaseServer;
import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.MySqlServer;
import dev.freno.lab.TestClusterConfig;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Three real MariaDB or MySQL servers, and the statements with which a DBA rearranges their replication. The
 * application's rows are in {@code app.orders}; {@code app.heartbeats} is for writes on a relay.
 */
final class ReplicaSet implements AutoCloseable {
    static final String USER = "watcher";
    static final String PASSWORD = "secret";

    /** The primary after {@link #reset}. */
    final DatabaseServer first;

    final DatabaseServer second;
    final DatabaseServer third;
    private final boolean isMariaDb;
    private final Runnable closer;
    private final AtomicLong lastId = new AtomicLong();

    private ReplicaSet(List<? extends DatabaseServer> servers, boolean isMariaDb, Runnable closer) {
        this.first = servers.get(0);
        this.second = servers.get(1);
        this.third = servers.get(2);
        this.isMariaDb = isMariaDb;
        this.closer = closer;
        String readStatus = isMariaDb ? "replica monitor" : "replication client";
        for (DatabaseServer server : servers) {
            server.execute(
                    "set sql_log_bin = 0",
                    "create user copier identified by '" + PASSWORD + "'",
                    "grant replication slave on *.* to copier",
                    "create user " + USER + " identified by '" + PASSWORD + "'",
                    "grant " + readStatus + " on *.* to " + USER,
                    "create database app",
                    "create table app.orders (id bigint primary key)",
                    "create table app.heartbeats (id bigint primary key)");
        }
    }

    static ReplicaSet ofMariaDb(boolean logsReplicaUpdates) {
        MariaDbCluster cluster = MariaDbCluster.start(
                TestClusterConfig.ofReplicas(2).withSetting("log-slave-updates", logsReplicaUpdates ? "ON" : "OFF"));
        cluster.heartbeatWriter().close();
        return new ReplicaSet(cluster.servers(), true, cluster::close);
    }

    static ReplicaSet ofMySql() {
        List<MySqlServer> servers = new ArrayList<>();
        for (int id = 1; id <= 3; id++) {
            servers.add(MySqlServer.start(
                    Path.of(System.getProperty("mysql.root", "/")),
                    id,
                    "--gtid-mode=ON",
                    "--enforce-gtid-consistency=ON",
                    "--performance-schema=OFF",
                    "--replica-parallel-workers=1",
                    "--innodb-flush-method=nosync",
                    "--innodb-doublewrite=OFF",
                    "--sync-binlog=0"));
        }
        return new ReplicaSet(servers, false, () -> servers.forEach(MySqlServer::close));
    }

    List<DatabaseServer> all() {
        return List.of(first, second, third);
    }

    /** Starts all servers, empties their tables and binary logs, and lets the first one feed the read-only others. */
    void reset() {
        all().stream().filter(server -> !server.isAlive()).forEach(DatabaseServer::start);
        all().forEach(server -> server.execute("stop replica", "reset replica all"));
        if (isMariaDb) {
            // An idle source keeps listing a replica that has left, and the next test would meet that row.
            all().forEach(server -> server.execute("kill user copier"));
        }
        for (DatabaseServer server : all()) {
            server.execute("set sql_log_bin = 0", "delete from app.orders", "delete from app.heartbeats");
            resetBinaryLogs(server);
            setReadOnly(server, server != first);
        }
        replicate(second, first);
        replicate(third, first);
        insertOrder(first);
        awaitCaughtUp(first, second, third);
    }

    /** The server's replication must be stopped. */
    void resetBinaryLogs(DatabaseServer server) {
        if (isMariaDb) {
            server.execute("reset master", "set global gtid_slave_pos = ''");
        } else {
            server.execute("reset binary logs and gtids");
        }
    }

    /** Accounts with {@code SUPER}, such as that of the tests, can write nevertheless. */
    void setReadOnly(DatabaseServer server, boolean isReadOnly) {
        server.execute("set global read_only = " + isReadOnly);
    }

    /** Points a replica to a source by GTID, and waits until it is connected. */
    void replicate(DatabaseServer replica, DatabaseServer source) {
        replicate(replica, source, isMariaDb ? "master_use_gtid = slave_pos" : "source_auto_position = 1");
    }

    /** Points a MariaDB replica to the end of the source's binary log, without GTIDs. */
    void replicateByFileAndPosition(DatabaseServer replica, DatabaseServer source) {
        String file = column(source, "show master status", "File").getFirst();
        String position = column(source, "show master status", "Position").getFirst();
        replicate(
                replica,
                source,
                "master_use_gtid = no, master_log_file = '" + file + "', master_log_pos = " + position);
    }

    private void replicate(DatabaseServer replica, DatabaseServer source, String startPosition) {
        String change = isMariaDb
                ? "change master to master_host = '%s', master_port = %d, master_user = 'copier',"
                        + " master_password = '%s', master_connect_retry = 1, master_ssl = 0,"
                        + " master_ssl_verify_server_cert = 0, %s"
                : "change replication source to source_host = '%s', source_port = %d, source_user = 'copier',"
                        + " source_password = '%s', source_connect_retry = 1, source_retry_count = 1000,"
                        + " get_source_public_key = 1, %s";
        replica.execute(
                "stop replica",
                change.formatted(source.host(), source.port(), PASSWORD, startPosition),
                "start replica");
        awaitConnected(replica);
    }

    void awaitConnected(DatabaseServer replica) {
        String receiver = isMariaDb ? "Slave_IO_Running" : "Replica_IO_Running";
        Eventually.eventually(
                "the connection of " + replica + " to its source",
                Eventually.DEFAULT_TIMEOUT,
                () -> column(replica, "show replica status", receiver),
                List.of("Yes")::equals);
    }

    /** Waits until the replicas have the newest order of the source. */
    void awaitCaughtUp(DatabaseServer source, DatabaseServer... replicas) {
        long newest = source.queryLong("select max(id) from app.orders");
        for (DatabaseServer replica : replicas) {
            Eventually.eventually(
                    "order " + newest + " on " + replica,
                    () -> replica.queryLong("select count(*) from app.orders where id = " + newest) == 1);
        }
    }

    void insertOrder(DatabaseServer server) {
        insertOrders(server, 1);
    }

    /** Commits each order in a transaction of its own. */
    void insertOrders(DatabaseServer server, int count) {
        server.execute(Stream.generate(() -> "insert into app.orders values (" + lastId.incrementAndGet() + ")")
                .limit(count)
                .toArray(String[]::new));
    }

    void insertHeartbeat(DatabaseServer server) {
        server.execute("insert into app.heartbeats values (" + lastId.incrementAndGet() + ")");
    }

    void shutDown(DatabaseServer server) {
        server.sendShutdownSignal("TERM");
        server.awaitExit();
    }

    /** The orders of a server and its GTID position, as in a logical backup. */
    record Dump(List<String> orders, String position) {}

    /** Dumps the server, which must receive no writes meanwhile. */
    Dump dump(DatabaseServer server) {
        return new Dump(
                column(server, "select id from app.orders", "id"),
                server.queryText(isMariaDb ? "select @@gtid_binlog_pos" : "select @@global.gtid_executed"));
    }

    /** Lets a replica that was loaded from a dump continue at the position of the dump. */
    void setPosition(DatabaseServer replica, Dump dump) {
        resetBinaryLogs(replica);
        replica.execute(
                "set global " + (isMariaDb ? "gtid_slave_pos" : "gtid_purged") + " = '" + dump.position() + "'");
    }

    /** Returns the ports of the replicas that a source lists. */
    List<String> listedPorts(DatabaseServer source) {
        return column(source, isMariaDb ? "show slave hosts" : "show replicas", "Port");
    }

    private static List<String> column(DatabaseServer server, String query, String name) {
        try (Connection connection = server.connect();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            List<String> values = new ArrayList<>();
            while (rows.next()) {
                values.add(rows.getString(name));
            }
            return values;
        } catch (SQLException e) {
            throw new IllegalStateException(server + ": " + e.getMessage(), e);
        }
    }

    @Override
    public void close() {
        closer.run();
    }
}
