package dev.freno.cli.change;

import dev.freno.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Holds at most one idle connection, so that the login, the planning and the first job of a command share one session.
 * Thread-safe.
 */
final class SpareConnection implements AutoCloseable {
    private static final int VALIDATION_TIMEOUT_MILLIS = 5_000;

    private final AtomicReference<@Nullable Connection> idle = new AtomicReference<>();

    /** Keeps a connection for {@link #take}. One that is broken, or is within a transaction, is closed instead. */
    void keep(Connection connection) {
        try {
            if (connection.getAutoCommit()) {
                // This also shows a CancellableSession that no statement is running.
                connection.setAutoCommit(true);
                closeQuietly(idle.getAndSet(connection));
                return;
            }
        } catch (SQLException broken) {
            // The next user opens a new connection.
        }
        closeQuietly(connection);
    }

    /** Returns the idle connection; null if there is none, or if the server has closed it while the job waited. */
    @Nullable Connection take() {
        Connection connection = idle.getAndSet(null);
        if (connection == null || isAlive(connection)) {
            return connection;
        }
        closeQuietly(connection);
        return null;
    }

    /** Runs a query, because {@link Connection#isValid} would hide the error from the {@link KilledSessionDetector}. */
    private static boolean isAlive(Connection connection) {
        try {
            int timeoutMillis = connection.getNetworkTimeout();
            connection.setNetworkTimeout(Runnable::run, VALIDATION_TIMEOUT_MILLIS);
            Sql.execute(connection, "SELECT 1");
            connection.setNetworkTimeout(Runnable::run, timeoutMillis);
            return true;
        } catch (SQLException lost) {
            return false;
        }
    }

    private static void closeQuietly(@Nullable Connection connection) {
        try {
            if (connection != null) {
                connection.close();
            }
        } catch (SQLException broken) {
            // The server ends the session of a broken connection by itself.
        }
    }

    @Override
    public void close() {
        closeQuietly(idle.getAndSet(null));
    }
}
