package dev.freno.client.change;

import dev.freno.client.change.checkpoint.CheckpointStore;
import dev.freno.client.change.checkpoint.KeyList;
import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.ChangePlan.Matching;
import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Template;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Generates SQL for the rows that a job has skipped, so that the user can review the rows and then change them. */
final class KeptRows {
    private static final int KEYS_PER_STATEMENT = 5_000;

    private KeptRows() {}

    static String statements(
            Connection connection, ChangePlan plan, Matching matching, CheckpointStore store, KeyList list)
            throws SQLException {
        List<Key> keys = new ArrayList<>();
        for (int part = 0; part < list.keptParts(); part++) {
            keys.addAll(Key.decodedLines(store.readPart(connection, list.keptName(), part)));
        }
        List<String> statements = new ArrayList<>();
        for (int first = 0; first < keys.size(); first += KEYS_PER_STATEMENT) {
            ChunkRows rows =
                    new ChunkRows.Listed(keys.subList(first, Math.min(keys.size(), first + KEYS_PER_STATEMENT)));
            String condition = plan.key().of(matching.alias()).condition(rows).withLiterals(connection);
            for (Template statement : matching.chosen()) {
                statements.add(statement.with(alias -> condition));
            }
        }
        return String.join(";\n", statements);
    }
}
