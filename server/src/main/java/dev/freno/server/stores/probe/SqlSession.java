package dev.freno.server.stores.probe;

import dev.freno.core.reading.FailureKind;
import dev.freno.server.net.Retry;
import dev.freno.server.net.SqlConnection;
import java.net.InetAddress;
import java.sql.SQLException;
import java.util.function.Function;

public abstract class SqlSession implements ServerSession {
    private final SqlConnection connection;

    /** An answer that only a connection can give. */
    @FunctionalInterface
    public interface Question<T> {
        T ask() throws SQLException;
    }

    protected SqlSession(SqlConnection connection) {
        this.connection = connection;
    }

    protected abstract ServerException failure(SQLException error);

    /** Whether only another connection can do better, although this one still stands. */
    protected abstract boolean isHopeless(ServerException failure);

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
        // Only a proxy refuses this question, and it ends itself what its clients leave behind.
        return !(earlier instanceof SqlSession its) || answered(() -> connection.end(its.connection), refusal -> true);
    }

    /**
     * What the server refuses is an answer, too; what breaks the connection is none. Nor is a question that the server itself has ended because it took
     * too long: nothing is known of the server then, as if it had not answered.
     */
    protected final <T> T answered(Question<T> question, Function<ServerException, T> refused) throws ServerException {
        return answered(question, refused, false);
    }

    /** The same for a metric that says nothing of others: if the server has ended its question, the connection is kept for theirs. */
    protected final <T> T answeredAlone(Question<T> question, Function<ServerException, T> refused)
            throws ServerException {
        return answered(question, refused, true);
    }

    private <T> T answered(Question<T> question, Function<ServerException, T> refused, boolean isAlone)
            throws ServerException {
        try {
            return question.ask();
        } catch (SQLException error) {
            ServerException failure = failure(error);
            if (isClosed() || isHopeless(failure) || (failure.kind() == FailureKind.TIMEOUT && !isAlone)) {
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
