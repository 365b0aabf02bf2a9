package dev.freno.server.stores.probe;

import dev.freno.core.reading.FailureKind;
import dev.freno.server.net.Retry;
import dev.freno.server.net.SqlConnection;
import java.net.InetAddress;
import java.sql.SQLException;
import java.util.function.Function;

public abstract class SqlSession implements ServerSession {
    private final SqlConnection connection;

    /** One or more SQL queries on the session's connection that produce a result. */
    @FunctionalInterface
    public interface Query<T> {
        T ask() throws SQLException;
    }

    protected SqlSession(SqlConnection connection) {
        this.connection = connection;
    }

    protected abstract ServerException failure(SQLException error);

    /** Returns whether a failure can only be cured by reconnecting, although the connection is still open. */
    protected abstract boolean needsReconnect(ServerException failure);

    @Override
    public final InetAddress address() {
        return connection.address();
    }

    @Override
    public final void close() {
        connection.close();
    }

    @Override
    public void tryAgain() {
        connection.tryAgain();
    }

    @Override
    public final boolean ends(ServerSession earlier) throws ServerException {
        // If the statement that kills the old query is rejected, treat the query as ended. Only a proxy rejects that
        // statement, and a proxy itself ends the queries that its clients leave behind.
        return !(earlier instanceof SqlSession earlierSession)
                || runQuery(() -> connection.end(earlierSession.connection), refusal -> true);
    }

    /**
     * Runs a query, and converts an SQL error into a result with the given function. A broken connection or a statement
     * timeout throws instead, because the state of the server is then unknown.
     */
    protected final <T> T runQuery(Query<T> query, Function<ServerException, T> refused) throws ServerException {
        return runQuery(query, refused, false);
    }

    /**
     * Runs a metric's query like {@link #runQuery(Query, Function)}, but also converts a statement timeout into a
     * result. That way one slow metric does not close the connection that the other metrics use.
     */
    protected final <T> T runMetricQuery(Query<T> query, Function<ServerException, T> refused) throws ServerException {
        return runQuery(query, refused, true);
    }

    private <T> T runQuery(Query<T> query, Function<ServerException, T> refused, boolean isAlone)
            throws ServerException {
        try {
            return query.ask();
        } catch (SQLException error) {
            ServerException failure = failure(error);
            if (isClosed() || needsReconnect(failure) || (failure.kind() == FailureKind.TIMEOUT && !isAlone)) {
                throw failure;
            }
            return refused.apply(failure);
        } catch (IllegalArgumentException garbled) {
            throw new ServerException(FailureKind.PARSE, "not understood: " + garbled.getMessage(), Retry.SOON);
        }
    }

    private boolean isClosed() {
        try {
            return connection.isClosed();
        } catch (SQLException over) {
            return true;
        }
    }
}
