package dev.freno.client.change;

import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.ChangePlan.Matching;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Sessions;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.Transactions;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Counts the rows that a job still has to change, on a separate connection, while the job continues. The snapshot is
 * taken between two chunks, so this count and the job's own row counts add up exactly.
 */
public final class MatchCount {
    private final Transactions transactions;
    private final String from;
    private final Condition condition;

    private MatchCount(Transactions transactions, String from, Condition condition) {
        this.transactions = transactions;
        this.from = from;
        this.condition = condition;
    }

    /**
     * Opens a connection and takes the snapshot in which the matching rows will be counted.
     *
     * @param ahead the part of the table that the job has not processed yet; null for the whole table
     */
    static MatchCount start(Sessions sessions, ChangePlan plan, Matching matching, @Nullable ChunkRows ahead)
            throws SQLException {
        Condition matches = new Condition("(" + matching.where() + ")", List.of());
        Transactions transactions = new Transactions(sessions);
        try {
            transactions.connect();
            transactions.begin(Sessions.Purpose.COUNT, true);
            // On MySQL, a transaction's snapshot is taken by its first read of a table.
            Sql.text(transactions.connection(), "SELECT 1 FROM " + plan.key().table() + " LIMIT 1");
        } catch (SQLException | RuntimeException failed) {
            transactions.disconnect();
            throw failed;
        }
        return new MatchCount(
                transactions,
                matching.from(),
                ahead == null
                        ? matches
                        : matches.and(plan.key().of(matching.alias()).condition(ahead)));
    }

    /** Counts the matching rows, and closes the connection. Must be called exactly once, on any thread. */
    public long rows() throws SQLException {
        try {
            return Long.parseLong(Sql.text(
                    transactions.connection(),
                    "SELECT COUNT(*) FROM " + from + " WHERE " + condition.sql(),
                    condition.values().toArray()));
        } finally {
            transactions.disconnect();
        }
    }
}
