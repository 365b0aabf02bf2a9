package dev.freno.change.chunk.write;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.Index;
import dev.freno.change.table.TableKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Types;
import java.util.Collection;
import java.util.Map;

/**
 * Whether a trigger that is hidden from the account may change the key of an updated row, and so move the row into a
 * later chunk. The query plans of MySQL and MariaDB reveal such a trigger: an {@code UPDATE} collects its rows first if
 * a {@code BEFORE} trigger uses {@code NEW} with a column of the index that the {@code UPDATE} scans.
 */
public enum HiddenKeyTrigger {
    NONE,
    /** The plan allows no conclusion, and the key includes a time, as in {@code (id, changed)}. */
    SUSPECTED,
    /** The plan shows a trigger that reads or sets the key. */
    REVEALED;

    /** Examines the job's table, given the unquoted names of the columns that the job assigns. Changes no row. */
    public static HiddenKeyTrigger find(
            Connection connection, Dialect dialect, TableKey key, Collection<String> assigned) throws SQLException {
        Catalog catalog = Catalog.of(connection, dialect);
        if (assigned.isEmpty() || !catalog.mayHideTriggers(key.table())) {
            return NONE;
        }
        Map<String, String> plan = explainUpdate(connection, key, assigned);
        if (plan.getOrDefault("extra", "").matches(".*Using (temporary|buffer).*")) {
            return REVEALED;
        }
        boolean includesTime = key.columns().size() > 1
                && key.columns().stream().anyMatch(column -> column.sqlType() == Types.TIMESTAMP);
        return includesTime && (!scansKey(connection, dialect, key, plan) || hasGeneratedColumn(catalog, key))
                ? SUSPECTED
                : NONE;
    }

    /** Returns the plan for an update of one column outside of the key; empty if the server provides none. */
    private static Map<String, String> explainUpdate(Connection connection, TableKey key, Collection<String> assigned)
            throws SQLException {
        for (String column :
                assigned.stream().filter(name -> !isInKey(key, name)).toList()) {
            try {
                // Without the LIMIT, sql_safe_updates would reject the statement.
                return Sql.queryRows(
                                connection,
                                "EXPLAIN FORMAT=TRADITIONAL UPDATE " + key.table() + " SET " + quote(column)
                                        + " = NULL LIMIT 1000")
                        .get(0);
            } catch (SQLException rejected) {
                if (SqlFailure.of(rejected).kind() != SqlFailure.Kind.FINAL) {
                    throw rejected;
                }
            }
        }
        return Map.of();
    }

    private static boolean scansKey(Connection connection, Dialect dialect, TableKey key, Map<String, String> plan)
            throws SQLException {
        return Index.readAll(connection, dialect, key.table()).stream()
                .filter(index -> index.name().equals(plan.get("key")))
                .anyMatch(index -> index.paginationColumns().stream()
                        .map(TableKey.Column::name)
                        .toList()
                        .containsAll(key.columnNames()));
    }

    /** A trigger can change a generated column without naming it. */
    private static boolean hasGeneratedColumn(Catalog catalog, TableKey key) throws SQLException {
        return catalog.columns(catalog.resolveExisting(key.table())).stream()
                .anyMatch(column -> !column.generation().isEmpty() && isInKey(key, column.name()));
    }

    private static boolean isInKey(TableKey key, String column) {
        return key.columnNames().stream().anyMatch(quote(column)::equalsIgnoreCase);
    }

    private static String quote(String column) {
        return "`" + column.replace("`", "``") + "`";
    }
}
