package dev.freno.change.chunk.write;

import dev.freno.change.sql.BoundStatement;
import dev.freno.change.syntax.FromItem;
import dev.freno.change.syntax.RowChange;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.TableKey;
import dev.freno.change.table.TableRowCount;
import dev.freno.change.table.UniqueKeyFinder;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Counts the changed rows per table for a multi-table {@code DELETE} or {@code UPDATE} on MySQL, where the server
 * reports only the total. A {@code SELECT … FOR UPDATE} counts the rows just before the statement runs.
 *
 * <p>Immutable.
 */
final class MultiTableRowCounter {
    private final TableRowCount.Action action;

    /** The target tables whose rows can be counted by a unique key, and the query that counts those rows. */
    private final List<String> countedTables;

    private final SqlTemplate select;

    /**
     * The label for the changed rows that cannot be counted separately: the names of the tables that lack a unique key,
     * or are changed under several aliases. Empty if there are no such tables.
     */
    private final String uncountedTables;

    MultiTableRowCounter(Connection connection, SqlTemplate statement) throws SQLException {
        Dialect dialect = Dialect.of(connection);
        RowChange query = (RowChange) statement.tree();
        List<FromItem> targets = query.changedItems();
        List<String> tables = new ArrayList<>();
        List<String> counts = new ArrayList<>();
        List<String> others = new ArrayList<>();
        for (FromItem target : targets) {
            List<String> key = UniqueKeyFinder.findColumns(connection, dialect, target.table());
            String name = target.table().replace("`", "");
            if (key.isEmpty()
                    || targets.stream()
                                    .filter(other -> other.table().equals(target.table()))
                                    .count()
                            > 1) {
                others.add(name);
            } else {
                tables.add(name);
                counts.add(key.stream()
                        .map(column -> target.qualifier() + "." + column)
                        .collect(Collectors.joining(", ", "COUNT(DISTINCT ", ")")));
            }
        }
        this.action =
                query instanceof SqlStatement.Delete ? TableRowCount.Action.DELETED : TableRowCount.Action.UPDATED;
        this.countedTables = List.copyOf(tables);
        this.select = statement.of("SELECT " + String.join(", ", counts) + " FROM " + query.fromText() + " WHERE "
                + query.whereText() + " FOR UPDATE");
        this.uncountedTables = others.stream().distinct().collect(Collectors.joining(" and "));
    }

    /** Counts the rows that the statement is about to change in each target table that has a unique key. */
    List<TableRowCount> countRowsAboutToChange(Connection connection, TableKey key, ChunkRows rows)
            throws SQLException {
        List<TableRowCount> counts = new ArrayList<>();
        if (countedTables.isEmpty()) {
            return counts;
        }
        try (BoundStatement statement = key.prepareChunkStatement(connection, "", select, rows);
                ResultSet row = statement.executeQuery()) {
            row.next();
            for (int i = 0; i < countedTables.size(); i++) {
                counts.add(new TableRowCount(countedTables.get(i), action, row.getLong(i + 1)));
            }
        }
        return counts;
    }

    /**
     * Returns the row counts of all target tables, attributing the rest of the server's total to the uncounted tables.
     */
    List<TableRowCount> splitAffectedRowsByTable(List<TableRowCount> before, long sum) {
        long left = sum - before.stream().mapToLong(TableRowCount::rows).sum();
        List<TableRowCount> counts = new ArrayList<>(before);
        if (!uncountedTables.isEmpty()) {
            counts.add(new TableRowCount(uncountedTables, action, Math.max(0, left)));
        }
        return counts;
    }
}
