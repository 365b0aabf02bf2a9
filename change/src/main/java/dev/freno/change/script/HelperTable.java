package dev.freno.change.script;

import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Assignment;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.TableSource.Table;
import dev.freno.change.syntax.With;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.UniqueKeyFinder;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
    /** Returns a table for each change of the statement, in the order in which to run them; none if freno cannot divide it. */
    static List<HelperTable> of(Connection connection, SqlTemplate statement) throws SQLException {
        Dialect dialect = Dialect.of(connection);
        SqlStatement parsed = CteInliner.inline(statement).tree();
        if (parsed.with() != null) {
            return ofSeveralChanges(connection, dialect, statement.tree());
        }
        String name = findUnusedName(connection, dialect, "freno_rows", List.of());
        HelperTable helper = parsed instanceof SqlStatement.Update update
                ? ofUpdate(connection, dialect, update, name, "")
                : parsed instanceof SqlStatement.Delete delete && statement.isPostgres()
                        ? ofDelete(delete, name)
                        : parsed instanceof SqlStatement.Insert insert
                                ? ofInsert(connection, dialect, insert, name)
                                : null;
        return helper == null ? List.of() : List.of(helper);
    }

    private static String findUnusedName(Connection connection, Dialect dialect, String stem, List<String> taken)
            throws SQLException {
        String name = stem;
        for (int i = 2; taken.contains(name) || dialect.hasTable(connection, name); i++) {
            name = stem + "_" + i;
        }
        return name;
    }

    /**
     * Divides PostgreSQL's {@code WITH noted AS (UPDATE …) DELETE …}. All its parts see the tables as they were at the
     * start, so each part gets a table. The updates come first, because a foreign key acts only at the end of the plain
     * statement, after an update may have given a child row another parent.
     */
    private static List<HelperTable> ofSeveralChanges(Connection connection, Dialect dialect, SqlStatement statement)
            throws SQLException {
        With with = statement.with();
        if (with == null || with.isRecursive()) {
            return List.of();
        }
        List<SqlStatement> changes = new ArrayList<>();
        List<String> queries = new ArrayList<>();
        List<String> results = new ArrayList<>();
        List<String> storeResults = new ArrayList<>();
        for (With.Cte cte : with.queries()) {
            // A later query that is named like a table would hide that table from an earlier change.
            boolean isUsed = statement.descendants(TableSource.Factor.class).stream()
                    .anyMatch(factor -> namesQuery(factor, cte)
                            && (!(cte.body() instanceof Query)
                                    || factor.span().start() < cte.span().start()));
            if (isUsed || (cte.body().with() != null && !(cte.body() instanceof Query))) {
                return List.of();
            }
            if (cte.body() instanceof Query) {
                // The parts must share one result: a second evaluation could break the ties of row_number()
                // differently.
                String result = findUnusedName(connection, dialect, "freno_query", results);
                results.add(result);
                String clause = toWithClause(
                        Stream.concat(queries.stream(), Stream.of(cte.text())).toList());
                storeResults.add("CREATE TABLE " + result + " AS " + clause + "TABLE "
                        + cte.name().text());
                queries.add(cte.span()
                                .source()
                                .textOfTokenRange(
                                        cte.span().start(), cte.body().span().start()) + "TABLE " + result + ")");
            } else {
                changes.add(cte.body());
            }
        }
        changes.add(statement);
        changes.sort(Comparator.comparing(change -> change instanceof SqlStatement.Delete));
        String prefix = toWithClause(queries);
        List<HelperTable> helpers = new ArrayList<>();
        for (SqlStatement change : changes) {
            String name = findUnusedName(
                    connection,
                    dialect,
                    "freno_rows",
                    helpers.stream().map(HelperTable::name).toList());
            HelperTable helper = change instanceof SqlStatement.Update update
                    ? ofUpdate(connection, dialect, update, name, prefix)
                    : change instanceof SqlStatement.Delete delete
                            ? ofDeleteByKey(connection, dialect, delete, name, prefix)
                            : null;
            if (helper == null) {
                return List.of();
            }
            helpers.add(helper);
        }
        if (helpers.size() < 2) {
            return List.of();
        }
        int last = helpers.size() - 1;
        helpers.set(0, helpers.get(0).surroundCreation(storeResults, List.of()));
        helpers.set(
                last,
                helpers.get(last)
                        .surroundCreation(
                                List.of(),
                                results.stream().map("DROP TABLE "::concat).toList()));
        return helpers;
    }

    private static String toWithClause(List<String> queries) {
        return queries.isEmpty() ? "" : "WITH " + String.join(", ", queries) + " ";
    }

    private HelperTable surroundCreation(List<String> before, List<String> after) {
        return new HelperTable(
                name, Stream.of(before, create, after).flatMap(List::stream).toList(), change, caveat);
    }

    private static boolean namesQuery(TableSource.Factor factor, With.Cte cte) {
        SqlTemplate sql = factor.span().source();
        return sql.qualifiedNameAt(factor.span().start()).stream()
                .anyMatch(cte.name().last()::equalsIgnoreCase);
    }

    /** Lists the rows by their key, which stays the same if an earlier step updates them. */
    private static @Nullable HelperTable ofDeleteByKey(
            Connection connection, Dialect dialect, SqlStatement.Delete delete, String name, String with)
            throws SQLException {
        Table target = delete.targets().get(0);
        List<String> key =
                UniqueKeyFinder.findColumns(connection, dialect, target.name().text());
        String columns = String.join(", ", key);
        String selected =
                key.stream().map(column -> qualifierOf(target) + "." + column).collect(Collectors.joining(", "));
        return key.isEmpty()
                ? null
                : new HelperTable(
                        name,
                        List.of(
                                "CREATE TABLE " + name + " AS " + with + "SELECT DISTINCT " + selected
                                        + fromAndWhere(delete),
                                "ALTER TABLE " + name + " ADD PRIMARY KEY (" + columns + ")",
                                "ANALYZE " + name),
                        "DELETE FROM " + target.text() + " WHERE (" + columns + ") IN (SELECT " + columns + " FROM "
                                + name + ")",
                        "The rows to delete are chosen when " + name
                                + " is created, and are deleted even if others update them afterwards.");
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

    /**
     * Divides a copy within one table, such as that of a role's permissions to another role. The helper table gets the
     * original rows, so that the select list stays as it is, and its constants take the types of their columns.
     */
    private static @Nullable HelperTable ofInsert(
            Connection connection, Dialect dialect, SqlStatement.Insert insert, String name) throws SQLException {
        SqlTemplate sql = insert.span().source();
        if (!(insert.source().body() instanceof QueryBody.Select select)
                || insert.source().with() != null
                || !sql.chunkPlaceholderIndexes().isEmpty()
                || !copiesWithinOneTable(insert)
                || !(select.from().get(0) instanceof Table source)
                || select.items().isEmpty()
                || select.items().stream()
                        .anyMatch(item -> !item.value().subqueries().isEmpty())) {
            return null;
        }
        List<String> key =
                UniqueKeyFinder.findColumns(connection, dialect, source.name().text());
        if (key.isEmpty()) {
            return null;
        }
        String primaryKey = "PRIMARY KEY (" + String.join(", ", key) + ")";
        TableSource.Alias alias = source.alias();
        Name written = alias == null ? source.name() : alias.name();
        String row =
                sql.textOfTokenRange(written.span().end() - 1, written.span().end());
        return new HelperTable(
                name,
                createWithKey(sql.isPostgres(), name, primaryKey, " AS SELECT *" + fromAndWhere(select)),
                sql.replaceTokens(source.span().start(), select.whereClause().end(), name + " " + row),
                "The rows to copy are read when " + name + " is created, so the copies lack later changes.");
    }

    /** Whether a statement is an {@code INSERT … SELECT} that has its own target, and nothing else, after {@code FROM}. */
    static boolean copiesWithinOneTable(SqlStatement statement) {
        return statement instanceof SqlStatement.Insert insert
                && insert.source().body() instanceof QueryBody.Select select
                && select.from().size() == 1
                && select.from().get(0) instanceof Table source
                && source.name().parts().equals(insert.target().name().parts());
    }

    private static List<String> createWithKey(boolean isPostgres, String name, String primaryKey, String query) {
        return isPostgres
                ? List.of(
                        "CREATE TABLE " + name + query, "ALTER TABLE " + name + " ADD " + primaryKey, "ANALYZE " + name)
                : List.of("CREATE TABLE " + name + " (" + primaryKey + ")" + query);
    }

    private static @Nullable HelperTable ofUpdate(
            Connection connection, Dialect dialect, SqlStatement.Update update, String name, String with)
            throws SQLException {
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
        String query = " AS " + with + "SELECT " + String.join(", ", selected) + fromAndWhere(update);
        String set = " SET " + String.join(", ", assignments);
        return key.isEmpty()
                ? null
                : new HelperTable(
                        name,
                        createWithKey(isPostgres, name, primaryKey, query),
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
