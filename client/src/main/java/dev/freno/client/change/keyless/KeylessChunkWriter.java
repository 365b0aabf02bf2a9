package dev.freno.client.change.keyless;

import dev.freno.client.change.chunk.ChunkWriter;
import dev.freno.client.change.chunk.StatementChunkWriter;
import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.client.change.sql.ChunkRows.ByCondition;
import dev.freno.client.change.sql.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Deletes or moves at most a chunk of matching rows from a table without a unique key. A range can contain any number
 * of rows, so the job repeats a range until no row in that range matches.
 */
final class KeylessChunkWriter implements ChunkWriter {
    private final Dialect dialect;
    private final ChangePlan plan;
    private final ChangeWithWhereClause matching;
    private final RowLocator locator;
    private final StatementChunkWriter statements;

    KeylessChunkWriter(Dialect dialect, ChangePlan plan, ChangeWithWhereClause matching, RowLocator locator) {
        this.dialect = dialect;
        this.plan = plan;
        this.matching = matching;
        this.locator = locator;
        this.statements = new StatementChunkWriter(plan, plan.statements());
    }

    @Override
    public boolean needsRepeatableRead() {
        return statements.needsRepeatableRead();
    }

    @Override
    public Result writeChunk(Connection connection, Request request) throws SQLException {
        long began = System.nanoTime();
        RowLocator.RowSelection portion =
                locator.selectRowsUpToLimit(connection, (ByCondition) request.rows(), request.size());
        ByCondition chosen = portion.rows();
        if (chosen == null) {
            return Result.of(0, plan.initialTableRowCounts(), System.nanoTime() - began);
        }
        Request exact = new Request(chosen, Long.MAX_VALUE, request.size(), null);
        Result result =
                matching.move() == null ? statements.writeChunk(connection, exact) : moveRows(connection, exact);
        // Also count a range as complete if no row was deleted. Otherwise a trigger that cancels all deletes would
        // cause an endless loop. The job reports the remaining rows at its end.
        boolean isComplete = portion.coversAllMatches() || result.changed() == 0 || result.changed() < chosen.limit();
        return new Result(result.changed(), result.tables(), System.nanoTime() - began, 0, List.of(), null, isComplete);
    }

    private Result moveRows(Connection connection, Request request) throws SQLException {
        String table = plan.key().table();
        long deletedBefore = dialect.rowsDeletedBySession(connection);
        Result result = statements.writeChunk(connection, request);
        long copied = result.changed();
        long deleted = result.tables().get(result.tables().size() - 1).rows();
        if (deleted != copied) {
            throw new IllegalStateException("rolled back: " + copied + " rows of " + table.replace("`", "")
                    + " were copied, but " + deleted + " deleted. A trigger or row level security keeps the others");
        }
        long deletedInAll = dialect.rowsDeletedBySession(connection) - deletedBefore;
        if (deletedInAll > deleted && deletedInAll > deleted * dialect.handlerDeletesPerRow(connection, table)) {
            throw new IllegalStateException("rolled back: a trigger deletes further rows when one of "
                    + table.replace("`", "") + " is moved, and these would have no copy");
        }
        return result;
    }
}
