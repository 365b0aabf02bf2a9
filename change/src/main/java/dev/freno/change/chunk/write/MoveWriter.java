package dev.freno.change.chunk.write;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.ForeignKey;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.FiredTriggers;
import dev.freno.change.plan.JobKind;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.TableKey;
import dev.freno.change.table.TableRowCount;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;

/**
 * Executes the {@code INSERT} and the {@code DELETE} of a move for rows that are already chosen, and verifies that the
 * move has deleted exactly the rows that it has copied.
 *
 * <p>Not thread-safe.
 */
public final class MoveWriter {
    private static final int DUPLICATE_KEY_IN_MYSQL = 1062;

    /** The primary key that MySQL adds to a table with {@code sql_generate_invisible_primary_key}. */
    private static final String GENERATED_KEY = "my_row_id";

    private final Dialect dialect;
    private final ChangePlan plan;
    private final StatementChunkWriter statements;
    private final ExactCopySettings exactCopy;

    public MoveWriter(Dialect dialect, ChangePlan plan, StatementChunkWriter statements) {
        this.dialect = dialect;
        this.plan = plan;
        this.statements = statements;
        this.exactCopy = new ExactCopySettings(dialect, plan);
    }

    /**
     * Moves rows within the caller's transaction.
     *
     * @param chosen the {@code FROM} and {@code WHERE} clauses of a query for the rows that the statements select
     * @param rows the number of those rows
     * @throws JobStoppedException if the caller must roll back, because the move would lose or duplicate data
     */
    public ChunkWriter.Result move(Connection connection, ChunkRows chunk, Condition chosen, long rows)
            throws SQLException {
        long deletedBefore = dialect.rowsDeletedBySession(connection);
        ChunkWriter.Request request = new ChunkWriter.Request(chunk, Long.MAX_VALUE, (int) rows, null);
        ChunkWriter.Result result;
        try {
            result = exactCopy.runWithSettings(connection, chosen, open -> statements.writeChunk(open, request));
        } catch (SQLException failed) {
            throw addAdvice(connection, failed);
        }
        TableRowCount copied = result.tables().get(0);
        TableRowCount deleted = result.tables().get(result.tables().size() - 1);
        String table = plan.key().table().replace("`", "");
        if (deleted.rows() > rows) {
            throw LockingChunkWriter.duplicateKeyException(plan);
        }
        if (deleted.rows() < rows) {
            throw new JobStoppedException("rolled back: " + rows + " rows of " + table + " were copied, but "
                    + deleted.rows() + " deleted. A trigger or row level security keeps the others in the table");
        }
        // The server counts an archive row that a REPLACE overwrites as one more affected row, and as a deleted row.
        boolean replaces = plan.statements().get(0).tree() instanceof SqlStatement.Insert insert && insert.isReplace();
        long overwritten = replaces ? Math.max(0, copied.rows() - rows) : 0;
        long deletedInAll = dialect.rowsDeletedBySession(connection) - deletedBefore - overwritten;
        if (!plan.triggers().areAllowed()
                && plan.copying().movesRows()
                && deletedInAll > rows
                && deletedInAll
                        > rows
                                * dialect.handlerDeletesPerRow(
                                        connection, plan.key().table())) {
            requireNoNewCascade(connection);
            throw new JobStoppedException("rolled back: a trigger deletes further rows when one of " + table
                    + " is moved, and these would have no copy. " + FiredTriggers.WAY_OUT);
        }
        return ChunkWriter.Result.of(rows, List.of(copied.withRowCount(rows), deleted), result.nanos());
    }

    /** Explains an error that the plain statements would not get. Returns any other error as it is. */
    private SQLException addAdvice(Connection connection, SQLException failed) throws SQLException {
        String table = plan.key().table();
        String archive = plan.tables().get(0);
        String advice = "";
        if (failed.getErrorCode() == DUPLICATE_KEY_IN_MYSQL
                && plan.job().archive() != null
                && plan.key().columnNames().equals(List.of("`" + GENERATED_KEY + "`"))
                && String.valueOf(failed.getMessage()).contains("PRIMARY")
                && TableKey.of(connection, dialect, archive)
                        .columnNames()
                        .equals(plan.key().columnNames())) {
            advice = "--move-to also copies the invisible key " + GENERATED_KEY + ", and " + archive
                    + " has already generated the same number. To give the moved rows new numbers, write the move as"
                    + " INSERT INTO " + archive + " SELECT * FROM " + table + " WHERE …; DELETE FROM " + table
                    + " WHERE …";
        }
        return advice.isEmpty()
                ? failed
                : new SQLException(
                        advice.replace("`", "") + ". The server reports: "
                                + SqlFailure.of(failed).message(),
                        failed.getSQLState(),
                        failed.getErrorCode(),
                        failed);
    }

    /**
     * Fails if the table has gained a cascading foreign key since the job was planned. Since MySQL 9.6, the session's count
     * of deleted rows includes the rows of a cascade, so a count that is too high need not come from a trigger.
     */
    private void requireNoNewCascade(Connection connection) throws SQLException {
        List<ForeignKey> checked =
                plan.kind() instanceof JobKind.Move move ? move.foreignKeys().cascades() : List.of();
        for (ForeignKey key :
                Catalog.of(connection, dialect).foreignKeysTo(plan.key().table())) {
            if (key.onDelete() == ForeignKey.ReferentialAction.CASCADE && !checked.contains(key)) {
                throw uncopiedChildrenException(key);
            }
        }
    }

    static JobStoppedException uncopiedChildrenException(ForeignKey key) {
        return new JobStoppedException("rolled back, because the foreign key " + key.name() + " would delete rows of "
                + key.child().replace("`", "")
                + " without a copy. Move those rows first, and run the same command again");
    }
}
