package dev.freno.change.session;

import java.sql.SQLException;
import java.sql.SQLNonTransientException;
import java.sql.SQLTransactionRollbackException;
import org.jspecify.annotations.Nullable;

/**
 * Reports that the watcher has cancelled a statement. It has the SQLSTATE of a deadlock, so that the
 * job rolls back, and repeats the statement.
 */
public final class GaveWayException extends SQLTransactionRollbackException {
    private static final long serialVersionUID = 1;

    GaveWayException(@Nullable SQLException cause) {
        super(
                "freno has cancelled its statement for another session that needs the table, such as a migration",
                "40P01",
                cause);
    }

    /** Returns the final error for a statement that has given way too often to be repeated. */
    public static SQLException tooOften() {
        return new SQLNonTransientException(
                "freno has cancelled its statement again and again for other sessions that lock a whole table, as ALTER TABLE,"
                        + " LOCK TABLE and REFRESH MATERIALIZED VIEW do. Run the command again while those statements pause");
    }
}
