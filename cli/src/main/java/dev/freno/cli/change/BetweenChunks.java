package dev.freno.cli.change;

import dev.freno.change.ChangeJob;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/** Runs short queries on a job's connection between two chunks, with the timeouts and the script's settings of a chunk. */
final class BetweenChunks {
    private BetweenChunks() {}

    /** Returns the query's rows, and leaves no transaction open. Connects if the job has no connection. */
    static List<Map<String, String>> queryRows(ChangeJob job, String sql, Object... values) throws SQLException {
        TransactionRunner session = job.sessionBetweenSteps();
        boolean wasConnected = session.hasOpenConnection();
        try {
            if (!wasConnected) {
                session.connect();
            }
            return session.runReadOnly(TransactionPurpose.CHANGE, connection -> Sql.queryRows(connection, sql, values));
        } catch (SQLException failed) {
            if (SqlFailure.of(failed).kind() == SqlFailure.Kind.PASSING) {
                session.disconnect();
            }
            session.rollBackOrDisconnect();
            throw failed;
        } finally {
            if (!wasConnected) {
                // The job must make its own connection, because it then checks that the server is still the same.
                session.disconnect();
            }
        }
    }

    /**
     * Returns the rows of a query that only serves a warning, and no rows if the query fails. The account may lack a
     * privilege, and a managed server may lack a function.
     */
    static List<Map<String, String>> queryRowsIfPossible(ChangeJob job, String sql, Object... values) {
        try {
            return queryRows(job, sql, values);
        } catch (SQLException unavailable) {
            return List.of();
        }
    }
}
