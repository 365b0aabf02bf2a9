package dev.freno.change.session;

import dev.freno.change.sql.Sql;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A job's session on PostgreSQL. Its statements are cancelled with {@code pg_cancel_backend}, because the cancel request of
 * the protocol can crash PgBouncer.
 */
public final class PostgreSqlSession extends DatabaseSession {
    /**
     * Both keys of the shared advisory lock that a job holds on a direct connection; "fren" in ASCII. The lock proves that
     * the backend serves only the job. A name does not, because a pooler can pass it on.
     */
    public static final int OWN_BACKEND_LOCK = 0x6672656e;

    /** Selects the backend's pid and the start time of its transaction. */
    private static final String IDENTITY = "pg_backend_pid() AS pid, extract(epoch FROM now()) AS began";

    /**
     * Sets {@code client_connection_check_interval}, so that PostgreSQL 14 and later end a statement within a second
     * after freno is killed. Older versions lack the setting, and servers on Windows reject it, so it is only set on Linux.
     */
    private static final String CHECK_CLIENT_CONNECTION =
            "CASE WHEN current_setting('client_connection_check_interval', true) = '0' AND version() LIKE '%linux%'"
                    + " THEN set_config('client_connection_check_interval', '1000', true) END";

    /**
     * Selects the backends for which a session waits in a lock mode behind which the application's reads or writes queue
     * up. A waiting query or {@code ANALYZE} holds up nothing else. Needs no privilege.
     */
    private static final String BLOCKERS_OF_MIGRATIONS =
            "SELECT unnest(pg_blocking_pids(waiter.pid)) FROM pg_locks waiter"
                    + " WHERE locktype = 'relation' AND NOT granted"
                    + " AND mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')";

    /** A server process, which is found by a condition on {@code pg_stat_activity}. */
    private record Backend(String condition, List<Object> values) {
        /** Identifies a backend by its pid and a start time, so that a later user of that pid is not cancelled. */
        static Backend byPid(Map<String, String> identity, String startColumn) {
            return new Backend(
                    "pid = ? AND extract(epoch FROM " + startColumn + ") < ? + 0.001",
                    List.of(
                            Integer.valueOf(Objects.requireNonNull(identity.get("pid"))),
                            new BigDecimal(Objects.requireNonNull(identity.get("began")))));
        }

        /** Identifies whichever backend runs a statement that begins with this comment. */
        static Backend byComment(String comment) {
            return new Backend("state = 'active' AND starts_with(query, ?)", List.of(comment));
        }

        String select(Connection side, String expression) throws SQLException {
            return Sql.queryString(
                    side,
                    "SELECT " + expression + " FROM pg_stat_activity WHERE usename = session_user AND " + condition,
                    values.toArray());
        }
    }

    private final String applicationName;

    /** The comment by which a statement is found behind a pooler in auto-commit mode; empty for a direct connection. */
    private final String marker;

    /** Serves this session outside of the transactions to which a pooler has assigned a backend. */
    private final Backend sessionBackend;

    private volatile Backend backend;

    /** @param directCondition an SQL condition that is false behind a pooler */
    PostgreSqlSession(Connection connection, Settings settings, String applicationName, String directCondition)
            throws SQLException {
        super(connection, settings);
        Map<String, String> identity = Sql.queryRows(
                        connection, "SELECT " + IDENTITY + ", (" + directCondition + ")::int AS direct")
                .get(0);
        boolean isDirect = "1".equals(identity.get("direct"));
        this.applicationName = applicationName;
        this.marker = isDirect ? "" : newPoolerMarker();
        this.sessionBackend = isDirect ? Backend.byPid(identity, "backend_start") : Backend.byComment(marker);
        this.backend = sessionBackend;
        if (isDirect) {
            markOwnBackend(connection);
        }
    }

    private static void markOwnBackend(Connection connection) throws SQLException {
        try {
            Sql.queryString(
                    connection,
                    "SELECT pg_try_advisory_lock_shared(" + OWN_BACKEND_LOCK + ", " + OWN_BACKEND_LOCK + ")");
        } catch (SQLException denied) {
            // Without the lock, the job runs all the same, but "freno jobs stop" does not end its session.
            if (connection.isClosed()) {
                throw denied;
            }
        }
    }

    /**
     * Sets the timeouts for the current transaction only, because a pooler gives the backend to another application
     * afterwards. Behind a pooler, this is also the only place that names the session. Also sets {@code
     * extra_float_digits}, so that a role's setting cannot round floating-point keys, which freno reads as text.
     */
    @Override
    void sendTimeouts(Timeouts.OfTransaction timeouts) throws SQLException {
        Duration lockTimeout = timeouts.lock();
        List<Map<String, String>> identity = Sql.queryRows(
                this,
                "SELECT set_config('lock_timeout', ?, true), set_config('statement_timeout', ?, true),"
                        + " set_config('idle_in_transaction_session_timeout', ?, true),"
                        + " set_config('application_name', ?, true),"
                        + " set_config('extra_float_digits', '3', true), " + CHECK_CLIENT_CONNECTION + ", " + IDENTITY,
                Long.toString(lockTimeout == null ? 0 : lockTimeout.toMillis()),
                Long.toString(timeouts.statement().toMillis()),
                Long.toString(Timeouts.IDLE_TRANSACTION_TIMEOUT.toMillis()),
                applicationName);
        if (isBehindPooler() && !getAutoCommit()) {
            backend = Backend.byPid(identity.get(0), "xact_start");
        }
    }

    @Override
    void onTransactionEnded() {
        backend = sessionBackend;
    }

    @Override
    protected String markStatement(String sql) {
        return (backend.equals(sessionBackend) ? marker : "") + super.markStatement(sql);
    }

    @Override
    @Nullable Duration unenforcedTimeout() {
        return null;
    }

    @Override
    void sendCancellation(Connection side) throws SQLException {
        backend.select(side, "pg_cancel_backend(pid)");
    }

    @Override
    void closeSocket() throws SQLException {
        abort(Runnable::run);
    }

    boolean blocksMigration(Connection side) throws SQLException {
        return backend.select(side, "(pid IN (" + BLOCKERS_OF_MIGRATIONS + "))::int")
                .equals("1");
    }

    /** PostgreSQL reports exactly which backends block a migration. */
    @Override
    public boolean waitsForMigration(Connection side) {
        return false;
    }

    @Override
    public boolean isBehindPooler() {
        return !marker.isEmpty();
    }

    @Override
    public boolean canBeCancelled() {
        return true;
    }

    /** Auto-commit saves the rollback, and the driver switches to it without a round trip. */
    @Override
    public void prepareSingleQuery() throws SQLException {
        setAutoCommit(true);
    }

    // Other jobs and "freno jobs" recognize the session by its application_name, so the next three methods have no
    // work.

    @Override
    public void showWaiting() {}

    @Override
    public int countOtherWorkers() {
        return 0;
    }

    @Override
    public void appearInProcessList() {}
}
