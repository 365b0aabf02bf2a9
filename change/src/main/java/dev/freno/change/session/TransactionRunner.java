package dev.freno.change.session;

import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Runs a job's transactions on its current connection, and replaces a lost one. No transaction stays open between two
 * steps of the job. For {@code freno change}, that connection is a {@link DatabaseSession}.
 *
 * <p>Only the job's thread may use this class.
 */
public final class TransactionRunner {
    /** The SQLSTATE class with which a server reports that it has rolled back the transaction. */
    private static final String ROLLED_BACK = "40";

    private static final String READ_ONLY_TRANSACTION = "25006";

    private final JobConnectionFactory sessions;
    private @Nullable Connection connection;
    private @Nullable Dialect dialect;
    /** The open connection's {@link Dialect#readCommittedSql}; null until the first chunk needs it. */
    private @Nullable String readCommittedSql;

    private JobConnectionFactory.TransactionPurpose chunkPurpose = JobConnectionFactory.TransactionPurpose.CHANGE;
    private ShortQuery chunkObserver = connection -> {};
    private boolean isClockStopped;
    private boolean isCommitInDoubt;

    /** A callback that executes statements within one transaction. */
    @FunctionalInterface
    public interface TransactionBody<T extends @Nullable Object> {
        T run(Connection connection) throws SQLException;
    }

    /** Short work that runs on the job's connection, but is no part of the job. */
    @FunctionalInterface
    public interface ShortQuery {
        void run(Connection connection) throws SQLException;
    }

    public TransactionRunner(JobConnectionFactory sessions) {
        this.sessions = sessions;
    }

    /** Sets what runs right after the statements of each chunk that can be rolled back. An exception fails the chunk. */
    public void observeChunks(ShortQuery observer) {
        chunkObserver = observer;
    }

    public void notifyChunkObserver() throws SQLException {
        chunkObserver.run(connection());
    }

    public boolean hasOpenConnection() {
        return connection != null;
    }

    /** Opens a connection and turns auto-commit on, because some pools return connections with auto-commit off. */
    public void connect() throws SQLException {
        Connection opened = sessions.open();
        connection = opened;
        readCommittedSql = null;
        isCommitInDoubt = false;
        dialect = Dialect.of(opened);
        opened.setAutoCommit(true);
    }

    public Connection connection() {
        return Objects.requireNonNull(connection, "the job is connected during a step");
    }

    public Duration lockTimeout() {
        return sessions.lockTimeout();
    }

    public Dialect dialect() {
        return Objects.requireNonNull(dialect, "the job has been connected");
    }

    /** Runs read-only statements in a transaction, and rolls back, so that MySQL does not keep the old snapshot. */
    public <T extends @Nullable Object> T runReadOnly(
            JobConnectionFactory.TransactionPurpose purpose, TransactionBody<T> work) throws SQLException {
        begin(purpose, false);
        T result = work.run(connection());
        rollback();
        return result;
    }

    /**
     * Runs statements in a transaction, and commits. After an exception, the caller must roll back or close the
     * connection.
     *
     * @param needsOneSnapshot whether all statements must see the same snapshot and the same {@code NOW()}
     */
    public <T extends @Nullable Object> T runAndCommit(boolean needsOneSnapshot, TransactionBody<T> work)
            throws SQLException {
        begin(JobConnectionFactory.TransactionPurpose.CHANGE, needsOneSnapshot);
        T result = work.run(connection());
        commit();
        return result;
    }

    /**
     * Runs a query between two steps, and leaves no transaction open. Disconnects after a transient error, so that the next
     * step logs in again, and checks that the server is still the same.
     *
     * @return false if the job has no connection, so that the query has not run
     */
    public boolean runBetweenSteps(ShortQuery query) throws SQLException {
        Connection open = connection;
        if (open == null) {
            return false;
        }
        try {
            query.run(open);
            if (!open.getAutoCommit()) {
                rollback();
            }
            return true;
        } catch (SQLException failed) {
            if (SqlFailure.of(failed).kind() == SqlFailure.Kind.PASSING || open.isClosed()) {
                disconnect();
            } else if (!open.getAutoCommit()) {
                rollBackOrDisconnect();
            }
            throw failed;
        }
    }

    /** Like {@link #runBetweenSteps}, with the timeouts of a chunk. Without a connection, logs in for this query alone. */
    public List<Map<String, String>> queryBetweenSteps(String sql, Object... values) throws SQLException {
        boolean wasConnected = hasOpenConnection();
        List<Map<String, String>> rows = new ArrayList<>();
        try {
            if (!wasConnected) {
                connect();
            }
            runBetweenSteps(open -> {
                begin(JobConnectionFactory.TransactionPurpose.CHANGE, false);
                rows.addAll(Sql.queryRows(open, sql, values));
            });
            return rows;
        } finally {
            if (!wasConnected) {
                disconnect();
            }
        }
    }

    /** Commits the open transaction. After an exception, the caller must roll back or close the connection. */
    public void commit() throws SQLException {
        requireWritableServer();
        try {
            connection().commit();
        } catch (SQLException failed) {
            isCommitInDoubt = !String.valueOf(failed.getSQLState()).startsWith(ROLLED_BACK);
            throw failed;
        }
        unfreezeSessionTime();
    }

    /**
     * Fails if the server is read-only, as the old primary is during a switchover. A write there would be an errant
     * transaction. The job then reconnects, because its address may lead to the new primary.
     */
    public void requireWritableServer() throws SQLException {
        if (dialect().hasReadOnlyOn(connection())) {
            throw new SQLTransientException(
                    "the server has read_only on, so freno writes nothing to it. After a switchover, run the same command against the new primary",
                    READ_ONLY_TRANSACTION);
        }
    }

    /**
     * Begins the transaction of a chunk, which the caller must end with {@link #commit} or {@link #rollback}.
     *
     * @param needsRepeatableRead false to use {@code READ COMMITTED} on InnoDB, if the server allows that level
     */
    public void beginChunk(JobConnectionFactory.TransactionPurpose purpose, boolean needsRepeatableRead)
            throws SQLException {
        chunkPurpose = purpose;
        if (!needsRepeatableRead && !readCommittedSql().isEmpty()) {
            connection().setAutoCommit(false);
            Sql.execute(connection(), readCommittedSql());
        }
        begin(purpose, needsRepeatableRead);
    }

    /** Returns whether a chunk at this isolation level keeps its locks on rows that it has examined, but not changed. */
    public boolean locksExaminedRows(boolean needsRepeatableRead) throws SQLException {
        return dialect().locking().locksRowsThatAreRead()
                && (needsRepeatableRead || readCommittedSql().isEmpty());
    }

    private String readCommittedSql() throws SQLException {
        if (readCommittedSql == null) {
            readCommittedSql = dialect().readCommittedSql(connection());
        }
        return readCommittedSql;
    }

    /** Begins a transaction, which the caller must end with {@link #rollback}. */
    public void begin(JobConnectionFactory.TransactionPurpose purpose, boolean needsOneSnapshot) throws SQLException {
        connection().setAutoCommit(false);
        if (needsOneSnapshot) {
            Sql.execute(connection(), "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
        }
        applyTimeouts(purpose);
        if (needsOneSnapshot) {
            isClockStopped = true;
            dialect().freezeSessionTime(connection());
        }
    }

    /** Applies the timeouts for the given purpose to the remaining statements of the open transaction. */
    public void applyTimeouts(JobConnectionFactory.TransactionPurpose purpose) throws SQLException {
        sessions.prepareTransaction(connection(), purpose);
    }

    /** Returns to the timeouts with which the chunk's transaction began, after a search within that transaction. */
    public void restoreChunkTimeouts() throws SQLException {
        applyTimeouts(chunkPurpose);
    }

    public void rollback() throws SQLException {
        connection().rollback();
        unfreezeSessionTime();
    }

    /** Rolls back after a failed statement, and keeps the connection unless the rollback fails, too. */
    public void rollBackOrDisconnect() {
        if (connection == null) {
            return;
        }
        try {
            rollback();
            isCommitInDoubt = false;
        } catch (SQLException lost) {
            disconnect();
        }
    }

    private void unfreezeSessionTime() throws SQLException {
        if (isClockStopped) {
            isClockStopped = false;
            dialect().unfreezeSessionTime(connection());
        }
    }

    /**
     * Returns whether the last {@code COMMIT} failed with an unknown outcome, for example because the connection was
     * lost.
     */
    public boolean isCommitInDoubt() {
        return isCommitInDoubt;
    }

    /** Rolls back any open transaction, and closes the connection. Ignores errors from an already broken connection. */
    public void disconnect() {
        Connection open = connection;
        if (open == null) {
            return;
        }
        try (open) {
            if (!open.getAutoCommit()) {
                rollback();
            }
        } catch (SQLException | RuntimeException lost) {
            System.getLogger(TransactionRunner.class.getPackageName())
                    .log(System.Logger.Level.DEBUG, "the connection is lost, and its transaction with it", lost);
        } finally {
            connection = null;
            isClockStopped = false;
        }
    }
}
