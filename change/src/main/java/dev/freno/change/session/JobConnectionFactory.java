package dev.freno.change.session;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/** Opens database connections for a job, and prepares each transaction on those connections. */
@FunctionalInterface
public interface JobConnectionFactory {
    /** The purpose of a transaction, which determines its timeouts. */
    enum TransactionPurpose {
        /** The transaction changes the rows of one chunk, or runs a similarly short query. */
        CHANGE,
        /** Like {@link #CHANGE}, but only the statement timeout ends a wait for a lock, because no handler can catch it. */
        CHANGE_WITHOUT_LOCK_TIMEOUT,
        /** The transaction searches for matching rows, which the job needs in order to continue. */
        SEARCH,
        /** The transaction counts the matching rows, which is optional for the job. */
        COUNT;

        public boolean isChunk() {
            return this == CHANGE || this == CHANGE_WITHOUT_LOCK_TIMEOUT;
        }
    }

    /** Opens a database connection, which the caller closes after use. */
    Connection open() throws SQLException;

    /**
     * Takes back a connection on which only the planning has run, so that the job may use it without another login. By
     * default, closes it.
     */
    default void release(Connection connection) throws SQLException {
        connection.close();
    }

    /** Applies settings that last for one transaction, such as timeouts. Called at the start of each transaction. */
    default void prepareTransaction(Connection connection, TransactionPurpose purpose) throws SQLException {}

    /** Returns the lock timeout that {@link #prepareTransaction} sets; zero if it sets none. */
    default Duration lockTimeout() {
        return Duration.ZERO;
    }

    /** Doubles the statement timeout of the next chunks, if they have one. */
    default void allowMoreTime() {}

    /** Records the job's progress, after which a raised statement timeout may shrink again. */
    default void onChunkCommitted() {}
}
