package dev.freno.cli.change;

import dev.freno.change.sql.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.sql.Sql;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;

/**
 * A connection of a job whose running statement can be cancelled from another connection, with {@code pg_cancel_backend}
 * or {@code KILL QUERY}. The cancel request of PostgreSQL's protocol is not used, because it can crash PgBouncer.
 *
 * <p>The job uses the connection through a proxy, so that a cancellation never overlaps with the end of a transaction:
 *
 * <ul>
 *   <li>A commit is never cancelled, because its outcome would be unknown.
 *   <li>A transaction is never committed after a cancellation. A killed {@code SLEEP()} of MySQL, for example, returns
 *       a value instead of an error.
 *   <li>Behind a pooler, the backend is never cancelled after the transaction, when it serves another application.
 * </ul>
 *
 * <p>Thread-safe.
 */
final class CancellableSession implements InvocationHandler {
    /** Selects the backend's pid and the transaction's start time, which identify a session to cancel on PostgreSQL. */
    static final String POSTGRES_IDENTITY = "pg_backend_pid() AS pid, extract(epoch FROM now()) AS began";

    /**
     * Identifies a MySQL server before {@code KILL QUERY}. After a failover, the same host name leads to another
     * server, on which the connection id belongs to another session.
     */
    private static final String MYSQL_SERVER = "CONCAT_WS(':', @@hostname, @@port, @@server_id)";

    private static final String TRANSACTION_ROLLBACK = "40000";

    /** A session on the database server, whose running statement can be cancelled through a second connection. */
    private interface ServerSession {
        void cancel(Connection other) throws SQLException;
    }

    private final Connection connection;

    /**
     * The server process that serves this connection for its whole life. Null behind a PostgreSQL pooler, which assigns
     * a process to each transaction.
     */
    private final @Nullable ServerSession sessionBackend;

    private @Nullable ServerSession backend;
    private @Nullable TransactionPurpose purpose;
    private boolean isEndingTransaction;
    private boolean isCancelled;
    private volatile boolean isClosed;

    private CancellableSession(Connection connection, @Nullable ServerSession sessionBackend) {
        this.connection = connection;
        this.sessionBackend = sessionBackend;
        this.backend = sessionBackend;
    }

    /** Wraps a new connection, which must be in autocommit mode. Closes the connection if the wrapping fails. */
    static CancellableSession of(Connection connection, boolean isPostgres) throws SQLException {
        try {
            return new CancellableSession(
                    connection,
                    isPostgres ? postgresSessionUnlessPooled(connection) : identifyMySqlSession(connection));
        } catch (SQLException failure) {
            connection.close();
            throw failure;
        }
    }

    /** Returns the cancellable session of a connection that {@link #proxyConnection} created; null for any other connection. */
    static @Nullable CancellableSession fromProxiedConnection(Connection connection) {
        return Proxy.isProxyClass(connection.getClass())
                        && Proxy.getInvocationHandler(connection) instanceof CancellableSession session
                ? session
                : null;
    }

    private static ServerSession identifyMySqlSession(Connection connection) throws SQLException {
        Map<String, String> row = Sql.queryRows(
                        connection, "SELECT CONNECTION_ID() AS id, " + MYSQL_SERVER + " AS server")
                .getFirst();
        long id = Long.parseLong(Objects.requireNonNull(row.get("id")));
        return other -> {
            if (Sql.queryString(other, "SELECT " + MYSQL_SERVER).equals(row.get("server"))) {
                Sql.execute(other, "KILL QUERY " + id);
            }
        };
    }

    /**
     * Returns the PostgreSQL backend of a direct connection, or null behind a pooler. A pooler such as PgBouncer is
     * detected by the process id that it sends at login, which differs from {@code pg_backend_pid()}.
     */
    private static @Nullable ServerSession postgresSessionUnlessPooled(Connection connection) throws SQLException {
        Map<String, String> identity =
                Sql.queryRows(connection, "SELECT " + POSTGRES_IDENTITY).getFirst();
        String pidAtLogin =
                Integer.toString(connection.unwrap(PGConnection.class).getBackendPID());
        return pidAtLogin.equals(identity.get("pid")) ? identifyPostgresSession(identity, "backend_start") : null;
    }

    /**
     * Identifies a backend for {@code pg_cancel_backend} by its pid and start time, so that a later user of that pid is
     * not cancelled.
     */
    private static ServerSession identifyPostgresSession(Map<String, String> identity, String startColumn) {
        return other -> Sql.queryString(
                other,
                "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE pid = ? AND usename = session_user"
                        + " AND extract(epoch FROM " + startColumn + ") < ? + 0.001",
                Integer.valueOf(Objects.requireNonNull(identity.get("pid"))),
                new BigDecimal(Objects.requireNonNull(identity.get("began"))));
    }

    /** Returns the connection that the job must use: a proxy that keeps commits and cancellations from overlapping. */
    Connection proxyConnection() {
        return (Connection)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Connection.class}, this);
    }

    /**
     * Records that a transaction has begun, and which backend serves the transaction behind a PostgreSQL pooler.
     *
     * @param postgresIdentity a row with {@link #POSTGRES_IDENTITY} from this transaction; empty on MySQL
     */
    synchronized void onTransactionBegun(TransactionPurpose transactionPurpose, Map<String, String> postgresIdentity) {
        purpose = transactionPurpose;
        if (sessionBackend == null) {
            backend = identifyPostgresSession(postgresIdentity, "xact_start");
        }
    }

    /** Returns whether the open transaction changes, searches or counts rows; null between transactions. */
    synchronized @Nullable TransactionPurpose transactionPurpose() {
        return purpose;
    }

    boolean isClosed() {
        return isClosed;
    }

    /**
     * Cancels the running statement through the connection {@code other}, and makes all later commits of this session
     * fail. Does nothing during a commit or rollback.
     */
    synchronized void cancel(Connection other) throws SQLException {
        if (!isEndingTransaction && !isClosed && backend != null) {
            isCancelled = true;
            backend.cancel(other);
        }
    }

    /**
     * Aborts the connection, as a last resort if its statement could not be cancelled.
     *
     * @return false if the connection is closed already, or if a commit or rollback is under way, which is left alone
     */
    synchronized boolean abortConnection() {
        if (isEndingTransaction || isClosed) {
            return false;
        }
        isCancelled = true;
        isClosed = true;
        // Abort on another thread: MariaDB's driver first opens a second connection, which can hang.
        Thread.ofVirtual().start(() -> {
            try {
                connection.abort(Runnable::run);
            } catch (SQLException alreadyClosed) {
                // The connection is closed already, so there is nothing left to abort.
            }
        });
        return true;
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, @Nullable Object @Nullable [] arguments)
            throws Throwable {
        return switch (method.getName()) {
            case "equals" ->
                arguments != null && arguments[0] instanceof Connection other && equals(fromProxiedConnection(other));
            case "commit", "close" -> endTransaction(method, arguments);
            case "rollback" ->
                arguments == null ? endTransaction(method, arguments) : invokeOnConnection(method, arguments);
            case "setAutoCommit" ->
                arguments != null && Objects.equals(arguments[0], true)
                        ? endTransaction(method, arguments)
                        : invokeOnConnection(method, arguments);
            default -> invokeOnConnection(method, arguments);
        };
    }

    private @Nullable Object endTransaction(Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
        synchronized (this) {
            if (isCancelled && method.getName().equals("commit")) {
                throw new SQLTransactionRollbackException("the job was stopped", TRANSACTION_ROLLBACK);
            }
            isEndingTransaction = true;
            isClosed |= method.getName().equals("close");
        }
        try {
            return invokeOnConnection(method, arguments);
        } finally {
            synchronized (this) {
                isEndingTransaction = false;
                purpose = null;
                backend = sessionBackend;
            }
        }
    }

    private @Nullable Object invokeOnConnection(Method method, @Nullable Object @Nullable [] arguments)
            throws Throwable {
        try {
            return method.invoke(connection, arguments);
        } catch (InvocationTargetException failure) {
            throw Objects.requireNonNull(failure.getCause());
        }
    }
}
