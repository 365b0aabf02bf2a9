package dev.freno.change.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;

/**
 * A statement with its values, ready to run. The engine executes all its statements through this class, so that a job's
 * session has a record of which statement is running, and since when. Not thread-safe.
 */
public final class BoundStatement implements AutoCloseable {
    private final ForwardingConnection connection;
    private final String sql;
    private final Statement statement;
    private final SqlCall<Boolean> execution;

    private BoundStatement(
            ForwardingConnection connection, String sql, Statement statement, SqlCall<Boolean> execution) {
        this.connection = connection;
        this.sql = sql;
        this.statement = statement;
        this.execution = execution;
    }

    static BoundStatement withValues(Connection connection, String sql, @Nullable Object... values)
            throws SQLException {
        ForwardingConnection session = asForwarding(connection);
        PreparedStatement statement = session.prepareStatement(session.markStatement(sql));
        for (int i = 0; i < values.length; i++) {
            if (values[i] instanceof Sql.Parameter value) {
                value.bind(statement, i + 1);
            } else {
                statement.setObject(i + 1, values[i]);
            }
        }
        return new BoundStatement(session, sql, statement, statement::execute);
    }

    /** Returns a statement in which a question mark is no placeholder, as in a user's script. */
    public static BoundStatement ofPlainText(Connection connection, String sql) throws SQLException {
        ForwardingConnection session = asForwarding(connection);
        Statement statement = session.createStatement();
        return new BoundStatement(session, sql, statement, () -> statement.execute(session.markStatement(sql)));
    }

    private static ForwardingConnection asForwarding(Connection connection) {
        return connection instanceof ForwardingConnection session ? session : new ForwardingConnection(connection);
    }

    /** Executes the statement, and returns whether its result is a set of rows. */
    public boolean execute() throws SQLException {
        return connection.runStatement(sql, statement, execution);
    }

    /** Executes a statement of {@link Sql#prepare} that returns rows. */
    public ResultSet executeQuery() throws SQLException {
        return connection.runStatement(sql, statement, ((PreparedStatement) statement)::executeQuery);
    }

    /** Has the rows fetched in batches of this size. The caller must then advance with {@link #fetchRow}. */
    public void setFetchSize(int rows) throws SQLException {
        statement.setFetchSize(rows);
    }

    /** Like {@link ResultSet#next}, but fails if the query was cancelled, even if the server reports no error. */
    public boolean fetchRow(ResultSet rows) throws SQLException {
        return connection.fetchRow(rows);
    }

    public void setMaxRows(int rows) throws SQLException {
        statement.setMaxRows(rows);
    }

    public void setEscapeProcessing(boolean isOn) throws SQLException {
        statement.setEscapeProcessing(isOn);
    }

    public ResultSet getResultSet() throws SQLException {
        return statement.getResultSet();
    }

    public int getUpdateCount() throws SQLException {
        return statement.getUpdateCount();
    }

    public @Nullable SQLWarning getWarnings() throws SQLException {
        return statement.getWarnings();
    }

    @Override
    public void close() throws SQLException {
        statement.close();
    }
}
