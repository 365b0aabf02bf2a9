package dev.freno.change.table;

import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.sql.Sql.Parameter;
import dev.freno.change.table.TableKey.Column;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Builds the condition for a list of keys on MySQL and MariaDB, such as
 * {@code (tenant IN (1) AND id IN (7, 8, 9)) OR (tenant IN (2) AND id IN (4))}.
 *
 * <p>MariaDB scans the whole table for {@code (tenant, id) IN ((1, 7), …)}. And the server tests each row against each
 * branch of an {@code OR}, so keys that differ in only one column share a branch.
 */
final class MySqlKeyLists {
    private MySqlKeyLists() {}

    static Condition toCondition(List<Column> columns, List<RowKey> keys) {
        if (columns.size() == 1) {
            return matchColumn(columns.get(0), 0, keys);
        }
        List<List<RowKey>> fewestGroups = IntStream.range(0, columns.size())
                .mapToObj(column -> groupByOtherColumns(keys, column))
                .min(Comparator.comparingInt(List::size))
                .orElseThrow();
        return Condition.anyOf(
                fewestGroups.stream().map(group -> matchGroup(columns, group)).toList());
    }

    private static List<List<RowKey>> groupByOtherColumns(List<RowKey> keys, int column) {
        Map<List<String>, List<RowKey>> groups = new LinkedHashMap<>();
        for (RowKey key : keys) {
            List<String> otherValues = new ArrayList<>(key.parts());
            otherValues.remove(column);
            groups.computeIfAbsent(otherValues, absent -> new ArrayList<>()).add(key);
        }
        return List.copyOf(groups.values());
    }

    private static Condition matchGroup(List<Column> columns, List<RowKey> group) {
        return Condition.allOf(IntStream.range(0, columns.size())
                .mapToObj(i -> matchColumn(columns.get(i), i, group))
                .toList());
    }

    private static Condition matchColumn(Column column, int position, List<RowKey> keys) {
        List<String> values =
                keys.stream().map(key -> key.parts().get(position)).distinct().toList();
        if (values.stream().anyMatch(value -> column.findRepeatedHour(value) != null)) {
            return Condition.anyOf(
                    values.stream().map(value -> column.compareWith("=", value)).toList());
        }
        return new Condition(
                column.name() + " IN (" + String.join(", ", Collections.nCopies(values.size(), "?")) + ")",
                values.stream()
                        .map(value -> new Parameter(column.sqlType(), value))
                        .toList());
    }
}
