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

    private final Backend backend;
    private final Duration limit;
    private long answeredNanos;
    private volatile @Nullable MySqlConnection connection;
    private volatile boolean isClosed;

    /** A sequence of SQL statements that run on one connection, under one timeout. */
    interface Work<T> {
        T run(Connection open) throws SQLException;
    }

    /**
     * Creates the backend connection without opening it yet.
     *
     * @param limit the timeout of each operation, and separately of connecting and of each round trip of the login
     */
    BackendConnection(Backend backend, Duration limit) {
        this.backend = backend;
        this.limit = limit;
    }

    /**
     * Runs SQL statements under the timeout, connecting first if necessary. Blocks. A runtime exception of the
     * statements is rethrown as {@link SQLException}, like a server error.
     */
    <T> T run(Work<T> work) throws SQLException {
        if (isClosed) {
            throw new SQLException("the group is closed");
        }
        MySqlConnection open = ensureConnected();
        // The driver's timeout applies to each round trip; this timeout covers the whole operation.
        CompletableFuture<Void> end = new CompletableFuture<Void>().orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS);
        var _ = end.exceptionally(late -> {
            open.abort();
            return null;
        });
        try {
            T done = work.run(open.driver());
            answeredNanos = backend.nowNanos();
            return done;
        } catch (SQLException | RuntimeException e) {
            abortConnection();
            if (end.isCompletedExceptionally()) {
                throw new SQLException(
                        new SocketTimeoutException(backend + ": no answer within " + limit.toMillis() + " ms"));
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
                        && !open.driver().isValid(1))) {
            abortConnection();
            open = backend.connect(limit);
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
