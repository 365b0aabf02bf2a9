package dev.freno.cli.change;

import dev.freno.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes a session that an administrator has ended from a lost connection, a restart and a failover, by comparing the
 * server before and after the loss.
 *
 * <p>PostgreSQL reports {@code admin_shutdown} for {@code pg_terminate_backend}, but also for a shutdown. MySQL and MariaDB
 * mostly just close the socket, so there the evidence is that the status variable {@code Com_kill} has risen since the
 * session last worked. Switchover tools kill sessions, too, but make the server read-only first.
 *
 * <p>Thread-safe.
 */
final class KilledSessionDetector {
    private static final String ADMIN_SHUTDOWN = "57P01";
    private static final String CONNECTION_EXCEPTION = "08";
    private static final int CONNECTION_KILLED_IN_MARIADB = 1927;

    /** {@code Uptime} has whole seconds, and takes some time to arrive. */
    private static final Duration UPTIME_TOLERANCE = Duration.ofSeconds(3);

    private final boolean isPostgres;
    private final CompletableFuture<Boolean> killed = new CompletableFuture<>();
    private @Nullable ServerState lastState;

    /** The server's state before a session was lost; null if no loss remains to be examined. */
    private @Nullable ServerState stateBeforeLoss;

    /**
     * @param identity differs after a failover, and on PostgreSQL also after a restart
     * @param startedNanos when a MySQL server was started, by {@link System#nanoTime}
     */
    private record ServerState(String identity, boolean isReadOnly, long startedNanos, long kills) {}

    KilledSessionDetector(boolean isPostgres) {
        this.isPostgres = isPostgres;
    }

    /** Registers an action that runs once a session is known to have been killed. The action must not block. */
    void whenKilled(Runnable action) {
        var _ = killed.thenRun(action);
    }

    /** Receives each error of the job's sessions. */
    synchronized void onFailure(SQLException failure) {
        if (stateBeforeLoss == null && mayBeKill(failure)) {
            stateBeforeLoss = lastState;
        }
    }

    private boolean mayBeKill(SQLException failure) {
        for (Throwable cause : failure) {
            if (cause instanceof SQLException error) {
                String state = String.valueOf(error.getSQLState());
                if (isPostgres
                        ? state.equals(ADMIN_SHUTDOWN)
                        : state.startsWith(CONNECTION_EXCEPTION)
                                || error.getErrorCode() == CONNECTION_KILLED_IN_MARIADB) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * Receives each error of a login. If a MySQL server cannot be reached, the outage explains the lost session, and {@code
     * Com_kill} may rise for other sessions until the outage ends. An error with a code, such as "Too many connections", comes
     * from the server, and so is no outage.
     */
    synchronized void onLoginFailure(SQLException failure) {
        if (!isPostgres && stateBeforeLoss != null && failure.getErrorCode() <= 0 && mayBeKill(failure)) {
            stateBeforeLoss = null;
            lastState = null;
        }
    }

    synchronized boolean hasUnexaminedLoss() {
        return stateBeforeLoss != null;
    }

    /**
     * Reads the server's state, and examines the last loss of a session, if there was one.
     *
     * @return whether an administrator has ended a session of this run
     */
    boolean examineServer(Connection connection) throws SQLException {
        return compareWithStateBeforeLoss(readState(connection), false);
    }

    /** Like {@link #examineServer}, on the session that runs the job's chunks. That session has survived all kills so far. */
    void examineOnJobSession(Connection connection) throws SQLException {
        compareWithStateBeforeLoss(readState(connection), true);
    }

    private ServerState readState(Connection connection) throws SQLException {
        return isPostgres ? readPostgres(connection) : readMySql(connection);
    }

    private synchronized boolean compareWithStateBeforeLoss(ServerState now, boolean isJobSession) {
        ServerState before = stateBeforeLoss;
        stateBeforeLoss = null;
        // Another session may see the kill of the job's session before the job does.
        if (isJobSession
                || before != null
                || lastState == null
                || !lastState.identity().equals(now.identity())) {
            lastState = now;
        }
        boolean isKilled = before != null
                && before.identity().equals(now.identity())
                && !now.isReadOnly()
                && now.startedNanos() - before.startedNanos() < UPTIME_TOLERANCE.toNanos()
                && (isPostgres || now.kills() > before.kills());
        if (isKilled) {
            killed.complete(true);
        }
        return killed.isDone();
    }

    private static ServerState readPostgres(Connection connection) throws SQLException {
        Map<String, String> row = Sql.queryRows(
                        connection,
                        "SELECT extract(epoch FROM pg_postmaster_start_time()) AS started,"
                                + " current_setting('transaction_read_only') AS read_only")
                .getFirst();
        return new ServerState(row.getOrDefault("started", ""), "on".equals(row.get("read_only")), 0, 0);
    }

    private static ServerState readMySql(Connection connection) throws SQLException {
        Map<String, Long> status = new HashMap<>();
        for (Map<String, String> row :
                Sql.queryRows(connection, "SHOW GLOBAL STATUS WHERE Variable_name IN ('Com_kill', 'Uptime')")) {
            status.put(row.getOrDefault("variable_name", ""), Long.valueOf(row.getOrDefault("value", "0")));
        }
        long startedNanos = System.nanoTime()
                - Duration.ofSeconds(status.getOrDefault("Uptime", 0L)).toNanos();
        Map<String, String> server = Sql.queryRows(
                        connection,
                        "SELECT CONCAT_WS(':', @@hostname, @@port, @@server_id) AS name,"
                                + " @@global.read_only AS read_only")
                .getFirst();
        return new ServerState(
                server.getOrDefault("name", ""),
                !server.getOrDefault("read_only", "").matches("0|OFF"),
                startedNanos,
                status.getOrDefault("Com_kill", 0L));
    }
}
