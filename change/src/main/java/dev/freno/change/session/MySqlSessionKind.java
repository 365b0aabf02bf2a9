package dev.freno.change.session;

import dev.freno.change.session.TransactionRunner.TransactionBody;
import dev.freno.change.sql.Sql;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** MySQL and MariaDB, directly or behind a proxy. Each run needs an instance of its own. */
public final class MySqlSessionKind extends SessionKind {
    private static final String CONNECTION_EXCEPTION = "08";
    private static final int CONNECTION_KILLED_IN_MARIADB = 1927;

    /** Driver operations that JDBC lacks. The command implements them, because the engine depends on no driver. */
    public interface Driver {
        /** Identifies the connection's session on the server; null behind a proxy that has its own session ids. */
        @Nullable KillTarget identify(Connection connection) throws SQLException;

        /** Closes a connection without sending {@code KILL}, while another thread waits for a statement. */
        void closeSocket(Connection connection) throws IOException, SQLException;
    }

    /**
     * The number by which {@code KILL} finds a session.
     *
     * @param isValidOn tests whether the number still means that session on another connection, as after a failover it does not
     */
    public record KillTarget(long number, TransactionBody<Boolean> isValidOn) {}

    private final Driver driver;
    private @Nullable MetadataLockProbes probes;

    public MySqlSessionKind(Driver driver) {
        this.driver = driver;
    }

    static boolean isMariaDb(Connection connection) throws SQLException {
        return connection.getMetaData().getDatabaseProductName().equals("MariaDB");
    }

    @Override
    DatabaseSession createSession(Connection connection, DatabaseSession.Settings settings) throws SQLException {
        return new MySqlSession(connection, settings, driver);
    }

    @Override
    Duration roundLockTimeout(Duration wanted) {
        return Duration.ofSeconds(Math.max(1, wanted.plusMillis(999).toSeconds()));
    }

    @Override
    boolean mayBeKill(SQLException error) {
        return String.valueOf(error.getSQLState()).startsWith(CONNECTION_EXCEPTION)
                || error.getErrorCode() == CONNECTION_KILLED_IN_MARIADB;
    }

    @Override
    boolean needsCountOfKills() {
        return true;
    }

    @Override
    KilledSessionDetector.ServerState readServerState(Connection connection, LongSupplier clock) throws SQLException {
        Map<String, Long> status = new HashMap<>();
        for (Map<String, String> row :
                Sql.queryRows(connection, "SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_kill', 'Uptime')")) {
            status.put(row.getOrDefault("variable_name", ""), Long.valueOf(row.getOrDefault("value", "0")));
        }
        long startedNanos = clock.getAsLong()
                - Duration.ofSeconds(status.getOrDefault("Uptime", 0L)).toNanos();
        Map<String, String> server = Sql.queryRows(
                        connection,
                        "SELECT CONCAT_WS(':', @@hostname, @@port, @@server_id) AS name, @@global.read_only AS read_only")
                .get(0);
        return new KilledSessionDetector.ServerState(
                server.getOrDefault("name", ""),
                !server.getOrDefault("read_only", "").matches("0|OFF"),
                startedNanos,
                status.getOrDefault("Com_kill", 0L));
    }

    @Override
    public boolean hasRowLevelSecurity() {
        return false;
    }

    @Override
    public boolean namesJobSessions() {
        return false;
    }

    @Override
    public String readCurrentSchema(Connection connection) {
        return "";
    }

    /** Does nothing, because no statement is cancelled through a proxy. */
    @Override
    public void reserveBackend(Connection side) {}

    @Override
    public List<OpenTransaction> findBlockersOfMigrations(Connection side, List<OpenTransaction> transactions)
            throws SQLException {
        if (probes == null || !probes.runOn(side)) {
            probes = new MetadataLockProbes(side);
        }
        return probes.findBlockers(transactions);
    }

    @Override
    public String describeWaitingCommit(Connection side) {
        return "";
    }
}
