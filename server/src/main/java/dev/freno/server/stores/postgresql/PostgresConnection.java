package dev.freno.server.stores.postgresql;

import dev.freno.server.net.QueryResult;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.net.TimeLimitedDatabaseSocket;
import java.net.InetAddress;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/**
 * A PostgreSQL connection that caches the driver's parsed form of the few queries that freno repeats. It creates no
 * server-side prepared statements.
 */
final class PostgresConnection extends SqlConnection {
    private static final int ATTEMPTS = 10;
    private static final long PAUSE_NANOS = Duration.ofMillis(10).toNanos();

    /** The SQL state of a query that a standby cancelled because of a recovery conflict. */
    private static final String RECOVERY_CONFLICT = "40001";

    /**
     * For how long a query is retried after recovery conflicts. The limit keeps one query from delaying the other
     * probes.
     */
    private static final long CONFLICT_RETRY_NANOS = Duration.ofMillis(200).toNanos();

    private final Map<String, PreparedStatement> statements = new HashMap<>();
    private final long pid;

    PostgresConnection(Connection driver, TimeLimitedDatabaseSocket socket, InetAddress address) throws SQLException {
        super(driver, socket, address);
        this.pid = Long.parseLong(String.valueOf(
                executeWithoutBackoff("select pg_backend_pid()", 1).rows().getFirst()[0]));
    }

    /**
     * Runs a query, and retries it after a recovery conflict. A standby cancels queries that see rows which replay is
     * about to remove; that is no fault of the standby, and a retry usually succeeds.
     */
    @Override
    protected QueryResult executeWithoutBackoff(String sql, int maxRows) throws SQLException {
        long beganNanos = nowNanos();
        for (int i = 1; i < ATTEMPTS; i++) {
            try {
                return queryOnce(sql, maxRows);
            } catch (SQLException error) {
                boolean isRecoveryConflict = RECOVERY_CONFLICT.equals(error.getSQLState()) && !isClosed();
                if (!isRecoveryConflict || nowNanos() - beganNanos > CONFLICT_RETRY_NANOS) {
                    throw error;
                }
            }
        }
        return queryOnce(sql, maxRows);
    }

    private QueryResult queryOnce(String sql, int maxRows) throws SQLException {
        if (sql.indexOf('?') >= 0) {
            // Send the query as a plain statement. A question mark in it is a PostgreSQL operator, which a
            // PreparedStatement would mistake for a parameter.
            return super.executeWithoutBackoff(sql, maxRows);
        }
        PreparedStatement statement = statements.get(sql);
        if (statement == null) {
            statement = jdbcConnection().prepareStatement(sql);
            statements.put(sql, statement);
        }
        try (ResultSet answer = statement.executeQuery()) {
            return readResultSet(answer, maxRows);
        }
    }

    /**
     * Terminates the backend of an earlier connection. Only freno's own sessions are matched, because the address may
     * lead to another server by now.
     */
    @Override
    public boolean killSessionOfOldConnection(SqlConnection earlier) throws SQLException {
        long earlierPid = earlier instanceof PostgresConnection other ? other.pid : 0;
        String terminate = "select pg_terminate_backend(pid) from pg_stat_activity"
                + " where usename = session_user and application_name = 'freno' and pid = " + earlierPid;
        for (int i = 0; i < ATTEMPTS; i++) {
            if (super.executeWithoutBackoff(terminate, 1).rowCount() == 0) {
                return true;
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
        return false;
    }
}
