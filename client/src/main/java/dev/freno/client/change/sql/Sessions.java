package dev.freno.client.change.sql;

import java.sql.Connection;
import java.sql.SQLException;

/** Where a job gets its connections from. */
@FunctionalInterface
public interface Sessions {
    /** What a transaction is for. */
    enum Purpose {
        /** To change the rows of a chunk. */
        CHANGE,
        /** To find all rows that match, without which the job cannot begin. */
        SEARCH,
        /** To count them, without which the job can do. */
        COUNT
    }

    /** A connection, which is closed after use. */
    Connection open() throws SQLException;

    /**
     * Called at the beginning of each transaction, for what is to hold only as long as that.
     */
    default void begin(Connection connection, Purpose purpose) throws SQLException {}
}
