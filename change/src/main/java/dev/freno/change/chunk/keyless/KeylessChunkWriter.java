package dev.freno.change.chunk.keyless;

import dev.freno.change.chunk.write.ChunkWriter;
import dev.freno.change.chunk.write.ChunkWriter.Request;
import dev.freno.change.chunk.write.MoveWriter;
import dev.freno.change.chunk.write.StatementChunkWriter;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.plan.JobKind;
import dev.freno.change.plan.RepeatSafety.DoneMark;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.ChunkRows.ByCondition;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;

/**
 * Deletes, moves or updates at most a chunk of matching rows from a table without a unique key. A range can contain any number
 * of rows, so the job repeats a range until no row in that range matches.
 */
final class KeylessChunkWriter implements ChunkWriter {
    private final Dialect dialect;
    private final ChangePlan plan;
    private final ChangeWithWhereClause matching;
    private final RowLocator locator;
    private final StatementChunkWriter statements;
    private final MoveWriter moves;

    KeylessChunkWriter(Dialect dialect, ChangePlan plan, ChangeWithWhereClause matching, RowLocator locator) {
        this.dialect = dialect;
        this.plan = plan;
        this.matching = matching;
        this.locator = locator;
        this.statements = new StatementChunkWriter(plan, plan.statements());
        this.moves = new MoveWriter(dialect, plan, statements);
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
        DoneMark doneMark = plan.repeatSafety().doneMark();
        Result result = plan.kind() instanceof JobKind.Move
                ? moveRows(connection, chosen)
                : doneMark != null
                        ? updateRows(connection, chosen, doneMark)
                        : statements.writeChunk(connection, exact);
        // Also count a range as complete if no row was deleted. Otherwise a trigger that cancels all deletes would
        // cause an endless loop. The job reports the remaining rows at its end.
        boolean isComplete = portion.coversAllMatches() || result.changed() == 0 || result.changed() < chosen.limit();
        return new Result(result.changed(), result.tables(), System.nanoTime() - began, 0, List.of(), null, isComplete);
    }

    /** Rolls back if an updated row still matches, because the job would find that row again and again. */
    private Result updateRows(Connection connection, ByCondition chosen, DoneMark doneMark) throws SQLException {
        SqlTemplate update = plan.statements().get(0);
        SqlTemplate returning = update.of(update + " RETURNING (" + doneMark.pendingCondition() + ") IS TRUE");
        long changed = 0;
        try (BoundStatement statement = plan.key().prepareChunkStatement(connection, "", returning, chosen);
                ResultSet row = statement.executeQuery()) {
            for (; row.next(); changed++) {
                if (row.getBoolean(1)) {
                    throw new JobStoppedException("rolled back, because an updated row still matches "
                            + doneMark.pendingCondition() + ". " + plan.key().table()
                            + " has no primary key, so freno could not tell which rows it has updated."
                            + " Add a key, or a condition that is false for updated rows");
                }
            }
        }
        return Result.of(changed, List.of(plan.toTableRowCount(0, changed)), 0);
    }

    /**
     * Counts the chosen rows, and moves them. On InnoDB, the count locks the rows exclusively. If the copy took shared
     * locks first, the {@code DELETE} would deadlock with each writer that is waiting for one of the rows.
     */
    private Result moveRows(Connection connection, ByCondition chosen) throws SQLException {
        Condition rows = chosen.condition().apply(matching.alias());
        Condition query =
                new Condition(matching.from() + " WHERE (" + matching.where() + ") AND " + rows.sql(), rows.values());
        String select =
                "SELECT 1 FROM " + query.sql() + " LIMIT " + (chosen.limit() > 0 ? chosen.limit() : Integer.MAX_VALUE);
        long count = dialect.locking().countRowsToChange(connection, new Condition(select, query.values()));
        return moves.move(connection, chosen, query, count);
    }
}
