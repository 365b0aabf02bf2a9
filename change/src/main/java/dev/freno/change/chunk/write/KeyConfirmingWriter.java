package dev.freno.change.chunk.write;

import dev.freno.change.chunk.write.ChunkWriter.Request;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.RepeatSafety;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Rolls a chunk back if a {@link HiddenKeyTrigger} has changed the key of a row. Protects updates such as
 * {@code SET n = n + 1} that cannot have a key list, because they have a join or their table is too large. A refusal in
 * advance would also hit the many triggers that only read the key.
 */
public final class KeyConfirmingWriter implements ChunkWriter {
    private final TableKey key;
    private final ChunkWriter writer;

    private KeyConfirmingWriter(TableKey key, ChunkWriter writer) {
        this.key = key;
        this.writer = writer;
    }

    /** Adds the confirmation to the writer of a job without a key list, if that job needs it. */
    public static ChunkWriter wrapIfNeeded(Connection connection, Dialect dialect, ChangePlan plan, ChunkWriter writer)
            throws SQLException {
        boolean isNeeded = plan.key().isUnique()
                && !plan.triggers().areAllowed()
                && plan.repeatSafety().level() == RepeatSafety.Level.UNSAFE
                && !plan.isDelete()
                && HiddenKeyTrigger.find(connection, dialect, plan.key(), findColumnsReadAndAssigned(plan))
                        == HiddenKeyTrigger.REVEALED;
        return isNeeded ? new KeyConfirmingWriter(plan.key(), writer) : writer;
    }

    /** Returns the assigned columns from which new values are computed. Without any, a second update changes nothing. */
    private static List<String> findColumnsReadAndAssigned(ChangePlan plan) {
        List<String> columns = new ArrayList<>();
        for (SqlTemplate statement : plan.statements()) {
            if (statement.tokenEquals(0, "UPDATE") && statement.tree() instanceof SqlStatement.Update update) {
                update.assignments().stream()
                        .flatMap(assignment -> assignment.columns().stream())
                        .map(Name::last)
                        .filter(column -> readsOldValue(update, column))
                        .forEach(columns::add);
            }
        }
        return columns;
    }

    private static boolean readsOldValue(SqlStatement.Update update, String column) {
        return update.assignments().stream()
                .flatMap(assignment -> assignment.value().descendants(Expression.class).stream())
                .flatMap(value -> value.names().stream())
                .anyMatch(name -> update.fromItems().stream()
                        .filter(item -> name.parts().size() == 1
                                || update.changedItems().contains(item))
                        .anyMatch(item -> item.isColumn(name.parts(), column)));
    }

    /** Both readings of the keys need the same snapshot, so that only this transaction can make them differ. */
    @Override
    public boolean needsRepeatableRead() {
        return true;
    }

    @Override
    public Result writeChunk(Connection connection, Request request) throws SQLException {
        Set<RowKey> before = readKeys(connection, request.rows());
        Result result = writer.writeChunk(connection, request);
        if (!readKeys(connection, request.rows()).containsAll(before)) {
            throw new JobStoppedException("rolled back, because a trigger has changed the key of a row of "
                    + key.table().replace("`", "")
                    + ", so a later chunk could update that row again. The account needs the right TRIGGER to see the"
                    + " trigger. With that right, freno can run an UPDATE without a join from a list of keys."
                    + " If an updated row no longer matches the condition, add --allow-triggers instead");
        }
        return result;
    }

    private Set<RowKey> readKeys(Connection connection, ChunkRows rows) throws SQLException {
        Condition chunk = key.chunkCondition(rows);
        String select = "SELECT " + key.selectList() + " FROM " + key.table() + " WHERE " + chunk.sql();
        Set<RowKey> keys = new HashSet<>();
        try (BoundStatement statement =
                        Sql.prepare(connection, select, chunk.values().toArray());
                ResultSet row = statement.executeQuery()) {
            while (row.next()) {
                keys.add(key.readKey(row));
            }
        }
        return keys;
    }
}
