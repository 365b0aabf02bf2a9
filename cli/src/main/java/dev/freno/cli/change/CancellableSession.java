package dev.freno.cli.change;

import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.sql.Sql;
import dev.freno.cli.change.pace.WorkSignal;
import dev.freno.server.net.MySqlSessionId;
import dev.freno.server.net.PostgresSessions;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.sql.Statement;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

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
    private static final String TRANSACTION_ROLLBACK = "40000";

    /**
     * A transaction that has begun to hold locks, or a running statement in auto-commit mode.
     *
     * @param purpose null if the transaction has no timeouts of its own, as during the checks of a script
     * @param database the session's default database
     */
    record OpenTransaction(
            CancellableSession session,
            ServerSession backend,
            @Nullable TransactionPurpose purpose,
            long beganNanos,
            String database,
            List<String> statements) {
        boolean isOlderThan(Duration age) {
            return System.nanoTime() - beganNanos > age.toNanos();
        }
    }

    private final Connection connection;

    /** The server process that serves this connection outside of the transactions that a pooler has assigned. */
    private final ServerSession sessionBackend;

    /**
     * The comment by which a statement is found behind a PostgreSQL pooler while its backend is unknown, as in
     * auto-commit mode. Behind a MySQL proxy, it shows that the session is not the job's own. Empty for a direct connection.
     */
    private final String marker;

    /** Null on PostgreSQL, where jobs have names, and behind a proxy, where a lock would stay on a pooled connection. */
    private final @Nullable WorkSignal workSignal;

    private String jobComment = "";
    private ServerSession backend;
    private volatile String database = "";
    private @Nullable TransactionPurpose purpose;

    /** The statements of the open transaction, and when the first of them began. */
    private final Set<String> statements = new LinkedHashSet<>();

    private long beganNanos;

    /** Whether auto-commit is off. */
    private boolean isInTransaction;

    private boolean isEndingTransaction;
    private boolean isCancelled;
    private volatile boolean isGivingWay;
    private volatile boolean mayRepeat;
    private volatile boolean isClosed;
    private volatile Consumer<SQLException> failureListener = _ -> {};

    private CancellableSession(Connection connection, ServerSession sessionBackend, String marker) {
        this.connection = connection;
        this.sessionBackend = sessionBackend;
        this.marker = marker;
        this.workSignal = sessionBackend instanceof ServerSession.MySql ? new WorkSignal(connection) : null;
        this.backend = sessionBackend;
    }

    /** Wraps a new connection, which must be in autocommit mode. Closes the connection if the wrapping fails. */
    static CancellableSession of(Connection connection, boolean isPostgres) throws SQLException {
        try {
            if (isPostgres) {
                return ofPostgres(connection);
            }
            MySqlSessionId id = MySqlSessionId.of(connection, System::nanoTime);
            CancellableSession session = id == null
                    ? new CancellableSession(connection, new ServerSession.BehindMySqlProxy(), newMarker())
                    : new CancellableSession(connection, new ServerSession.MySql(id), "");
            session.readDefaultDatabase();
            return session;
        } catch (SQLException failure) {
            connection.close();
            throw failure;
        }
    }

    private static String newMarker() {
        return "/* freno " + Long.toHexString(ThreadLocalRandom.current().nextLong()) + " */ ";
    }

    private static CancellableSession ofPostgres(Connection connection) throws SQLException {
        Map<String, String> identity = Sql.queryRows(
                        connection,
                        "SELECT " + ServerSession.PostgreSql.IDENTITY + ", ("
                                + PostgresSessions.directConnectionCondition(connection) + ")::int AS direct")
                .getFirst();
        if ("1".equals(identity.get("direct"))) {
            markOwnBackend(connection);
            return new CancellableSession(connection, ServerSession.PostgreSql.byPid(identity, "backend_start"), "");
        }
        String marker = newMarker();
        return new CancellableSession(connection, ServerSession.PostgreSql.byComment(marker), marker);
    }

    private static void markOwnBackend(Connection connection) throws SQLException {
        try {
            int key = JobIdentity.OWN_BACKEND_LOCK;
            Sql.queryString(connection, "SELECT pg_try_advisory_lock_shared(" + key + ", " + key + ")");
        } catch (SQLException denied) {
            // Without the lock, the job runs all the same, but "freno jobs stop" does not end its session.
            if (connection.isClosed()) {
                throw denied;
            }
        }
    }

    /** Returns the cancellable session of a connection that {@link #proxyConnection} created; null for any other connection. */
    static @Nullable CancellableSession fromProxiedConnection(Connection connection) {
        return Proxy.isProxyClass(connection.getClass())
                        && Proxy.getInvocationHandler(connection) instanceof CancellableSession session
                ? session
                : null;
    }

    static Optional<WorkSignal> findWorkSignal(Connection connection) {
        return Optional.ofNullable(fromProxiedConnection(connection)).map(session -> session.workSignal);
    }

    /** Returns the connection that the job must use: a proxy that keeps commits and cancellations from overlapping. */
    Connection proxyConnection() {
        return (Connection)
                Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {Connection.class}, this);
    }

    /**
     * Records that a transaction has begun, and which backend serves the transaction behind a PostgreSQL pooler.
     *
     * @param postgresIdentity a row with {@link ServerSession.PostgreSql#IDENTITY} from this transaction; empty on MySQL
     */
    synchronized void onTransactionBegun(TransactionPurpose transactionPurpose, Map<String, String> postgresIdentity) {
        purpose = transactionPurpose;
        if (transactionPurpose == TransactionPurpose.COUNT) {
            // Watchdogs such as pt-kill end long queries. The job does not need its count, and so continues.
            failureListener = _ -> {};
        }
        if (!marker.isEmpty() && isInTransaction && !postgresIdentity.isEmpty()) {
            backend = ServerSession.PostgreSql.byPid(postgresIdentity, "xact_start");
        }
    }

    /** Passes each error that the driver reports on this connection to a listener, before the job handles the error. */
    void reportFailuresTo(Consumer<SQLException> listener) {
        failureListener = listener;
    }

    /** Sets the comment that shows the job's id in the process list. */
    synchronized void beginStatementsWith(String comment) {
        jobComment = comment;
    }

    /** Returns the text to send for a statement, so that people can find its job, and freno its backend behind a pooler. */
    synchronized String markStatement(String sql) {
        return (backend.equals(sessionBackend) ? marker : "") + jobComment + sql;
    }

    /** Must be called after {@code USE}, because the names in later statements refer to another database. */
    void readDefaultDatabase() throws SQLException {
        database = Objects.requireNonNullElse(connection.getCatalog(), "");
    }

    synchronized void onStatementBegun(String sql) throws SQLException {
        throwIfGivingWay(null);
        beganNanos = statements.isEmpty() ? System.nanoTime() : beganNanos;
        statements.add(sql);
    }

    /**
     * Records the end of a statement, which in auto-commit mode also releases its locks.
     *
     * @throws SQLException the statement's failure, or a {@link GaveWayException} in its place
     */
    synchronized void onStatementEnded(@Nullable SQLException failure) throws SQLException {
        try {
            throwIfGivingWay(failure);
            if (failure != null) {
                throw failure;
            }
        } finally {
            if (!isInTransaction) {
                statements.clear();
                isGivingWay = false;
            }
        }
    }

    void throwIfGivingWay(@Nullable SQLException cause) throws SQLException {
        if (isGivingWay) {
            throw mayRepeat ? new GaveWayException(cause) : GaveWayException.tooOften();
        }
    }

    synchronized @Nullable OpenTransaction openTransaction() {
        return statements.isEmpty() || isClosed
                ? null
                : new OpenTransaction(this, backend, purpose, beganNanos, database, List.copyOf(statements));
    }

    /**
     * Cancels the running statement through the connection {@code other}, and makes the transaction's further
     * statements fail, so that the job rolls back. Does nothing if that transaction has ended meanwhile.
     *
     * @param allowsRepetition is asked once for each transaction that gives way
     */
    synchronized void giveWay(OpenTransaction transaction, Connection other, BooleanSupplier allowsRepetition)
            throws SQLException {
        if (!statements.isEmpty() && beganNanos == transaction.beganNanos() && !isEndingTransaction) {
            if (!isGivingWay) {
                mayRepeat = allowsRepetition.getAsBoolean();
                isGivingWay = true;
            }
            backend.cancel(other);
        }
    }

    /** Returns whether the open transaction changes, searches or counts rows; null between transactions. */
    synchronized @Nullable TransactionPurpose transactionPurpose() {
        return purpose;
    }

    boolean canBeCancelled() {
        return !(sessionBackend instanceof ServerSession.BehindMySqlProxy);
    }

    /** Whether a pooler, such as PgBouncer or ProxySQL, stands between this connection and the server. */
    boolean isBehindPooler() {
        return !marker.isEmpty();
    }

    boolean isClosed() {
        return isClosed;
    }

    /**
     * Cancels the running statement through the connection {@code other}, and makes all later commits of this session
     * fail. Does nothing during a commit or rollback.
     */
    synchronized void cancel(Connection other) throws SQLException {
        if (!isEndingTransaction && !isClosed) {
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
        // Abort on another thread, because closing a TLS connection can hang.
        Thread.ofVirtual().start(() -> {
            try {
                sessionBackend.abort(connection);
            } catch (IOException | SQLException alreadyClosed) {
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
                arguments == null ? endTransaction(method, arguments) : invokeOn(connection, method, arguments);
            case "setAutoCommit" -> setAutoCommit(method, Objects.requireNonNull(arguments));
            case "createStatement", "prepareStatement" -> createStatement(method, arguments);
            default -> invokeOn(connection, method, arguments);
        };
    }

    private @Nullable Object setAutoCommit(Method method, @Nullable Object[] arguments) throws Throwable {
        boolean isOn = Objects.equals(arguments[0], true);
        synchronized (this) {
            isInTransaction = !isOn;
        }
        return isOn ? endTransaction(method, arguments) : invokeOn(connection, method, arguments);
    }

    private Object createStatement(Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
        String sql = null;
        if (arguments != null && arguments[0] instanceof String text) {
            sql = text;
            arguments[0] = markStatement(text);
        }
        Statement statement = (Statement) Objects.requireNonNull(invokeOn(connection, method, arguments));
        return WatchedStatement.wrap(this, statement, method.getReturnType(), sql);
    }

    private @Nullable Object endTransaction(Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
        synchronized (this) {
            if (isCancelled && method.getName().equals("commit")) {
                throw new SQLTransactionRollbackException("the job was stopped", TRANSACTION_ROLLBACK);
            }
            if (method.getName().equals("commit")) {
                throwIfGivingWay(null);
            }
            isEndingTransaction = true;
            isClosed |= method.getName().equals("close");
        }
        try {
            return invokeOn(connection, method, arguments);
        } finally {
            synchronized (this) {
                isEndingTransaction = false;
                purpose = null;
                statements.clear();
                isGivingWay = false;
                backend = sessionBackend;
            }
        }
    }

    @Nullable Object invokeOn(Object target, Method method, @Nullable Object @Nullable [] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException failure) {
            if (failure.getCause() instanceof SQLException error) {
                failureListener.accept(error);
            }
            throw Objects.requireNonNull(failure.getCause());
        }
    }
}
