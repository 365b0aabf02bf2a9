package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.CheckpointStore.SavedCheckpoint;
import dev.freno.change.checkpoint.JobPosition;
import dev.freno.change.chunk.keyless.KeylessStrategy;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.Sql.Parameter;
import dev.freno.change.syntax.SqlLiterals;
import dev.freno.change.table.DeclaredType;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Formats the position of a checkpoint for the user. A checkpoint holds its key as text, so the types come from the table.
 *
 * <p>Immutable.
 *
 * @param key the columns that the position refers to; null if it is a place in a key list, or a page of a table
 */
record PositionFormatter(@Nullable TableKey key, SqlLiterals literals) {
    static PositionFormatter of(TransactionRunner transactions, ChangePlan plan, Checkpoint checkpoint)
            throws SQLException {
        if (plan.key().isUnique()) {
            return new PositionFormatter(checkpoint.list() == null ? plan.key() : null, plan.literals());
        }
        TableKey index = transactions.<@Nullable TableKey>runReadOnly(
                TransactionPurpose.CHANGE,
                connection -> KeylessStrategy.findScannedIndex(connection, plan.key(), checkpoint.position()));
        return new PositionFormatter(index, plan.literals());
    }

    /** Returns the key up to which all rows are processed; empty if there is none. */
    String format(JobPosition position) {
        String doneTo = position.doneTo();
        return key == null || doneTo == null ? "" : key.format(RowKey.decode(doneTo), literals);
    }

    /** Like {@link #format}, but for programs: the plain values, separated by commas. */
    String joinValues(JobPosition position) {
        String doneTo = position.doneTo();
        return key == null || doneTo == null
                ? ""
                : String.join(", ", RowKey.decode(doneTo).parts());
    }

    /** Returns the values of a saved key without parentheses, even if the job would now use another key or table. */
    static String formatSavedKey(Connection connection, ChangePlan plan, SavedCheckpoint saved, RowKey key)
            throws SQLException {
        String table = saved.table().isEmpty() ? plan.key().table() : saved.table();
        String columns = saved.checkpoint().keyColumns();
        if (table.equals(plan.key().table())
                && (columns.isEmpty() || columns.equals(plan.key().columnNamesForCheckpoint()))
                && key.parts().size() == plan.key().columns().size()) {
            return plan.key().formatValues(key, plan.literals());
        }
        Map<String, DeclaredType> types = plan.key().dialect().declaredColumnTypes(connection, table);
        List<String> names = List.of(columns.split(", ", -1));
        List<String> values = new ArrayList<>();
        for (int i = 0; i < key.parts().size(); i++) {
            DeclaredType type = i < names.size() ? types.get(names.get(i)) : null;
            values.add(plan.literals()
                    .format(new Parameter(toSqlType(type, plan), key.parts().get(i))));
        }
        return String.join(", ", values);
    }

    /** Both servers accept a quoted number, but a checkpoint holds MySQL's bytes in hex, and its bits as a number. */
    private static int toSqlType(@Nullable DeclaredType type, ChangePlan plan) {
        if (type == null || plan.statements().get(0).isPostgres()) {
            return Types.VARCHAR;
        }
        if (type.name().matches(".*(binary|blob)")) {
            return Types.VARBINARY;
        }
        return type.name().matches(".*int|decimal|bit") ? Types.DECIMAL : Types.VARCHAR;
    }
}
