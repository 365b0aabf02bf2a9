package dev.freno.cli.change;

import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import org.jspecify.annotations.Nullable;

/**
 * Reports that the {@link TableLockWatcher} has cancelled a statement. It has the SQLSTATE of a deadlock, so that the
 * job rolls back, and repeats the statement however often this happens.
 */
final class GaveWayException extends SQLTransactionRollbackException {
    private static final long serialVersionUID = 1;

    GaveWayException(@Nullable SQLException cause) {
        super(
                "freno has cancelled its statement for another session that needs the table, such as a migration",
                "40P01",
                cause);
    }
}
