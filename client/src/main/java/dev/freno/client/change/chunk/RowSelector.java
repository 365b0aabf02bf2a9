package dev.freno.client.change.chunk;

import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.ChangePlan.Matching;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.Sql.Condition;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Locks the candidates of a chunk, and tests the condition on them.
 *
 * <p>The order matters if the condition reads other tables. Suppose that an order for a cart is being inserted. A
 * statement that waits for the cart's lock goes on with the snapshot from before the wait, misses the order, and deletes
 * the cart. So the rows are locked by one statement, and tested by the next.
 *
 * <p>Immutable.
 */
public final class RowSelector {
    private final ChangePlan plan;
    private final Matching matching;
    private final boolean canLock;

    /**
     * Reads nothing yet.
     *
     * @param canLock false if the account cannot use {@code FOR UPDATE}. The transaction must then have one snapshot, in
     *     which PostgreSQL fails to change a row that somebody else has changed or given a child
     */
    public RowSelector(ChangePlan plan, Matching matching, boolean canLock) {
        this.plan = plan;
        this.matching = matching;
        this.canLock = canLock;
    }

    public boolean canLock() {
        return canLock;
    }

    /** The keys of the candidates that match. Nobody else can change these rows until the transaction ends. */
    public List<Key> lockMatching(Connection connection, ChunkRows candidates) throws SQLException {
        if (!canLock || !matching.analysis().readsOtherRows()) {
            return lock(connection, matching.where(), candidates);
        }
        // PostgreSQL writes a lock into the row, so only rows that seem to match are locked. MySQL must not read before
        // it locks: the first read fixes the snapshot of the whole transaction.
        boolean isPostgres = plan.statements().get(0).syntax.isPostgres;
        List<Key> locked = isPostgres && !(candidates instanceof ChunkRows.Listed)
                ? lock(connection, matching.where(), candidates)
                : lock(connection, "TRUE", candidates);
        return select(connection, matching.where(), locked);
    }

    /** Locks the candidates for which a condition is true, and returns their keys. */
    public List<Key> lock(Connection connection, String condition, ChunkRows candidates) throws SQLException {
        return query(connection, condition, candidates, canLock ? " FOR UPDATE" : "");
    }

    /** Those of some locked rows for which a condition is true. */
    public List<Key> select(Connection connection, String condition, List<Key> locked) throws SQLException {
        return locked.isEmpty() ? locked : query(connection, condition, new ChunkRows.Listed(locked), "");
    }

    private List<Key> query(Connection connection, String condition, ChunkRows candidates, String lock)
            throws SQLException {
        Condition rows = plan.key().of(matching.alias()).condition(candidates);
        // The LIMIT overrides MySQL's sql_select_limit.
        String select = plan.selectKeys("(" + condition + ") AND " + rows.sql()) + " LIMIT " + Integer.MAX_VALUE + lock;
        List<Key> keys = new ArrayList<>();
        try (PreparedStatement statement =
                        Sql.prepare(connection, select, rows.values().toArray());
                ResultSet row = statement.executeQuery()) {
            while (row.next()) {
                keys.add(plan.key().key(row));
            }
        }
        return keys;
    }
}
