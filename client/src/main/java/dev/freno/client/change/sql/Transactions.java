package dev.freno.client.change.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The connection of a job, and the transactions on it. Between two steps of the job, no transaction is open.
 *
 * <p>Confined to a thread.
 */
public final class Transactions {
    /** The class of SQLSTATEs with which a server reports that it has rolled the transaction back. */
    private static final String ROLLED_BACK = "40";

    private final Sessions sessions;
    private @Nullable Connection connection;
    private @Nullable Dialect dialect;
    private boolean isClockStopped;
    private boolean isCommitInDoubt;

    /** Statements that are executed in one transaction. */
    @FunctionalInterface
    public interface Work<T extends @Nullable Object> {
        T run(Connection connection) throws SQLException;
    }

    public Transactions(Sessions sessions) {
        this.sessions = sessions;
    }

    public boolean isConnected() {
        return connection != null;
    }

    /** Opens a connection in autocommit mode: some pools hand out connections on which a query begins a transaction. */
    public void connect() throws SQLException {
        Connection opened = sessions.open();
        connection = opened;
        isCommitInDoubt = false;
        dialect = Dialect.of(opened);
        opened.setAutoCommit(true);
    }

    public Connection connection() {
        return Objects.requireNonNull(connection, "the job is connected during a step");
    }

    public Dialect dialect() {
        return Objects.requireNonNull(dialect, "the job has been connected");
    }

    /** Runs statements that write nothing. On MySQL, a later transaction then reads from a new snapshot. */
    public <T extends @Nullable Object> T read(Sessions.Purpose purpose, Work<T> work) throws SQLException {
        begin(purpose, false);
        T result = work.run(connection());
        rollback();
        return result;
    }

    /**
     * Runs statements and commits them. After an exception, the caller rolls back or closes the connection.
     *
     * @param needsOneSnapshot whether all statements must see the same rows and the same time
     */
    public <T extends @Nullable Object> T write(boolean needsOneSnapshot, Work<T> work) throws SQLException {
        begin(Sessions.Purpose.CHANGE, needsOneSnapshot);
        T result = work.run(connection());
        try {
            connection().commit();
        } catch (SQLException failed) {
            isCommitInDoubt = !String.valueOf(failed.getSQLState()).startsWith(ROLLED_BACK);
            throw failed;
        }
        startClock();
        return result;
    }

    /** Begins a transaction that the caller ends with {@link #rollback}. */
    public void begin(Sessions.Purpose purpose, boolean needsOneSnapshot) throws SQLException {
        connection().setAutoCommit(false);
        if (needsOneSnapshot) {
            Sql.execute(connection(), "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
        }
        limitFor(purpose);
        if (needsOneSnapshot) {
            isClockStopped = true;
            dialect().stopClock(connection());
        }
    }

    /** Gives the next statements of the open transaction the time limits of this purpose. */
    public void limitFor(Sessions.Purpose purpose) throws SQLException {
        sessions.begin(connection(), purpose);
    }

    public void rollback() throws SQLException {
        connection().rollback();
        startClock();
    }

    private void startClock() throws SQLException {
        if (isClockStopped) {
            isClockStopped = false;
            dialect().startClock(connection());
        }
    }

    /** Whether the last commit failed in a way that leaves open whether the server has done it. */
    public boolean isCommitInDoubt() {
        return isCommitInDoubt;
    }

    /** Rolls back what is open, and closes the connection. A connection that is already lost is no error. */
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
            System.getLogger(Transactions.class.getPackageName())
                    .log(System.Logger.Level.DEBUG, "the connection is lost, and its transaction with it", lost);
        } finally {
            connection = null;
            isClockStopped = false;
        }
    }
}
