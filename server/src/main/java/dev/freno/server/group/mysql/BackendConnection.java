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
    private final Duration timeout;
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
     * @param timeout the timeout of each operation, and separately of connecting and of each round trip of the login
     */
    BackendConnection(BackendConnector backend, Duration timeout) {
        this.backend = backend;
        this.timeout = timeout;
    }

    /**
     * Runs SQL statements under the timeout, connecting first if necessary. Blocks. A runtime exception of the
     * statements is rethrown as {@link SQLException}, like a server error.
     */
    <T> T run(SqlOperation<T> work) throws SQLException {
        if (isClosed) {
            throw new SQLException("the group is closed");
        }
        MySqlConnection open = ensureConnected();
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

    /** Returns a working connection, and reconnects if the server has closed the previous connection or has failed. */
    private MySqlConnection ensureConnected() throws SQLException {
        MySqlConnection open = connection;
        if (open == null
                || (backend.nowNanos() - answeredNanos > SKIP_VALIDATION_NANOS
                        && !open.jdbcConnection().isValid(1))) {
            abortConnection();
            open = backend.connect(timeout);
            connection = open;
            if (isClosed) {
                abortConnection();
            }
        }
        return open;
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
