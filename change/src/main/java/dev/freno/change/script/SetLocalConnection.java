package dev.freno.change.script;

import dev.freno.change.sql.ForwardingConnection;
import dev.freno.change.sql.SqlCall;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.List;

/**
 * Wraps a PostgreSQL connection so that each transaction begins with the script's {@code SET LOCAL} statements. A
 * session-level {@code SET} is unsafe behind PgBouncer, where the job's next transaction can get a different session,
 * and an application can inherit the settings. In auto-commit mode, each statement is wrapped in a transaction, because
 * {@code search_path} and {@code role} also affect the job's catalog queries.
 *
 * <p>Not thread-safe.
 */
final class SetLocalConnection extends ForwardingConnection {
    private final Connection connection;
    private final String settings;
    private boolean isApplied;

    SetLocalConnection(Connection connection, List<String> settings) {
        super(connection);
        this.connection = connection;
        this.settings = String.join("; ", settings);
    }

    /** Returns the underlying connection of a {@code SET LOCAL} wrapper. Any other connection is returned unchanged. */
    static Connection withoutSettings(Connection connection) {
        return connection instanceof SetLocalConnection local ? local.connection : connection;
    }

    @Override
    protected <T> T runStatement(String sql, Statement statement, SqlCall<T> execution) throws SQLException {
        if (getAutoCommit()) {
            return runInOwnTransaction(sql, statement, execution);
        }
        if (!isApplied) {
            SessionSettings.execute(connection, settings);
            isApplied = true;
        }
        return super.runStatement(sql, statement, execution);
    }

    private <T> T runInOwnTransaction(String sql, Statement statement, SqlCall<T> execution) throws SQLException {
        setAutoCommit(false);
        try {
            statement.setFetchSize(0); // Fetch all rows at once, because a cursor would be closed by the commit below.
            T result = runStatement(sql, statement, execution);
            setAutoCommit(true); // Turning auto-commit on commits the transaction.
            return result;
        } catch (SQLException failure) {
            try {
                rollback();
                setAutoCommit(true);
            } catch (SQLException lost) {
                failure.addSuppressed(lost);
            }
            throw failure;
        }
    }

    @Override
    public void setAutoCommit(boolean isOn) throws SQLException {
        isApplied = false;
        super.setAutoCommit(isOn);
    }

    @Override
    public void commit() throws SQLException {
        isApplied = false;
        super.commit();
    }

    @Override
    public void rollback() throws SQLException {
        isApplied = false;
        super.rollback();
    }

    /** A rollback to a savepoint can undo {@code SET LOCAL}, too. Applying the settings twice is harmless. */
    @Override
    public void rollback(Savepoint savepoint) throws SQLException {
        isApplied = false;
        super.rollback(savepoint);
    }
}
