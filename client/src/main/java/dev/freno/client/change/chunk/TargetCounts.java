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
 * Counts the rows of each table for a MySQL statement that changes several, for which the server reports only the sum.
 * A locking query counts them just before the statement.
 *
 * <p>Immutable.
 */
final class TargetCounts {
    private final TableCount.Action action;

    /** The tables that are counted by their keys, and the query for their counts. */
    private final List<String> counted;

    private final Template select;

    /**
     * The name for the rest of the sum: the tables without a key, or the table that the statement has several aliases
     * for. Empty if there is no rest.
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

    /** The rows that the statement will change in the tables with a key. */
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

    /** The counts of all tables, given the sum that the server has reported. */
    List<TableCount> after(List<TableCount> before, long sum) {
        long left = sum - before.stream().mapToLong(TableCount::rows).sum();
        List<TableCount> counts = new ArrayList<>(before);
        if (!rest.isEmpty()) {
            counts.add(new TableCount(rest, action, Math.max(0, left)));
        }
        return counts;
    }
}
