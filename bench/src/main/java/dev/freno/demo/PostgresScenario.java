package dev.freno.demo;

import dev.freno.change.task.ChangeTask;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.terminal.Terminal;
import dev.freno.lab.Eventually;
import dev.freno.lab.LabException;
import dev.freno.lab.LogicalSlotConsumer;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PostgresReplicationMonitor;
import dev.freno.lab.PostgresServer;
import dev.freno.lab.TestClusterConfig;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The demo on PostgreSQL: a bulk job deletes old rows, while first a standby is slow and then the consumer of a logical
 * replication slot is disconnected.
 */
final class PostgresScenario extends DemoScenario {
    private static final String SLOT = "changes";
    private static final double MEGABYTE = 1 << 20;

    /**
     * The replication slot may retain this many seconds of the job's WAL. Deriving the limit from the job's measured
     * speed makes the demo behave alike on fast and slow machines.
     */
    private static final int ROOM_SECONDS = 4;

    private final PostgresCluster servers;
    private final PostgresReplicationMonitor watch;
    private PostgresReplicationMonitor.ReplicationState state;
    private int runs;
    private @Nullable LogicalSlotConsumer reader;

    /** PostgreSQL's error message when the slot's consumer reconnected; empty if the consumer could resume. */
    private String error = "";

    private PostgresScenario(PostgresCluster servers) throws SQLException {
        super(servers, "PostgreSQL", "standby", 340_000, 1_000, 0.04);
        this.servers = servers;
        servers.primary()
                .execute(
                        "CREATE TABLE events (id int PRIMARY KEY, payload text)",
                        "INSERT INTO events SELECT n, repeat('x', 100) FROM generate_series(1, " + 5 * rows / 2
                                + ") n");
        servers.standby(SLOW).replicateFrom(link.port());
        servers.checkpoint();
        Thread.ofPlatform().daemon().name("checkpoints").start(this::runCheckpointsForever);
        watch = new PostgresReplicationMonitor(servers);
        state = watch.measure();
    }

    static PostgresScenario open(Terminal terminal) throws SQLException {
        terminal.printLine("A job deletes 340,000 rows from PostgreSQL. Meanwhile a standby is slow, and");
        terminal.printLine("then the consumer of a logical replication slot, such as Debezium, disconnects.");
        terminal.printLine("PostgreSQL retains WAL for the slot, but only up to max_slot_wal_keep_size.");
        terminal.printLine("Starting a primary with two standbys, and freno, on this machine …");
        // Small WAL segments let the replication slot exceed max_slot_wal_keep_size within seconds.
        return new PostgresScenario(PostgresCluster.start(TestClusterConfig.ofReplicas(2)
                .withSetting("wal_segment_size", "1")
                .withSetting("max_wal_size", "1GB")
                .withSetting("wal_keep_size", "1GB")
                .withSetting("autovacuum", "off")));
    }

    /**
     * Executes CHECKPOINT twice a second until the server stops. The small demo database thereby imitates, within
     * seconds, a large database that has a checkpoint every few minutes.
     */
    private void runCheckpointsForever() {
        try (Connection connection = servers.primary().connect();
                Statement statement = connection.createStatement()) {
            while (true) {
                statement.execute("CHECKPOINT");
                Thread.sleep(500);
            }
        } catch (SQLException | InterruptedException e) {
            // The demo has ended and stopped the server.
        }
    }

    @Override
    List<PostgresServer> monitoredServers() {
        return servers.servers();
    }

    @Override
    List<String> describeThresholds() {
        return List.of(
                "freno is configured with the servers and an account. It lets jobs write",
                "while no standby is more than " + Demo.THRESHOLD + " s behind, and less than half of the WAL limit",
                "is used.");
    }

    @Override
    void beginRun() throws SQLException {
        runs++;
        error = "";
        LogicalSlotConsumer.createSlot(servers.primary(), SLOT);
        connectSlotConsumer();
        state = watch.measure();
        super.beginRun();
    }

    @Override
    List<ScheduledFault> scheduledFaults() {
        return List.of(
                slowLinkFault(6),
                new ScheduledFault("consumer offline", 7, 14, this::disconnectSlotConsumer, this::connectSlotConsumer));
    }

    @Override
    void onWriteRateMeasured(double perSecond) {
        String room = Math.max(8, (int) (perSecond * ROOM_SECONDS / MEGABYTE)) + "MB";
        servers.primary().alterSystemSetting("max_slot_wal_keep_size", room);
        // Standby 2 is slow, so the primary must retain WAL for that standby too.
        servers.primary().alterSystemSetting("wal_keep_size", room);
    }

    @Override
    long logBytesWritten() {
        return state.writtenWalBytes();
    }

    private void connectSlotConsumer() {
        try {
            reader = LogicalSlotConsumer.start(servers.primary(), servers.rootUser(), SLOT);
        } catch (LabException e) {
            error = String.valueOf(
                    e.getCause() == null ? e.getMessage() : e.getCause().getMessage());
        }
    }

    private void disconnectSlotConsumer() {
        if (reader != null) {
            reader.close();
            reader = null;
        }
    }

    @Override
    String chunkSql(int done) {
        int first = (runs - 1) * rows + done;
        return "DELETE FROM events WHERE id > " + first + " AND id <= " + (first + chunk);
    }

    @Override
    DatabaseUrl databaseUrl() {
        return databaseUrl("postgres");
    }

    @Override
    ChangeTask.Delete purgeTask() {
        return new ChangeTask.Delete("events", "id % 2 = 0", null);
    }

    @Override
    String insertRowStatement() {
        return "INSERT INTO events SELECT coalesce(max(id), 0) + 1, 'a row now and then' FROM events";
    }

    @Override
    List<Double> measureLags() throws SQLException {
        state = watch.measure();
        return state.lags().stream().map(lag -> lag.toNanos() / 1e9).toList();
    }

    @Override
    List<StatusLine> statusLines() {
        String limit = state.safeWalSize() == 0
                ? ""
                : " of " + Math.round((state.retainedWalBytes() + state.safeWalSize()) / MEGABYTE);
        String kept = Math.round(state.retainedWalBytes() / MEGABYTE) + limit + " MB";
        return List.of(new StatusLine(
                "unread",
                !state.isSlotLost(),
                state.isSlotLost() ? "LOST" : kept + (reader == null ? ", offline" : "")));
    }

    @Override
    List<String> endRun() {
        disconnectSlotConsumer();
        // Retry, because the slot stays active for a moment after its consumer has disconnected.
        Eventually.eventually(
                Eventually.DEFAULT_TIMEOUT,
                () -> servers.primary().execute("SELECT pg_drop_replication_slot('" + SLOT + "')"));
        if (error.isEmpty()) {
            return List.of("missed nothing", "The slot's consumer reconnected, and resumed where it had stopped.");
        }
        List<String> lines = new ArrayList<>(
                List.of("lost changes", "The slot's consumer reconnected, and got this error from PostgreSQL:"));
        error.lines().forEach(line -> lines.add("  " + line.strip()));
        return lines;
    }
}
