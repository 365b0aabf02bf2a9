package dev.freno.client.change.chunk;

import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.TableCount;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Template;
import dev.freno.client.change.sql.UniqueKey;
import java.sql.Connection;
import java.sql.PreparedStatement;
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
final class TargetCounts {
    private final TableCount.Action action;

    /** The target tables whose rows can be counted by a unique key, and the query that counts those rows. */
    private final List<String> counted;

    private final Template select;

    /**
     * The label for the changed rows that cannot be counted separately: the names of the tables that lack a unique key,
     * or are changed under several aliases. Empty if there are no such tables.
     */
    private final String rest;

    TargetCounts(Connection connection, Template statement) throws SQLException {
        Dialect dialect = Dialect.of(connection);
        Query query = new Query(statement, 0);
        List<Query.Source> targets = query.targets();
        List<String> tables = new ArrayList<>();
        List<String> counts = new ArrayList<>();
        List<String> others = new ArrayList<>();
        for (Query.Source target : targets) {
            List<String> key = UniqueKey.columns(connection, dialect, target.table());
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
        this.action = query.is("DELETE") ? TableCount.Action.DELETED : TableCount.Action.UPDATED;
        this.counted = List.copyOf(tables);
        this.select = statement.of("SELECT " + String.join(", ", counts) + " FROM " + query.from() + " WHERE "
                + query.condition() + " FOR UPDATE");
        this.rest = others.stream().distinct().collect(Collectors.joining(" and "));
    }

    /** Counts the rows that the statement is about to change in each target table that has a unique key. */
    List<TableCount> before(Connection connection, TableKey key, ChunkRows rows) throws SQLException {
        List<TableCount> counts = new ArrayList<>();
        if (counted.isEmpty()) {
            return counts;
        }
        try (PreparedStatement statement = key.prepare(connection, "", select, rows);
                ResultSet row = statement.executeQuery()) {
            row.next();
            for (int i = 0; i < counted.size(); i++) {
                counts.add(new TableCount(counted.get(i), action, row.getLong(i + 1)));
            }
        }
        return counts;
    }

    /**
     * Returns the row counts of all target tables, attributing the rest of the server's total to the uncounted tables.
     */
    List<TableCount> after(List<TableCount> before, long sum) {
        long left = sum - before.stream().mapToLong(TableCount::rows).sum();
        List<TableCount> counts = new ArrayList<>(before);
        if (!rest.isEmpty()) {
            counts.add(new TableCount(rest, action, Math.max(0, left)));
        }
        return counts;
    }
}
