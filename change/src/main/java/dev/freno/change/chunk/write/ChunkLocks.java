package dev.freno.change.chunk.write;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.TableId;
import dev.freno.change.chunk.write.ChunkWriter.Request;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.plan.JobKind;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Locks the rows of a chunk on PostgreSQL, so that the chunk can run at the session's own isolation level although its
 * writer asks for {@code REPEATABLE READ}. At that level, a trigger would miss the rows that others commit while the
 * chunk waits, and a trigger that updates a busy counter would always fail. The locks cover the chunk's rows, and all
 * rows that their deletion would cascade to. The writer's statements then take new snapshots, and so test the condition
 * after all transactions on those rows have ended.
 *
 * <p>Not thread-safe.
 */
public final class ChunkLocks {
    /** After this many repeats in a row, a chunk keeps its snapshot, so that a busy row cannot hold the job up. */
    private static final int MAX_REPEATS_AFTER_WAIT = 3;

    private final ChangePlan plan;
    private final boolean hasKeyList;
    private final boolean canLockRows;

    /** Null unless the job deletes. */
    private final @Nullable CascadeLocks cascades;

    /** Whether the role may lock each row that the job's result depends on. */
    private final boolean hasEnoughRights;

    private int repeatsAfterWait;

    /** Reads the role's rights and the foreign keys. Locks nothing yet. */
    public ChunkLocks(Connection connection, Dialect dialect, ChangePlan plan, ChunkWriter writer) throws SQLException {
        Catalog catalog = Catalog.of(connection, dialect);
        TableId table = catalog.resolveExisting(plan.key().table());
        this.plan = plan;
        this.hasKeyList = writer instanceof KeyListChunkWriter;
        this.canLockRows = catalog.mayLockRows(table);
        this.cascades = plan.isDelete()
                ? CascadeLocks.read(catalog, table, plan.kind() instanceof JobKind.ChildrenFirstDelete)
                : null;
        this.hasEnoughRights =
                (!reliesOnRowLocks(writer) || (canLockRows && dialect.canLockRows(connection, table.name())))
                        && !readsUnprotectedTable(catalog);
    }

    /** Whether a writer tests the rows in one statement, and changes them in another. */
    private boolean reliesOnRowLocks(ChunkWriter writer) {
        return hasKeyList
                || (writer instanceof LockingChunkWriter locking && !locking.testsConditionAgain())
                || (plan.kind() instanceof JobKind.Statements job
                        && !job.uncopiedChildren().isEmpty());
    }

    private boolean readsUnprotectedTable(Catalog catalog) throws SQLException {
        for (TableId table : cascades == null ? List.<TableId>of() : cascades.unprotectedTables()) {
            for (SqlTemplate statement : plan.statements()) {
                if (plan.kind() instanceof JobKind.ChildrenFirstDelete
                        || ExpressionEffects.of(catalog, statement).mayRead(table)) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Whether locks can replace {@code REPEATABLE READ} for a chunk, because none of its statements needs a shared snapshot. */
    public boolean canReplaceSnapshot(Request request) {
        ChangeWithWhereClause matching = plan.matching();
        boolean needsOneSnapshot = (matching == null || !plan.key().isUnique())
                ? plan.job().changes().size() > 1 || plan.kind() instanceof JobKind.Move
                : request.checksum() != null && matching.analysis().hasSideEffects();
        return hasEnoughRights && !needsOneSnapshot;
    }

    /**
     * Whether the locks are as good as the snapshot. With {@code --children-first}, each transaction would lock a whole
     * family to delete a part of it. And a statement that changes another table would find its rows unlocked.
     */
    public boolean coverWhatTheChunkChanges() {
        boolean changesOwnRows = plan.changesOnlyRowsInChunk(plan.statements().size() - 1)
                || plan.copying().copiesAndDeletes();
        return (changesOwnRows || isCopy()) && !(plan.kind() instanceof JobKind.ChildrenFirstDelete);
    }

    /** A plain {@code INSERT … SELECT} does not change the chunk's rows, so it needs no lock on them. */
    private boolean isCopy() {
        return plan.job().changes().stream().allMatch(statement -> statement.tokenEquals(0, "INSERT"));
    }

    /** Locks the rows of a chunk until the caller's transaction ends, as far as the role may. */
    public void lockRows(Connection connection, Request request) throws SQLException {
        if (canLockRows && cascades != null && cascades.hasChildTables()) {
            Condition lock = lockRowsSql(request);
            cascades.lockDescendants(
                    connection,
                    Sql.queryRows(connection, lock.sql(), lock.values().toArray()));
        } else if (canLockRows && !isCopy()) {
            countLockedRows(connection, request, "");
        }
    }

    /**
     * For a chunk that stays in {@code REPEATABLE READ}: locks its rows, and has the chunk repeated with a new snapshot if
     * that needed a wait. Its triggers then see what the other transaction has committed.
     */
    public void repeatIfRowsAreLocked(Connection connection, Request request) throws SQLException {
        if (canLockRows
                && !isCopy()
                && repeatsAfterWait < MAX_REPEATS_AFTER_WAIT
                && countLockedRows(connection, request, " SKIP LOCKED") < countLockedRows(connection, request, "")) {
            repeatsAfterWait++;
            throw new RepeatChunkException("the chunk has waited for a lock, so its snapshot is outdated", null);
        }
        repeatsAfterWait = 0;
    }

    private long countLockedRows(Connection connection, Request request, String waitPolicy) throws SQLException {
        Condition lock = lockRowsSql(request);
        return Long.parseLong(Sql.queryString(
                connection,
                "SELECT count(*) FROM (" + lock.sql() + waitPolicy + ") locked",
                lock.values().toArray()));
    }

    private Condition lockRowsSql(Request request) {
        ChangeWithWhereClause matching = plan.matching();
        String alias = matching == null ? "" : matching.alias();
        Condition rows = request.rows() instanceof ChunkRows.ByCondition selected
                ? selected.condition().apply(alias)
                : plan.key().of(alias).chunkCondition(request.rows());
        String where = matching != null && !hasKeyList && matching.analysis().isUnaffectedByOwnWrites()
                ? rows.sql() + " AND (" + matching.where() + ")"
                : rows.sql();
        // In a table without a key, a range can have any number of rows, of which a chunk changes the first.
        String limit = plan.key().isUnique() ? "" : " LIMIT " + request.size();
        return new Condition(
                "SELECT " + CascadeLocks.ROW_ADDRESS + " FROM "
                        + (matching == null ? plan.key().table() : matching.from()) + " WHERE " + where + limit
                        + (plan.isDelete() ? " FOR UPDATE" : " FOR NO KEY UPDATE"),
                rows.values());
    }
}
