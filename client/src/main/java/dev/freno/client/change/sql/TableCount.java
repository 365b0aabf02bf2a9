package dev.freno.client.change.sql;

import java.util.ArrayList;
import java.util.List;

/**
 * How many rows of one table a job has changed in one way.
 *
 * <p>Immutable.
 *
 * @param table its name for people, without the backticks of MySQL
 */
public record TableCount(String table, Action action, long rows) {
    /** What has happened to the rows. */
    public enum Action {
        DELETED,
        UPDATED,
        INSERTED
    }

    /** Adds the counts of the same table and action, and keeps the order in which they first occur. */
    public static List<TableCount> sum(List<TableCount> first, List<TableCount> second) {
        List<TableCount> sums = new ArrayList<>(first);
        for (TableCount count : second) {
            int i = 0;
            while (i < sums.size() && !(sums.get(i).table.equals(count.table) && sums.get(i).action == count.action)) {
                i++;
            }
            if (i == sums.size()) {
                sums.add(count);
            } else {
                sums.set(i, count.withRows(sums.get(i).rows + count.rows));
            }
        }
        return List.copyOf(sums);
    }

    public TableCount withRows(long other) {
        return new TableCount(table, action, other);
    }
}
