package dev.freno.server.group.mysql;

import dev.freno.server.net.MySqlConnection;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One lazily opened connection to the MySQL backend. Confined to one thread, except for {@link #close}.
 *
 * <p>After a failure or timeout the connection is aborted, which rolls back any open transaction. The next operation
 * reconnects.
 */
final class BackendConnection {
    /**
     * A connection to the MySQL backend that was used within this time is not validated again, which saves a ping
     * between consecutive commands.
     */
    private static final long SKIP_VALIDATION_NANOS = Duration.ofMillis(400).toNanos();

    private final BackendConnector backend;
    private final Duration responseTimeout;
    private final Duration operationTimeout;
    private long answeredNanos;
    private volatile @Nullable MySqlConnection connection;
    private volatile boolean isClosed;

    /** A sequence of SQL statements that run on one connection, under one timeout. */
    interface SqlOperation<T> {
        T run(Connection connection) throws SQLException;
    }

    /**
     * Creates the backend connection without opening it yet.
     *
     * @param responseTimeout the timeout of connecting, and of each round trip
     * @param operationTimeout the timeout of all statements of one operation together
     */
    BackendConnection(BackendConnector backend, Duration responseTimeout, Duration operationTimeout) {
        this.backend = backend;
        this.responseTimeout = responseTimeout;
        this.operationTimeout = operationTimeout;
    }

    /** Creates a backend connection whose operations may take no longer than a single response. */
    BackendConnection(BackendConnector backend, Duration timeout) {
        this(backend, timeout, timeout);
    }

    /**
     * Runs SQL statements under the timeout, connecting first if necessary. Blocks. A runtime exception of the
     * statements is rethrown as {@link SQLException}, like a server error.
     */
    <T> T run(SqlOperation<T> work) throws SQLException {
        return run(operationTimeout, work);
    }

    /** Like {@link #run(SqlOperation)}, but with another timeout for this operation. */
    <T> T run(Duration timeout, SqlOperation<T> work) throws SQLException {
        return runOn(ensureConnected(timeout), timeout, work);
    }

    private <T> T runOn(MySqlConnection open, Duration timeout, SqlOperation<T> work) throws SQLException {
        // The driver's timeout applies to each round trip; this timeout covers the whole operation.
        CompletableFuture<Void> end =
                new CompletableFuture<Void>().orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
        var _ = end.exceptionally(late -> {
            open.abort();
            return null;
        });
        try {
            T done = work.run(open.jdbcConnection());
            answeredNanos = backend.nowNanos();
            return done;
        } catch (SQLException | RuntimeException e) {
            abortConnection();
            if (end.isCompletedExceptionally()) {
                throw new SQLException(
                        new SocketTimeoutException(backend + ": no answer within " + timeout.toMillis() + " ms"));
            }
            throw e instanceof SQLException failure ? failure : new SQLException(e.toString(), e);
        } finally {
            end.complete(null);
        }
    }

    /**
     * Returns a working connection, and reconnects if the server has closed the previous connection or has failed.
     *
     * @param pingTimeout how long to wait for a sign of life on the existing connection
     */
    MySqlConnection ensureConnected(Duration pingTimeout) throws SQLException {
        if (isClosed) {
            throw new SQLException("the group is closed");
        }
        MySqlConnection open = connection;
        if (open == null
                || (backend.nowNanos() - answeredNanos > SKIP_VALIDATION_NANOS && !answersPing(open, pingTimeout))) {
            abortConnection();
            open = backend.connect(responseTimeout);
            answeredNanos = backend.nowNanos();
            connection = open;
            if (isClosed) {
                abortConnection();
            }
        }
        return open;
    }

    private boolean answersPing(MySqlConnection open, Duration timeout) {
        try {
            return runOn(open, timeout, jdbc -> jdbc.isValid(1));
        } catch (SQLException late) {
            return false;
        }
    }

    private void abortConnection() {
        MySqlConnection open = connection;
        connection = null;
        if (open != null) {
            open.abort();
        }
    }

    /** Aborts the running operation and rejects all later operations. May be called from any thread. */
    void close() {
        isClosed = true;
        abortConnection();
    }
}
