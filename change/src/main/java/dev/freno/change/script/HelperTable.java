package dev.freno.change.script;

import dev.freno.change.sql.Dialect;
import dev.freno.change.sql.SqlTemplate;
import dev.freno.change.sql.UniqueKeyFinder;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlParser;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.TableSource.Table;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Divides a statement that reads what it changes into a query that fills a new table, and a change that reads only that
 * table.
 *
 * @param create the statements that create the table
 * @param change the statement for freno
 * @param caveat what can differ from the plain statement if others write between the two
 */
record HelperTable(String name, List<String> create, String change, String caveat) {
    /** Returns null if freno cannot divide the statement. */
    static @Nullable HelperTable of(Connection connection, SqlTemplate statement) throws SQLException {
        Dialect dialect = Dialect.of(connection);
        String name = "freno_rows";
        for (int i = 2; dialect.hasTable(connection, name); i++) {
            name = "freno_rows_" + i;
        }
        SqlStatement parsed = SqlParser.parse(CteInliner.inline(statement));
        if (parsed.with() != null) {
            return null;
        }
        if (parsed instanceof SqlStatement.Update update) {
            return ofUpdate(connection, dialect, update, name);
        }
        return parsed instanceof SqlStatement.Delete delete && statement.isPostgres() ? ofDelete(delete, name) : null;
    }

    /**
     * Lists the rows of a PostgreSQL table without a key by {@code ctid}. A new row can get the {@code ctid} of a deleted
     * one, so the list also has the id of the transaction that wrote each row.
     */
    private static HelperTable ofDelete(SqlStatement.Delete delete, String name) {
        Table target = delete.targets().get(0);
        String row = qualifierOf(target);
        return new HelperTable(
                name,
                List.of(
                        "CREATE TABLE " + name + " AS SELECT " + row + ".tableoid AS part, " + row + ".ctid AS place, "
                                + row + ".xmin::text AS version" + fromAndWhere(delete),
                        "CREATE INDEX ON " + name + " (place)",
                        "ANALYZE " + name),
                "DELETE FROM " + target.text() + " WHERE EXISTS (SELECT 1 FROM " + name + " WHERE " + name + ".place = "
                        + row + ".ctid AND " + name + ".part = " + row + ".tableoid AND " + name + ".version = " + row
                        + ".xmin::text)",
                "The rows to delete are chosen when " + name
                        + " is created. A row that others update afterwards stays.");
    }

    private static @Nullable HelperTable ofUpdate(
            Connection connection, Dialect dialect, SqlStatement.Update update, String name) throws SQLException {
        if (!(update.factors().get(0) instanceof Table target) || !assignsIndependentColumnsOf(target, update)) {
            return null;
        }
        List<String> key =
                UniqueKeyFinder.findColumns(connection, dialect, target.name().text());
        String row = qualifierOf(target);
        List<String> selected = new ArrayList<>();
        List<String> keyColumns = new ArrayList<>();
        List<String> join = new ArrayList<>();
        for (String column : key) {
            String copy = "freno_key_" + (keyColumns.size() + 1);
            keyColumns.add(copy);
            selected.add(row + "." + column + " AS " + copy);
            join.add(name + "." + copy + " = " + row + "." + column);
        }
        List<String> assignments = new ArrayList<>();
        for (Assignment assignment : update.assignments()) {
            Expression value = assignment.value();
            // A constant stays in the UPDATE, where it takes the type of its column.
            boolean isConstant = (value.names().isEmpty() && value.subqueries().isEmpty())
                    || value.text().equalsIgnoreCase("DEFAULT");
            String copy = "freno_value_" + (assignments.size() + 1);
            if (!isConstant) {
                selected.add(value.text() + " AS " + copy);
            }
            assignments.add(
                    assignment.columns().get(0).text() + " = " + (isConstant ? value.text() : name + "." + copy));
        }
        boolean isPostgres = update.span().source().isPostgres();
        String primaryKey = "PRIMARY KEY (" + String.join(", ", keyColumns) + ")";
        String query = " AS SELECT " + String.join(", ", selected) + fromAndWhere(update);
        String set = " SET " + String.join(", ", assignments);
        return key.isEmpty()
                ? null
                : new HelperTable(
                        name,
                        isPostgres
                                ? List.of(
                                        "CREATE TABLE " + name + query,
                                        "ALTER TABLE " + name + " ADD " + primaryKey,
                                        "ANALYZE " + name)
                                : List.of("CREATE TABLE " + name + " (" + primaryKey + ")" + query),
                        "UPDATE " + target.text() + (isPostgres ? set + " FROM " + name : ", " + name + set) + " WHERE "
                                + String.join(" AND ", join),
                        "The new values are computed when " + name + " is created, and overwrite what others write to"
                                + " these columns afterwards.");
    }

    /** On MySQL, an assignment can see the earlier ones, and can change any of the joined tables. */
    private static boolean assignsIndependentColumnsOf(Table target, SqlStatement.Update update) {
        boolean isPostgres = update.span().source().isPostgres();
        Set<String> assigned = new HashSet<>();
        for (Assignment assignment : update.assignments()) {
            Name column = assignment.columns().get(0);
            boolean isOfTarget = column.qualifier().isEmpty()
                    ? isPostgres
                            || update.factors().stream()
                                            .filter(Table.class::isInstance)
                                            .count()
                                    == 1
                    : !isPostgres && column.qualifier().equals(target.qualifier());
            boolean readsEarlier = !isPostgres
                    && assignment.value().descendants(Expression.class).stream()
                            .flatMap(value -> value.names().stream())
                            .anyMatch(read -> assigned.contains(read.last().toLowerCase(Locale.ROOT)));
            if (assignment.columns().size() > 1 || !assignment.subscripts().isEmpty() || !isOfTarget || readsEarlier) {
                return false;
            }
            assigned.add(column.last().toLowerCase(Locale.ROOT));
        }
        return update.modifiers().isEmpty();
    }

    private static String qualifierOf(Table table) {
        TableSource.Alias alias = table.alias();
        return (alias == null ? table.name() : alias.name()).text();
    }

    private static String fromAndWhere(RowSelection change) {
        Expression where = change.where();
        return change.from().stream().map(Node::text).collect(Collectors.joining(", ", " FROM ", ""))
                + (where == null ? "" : " WHERE " + where.text());
    }
}
