package dev.freno.change.table;

import java.util.ArrayList;
import java.util.List;

/**
 * The number of rows that a job has deleted, updated or inserted in one table.
 *
 * <p>Immutable.
 *
 * @param table the table's name for messages, without MySQL's backticks
 */
public record TableRowCount(String table, Action action, long rows) {
    /** The kind of change that was made to the counted rows. */
    public enum Action {
        DELETED,
        UPDATED,
        INSERTED
    }

    /** Merges two lists of row counts by adding counts with the same table and action. The order is preserved. */
    public static List<TableRowCount> sum(List<TableRowCount> first, List<TableRowCount> second) {
        List<TableRowCount> sums = new ArrayList<>(first);
        for (TableRowCount count : second) {
            int i = 0;
            while (i < sums.size() && !(sums.get(i).table.equals(count.table) && sums.get(i).action == count.action)) {
                i++;
            }
            if (i == sums.size()) {
                sums.add(count);
            } else {
                sums.set(i, count.withRowCount(sums.get(i).rows + count.rows));
            }
        }
        return List.copyOf(sums);
    }

    public TableRowCount withRowCount(long other) {
        return new TableRowCount(table, action, other);
    }
}
