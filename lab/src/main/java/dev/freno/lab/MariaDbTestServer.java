package dev.freno.lab;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** One MariaDB server of a {@link MariaDbCluster}, with the operations that control its replication. */
public final class MariaDbTestServer extends DatabaseServer {
    private static final int CATCH_UP_SECONDS = 120;

    private final MariaDbCluster cluster;
    private final Path data;
    private final List<String> command;

    /**
     * Prepares the mariadbd command line of a test server, without starting the server.
     *
     * @param id the {@code server_id}, which is 1 for the primary
     */
    MariaDbTestServer(int id, TestClusterConfig config, MariaDbInstallation mariaDb, MariaDbCluster cluster) {
        super(id == 1 ? "primary" : "replica " + (id - 2), cluster.rootUser());
        this.cluster = cluster;
        this.data = cluster.directory().resolve("data-" + id);
        this.command = mariaDb.commandLine(mariaDb.daemon(), data, cluster.files);
        command.addAll(List.of(
                "--pid-file=" + data.resolve("pid"),
                // Disable the Unix socket: tests do not need it, and its path is limited to 107 bytes.
                "--socket=",
                "--bind-address=" + LOCALHOST,
                "--max-connections=500",
                "--table-open-cache=400",
                "--skip-name-resolve",
                "--default-time-zone=+00:00",
                "--character-set-server=utf8mb4",
                "--performance-schema=OFF",
                "--log-warnings=1",
                "--server-id=" + id,
                // Every server needs a binary log, because any replica may be promoted.
                "--log-bin=binlog",
                "--relay-log=relay",
                "--log-slave-updates",
                "--binlog-format=ROW",
                "--max-binlog-size=16M",
                // Limit the size of the binary log, because the heartbeat alone writes 100 MB an hour.
                "--binlog-expire-logs-seconds=900",
                "--innodb-flush-log-at-trx-commit=2",
                id == 1 ? "--read-only=OFF" : "--read-only=ON"));
        command.addAll(cluster.certificates()
                .map(made -> List.of(
                        "--ssl-ca=" + made.authority(),
                        "--ssl-cert=" + made.serverCertificate(),
                        "--ssl-key=" + made.serverKey()))
                .orElse(List.of("--skip-ssl")));
        config.settings().forEach((name, value) -> command.add("--" + name + "=" + value));
    }

    @Override
    protected ChildProcess launch(int port) {
        return ChildProcess.start(ChildProcess.appendArguments(command, "--port=" + port), Path.of(data + ".log"));
    }

    @Override
    String jdbcUrl(Duration connectLimit) {
        return MariaDbInstallation.jdbcUrl(address(), connectLimit);
    }

    /** Restarts this server with more environment variables, each as {@code NAME=value}, and more options. */
    public synchronized void restartWith(List<String> environment, String... options) {
        sendShutdownSignal("TERM");
        awaitExit();
        command.addAll(0, ChildProcess.appendArguments(List.of("env"), environment));
        command.addAll(List.of(options));
        start();
    }

    Path dataDirectory() {
        return data;
    }

    /** Returns the age of the heartbeat on this server, as measured by {@link PrimaryHeartbeatWriter#LAG_QUERY}. */
    public Duration heartbeatLag() {
        return Duration.ofNanos(query(PrimaryHeartbeatWriter.LAG_QUERY, row -> row.getBigDecimal(1))
                .orElseThrow()
                .movePointRight(9)
                .longValue());
    }

    /** Returns Seconds_Behind_Master, or empty if replication is stopped or broken, or the server is not a replica. */
    public OptionalLong secondsBehindPrimary() {
        return replicaStatus("Seconds_Behind_Master")
                .filter(seconds -> !seconds.equals("null"))
                .map(seconds -> OptionalLong.of(Long.parseLong(seconds)))
                .orElse(OptionalLong.empty());
    }

    /** Returns one column of SHOW SLAVE STATUS, or empty if the server is not a replica. */
    private Optional<String> replicaStatus(String column) {
        return query("SHOW SLAVE STATUS", row -> String.valueOf(row.getString(column)));
    }

    private boolean isReplicating() {
        return replicaStatus("Slave_IO_Running").equals(Optional.of("Yes"))
                && replicaStatus("Slave_SQL_Running").equals(Optional.of("Yes"));
    }

    private boolean replicatesFrom(int port) {
        return replicaStatus("Master_Port").equals(Optional.of("" + port));
    }

    /** Restores a frozen or slowed server to full speed, or restarts a dead server. */
    synchronized void resumeOrRestart() {
        if (isAlive()) {
            resumeProcess();
        } else {
            start();
        }
    }

    /**
     * Points this replica at the replication source on the given local port, starting at the first transaction not yet
     * applied. A stopped SQL thread stays stopped.
     */
    void replicateFrom(int port) {
        replicateFrom(port, "");
    }

    /**
     * Points this replica at the replication source on the given local port. Unless the given GTID position is empty,
     * {@code gtid_slave_pos} is set to that position first.
     */
    private void replicateFrom(int port, String position) {
        boolean isStalled = replicaStatus("Slave_SQL_Running").equals(Optional.of("No"));
        execute("STOP SLAVE");
        if (!position.isEmpty()) {
            execute("SET GLOBAL gtid_slave_pos='" + position + "'");
        }
        // Since MariaDB 11.4, a replica requires TLS unless TLS is explicitly disabled.
        execute(
                "CHANGE MASTER TO MASTER_HOST='%s', MASTER_PORT=%d, MASTER_USER='%s', MASTER_PASSWORD='%s',"
                                .formatted(LOCALHOST, port, cluster.replicator.name(), cluster.replicator.password())
                        + " MASTER_USE_GTID=slave_pos, MASTER_CONNECT_RETRY=1, MASTER_SSL=0,"
                        + " MASTER_SSL_VERIFY_SERVER_CERT=0",
                isStalled ? "START SLAVE IO_THREAD" : "START SLAVE");
    }

    /**
     * Promotes this replica to primary: applies the relay log, removes the replication source and turns
     * {@code read_only} off. Returns the GTID position at the promotion.
     */
    String promote() {
        execute("STOP SLAVE IO_THREAD");
        awaitGtidPosition(replicaStatus("Gtid_IO_Pos").orElseThrow());
        execute("STOP SLAVE", "RESET SLAVE ALL", "SET GLOBAL read_only=0");
        return queryText("SELECT @@gtid_slave_pos");
    }

    /**
     * Makes this server a read-only replica of the new primary, which was promoted at the given GTID position. Any
     * later transactions that only this server has are ignored.
     */
    void rejoinAsReplica(String position) {
        execute("SET GLOBAL read_only=1");
        int port = cluster.currentPrimary().port();
        if (!replicatesFrom(port)) {
            boolean hasErrantTransactions =
                    gtidSequenceNumber(queryText("SELECT @@gtid_binlog_pos")) > gtidSequenceNumber(position);
            replicateFrom(
                    port, hasErrantTransactions || replicaStatus("Master_Port").isEmpty() ? position : "");
        }
    }

    private static long gtidSequenceNumber(String position) {
        return Long.parseLong(position.substring(position.lastIndexOf('-') + 1));
    }

    void setReplicationDelay(Duration delay) {
        execute("STOP SLAVE", "CHANGE MASTER TO MASTER_DELAY=" + delay.toSeconds(), "START SLAVE");
    }

    void restoreSpeed() {
        resumeOrRestart();
        execute("SET GLOBAL read_binlog_speed_limit=0");
    }

    /** Undoes all faults on this replica, and waits until it has caught up with the primary. */
    void repairReplication() {
        restoreSpeed();
        int port = cluster.currentPrimary().port();
        if (!replicatesFrom(port)) {
            replicateFrom(port);
        }
        if (!isReplicating() || !replicaStatus("SQL_Delay").equals(Optional.of("0"))) {
            setReplicationDelay(Duration.ZERO);
        }
        awaitCaughtUp();
    }

    void awaitCaughtUp() {
        awaitGtidPosition(cluster.currentPrimary().queryText("SELECT @@gtid_binlog_pos"));
        Eventually.eventually(
                "replication of " + this,
                Duration.ofSeconds(CATCH_UP_SECONDS),
                () -> isReplicating() && secondsBehindPrimary().isPresent());
    }

    private void awaitGtidPosition(String position) {
        if (queryLong("SELECT MASTER_GTID_WAIT('" + position + "', " + CATCH_UP_SECONDS + ")") != 0) {
            throw new LabException(this + " has not caught up within " + CATCH_UP_SECONDS + " s: "
                    + replicaStatus("Last_IO_Error") + replicaStatus("Last_SQL_Error") + "\n" + logTail());
        }
    }
}
