package dev.freno.client.change.chunk;

import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.RowKey;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.Sql.Condition;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Locks the candidate rows of a chunk, and tests the job's condition on the locked rows.
 *
 * <p>Locking must come first if the condition reads other tables. Suppose that a job deletes carts without orders,
 * while an order for a cart is being inserted. A statement that waits for the cart's lock continues with its snapshot
 * from before the wait, misses the new order, and deletes the cart. So one statement locks the rows, and a second
 * statement tests the condition.
 *
 * <p>Immutable.
 */
public final class RowSelector {
    private final ChangePlan plan;
    private final ChangeWithWhereClause matching;
    private final boolean canLock;

    /**
     * Creates a selector for the rows of a job's table, without accessing the database.
     *
     * @param canLock false if the account cannot use {@code FOR UPDATE}. The transaction must then use
     *     {@code REPEATABLE READ}, in which PostgreSQL fails to change a row that another session has changed, or has
     *     inserted a child row for
     */
    public RowSelector(ChangePlan plan, ChangeWithWhereClause matching, boolean canLock) {
        this.plan = plan;
        this.matching = matching;
        this.canLock = canLock;
    }

    public boolean canLockRows() {
        return canLock;
    }

    /** Locks the candidate rows that match the job's condition until the transaction ends, and returns their keys. */
    public List<RowKey> lockMatchingRows(Connection connection, ChunkRows candidates) throws SQLException {
        if (!canLock || !matching.analysis().readsOtherRows()) {
            return lockRows(connection, matching.where(), candidates);
        }
        // PostgreSQL writes each row lock to the row itself, so lock only rows that seem to match. On MySQL, lock all
        // candidates before any plain read, because the first read fixes the snapshot of the whole transaction.
        boolean isPostgres = plan.statements().get(0).syntax.isPostgres;
        List<RowKey> locked = isPostgres && !(candidates instanceof ChunkRows.ByKeys)
                ? lockRows(connection, matching.where(), candidates)
                : lockRows(connection, "TRUE", candidates);
        return selectMatchingLockedRows(connection, matching.where(), locked);
    }

    /** Locks the candidate rows that match a condition, and returns their keys. */
    public List<RowKey> lockRows(Connection connection, String condition, ChunkRows candidates) throws SQLException {
        return selectKeys(connection, condition, candidates, canLock ? " FOR UPDATE" : "");
    }

    /** Returns the keys of those already locked rows that match a condition. */
    public List<RowKey> selectMatchingLockedRows(Connection connection, String condition, List<RowKey> locked)
            throws SQLException {
        return locked.isEmpty() ? locked : selectKeys(connection, condition, new ChunkRows.ByKeys(locked), "");
    }

    private List<RowKey> selectKeys(Connection connection, String condition, ChunkRows candidates, String lock)
            throws SQLException {
        Condition rows = plan.key().of(matching.alias()).chunkCondition(candidates);
        // The explicit LIMIT overrides MySQL's sql_select_limit, which would silently truncate the result.
        String select =
                plan.selectKeysSql("(" + condition + ") AND " + rows.sql()) + " LIMIT " + Integer.MAX_VALUE + lock;
        List<RowKey> keys = new ArrayList<>();
        try (PreparedStatement statement =
                        Sql.prepare(connection, select, rows.values().toArray());
                ResultSet row = statement.executeQuery()) {
            while (row.next()) {
                keys.add(plan.key().readKey(row));
            }
        }
        return keys;
    }
}
