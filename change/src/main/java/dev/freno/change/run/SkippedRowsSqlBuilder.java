package dev.freno.change.run;

import dev.freno.change.checkpoint.CheckpointStore;
import dev.freno.change.checkpoint.KeyListMetadata;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.RowKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Generates SQL for the rows that a job has skipped because freno could not verify that they still match the WHERE
 * condition. The user can review those rows, and then run the SQL to change them.
 */
public final class SkippedRowsSqlBuilder {
    private static final int KEYS_PER_STATEMENT = 5_000;

    private SkippedRowsSqlBuilder() {}

    public static String buildStatements(
            Connection connection,
            ChangePlan plan,
            ChangeWithWhereClause matching,
            CheckpointStore store,
            KeyListMetadata list)
            throws SQLException {
        List<RowKey> keys = new ArrayList<>();
        for (int part = 0; part < list.keptParts(); part++) {
            keys.addAll(
                    RowKey.decodeOneKeyPerLine(store.readKeyListPart(connection, list.skippedRowsListName(), part)));
        }
        List<String> statements = new ArrayList<>();
        for (int first = 0; first < keys.size(); first += KEYS_PER_STATEMENT) {
            ChunkRows rows =
                    new ChunkRows.ByKeys(keys.subList(first, Math.min(keys.size(), first + KEYS_PER_STATEMENT)));
            String condition = SqlTokenizer.of(connection)
                    .inlineParametersAsLiterals(plan.key().of(matching.alias()).chunkCondition(rows));
            for (SqlTemplate statement : matching.statementsWithoutCondition()) {
                statements.add(statement.replacePlaceholders(alias -> condition));
            }
        }
        return String.join(";\n", statements);
    }
}
