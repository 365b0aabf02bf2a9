package dev.freno.client.change.chunk;

import dev.freno.client.change.family.FamilyDeleter;
import dev.freno.client.change.family.FamilyTable;
import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.ChangePlan.Matching;
import dev.freno.client.change.plan.Move;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.ForeignKey;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.TableCount;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Locks the rows of a chunk that match, and then changes exactly these rows, by their keys. That costs a query more than
 * one statement, and is for jobs that have to verify what became of each row, such as a move.
 */
public final class LockingWriter implements ChunkWriter {
    private final Dialect dialect;
    private final ChangePlan plan;
    private final Matching matching;
    private final RowSelector selector;
    private final StatementWriter statements;
    private final String refusalIfStillMatching;

    /** Null unless the job deletes child rows itself. */
    private final @Nullable FamilyDeleter families;

    /**
     * Reads nothing yet.
     *
     * @param refusalIfStillMatching the error for an {@code UPDATE} whose rows still match afterwards, so that another
     *     run would change them again; empty if they may
     */
    public LockingWriter(
            Dialect dialect, ChangePlan plan, Matching matching, RowSelector selector, String refusalIfStillMatching) {
        this.dialect = dialect;
        this.plan = plan;
        this.matching = matching;
        this.selector = selector;
        this.statements = new StatementWriter(plan, matching.chosen());
        this.refusalIfStillMatching = refusalIfStillMatching;
        FamilyTable family = matching.family();
        this.families = family == null
                ? null
                : new FamilyDeleter(dialect, family, plan.key(), matching.from(), matching.alias(), matching.where());
    }

    @Override
    public boolean needsOneSnapshot() {
        FamilyTable family = matching.family();
        return !selector.canLock() || (family != null && !family.canLockAll());
    }

    @Override
    public Result write(Connection connection, Request request) throws SQLException {
        long began = System.nanoTime();
        List<Key> keys = selector.lockMatching(connection, request.rows());
        long searchNanos = System.nanoTime() - began;
        Result result = change(connection, keys, request.size());
        return new Result(
                result.changed(),
                result.tables(),
                searchNanos + result.nanos(),
                result.kept(),
                List.of(),
                null,
                result.isComplete());
    }

    /**
     * Changes rows that are locked, and have been tested.
     *
     * @param size how many rows a transaction may delete, with the child rows
     */
    public Result change(Connection connection, List<Key> keys, int size) throws SQLException {
        if (keys.isEmpty()) {
            return Result.of(0, plan.zeroCounts(), 0);
        }
        if (families != null) {
            return deleteFamilies(connection, families, keys, size);
        }
        ChunkRows rows = new ChunkRows.Listed(keys);
        Move move = matching.move();
        long deletedBefore = 0;
        if (move != null) {
            checkNoChildren(connection, move, rows);
            deletedBefore = dialect.rowsDeletedBySession(connection);
        }
        Result result = statements.write(connection, new Request(rows, keys.size(), keys.size(), null));
        long affected = result.tables().get(result.tables().size() - 1).rows();
        // Fewer rows are deleted if a cascade was faster, or if a trigger or a policy keeps some.
        long kept = matching.isGone() && affected < keys.size() ? plan.key().count(connection, rows) : 0;
        if (move != null) {
            long deleted = dialect.rowsDeletedBySession(connection) - deletedBefore;
            // A REPLACE counts the rows of the archive that it overwrites twice.
            checkMove(connection, keys.size(), affected, deleted - (result.changed() - keys.size()));
        }
        if (!refusalIfStillMatching.isEmpty()
                && !selector.select(connection, matching.where(), keys).isEmpty()) {
            throw new IllegalArgumentException(refusalIfStillMatching);
        }
        return new Result(result.changed(), result.tables(), result.nanos(), kept, List.of(), null, true);
    }

    private Result deleteFamilies(Connection connection, FamilyDeleter deleter, List<Key> keys, int size)
            throws SQLException {
        long began = System.nanoTime();
        FamilyDeleter.Deleted deleted = deleter.delete(connection, keys, size);
        List<TableCount> counts = new ArrayList<>();
        deleted.rowsByTable()
                .forEach((table, rows) -> counts.add(
                        counts.isEmpty()
                                ? plan.count(0, rows)
                                : new TableCount(table, TableCount.Action.DELETED, rows)));
        return new Result(
                counts.get(0).rows(), counts, System.nanoTime() - began, 0, List.of(), null, deleted.isFinished());
    }

    /** The parents are locked, so no child can be added after this. */
    private void checkNoChildren(Connection connection, Move move, ChunkRows rows) throws SQLException {
        Condition parents = plan.key().condition(rows);
        for (ForeignKey key : move.cascades()) {
            String select = "SELECT 1 FROM " + key.child() + " WHERE (" + String.join(", ", key.columns())
                    + ") IN (SELECT " + String.join(", ", key.parentColumns()) + " FROM "
                    + plan.key().table() + " WHERE " + parents.sql() + ") LIMIT 1";
            if (!Sql.text(connection, select, parents.values().toArray()).isEmpty()) {
                throw new IllegalStateException("rolled back, because the foreign key " + key.name()
                        + " would delete rows of " + key.child().replace("`", "")
                        + " without a copy. Move those rows first, and run the same command again");
            }
        }
    }

    /**
     * Copy and delete are limited to the same locked keys. So if both affect as many rows as there are keys, exactly the
     * deleted rows were copied. {@link StatementWriter} has compared the copies.
     *
     * @param deletedInAll with the rows that triggers have deleted, if the server counts them
     */
    private void checkMove(Connection connection, int keys, long deleted, long deletedInAll) throws SQLException {
        String table = plan.key().table().replace("`", "");
        if (deleted != keys) {
            throw new IllegalStateException("rolled back: " + keys + " rows of " + table + " were copied, but "
                    + deleted + " deleted. A trigger or row level security keeps the others in the table");
        }
        if (deletedInAll > deleted
                && deletedInAll
                        > deleted * dialect.deletesPerRow(connection, plan.key().table())) {
            throw new IllegalStateException("rolled back: a trigger deletes further rows when one of " + table
                    + " is moved, and these would have no copy");
        }
    }
}
