package dev.freno.change.chunk.find;

import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the rows of one group together in a key list that is sorted by groups. If a chunk deleted half of a group, the
 * other half could stop matching {@code HAVING count(*) > 2}, and the next chunk would have to scan the table for its
 * checksum. A wrong boundary only costs that scan.
 *
 * <p>Immutable.
 *
 * @param columns the columns by which the job's condition groups the rows; empty if it does not
 */
public record GroupBoundaries(TableKey key, ChangeWithWhereClause matching, List<String> columns) {
    /** Returns a query for keys and groups, which ends with {@code WHERE}. */
    String selectSql() {
        List<String> selected = new ArrayList<>(List.of(key.of(matching.alias()).selectList()));
        selected.addAll(columns);
        return "SELECT " + String.join(", ", selected) + " FROM " + matching.from() + " WHERE ";
    }

    /** Reads the group from a row of {@link #selectSql}. */
    List<@Nullable String> readGroup(ResultSet row) throws SQLException {
        List<@Nullable String> group = new ArrayList<>();
        for (int i = 1; i <= columns.size(); i++) {
            group.add(row.getString(key.columns().size() + i));
        }
        return group;
    }

    /** Moves the end of a chunk back to the start of a group, unless that would leave less than half of the chunk. */
    int findChunkEnd(Connection connection, List<RowKey> keys, int first, int end) throws SQLException {
        int earliest = (first + end + 1) / 2;
        Condition rows =
                key.of(matching.alias()).chunkCondition(new ChunkRows.ByKeys(keys.subList(earliest - 1, end + 1)));
        Map<RowKey, List<@Nullable String>> groups = new HashMap<>();
        try (BoundStatement select = Sql.prepare(
                        connection, selectSql() + rows.sql(), rows.values().toArray());
                ResultSet row = select.executeQuery()) {
            while (row.next()) {
                groups.put(key.readKey(row), readGroup(row));
            }
        }
        for (int boundary = end; boundary >= earliest; boundary--) {
            if (!Objects.equals(groups.get(keys.get(boundary - 1)), groups.get(keys.get(boundary)))) {
                return boundary;
            }
        }
        return end;
    }
}
