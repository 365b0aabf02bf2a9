package dev.freno.change.chunk.keyless;

import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.TableKey.Column;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The rows that match the condition of a delete, a move or an update.
 *
 * <p>Immutable.
 *
 * @param from the table as the condition names it, such as {@code orders o}
 * @param alias the prefix of its columns, such as {@code o.}; empty if there is none
 */
record MatchingRows(String from, String alias, String where) {
    static final ChunkRows.ByCondition WHOLE_TABLE = new ChunkRows.ByCondition(alias -> Condition.TRUE, 0);

    /** Combines the job's condition with the condition of a range or of a list of locations. */
    Condition conditionForRange(ChunkRows.ByCondition rows) {
        return new Condition("(" + where + ")", List.of()).and(rows.condition().apply(alias));
    }

    /**
     * Reads the given columns of up to {@code limit} matching rows. With no columns, each row is returned as an empty
     * list.
     */
    List<List<@Nullable String>> readColumns(
            Connection connection, List<Column> columns, ChunkRows.ByCondition rows, int limit) throws SQLException {
        Condition condition = conditionForRange(rows);
        String sql = "SELECT 1"
                + columns.stream()
                        .map(column -> ", " + column.withAlias(alias).selectExpression())
                        .collect(Collectors.joining())
                + " FROM " + from + " WHERE " + condition.sql() + " LIMIT " + limit;
        List<List<@Nullable String>> found = new ArrayList<>();
        try (BoundStatement statement =
                        Sql.prepare(connection, sql, condition.values().toArray());
                ResultSet row = statement.executeQuery()) {
            while (row.next()) {
                List<@Nullable String> values = new ArrayList<>(columns.size());
                for (Column column : columns) {
                    values.add(column.readValue(row, values.size() + 2));
                }
                found.add(values);
            }
        }
        return found;
    }
}
