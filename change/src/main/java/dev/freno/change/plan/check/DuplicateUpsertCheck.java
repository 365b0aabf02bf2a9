package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Insert;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.With;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.UniqueKeyFinder;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * PostgreSQL rejects an {@code INSERT … ON CONFLICT DO UPDATE} that has two new rows with the same key, but it notices
 * them only within one statement. In separate chunks, the second row would silently overwrite the first.
 */
final class DuplicateUpsertCheck {
    private DuplicateUpsertCheck() {}

    /** Refuses such an upsert. Searches for duplicates with a query, unless the key of the source rules them out. */
    static void check(Connection connection, SqlTemplate statement) throws SQLException {
        if (!statement.isPostgres() || !(statement.tree() instanceof Insert insert)) {
            return;
        }
        With with = insert.with();
        if (with != null && !with.queries().stream().allMatch(cte -> cte.body() instanceof Query)) {
            return; // A search would execute the DELETE or UPDATE in the WITH clause.
        }
        SqlStatement.Upsert upsert = insert.upsert();
        if (upsert == null || upsert.assignments().isEmpty()) {
            return;
        }
        Dialect dialect = Dialect.of(connection);
        String query = with == null
                ? insert.source().text()
                : with.text() + " SELECT * FROM (" + insert.source().text() + ") AS source";
        String rows = statement.of("(" + query + ") AS new_rows").replacePlaceholders(alias -> "TRUE");
        List<String> filled = insert.columns().isEmpty()
                ? readColumns(connection, insert.target())
                : insert.columns().stream().map(Name::last).toList();
        List<String> values = findSourceColumns(connection, insert.source());
        List<Integer> positions = findConflictColumns(connection, insert, upsert).stream()
                .map(filled::indexOf)
                .toList();
        int width = countColumns(connection, rows);
        boolean isOnCopiedColumns =
                !positions.isEmpty() && positions.stream().allMatch(position -> position >= 0 && position < width);
        QueryBody.Select select = insert.source().select();
        if (isOnCopiedColumns
                && select != null
                && values.size() == width
                && select.from().size() == 1
                && select.from().get(0) instanceof TableSource.Table source) {
            List<String> copied = positions.stream().map(values::get).toList();
            if (UniqueKeyFinder.findAll(connection, dialect, source.name().text()).stream()
                    .anyMatch(key ->
                            key.stream().map(statement::unquoteIdentifier).allMatch(copied::contains))) {
                return;
            }
        }
        if (!ExpressionEffects.of(Catalog.of(connection, dialect), statement.of(query))
                .isFreeOfSideEffects()) {
            return;
        }
        List<String> key = upsert.conflictTarget().isEmpty()
                ? findConflictColumns(connection, insert, upsert).stream()
                        .map(DuplicateUpsertCheck::quote)
                        .toList()
                : splitElements(upsert.conflictTarget().get(0));
        String table = insert.target().alias() == null
                ? quote(insert.target().name().last())
                : insert.target().alias().name().text();
        List<String> available = filled.subList(0, Math.min(width, filled.size()));
        boolean usesDefault = positions.stream().anyMatch(position -> position < 0 || position >= width)
                || upsert.conflictTarget().stream()
                        .flatMap(part -> part.names().stream())
                        .map(Name::last)
                        .anyMatch(readColumnsWithDefault(connection, insert.target(), available)::contains);
        if (usesDefault) {
            return;
        }
        String predicate = upsert.conflictTarget().size() > 1
                ? upsert.conflictTarget().get(1).text()
                : "TRUE";
        String duplicate = "SELECT 1 FROM (SELECT * FROM " + rows + ") AS " + table + " ("
                + available.stream().map(DuplicateUpsertCheck::quote).collect(Collectors.joining(", "))
                + ") WHERE (" + predicate + ") AND ROW(" + String.join(", ", key) + ") IS NOT NULL GROUP BY "
                + String.join(", ", key) + " HAVING count(*) > 1 LIMIT 1";
        if (!Sql.queryString(connection, duplicate).isEmpty()) {
            throw new RefusedException(
                    Reason.CHANGES_ROW_TWICE,
                    "the SELECT returns several rows with the same "
                            + String.join(", ", key).replace("\"", "")
                            + ", so PostgreSQL would fail with \"ON CONFLICT DO UPDATE command cannot affect row a second time\". Select one row for each");
        }
    }

    private static String quote(String name) {
        return "\"" + name.replace("\"", "\"\"") + "\"";
    }

    private static List<String> readColumnsWithDefault(
            Connection connection, TableSource.Table table, List<String> filled) throws SQLException {
        return readColumns(connection, table).stream()
                .filter(column -> !filled.contains(column))
                .toList();
    }

    /** Returns the columns and expressions of a conflict target, without their collations and operator classes. */
    private static List<String> splitElements(Expression target) {
        SqlTemplate sql = target.span().source();
        int open = target.span().start();
        List<String> elements = new ArrayList<>();
        for (int i = open; i < target.span().end() - 1; i++) {
            if (i == open || (sql.tokenEquals(i, ",") && sql.tokens.get(i).group() == open)) {
                int end = i + 1 + Math.max(0, 2 * sql.qualifiedNameAt(i + 1).size() - 1);
                end = sql.tokenEquals(end, "(") ? sql.findClosingParenthesis(end) + 1 : end;
                elements.add(sql.textOfTokenRange(i + 1, end));
            }
        }
        return elements;
    }

    private static int countColumns(Connection connection, String rows) throws SQLException {
        try (BoundStatement statement = Sql.prepare(connection, "SELECT * FROM " + rows + " LIMIT 0");
                ResultSet empty = statement.executeQuery()) {
            return empty.getMetaData().getColumnCount();
        }
    }

    /** Returns the columns of the conflict target; none for a partial index or an index on an expression. */
    private static List<String> findConflictColumns(Connection connection, Insert insert, SqlStatement.Upsert upsert)
            throws SQLException {
        if (upsert.conflictTarget().isEmpty()) {
            int constraint = upsert.span().start() + 4;
            SqlTemplate sql = upsert.span().source();
            return Sql.queryColumn(
                    connection,
                    "SELECT attname FROM pg_catalog.pg_constraint JOIN pg_catalog.pg_attribute ON attrelid = conrelid AND attnum = ANY (conkey)"
                            + " WHERE conrelid = to_regclass(?) AND conname = (parse_ident(?))[1]",
                    insert.target().name().text(),
                    sql.textOfTokenRange(constraint, constraint + 1));
        }
        Expression target = upsert.conflictTarget().get(0);
        boolean isListOfColumns = upsert.conflictTarget().size() == 1
                && target.span().tokens().size() == 2 * target.names().size() + 1
                && target.calls().isEmpty();
        return isListOfColumns ? target.names().stream().map(Name::last).toList() : List.of();
    }

    /** Returns the source's column for each value of a query on one table, and an empty string for a computed value. */
    private static List<String> findSourceColumns(Connection connection, Query query) throws SQLException {
        QueryBody.Select select = query.select();
        List<String> columns = new ArrayList<>();
        if (select == null
                || select.from().size() != 1
                || !(select.from().get(0) instanceof TableSource.Table source)) {
            return columns;
        }
        for (SelectItem item : select.items()) {
            Name name = item.value().asName();
            columns.addAll(item.isStar() ? readColumns(connection, source) : List.of(name == null ? "" : name.last()));
        }
        return columns;
    }

    private static List<String> readColumns(Connection connection, TableSource.Table table) throws SQLException {
        return Sql.queryColumn(
                connection,
                "SELECT attname FROM pg_catalog.pg_attribute WHERE attrelid = to_regclass(?) AND attnum > 0 AND NOT attisdropped ORDER BY attnum",
                table.name().text());
    }
}
