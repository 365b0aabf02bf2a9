package dev.freno.change.plan.effects;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.effects.Scopes.Column;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Insert;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.TableSource.Table;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The values of one table that an {@code INSERT … SELECT} keeps in another table.
 *
 * <p>Immutable.
 *
 * @param readColumns the lower-case columns of the source from which the copy is made; null for all columns
 * @param comparableColumns maps each column of the archive to the column of the source whose value it has, in lower case.
 *     Empty if the copy cannot be compared with its source, because some values are computed
 */
public record CopiedRows(
        TableId source, TableId archive, @Nullable Set<String> readColumns, Map<String, String> comparableColumns) {

    /** Whether an {@code INSERT} selects a single column, such as {@code id}, which marks rows instead of copying them. */
    public static boolean onlyMarksRows(Insert insert) {
        Select select = insert.source().select();
        List<SelectItem> items = select == null ? List.of() : select.items();
        return items.size() == 1
                && !items.get(0).isStar()
                && items.get(0).value().asName() != null;
    }

    /** Finds what a statement copies. */
    public static List<CopiedRows> findIn(Catalog catalog, SqlTemplate statement) throws SQLException {
        Scopes scopes = new Scopes(catalog, statement);
        if (!(scopes.root instanceof Insert insert)) {
            return List.of();
        }
        Select select = insert.source().select();
        List<SelectItem> items = select == null ? List.of() : select.items();
        if (onlyMarksRows(insert)) {
            return List.of();
        }
        TableId archive = catalog.resolveExisting(insert.target().name().text());
        List<CopiedRows> copies = new ArrayList<>();
        for (Table table : insert.descendants(Table.class)) {
            TableId id = scopes.tableOf(table);
            boolean isFilter = scopes.enclosing(table, Expression.class) != null;
            if (id == null || isFilter || Scopes.isSame(table, insert.target())) {
                continue;
            }
            boolean isDirect = select != null && Scopes.isSame(scopes.enclosing(table, Select.class), select);
            Set<String> columns = isDirect ? scopes.findColumnsRead(table, items) : null;
            if (columns != null && columns.isEmpty()) {
                continue;
            }
            if (id.kind() == TableId.Kind.VIEW) {
                ExpressionEffects.behind(catalog, statement.syntax, id)
                        .reads()
                        .forEach(read -> copies.add(new CopiedRows(read.table(), archive, null, Map.of())));
            } else {
                copies.add(new CopiedRows(id, archive, columns, findComparableColumns(scopes, insert, table, columns)));
            }
        }
        return copies;
    }

    private static Map<String, String> findComparableColumns(
            Scopes scopes, Insert insert, Table table, @Nullable Set<String> read) throws SQLException {
        Map<String, String> columns = new LinkedHashMap<>();
        ChunkedStatement.findCopiedColumns(scopes, insert).forEach((target, source) -> {
            if (Scopes.isSame(source.factor(), table)) {
                columns.put(target, source.name());
            }
        });
        List<String> all = scopes.columnsOf(table);
        boolean isComplete = all != null
                && all.stream()
                        .allMatch(column -> columns.containsValue(column) || (read != null && !read.contains(column)));
        return isComplete ? columns : Map.of();
    }

    /** Whether a statement deletes rows of the source through a cascade or a trigger. */
    public boolean areDeletedIndirectlyBy(Catalog catalog, SqlTemplate statement) throws SQLException {
        for (SqlStatement.Delete delete : new Scopes(catalog, statement).root.descendants(SqlStatement.Delete.class)) {
            for (Table target : delete.targets()) {
                TableId table = catalog.resolveExisting(target.name().text());
                if (WriteFinder.findWritesOfDelete(catalog, statement.syntax, table).stream()
                        .anyMatch(write -> write.event() == TriggerEvent.DELETE
                                && !table.equals(write.table())
                                && write.mayChange(source))) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns a target of a statement that is the source, unless the statement compares each such row with its copy. */
    public @Nullable Table findUncomparedTarget(Catalog catalog, SqlTemplate statement) throws SQLException {
        Scopes scopes = new Scopes(catalog, statement);
        for (SqlStatement.Delete delete : scopes.root.descendants(SqlStatement.Delete.class)) {
            for (Table target : delete.targets()) {
                if (catalog.resolveExisting(target.name().text()).sharesRowsWith(source)
                        && !comparesAllColumns(scopes, delete, target)) {
                    return target;
                }
            }
        }
        return null;
    }

    /** Searches the condition, its inner joins and its {@code EXISTS} terms for a comparison of each copied column. */
    private boolean comparesAllColumns(Scopes scopes, RowSelection query, Table target) throws SQLException {
        List<Expression> conditions = new ArrayList<>();
        if (query.where() != null) {
            conditions.add(query.where());
        }
        for (TableSource.Join join : query.descendantsOutsideOfSubqueries(TableSource.Join.class)) {
            if (join.on() != null && query.factors().stream().noneMatch(query::isOnNullableSide)) {
                conditions.add(join.on());
            }
        }
        Set<Map.Entry<String, String>> compared = new HashSet<>();
        for (Expression condition : conditions) {
            for (Expression term : condition.conjuncts()) {
                Select subquery =
                        term.subqueries().size() == 1 ? term.subqueries().get(0).select() : null;
                if (subquery != null
                        && scopes.sql.tokenEquals(term.span().start(), "EXISTS")
                        && term.subqueries().get(0).span().end() + 1
                                == term.span().end()
                        && comparesAllColumns(scopes, subquery, target)) {
                    return true;
                }
                addComparison(scopes, condition, term, target, compared);
            }
        }
        return !comparableColumns.isEmpty() && compared.containsAll(comparableColumns.entrySet());
    }

    private void addComparison(
            Scopes scopes, Expression condition, Expression term, Table target, Set<Map.Entry<String, String>> compared)
            throws SQLException {
        String copy = "";
        String original = "";
        StringBuilder rest = new StringBuilder();
        int next = term.span().start();
        for (Name name : term.names()) {
            Column column = scopes.resolve(name, condition);
            if (column != null && copy.isEmpty() && archive.equals(scopes.tableOf(column.factor()))) {
                copy = column.name();
            } else if (column != null && original.isEmpty() && Scopes.isSame(column.factor(), target)) {
                original = column.name();
            } else {
                continue;
            }
            rest.append(String.join(
                    "", scopes.sql.normalizedTokens(next, name.span().start())));
            next = name.span().end();
        }
        rest.append(
                String.join("", scopes.sql.normalizedTokens(next, term.span().end())));
        String operator = rest.toString().replaceAll("CAST\\(|AS(TEXT|BINARY)\\)|::TEXT", "");
        if (Set.of("=", "<=>", "ISNOTDISTINCTFROM").contains(operator)) {
            compared.add(Map.entry(copy, original));
        }
    }
}
