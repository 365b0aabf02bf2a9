package dev.freno.change.script;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.CopiedRows;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.ColumnType;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.UniqueKeyFinder;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Detects a script that copies rows in one job and deletes them in a later job. Hours can pass between the two jobs. A
 * row that begins to match during that time has no copy, and a row that is updated has an outdated one. Not thread-safe.
 */
final class CopyBeforeDeleteCheck {
    private final List<CopiedRows> copies = new ArrayList<>();

    /**
     * The reason why a {@code DELETE} is refused, and a safe replacement that deletes only rows which equal their copy.
     * The replacement is null if freno cannot generate one.
     */
    record UnsafeDelete(String cause, @Nullable String delete) {}

    /**
     * Checks the script's next statement, unless the statement is part of a move. Returns null if the statement cannot
     * delete values of which an earlier copy is missing or outdated.
     */
    @Nullable UnsafeDelete checkStatement(Connection connection, SqlTemplate statement) throws SQLException {
        Dialect dialect = Dialect.of(connection);
        Catalog catalog = Catalog.of(connection, dialect);
        for (CopiedRows copy : copies) {
            TableSource.Table target = copy.findUncomparedTarget(catalog, statement);
            if (target != null || copy.areDeletedIndirectlyBy(catalog, statement)) {
                return new UnsafeDelete(
                        "an earlier statement copies rows of " + copy.source().displayName() + " to "
                                + copy.archive().displayName()
                                + ". As a job of its own, this DELETE would also delete rows"
                                + " that are updated or begin to match after the copy. Put a DELETE of these rows directly"
                                + " after the copy, with the same condition, or write both statements with {chunk}, or delete"
                                + " only rows that equal their copy. If the two are unrelated, run them as two commands",
                        target == null ? null : restrictToUnchangedRows(connection, dialect, statement, target, copy));
            }
        }
        for (CopiedRows copy : statement.containsKeyword(Set.of("INTO", "INSERT", "REPLACE"))
                ? CopiedRows.findIn(catalog, statement)
                : List.<CopiedRows>of()) {
            Set<String> columns = copy.readColumns();
            if (columns == null || !findKey(connection, dialect, copy.source()).containsAll(columns)) {
                copies.add(copy);
            }
        }
        return null;
    }

    private static List<String> findKey(Connection connection, Dialect dialect, TableId table) throws SQLException {
        return UniqueKeyFinder.findColumns(connection, dialect, table.name()).stream()
                .map(CopyBeforeDeleteCheck::normalize)
                .toList();
    }

    private static String normalize(String column) {
        return column.replaceAll("[`\"]", "").toLowerCase(Locale.ROOT);
    }

    private static @Nullable String restrictToUnchangedRows(
            Connection connection, Dialect dialect, SqlTemplate statement, TableSource.Table target, CopiedRows copy)
            throws SQLException {
        List<String> key = findKey(connection, dialect, copy.source());
        Expression where = statement.tree() instanceof SqlStatement.Delete delete ? delete.where() : null;
        if (where == null
                || key.isEmpty()
                || !copy.comparableColumns().values().containsAll(key)
                || !Sql.isStatementAllowed(
                        connection, "SELECT * FROM " + copy.archive().name() + " LIMIT 0")) {
            return null;
        }
        Map<String, Map.Entry<String, ColumnType>> archived = readColumns(connection, copy.archive());
        Map<String, Map.Entry<String, ColumnType>> originals = readColumns(connection, copy.source());
        TableSource.Alias alias = target.alias();
        String qualifier = (alias == null ? target.name() : alias.name()).text();
        List<String> comparisons = new ArrayList<>();
        for (Map.Entry<String, String> pair : copy.comparableColumns().entrySet()) {
            Map.Entry<String, ColumnType> left = archived.get(pair.getKey());
            Map.Entry<String, ColumnType> right = originals.get(pair.getValue());
            if (left == null || right == null) {
                return null;
            }
            comparisons.add(buildComparison(
                    statement.isPostgres(),
                    "copied." + left.getKey(),
                    qualifier + "." + right.getKey(),
                    key.contains(pair.getValue()),
                    left.getValue().sqlType() == right.getValue().sqlType()
                            && left.getValue().scale() == right.getValue().scale()));
        }
        return where.span()
                .replaceWith("(" + where.text() + ") AND EXISTS (SELECT 1 FROM "
                        + copy.archive().name() + " copied WHERE " + String.join(" AND ", comparisons) + ")");
    }

    /** Compares values of the same type as text or bytes: {@code json} has no {@code =}, and a collation can ignore case. */
    private static String buildComparison(
            boolean isPostgres, String copy, String original, boolean isKey, boolean hasSameType) {
        if (isKey) {
            return copy + " = " + original;
        }
        String value = !hasSameType ? "%s" : isPostgres ? "CAST(%s AS text)" : "CAST(%s AS BINARY)";
        return value.formatted(copy) + (isPostgres ? " IS NOT DISTINCT FROM " : " <=> ") + value.formatted(original);
    }

    /** Returns the quoted name and the type of each column, by its lower-case name. */
    private static Map<String, Map.Entry<String, ColumnType>> readColumns(Connection connection, TableId table)
            throws SQLException {
        Map<String, Map.Entry<String, ColumnType>> columns = new TreeMap<>();
        Sql.readColumnTypes(connection, table.name())
                .forEach((name, type) -> columns.put(normalize(name), Map.entry(name, type)));
        return columns;
    }
}
