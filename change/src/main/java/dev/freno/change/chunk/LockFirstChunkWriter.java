package dev.freno.change.chunk;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.sql.Catalog;
import dev.freno.change.sql.ChunkRows;
import dev.freno.change.sql.Dialect;
import dev.freno.change.sql.ForeignKey;
import dev.freno.change.sql.PostgreSqlDialect;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs a chunk on PostgreSQL in {@code READ COMMITTED}, for a job that keeps failing in {@code REPEATABLE READ}. That
 * happens if a trigger updates a counter which the application updates all the time. The writer first locks the chunk's
 * rows, and all rows that their deletion would cascade to. The statements that follow take new snapshots, and so test
 * the condition after all transactions on those rows have ended.
 *
 * <p>Not thread-safe.
 */
public final class LockFirstChunkWriter implements ChunkWriter {
    private final ChangePlan plan;
    private final ChunkWriter writer;
    private final boolean hasKeyList;

    /** Each path is a chain of foreign keys from the job's table to a table whose rows are locked, too. */
    private final List<List<ForeignKey>> paths;

    private LockFirstChunkWriter(
            ChangePlan plan, ChunkWriter writer, boolean hasKeyList, List<List<ForeignKey>> paths) {
        this.plan = plan;
        this.writer = writer;
        this.hasKeyList = hasKeyList;
        this.paths = paths;
    }

    /** Wraps a job's usual writer. Returns null if locks cannot replace {@code REPEATABLE READ} for this job. */
    public static @Nullable ChunkWriter wrap(
            Connection connection, Dialect dialect, ChangePlan plan, ChunkWriter writer) throws SQLException {
        ChangeWithWhereClause matching = plan.matching();
        boolean hasKeyList = writer instanceof KeyListChunkWriter;
        boolean needsOneSnapshot = (matching == null || !plan.key().isUnique())
                ? plan.statements().stream()
                                .filter(sql -> !sql.tokenEquals(0, "SET"))
                                .count()
                        > 1
                : hasKeyList
                        && matching.analysis().hasSideEffects()
                        && !matching.analysis().checksummedTables().isEmpty();
        String table = plan.key().table();
        List<List<ForeignKey>> paths = new ArrayList<>();
        boolean isPossible = dialect instanceof PostgreSqlDialect
                && !needsOneSnapshot
                && dialect.canLockRows(connection, table)
                && (!plan.isDelete() || collectPaths(connection, dialect, table, List.of(), paths));
        return isPossible ? new LockFirstChunkWriter(plan, writer, hasKeyList, paths) : null;
    }

    /** Returns false if the foreign keys form a cycle, or if the account may not lock the rows of a child table. */
    private static boolean collectPaths(
            Connection connection, Dialect dialect, String table, List<ForeignKey> path, List<List<ForeignKey>> paths)
            throws SQLException {
        for (ForeignKey key : Catalog.of(connection, dialect).foreignKeysTo(table)) {
            if (path.contains(key) || !dialect.canLockRows(connection, key.child())) {
                return false;
            }
            List<ForeignKey> longer =
                    Stream.concat(path.stream(), Stream.of(key)).toList();
            paths.add(longer);
            if (key.onDelete() != ForeignKey.ReferentialAction.SET_NULL
                    && !collectPaths(connection, dialect, key.child(), longer, paths)) {
                return false;
            }
        }
        return true;
    }

    @Override
    public boolean needsRepeatableRead() {
        return false;
    }

    @Override
    public Result writeChunk(Connection connection, Request request) throws SQLException {
        ChangeWithWhereClause matching = plan.matching();
        String alias = matching == null ? "" : matching.alias();
        Condition rows = request.rows() instanceof ChunkRows.ByCondition selected
                ? selected.condition().apply(alias)
                : plan.key().of(alias).chunkCondition(request.rows());
        boolean locksOnlyMatches =
                matching != null && !hasKeyList && matching.analysis().isUnaffectedByOwnWrites();
        String parents = (matching == null ? plan.key().table() : matching.from()) + " WHERE " + rows.sql()
                + (matching != null && locksOnlyMatches ? " AND (" + matching.where() + ")" : "");
        lock(connection, parents, rows);
        for (List<ForeignKey> path : paths) {
            String children = parents;
            for (ForeignKey key : path) {
                children = key.child() + " WHERE (" + String.join(", ", key.columns()) + ") IN (SELECT "
                        + String.join(", ", key.parentColumns()) + " FROM " + children + ")";
            }
            lock(connection, children, rows);
        }
        return writer.writeChunk(connection, request);
    }

    private static void lock(Connection connection, String fromAndWhere, Condition rows) throws SQLException {
        Sql.queryString(
                connection,
                "SELECT COUNT(*) FROM (SELECT 1 FROM " + fromAndWhere + " FOR UPDATE) locked",
                rows.values().toArray());
    }
}
