package dev.freno.demo;

import dev.freno.cli.login.DatabaseUrl;
import dev.freno.cli.terminal.Terminal;
import dev.freno.client.change.plan.Task;
import dev.freno.lab.Eventually;
import dev.freno.lab.LabConfig;
import dev.freno.lab.LabException;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PostgresReader;
import dev.freno.lab.PostgresServer;
import dev.freno.lab.PostgresWatch;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A job that deletes old rows, while a standby is slow and then the reader of changes is away. */
final class PostgresScene extends Scene {
    private static final String SLOT = "changes";
    private static final double MEGABYTE = 1 << 20;

    /** For how long a slot has room, at the speed of the job: so it goes the same way on any machine. */
    private static final int ROOM_SECONDS = 4;

    private final PostgresCluster servers;
    private final PostgresWatch watch;
    private PostgresWatch.State state;
    private int runs;
    private @Nullable PostgresReader reader;

    /** What the database told the reader when that came back; empty if it could go on. */
    private String error = "";

    private PostgresScene(PostgresCluster servers) throws SQLException {
        super(servers, "PostgreSQL", "standby", 340_000, 1_000, 0.04);
        this.servers = servers;
        servers.primary()
                .execute(
                        "CREATE TABLE events (id int PRIMARY KEY, payload text)",
                        "INSERT INTO events SELECT n, repeat('x', 100) FROM generate_series(1, " + 5 * rows / 2
                                + ") n");
        servers.standby(SLOW).follow(link.port());
        servers.checkpoint();
        Thread.ofPlatform().daemon().name("checkpoints").start(this::checkpoint);
        watch = new PostgresWatch(servers);
        state = watch.now();
    }

    static PostgresScene open(Terminal terminal) throws SQLException {
        terminal.say("A job deletes 340,000 rows from PostgreSQL. Meanwhile a standby is slow, and");
        terminal.say("then the reader of changes, which feeds Kafka or a search index, is away.");
        terminal.say("PostgreSQL keeps its log for that reader, but only up to a limit.");
        terminal.say("Starting a primary with two standbys, and freno, on this machine …");
        // A small log, so that it can become too long within seconds.
        return new PostgresScene(PostgresCluster.start(LabConfig.of(2)
                .with("wal_segment_size", "1")
                .with("max_wal_size", "1GB")
                .with("wal_keep_size", "1GB")
                .with("autovacuum", "off")));
    }

    /**
     * Large databases write more in a minute than this one, and have checkpoints every few minutes. Ends with the
     * server.
     */
    private void checkpoint() {
        try (Connection connection = servers.primary().connect();
                Statement statement = connection.createStatement()) {
            while (true) {
                statement.execute("CHECKPOINT");
                Thread.sleep(500);
            }
        } catch (SQLException | InterruptedException e) {
            // the demo is over
        }
    }

    @Override
    List<PostgresServer> watched() {
        return servers.servers();
    }

    @Override
    List<String> rule() {
        return List.of(
                "freno knows the addresses of the servers, and an account. It lets jobs write",
                "while no standby is more than " + Demo.THRESHOLD + " s behind, and less than half of that limit",
                "is used.");
    }

    @Override
    void begin() throws SQLException {
        runs++;
        error = "";
        PostgresReader.slot(servers.primary(), SLOT);
        read();
        state = watch.now();
        super.begin();
    }

    @Override
    List<Trouble> troubles() {
        return List.of(slowLink(6), new Trouble("the reader is away", 7, 14, this::leave, this::read));
    }

    @Override
    void measured(double perSecond) {
        String room = Math.max(8, (int) (perSecond * ROOM_SECONDS / MEGABYTE)) + "MB";
        servers.primary().set("max_slot_wal_keep_size", room);
        servers.primary().set("wal_keep_size", room); // standby 2 needs some of the log, too
    }

    @Override
    long written() {
        return state.written();
    }

    private void read() {
        try {
            reader = PostgresReader.start(servers.primary(), servers.rootUser(), SLOT);
        } catch (LabException e) {
            error = String.valueOf(
                    e.getCause() == null ? e.getMessage() : e.getCause().getMessage());
        }
    }

    private void leave() {
        if (reader != null) {
            reader.close();
            reader = null;
        }
    }

    @Override
    String work(int done) {
        int first = (runs - 1) * rows + done;
        return "DELETE FROM events WHERE id > " + first + " AND id <= " + (first + chunk);
    }

    @Override
    DatabaseUrl database() {
        return database("postgres");
    }

    @Override
    Task.Delete purge() {
        return new Task.Delete("events", "id % 2 = 0", null);
    }

    @Override
    String row() {
        return "INSERT INTO events SELECT coalesce(max(id), 0) + 1, 'a row now and then' FROM events";
    }

    @Override
    List<Double> lags() throws SQLException {
        state = watch.now();
        return state.lags().stream().map(lag -> lag.toNanos() / 1e9).toList();
    }

    @Override
    List<Fact> facts() {
        String limit = state.room() == 0 ? "" : " of " + Math.round((state.kept() + state.room()) / MEGABYTE);
        String kept = Math.round(state.kept() / MEGABYTE) + limit + " MB";
        return List.of(
                new Fact("unread", !state.lost(), state.lost() ? "LOST" : kept + (reader == null ? ", away" : "")));
    }

    @Override
    List<String> end() {
        leave();
        // The server notices a moment later that the reader has gone.
        Eventually.eventually(
                Eventually.LIMIT, () -> servers.primary().execute("SELECT pg_drop_replication_slot('" + SLOT + "')"));
        if (error.isEmpty()) {
            return List.of("missed nothing", "The reader of changes came back, and went on where it had been.");
        }
        List<String> told =
                new ArrayList<>(List.of("lost changes", "The reader of changes came back, and PostgreSQL told it:"));
        error.lines().forEach(line -> told.add("  " + line.strip()));
        return told;
    }
}
