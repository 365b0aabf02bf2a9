package dev.freno.change;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.sql.ChunkRows;
import dev.freno.change.sql.JobConnectionFactory;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.sql.TransactionRunner;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Counts the rows that a job still has to change, on a separate connection, while the job continues. The snapshot is
 * taken between two chunks, so this count and the job's own row counts add up exactly.
 */
public final class MatchingRowCounter {
    private final TransactionRunner transactions;
    private final String from;
    private final Condition condition;

    private MatchingRowCounter(TransactionRunner transactions, String from, Condition condition) {
        this.transactions = transactions;
        this.from = from;
        this.condition = condition;
    }

    /**
     * Opens a connection and takes the snapshot in which the matching rows will be counted.
     *
     * @param remainingRows the part of the table that the job has not processed yet; null for the whole table
     */
    static MatchingRowCounter start(
            JobConnectionFactory sessions,
            ChangePlan plan,
            ChangeWithWhereClause matching,
            @Nullable ChunkRows remainingRows)
            throws SQLException {
        Condition matches = new Condition("(" + matching.where() + ")", List.of());
        TransactionRunner transactions = new TransactionRunner(sessions);
        try {
            transactions.connect();
            transactions.begin(JobConnectionFactory.TransactionPurpose.COUNT, true);
            // On MySQL, a transaction's snapshot is taken by its first read of a table.
            Sql.queryString(
                    transactions.connection(), "SELECT 1 FROM " + plan.key().table() + " LIMIT 1");
        } catch (SQLException | RuntimeException failed) {
            transactions.disconnect();
            throw failed;
        }
        return new MatchingRowCounter(
                transactions,
                matching.from(),
                remainingRows == null
                        ? matches
                        : matches.and(plan.key().of(matching.alias()).chunkCondition(remainingRows)));
    }

    /** Counts the matching rows, and closes the connection. Must be called exactly once, on any thread. */
    public long countRows() throws SQLException {
        try {
            return Long.parseLong(Sql.queryString(
                    transactions.connection(),
                    "SELECT COUNT(*) FROM " + from + " WHERE " + condition.sql(),
                    condition.values().toArray()));
        } finally {
            transactions.disconnect();
        }
    }
}
