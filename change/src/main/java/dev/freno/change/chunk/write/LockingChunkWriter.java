package dev.freno.change.chunk.write;

import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.family.ChildrenFirstDeleter;
import dev.freno.change.plan.ArchiveMoveForeignKeys;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.plan.JobKind;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableRowCount;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Locks the matching rows of a chunk with {@code SELECT … FOR UPDATE}, and then changes exactly those rows by their
 * keys. The extra query is needed by jobs that must verify the outcome for each row, such as a move to an archive
 * table.
 */
public final class LockingChunkWriter implements ChunkWriter {
    private final Dialect dialect;
    private final ChangePlan plan;
    private final ChangeWithWhereClause matching;
    private final RowSelector selector;
    private final StatementChunkWriter statements;
    private final MoveWriter moves;
    private final String refusalIfStillMatching;

    /** Deletes rows together with their child rows; null unless the job runs with {@code --children-first}. */
    private final @Nullable ChildrenFirstDeleter families;

    /**
     * Creates a writer that locks rows before changing them, without accessing the database yet.
     *
     * @param refusalIfStillMatching the error to report if rows still match after an {@code UPDATE}, so that a restart
     *     would update them twice; empty if updated rows may still match
     */
    public LockingChunkWriter(
            Dialect dialect,
            ChangePlan plan,
            ChangeWithWhereClause matching,
            RowSelector selector,
            String refusalIfStillMatching) {
        this.dialect = dialect;
        this.plan = plan;
        this.matching = matching;
        this.selector = selector;
        this.statements = new StatementChunkWriter(plan, matching.statementsWithoutCondition());
        this.moves = new MoveWriter(dialect, plan, statements);
        this.refusalIfStillMatching = refusalIfStillMatching;
        this.families = plan.kind() instanceof JobKind.ChildrenFirstDelete family
                ? new ChildrenFirstDeleter(
                        dialect,
                        family.childTables(),
                        plan.key(),
                        plan.literals(),
                        matching.from(),
                        matching.alias(),
                        matching.where(),
                        family.watchedColumns())
                : null;
    }

    @Override
    public boolean needsRepeatableRead() {

        // InnoDB has gap locks only at this level, and only a gap lock keeps a child row from being inserted.
        boolean needsGapLocks = plan.kind() instanceof JobKind.Move move
                && !move.foreignKeys().cascades().isEmpty()
                && dialect.locking().locksRowsThatAreRead();
        return plan.readsOtherRows()
                || needsGapLocks
                || (!selector.canLockRows() && !testsConditionAgain())
                || (plan.kind() instanceof JobKind.ChildrenFirstDelete family
                        && !family.childTables().canLockAllTables());
    }

    /**
     * Whether the {@code DELETE} has the job's condition besides the keys. That replaces the locks for a role that may not
     * take them, because it lacks the right {@code UPDATE} or is subject to row level security.
     */
    boolean testsConditionAgain() {
        return !selector.canLockRows()
                && plan.kind() instanceof JobKind.Delete
                && matching.analysis().isUnaffectedByOwnWrites();
    }

    @Override
    public Result writeChunk(Connection connection, Request request) throws SQLException {
        long began = System.nanoTime();
        List<RowKey> keys = selector.lockMatchingRows(connection, request.rows());
        long searchNanos = System.nanoTime() - began;
        Result result = testsConditionAgain() && !keys.isEmpty()
                ? deleteIfStillMatching(connection, keys)
                : changeLockedRows(connection, keys, request.size());
        return result.plusNanos(searchNanos);
    }

    private Result deleteIfStillMatching(Connection connection, List<RowKey> keys) throws SQLException {
        Result result = new StatementChunkWriter(plan, selector.statementsWithCondition())
                .writeChunk(connection, new Request(new ChunkRows.ByKeys(keys), Long.MAX_VALUE, keys.size(), null));
        long kept = result.changed() < keys.size()
                ? selector.selectMatchingKeys(connection, matching.where(), keys)
                        .size()
                : 0;
        return new Result(result.changed(), result.tables(), result.nanos(), kept, List.of(), null, true);
    }

    /**
     * Changes the rows with these keys, which the caller has already locked and tested against the condition.
     *
     * @param size the maximum number of rows that one transaction may delete, including child rows
     */
    public Result changeLockedRows(Connection connection, List<RowKey> keys, int size) throws SQLException {
        if (keys.isEmpty()) {
            return Result.of(0, plan.initialTableRowCounts(), 0);
        }
        if (families != null) {
            return deleteWithChildren(connection, families, keys, size);
        }
        ChunkRows rows = new ChunkRows.ByKeys(keys);
        if (plan.kind() instanceof JobKind.Move move) {
            requireNoCascadingChildren(connection, move.foreignKeys(), rows);
            Condition chosen = plan.key().chunkCondition(rows);
            return moves.move(
                    connection,
                    rows,
                    new Condition(plan.key().table() + " WHERE " + chosen.sql(), chosen.values()),
                    keys.size());
        }
        Result result = statements.writeChunk(connection, new Request(rows, Long.MAX_VALUE, keys.size(), null));
        long affected = result.tables().get(result.tables().size() - 1).rows();
        // Fail if the statement changed more rows than there are keys. On PostgreSQL, a table that inherits from the
        // job's table can contain rows with the same primary key values.
        if (affected > Set.copyOf(keys).size()) {
            throw duplicateKeyException(plan);
        }
        // The DELETE can affect fewer rows than were locked: either ON DELETE CASCADE removed some of the rows first,
        // or a trigger or a row security policy kept them. Count the rows that remain.
        long kept =
                matching.deletesRows() && affected < keys.size() ? plan.key().countRows(connection, rows) : 0;

        if (!refusalIfStillMatching.isEmpty()
                && !selector.selectMatchingKeys(connection, plan.repeatSafety().guardCondition(), keys)
                        .isEmpty()) {
            throw new RefusedException(Reason.NEEDS_CHECKPOINT, refusalIfStillMatching);
        }
        return new Result(result.changed(), result.tables(), result.nanos(), kept, List.of(), null, true);
    }

    private Result deleteWithChildren(Connection connection, ChildrenFirstDeleter deleter, List<RowKey> keys, int size)
            throws SQLException {
        long began = System.nanoTime();
        ChildrenFirstDeleter.DeletedRows deleted = deleter.delete(connection, keys, size);
        List<TableRowCount> counts = new ArrayList<>();
        deleted.rowsByTable()
                .forEach((table, rows) -> counts.add(
                        counts.isEmpty()
                                ? plan.toTableRowCount(0, rows)
                                : new TableRowCount(table, TableRowCount.Action.DELETED, rows)));
        return new Result(
                counts.get(0).rows(), counts, System.nanoTime() - began, 0, List.of(), null, deleted.isFinished());
    }

    /**
     * Fails if moving these rows would delete child rows through {@code ON DELETE CASCADE}. On PostgreSQL, the lock on
     * a parent row keeps children from being inserted after this check. On InnoDB it does not if the foreign key refers
     * to a secondary index, so the check itself locks the gaps in the child's index.
     */
    private void requireNoCascadingChildren(Connection connection, ArchiveMoveForeignKeys move, ChunkRows rows)
            throws SQLException {
        Condition parents = plan.key().of("parent.").chunkCondition(rows);
        for (ForeignKey key : move.cascades()) {
            String join = IntStream.range(0, key.columns().size())
                    .mapToObj(i -> "child." + key.columns().get(i) + " = parent."
                            + key.parentColumns().get(i))
                    .collect(Collectors.joining(" AND "));
            String select = dialect.locking().findChildRowSql(plan.key().table(), key.child(), join, parents.sql());
            if (!Sql.queryString(connection, select, parents.values().toArray()).isEmpty()) {
                throw MoveWriter.uncopiedChildrenException(key);
            }
        }
    }

    static JobStoppedException duplicateKeyException(ChangePlan plan) {
        return new JobStoppedException(
                "rolled back, because several rows of " + plan.key().table()
                        + " and of the tables that inherit from it have the same key. Run a job for each of these tables");
    }
}
