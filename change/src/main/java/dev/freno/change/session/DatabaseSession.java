package dev.freno.change.session;

import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.sql.ForwardingConnection;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlCall;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransactionRollbackException;
import java.sql.SQLTransientConnectionException;
import java.sql.Statement;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One session of a job on the database server. The session owns the driver's connection, applies the timeouts, runs each
 * statement, ends each transaction, and cancels its statement on request. So a cancellation never overlaps with the end
 * of a transaction:
 *
 * <ul>
 *   <li>A commit is never cancelled, because its outcome would be unknown.
 *   <li>A transaction is never committed after a cancellation. A killed {@code SLEEP()} of MySQL, for example, returns
 *       a value instead of an error.
 *   <li>Behind a pooler, the backend is never cancelled after the transaction, when it serves another application.
 * </ul>
 *
 * <p>One thread at a time runs statements. The watcher's thread calls the synchronized methods, with its side connection.
 */
public abstract sealed class DatabaseSession extends ForwardingConnection permits MySqlSession, PostgreSqlSession {
    private static final String TRANSACTION_ROLLBACK = "40000";
    private static final String QUERY_INTERRUPTED = "70100";
    private static final String CONNECTION_DOES_NOT_EXIST = "08003";
    private static final int BRIEF_TIMEOUT_MILLIS = 5_000;

    /**
     * What all sessions of a run share.
     *
     * @param jobComment begins each statement, and shows the job's id in the process list
     * @param failures receives the driver's errors
     */
    record Settings(String jobComment, LongSupplier clock, Consumer<SQLException> failures) {}

    /** Why the watcher has cancelled a statement of the open transaction. */
    private enum Interruption {
        NONE,
        GAVE_WAY,
        GAVE_WAY_TOO_OFTEN,
        TIMED_OUT
    }

    private final Settings settings;

    /** The statements of the open transaction, and when the first of them began. */
    private final Set<String> statements = new LinkedHashSet<>();

    private long transactionBeganNanos;
    private OptionalLong statementBeganNanos = OptionalLong.empty();
    private @Nullable TransactionPurpose purpose;
    private boolean isAutoCommit = true;
    private boolean isEndingTransaction;
    private volatile Interruption interruption = Interruption.NONE;

    /** Whether the job was stopped, so that this session commits nothing more. */
    private boolean isStopped;

    private volatile boolean hasEnded;
    private volatile boolean mayBeOnFormerPrimary;

    /** Watchdogs such as pt-kill end long queries. The job does not need its count, and so continues after such a kill. */
    private volatile boolean isExpendable;

    /** @param connection a connection in auto-commit mode */
    DatabaseSession(Connection connection, Settings settings) {
        super(connection);
        this.settings = settings;
    }

    /** Returns the session of a connection that {@link JobSessions} has opened, also below a script's settings. */
    public static DatabaseSession of(Connection connection) throws SQLException {
        return connection.unwrap(DatabaseSession.class);
    }

    /** Whether a pooler, such as PgBouncer or ProxySQL, stands between this session and the server. */
    public abstract boolean isBehindPooler();

    /** Whether another connection can cancel this session's statement without a risk to other clients. */
    public abstract boolean canBeCancelled();

    /** Makes the next query between two chunks as cheap as the driver allows. No transaction may be open. */
    public abstract void prepareSingleQuery() throws SQLException;

    /** Shows other jobs that this session does no work until its next transaction. */
    public abstract void showWaiting();

    /** Returns how many other sessions show that they work for a job; 0 where a job's sessions have a name instead. */
    public abstract int countOtherWorkers();

    /** Lets {@code freno jobs} find this session in the process list while the job waits. */
    public abstract void appearInProcessList() throws SQLException;

    /** Whether the session only seems to hold up a migration, because it waits for that migration itself. */
    public abstract boolean waitsForMigration(Connection side) throws SQLException;

    abstract void sendTimeouts(Timeouts.OfTransaction timeouts) throws SQLException;

    /** Returns the statement timeout if the server does not enforce it, and the watcher must; otherwise null. */
    abstract @Nullable Duration unenforcedTimeout();

    abstract void sendCancellation(Connection side) throws SQLException;

    /** Closes the connection while another thread waits for a statement. */
    abstract void closeSocket() throws IOException, SQLException;

    void onTransactionEnded() {}

    /** Returns a new comment with which a session behind a pooler begins its statements. */
    static String newPoolerMarker() {
        return "/* freno " + Long.toHexString(ThreadLocalRandom.current().nextLong()) + " */ ";
    }

    /** Records that the job's address has moved to another primary since this session's login. Thread-safe. */
    final void recordSwitchover() {
        mayBeOnFormerPrimary = true;
    }

    final boolean mayBeOnFormerPrimary() {
        return mayBeOnFormerPrimary;
    }

    /** Fails like a lost connection after a switchover. Each call does, because optional queries ignore their errors. */
    public final void failIfOnFormerPrimary() throws SQLException {
        if (mayBeOnFormerPrimary) {
            throw new SQLTransientConnectionException("the session may be on the former primary");
        }
    }

    /** Applies timeouts to the remaining statements of the transaction. */
    final void prepareTransaction(TransactionPurpose next, Timeouts.OfTransaction timeouts) throws SQLException {
        sendTimeouts(timeouts);
        setNetworkTimeout(Runnable::run, Math.toIntExact(timeouts.network().toMillis()));
        synchronized (this) {
            purpose = next;
            isExpendable |= next == TransactionPurpose.COUNT;
        }
    }

    /** Executes a trivial statement, which fails within seconds if the server is unreachable. */
    final void executeBriefly(String sql) throws SQLException {
        int timeoutMillis = getNetworkTimeout();
        setNetworkTimeout(Runnable::run, BRIEF_TIMEOUT_MILLIS);
        try {
            Sql.execute(this, sql);
        } finally {
            if (!isClosed()) {
                setNetworkTimeout(Runnable::run, timeoutMillis);
            }
        }
    }

    @Override
    protected String markStatement(String sql) {
        return settings.jobComment() + sql;
    }

    @Override
    protected <T> T runStatement(String sql, Statement statement, SqlCall<T> execution) throws SQLException {
        beginStatement(sql);
        T result;
        try {
            result = super.runStatement(sql, statement, execution);
        } catch (SQLException failure) {
            endStatement(failure);
            throw failure;
        }
        endStatement(null);
        return result;
    }

    private synchronized void beginStatement(String sql) throws SQLException {
        throwIfInterrupted(null);
        long nowNanos = settings.clock().getAsLong();
        statementBeganNanos = OptionalLong.of(nowNanos);
        transactionBeganNanos = statements.isEmpty() ? nowNanos : transactionBeganNanos;
        statements.add(sql);
    }

    /** Records the end of a statement, which in auto-commit mode also releases its locks. */
    private synchronized void endStatement(@Nullable SQLException failure) throws SQLException {
        statementBeganNanos = OptionalLong.empty();
        try {
            throwIfInterrupted(failure);
        } finally {
            if (isAutoCommit) {
                statements.clear();
                interruption = Interruption.NONE;
            }
        }
    }

    @Override
    protected final boolean fetchRow(ResultSet rows) throws SQLException {
        boolean hasRow;
        try {
            hasRow = super.fetchRow(rows);
        } catch (SQLException failure) {
            throwIfInterrupted(failure);
            throw failure;
        }
        throwIfInterrupted(null);
        return hasRow;
    }

    private void throwIfInterrupted(@Nullable SQLException failure) throws SQLException {
        switch (interruption) {
            case NONE -> {}
            case GAVE_WAY -> throw new GaveWayException(failure);
            case GAVE_WAY_TOO_OFTEN -> throw GaveWayException.tooOften();
            case TIMED_OUT ->
                throw failure != null
                        ? failure
                        : new SQLTimeoutException("Query execution was interrupted", QUERY_INTERRUPTED);
        }
    }

    @Override
    protected final void onFailure(SQLException failure) {
        if (!isExpendable) {
            settings.failures().accept(failure);
        }
    }

    @Override
    public final void commit() throws SQLException {
        synchronized (this) {
            if (isStopped) {
                throw new SQLTransactionRollbackException("the job was stopped", TRANSACTION_ROLLBACK);
            }
            throwIfInterrupted(null);
            // No cancellation may come between these checks and the commit.
            isEndingTransaction = true;
        }
        endTransaction(super::commit);
    }

    /** MariaDB's driver reports a closed connection here as a syntax error, which would end the job without a new login. */
    @Override
    public final void setNetworkTimeout(Executor executor, int millis) throws SQLException {
        if (isClosed()) {
            throw new SQLTransientConnectionException("the connection was lost", CONNECTION_DOES_NOT_EXIST);
        }
        super.setNetworkTimeout(executor, millis);
    }

    @Override
    public final void rollback() throws SQLException {
        endTransaction(super::rollback);
    }

    @Override
    public final void setAutoCommit(boolean isOn) throws SQLException {
        synchronized (this) {
            isAutoCommit = isOn;
        }
        if (isOn) {
            endTransaction(() -> super.setAutoCommit(true));
        } else {
            super.setAutoCommit(false);
        }
    }

    @Override
    public final void close() throws SQLException {
        hasEnded = true;
        endTransaction(super::close);
    }

    private void endTransaction(SqlCall.WithoutResult end) throws SQLException {
        synchronized (this) {
            isEndingTransaction = true;
        }
        try {
            end.run();
        } finally {
            synchronized (this) {
                isEndingTransaction = false;
                purpose = null;
                statements.clear();
                interruption = Interruption.NONE;
                onTransactionEnded();
            }
        }
    }

    /** Whether freno has closed or aborted this session. Unlike {@link #isClosed}, never waits for the driver. */
    final boolean hasEnded() {
        return hasEnded;
    }

    public final synchronized boolean isEndingTransaction() {
        return isEndingTransaction;
    }

    /** Returns whether the open transaction changes, searches or counts rows; null between transactions. */
    public final synchronized @Nullable TransactionPurpose transactionPurpose() {
        return purpose;
    }

    public final synchronized @Nullable OpenTransaction openTransaction() {
        return statements.isEmpty() || hasEnded
                ? null
                : new OpenTransaction(this, purpose, transactionBeganNanos, List.copyOf(statements));
    }

    /** Cancels the running statement, and makes all later commits fail. Does nothing during a commit or rollback. */
    public final synchronized void cancel(Connection side) throws SQLException {
        if (!isEndingTransaction && !hasEnded) {
            isStopped = true;
            sendCancellation(side);
        }
    }

    /**
     * Cancels the running statement, and makes the transaction's further statements fail, so that the job rolls back.
     * Does nothing if that transaction has ended meanwhile.
     *
     * @param allowsRepetition is asked once for each transaction that gives way
     */
    public final synchronized void giveWay(
            OpenTransaction transaction, Connection side, BooleanSupplier allowsRepetition) throws SQLException {
        if (!statements.isEmpty() && transactionBeganNanos == transaction.beganNanos() && !isEndingTransaction) {
            if (interruption == Interruption.NONE) {
                interruption =
                        allowsRepetition.getAsBoolean() ? Interruption.GAVE_WAY : Interruption.GAVE_WAY_TOO_OFTEN;
            }
            sendCancellation(side);
        }
    }

    /** Whether the running statement has exceeded a timeout that the server does not enforce. */
    public final synchronized boolean isOverdue(long nowNanos) {
        Duration timeout = unenforcedTimeout();
        return timeout != null
                && statementBeganNanos.isPresent()
                && nowNanos - statementBeganNanos.getAsLong() > timeout.toNanos();
    }

    /** Makes an overdue statement fail, as the server's own statement timeout would. */
    public final synchronized void cancelIfOverdue(Connection side, long nowNanos) throws SQLException {
        if (isOverdue(nowNanos)) {
            sendCancellation(side);
            if (interruption == Interruption.NONE) {
                interruption = Interruption.TIMED_OUT;
            }
        }
    }

    /**
     * Aborts the connection, as a last resort if its statement could not be cancelled.
     *
     * @return false if the connection is closed already, or if a commit or rollback is under way, which is left alone
     */
    public final synchronized boolean abortConnection() {
        if (isEndingTransaction || hasEnded) {
            return false;
        }
        isStopped = true;
        hasEnded = true;
        // Abort on another thread, because closing a TLS connection can hang.
        Thread closer = new Thread(this::closeSocketQuietly, "freno-abort");
        closer.setDaemon(true);
        closer.start();
        return true;
    }

    private void closeSocketQuietly() {
        try {
            closeSocket();
        } catch (IOException | SQLException alreadyClosed) {
            // The connection is closed already, so there is nothing left to abort.
        }
    }
}
