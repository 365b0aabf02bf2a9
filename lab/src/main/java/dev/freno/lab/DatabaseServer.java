package dev.freno.lab;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A database server that runs on this machine. Statements time out after two minutes. Connecting times out after 2 s if
 * the server is frozen, and otherwise after a minute, because the machine may just be slow. Thread-safe.
 */
public abstract class DatabaseServer extends ServerProcess {
    private static final Duration SHORT_LIMIT = Duration.ofSeconds(2);

    private final DatabaseAccount root;

    /** An idle connection for the next query, because tests poll often and a login costs far more than a query. */
    private final AtomicReference<@Nullable Connection> idleConnection = new AtomicReference<>();

    /**
     * Creates a database server that is not started yet, and that gets a free port at its first start.
     *
     * @param root the superuser account of the database server
     */
    DatabaseServer(String name, DatabaseAccount root) {
        super(name, 0);
        this.root = root;
    }

    /** Returns the server's JDBC URL, including the given connect timeout and other driver options. */
    abstract String jdbcUrl(Duration connectLimit);

    /** Opens a connection as the superuser. The caller must close the connection. */
    public final Connection connect() throws SQLException {
        return connect(root, "");
    }

    /**
     * Opens a connection as the given user. The caller must close the connection.
     *
     * @param options additional JDBC URL options, each preceded by {@code &}
     */
    public final Connection connect(DatabaseAccount user, String options) throws SQLException {
        String url = jdbcUrl(isFrozen() ? SHORT_LIMIT : Eventually.DEFAULT_TIMEOUT);
        return DriverManager.getConnection(url + options, user.name(), user.password());
    }

    @Override
    protected final boolean isReady() {
        try (Connection connection = connect()) {
            return connection.isValid(1);
        } catch (SQLException e) {
            return false;
        }
    }

    /**
     * Executes SQL statements in order on one connection, as the superuser.
     *
     * @throws LabException if the server is unreachable or a statement fails
     */
    public final void execute(String... statements) {
        try (Connection connection = connect();
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        } catch (SQLException e) {
            throw new LabException(this + ": " + e.getMessage(), e);
        }
    }

    /** Runs a query, and returns the first column of the first row as a long. */
    public final long queryLong(String sql) {
        return query(sql, row -> row.getLong(1)).orElseThrow();
    }

    /** Runs a query, and returns the first column of the first row as text. SQL NULL becomes the string "null". */
    public final String queryText(String sql) {
        return query(sql, row -> String.valueOf(row.getString(1))).orElseThrow();
    }

    /** Converts the current row of a result set to a value. */
    interface RowMapper<T> {
        T mapRow(ResultSet row) throws SQLException;
    }

    /** Runs a query, and returns the converted first row, or empty if there are no rows. */
    final <T> Optional<T> query(String sql, RowMapper<T> mapper) {
        Connection reused = isFrozen() ? null : idleConnection.getAndSet(null);
        try {
            if (reused != null) {
                try {
                    return queryAndKeepConnection(reused, sql, mapper);
                } catch (SQLException mayBeRestarted) {
                    // The server may have restarted since the last query. Retry on a new connection.
                }
            }
            return queryAndKeepConnection(connect(), sql, mapper);
        } catch (SQLException e) {
            throw new LabException(this + ": " + e.getMessage(), e);
        }
    }

    /** Closes the cached idle connection, for tests that count connections or rename the database. */
    public final void closeIdleConnection() {
        Connection idle = idleConnection.getAndSet(null);
        try {
            if (idle != null) {
                idle.close();
            }
        } catch (SQLException e) {
            throw new LabException(this + ": " + e.getMessage(), e);
        }
    }

    /** Runs a query and caches the connection for the next query. If the query fails, the connection is closed. */
    private <T> Optional<T> queryAndKeepConnection(Connection connection, String sql, RowMapper<T> mapper)
            throws SQLException {
        Optional<T> row;
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            row = rows.next() ? Optional.of(mapper.mapRow(rows)) : Optional.empty();
        } catch (SQLException e) {
            connection.close();
            throw e;
        }
        if (!idleConnection.compareAndSet(null, connection)) {
            connection.close();
        }
        return row;
    }
}
