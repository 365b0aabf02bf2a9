package dev.freno.change.cost;

import dev.freno.change.cost.Scope.Reference;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Expression.Call;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.Factor;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The expressions that divide the rows of a {@code SELECT} into groups which do not affect each other: those that
 * {@code GROUP BY}, {@code DISTINCT} and each window's {@code PARTITION BY} have in common. Leaving out an expression
 * only makes the groups larger, so an expression that is not understood is left out.
 *
 * @param isGrouped false if each row of the result depends only on one row of the {@code FROM} clause
 * @param keys empty in a grouped query if all rows can affect each other, as with {@code LIMIT}
 */
record GroupKeys(boolean isGrouped, List<Key> keys) {
    /** Built-in functions that are no aggregates, and that return the same value for the same arguments. */
    private static final Set<String> SCALAR_FUNCTIONS = Set.of(
            "BTRIM",
            "CAST",
            "COALESCE",
            "CONCAT",
            "CONCAT_WS",
            "DATE",
            "DATE_FORMAT",
            "DATE_TRUNC",
            "GREATEST",
            "IF",
            "IFNULL",
            "LEAST",
            "LEFT",
            "LOWER",
            "MD5",
            "MONTH",
            "NULLIF",
            "REPLACE",
            "SUBSTR",
            "SUBSTRING",
            "TRIM",
            "UPPER",
            "YEAR");

    private static final Set<String> AFTER_PARTITION_BY = Set.of("ORDER", "ROWS", "RANGE", "GROUPS");

    /**
     * An expression on the columns of one item of the {@code FROM} clause.
     *
     * @param column null unless the expression is just a column
     */
    record Key(
            Expression expression, Factor factor, @Nullable Reference column) {
        boolean isSameAs(Key other) {
            return column == null
                    ? Expressions.normalize(expression).equals(Expressions.normalize(other.expression))
                    : column.equals(other.column);
        }
    }

    static GroupKeys of(Query query, Scope scope) throws SQLException {
        Select select = (Select) scope.query;
        QueryBody.GroupBy groupBy = select.groupBy();
        List<Expression> values = new ArrayList<>(select.distinctOn());
        select.items().forEach(item -> values.add(item.value()));
        if (query.orderBy() != null) {
            query.orderBy().keys().forEach(key -> values.add(key.value()));
        }
        // MySQL can select a column beside an aggregate of the whole table.
        boolean mayAggregateAllRows = select.having() != null
                || (!scope.tables.isPostgres
                        && values.stream()
                                .flatMap(value -> value.calls().stream())
                                .anyMatch(call -> call.window() == null && !isScalar(call)));
        if (query.limit() != null || (groupBy == null ? mayAggregateAllRows : groupBy.hasSubtotals())) {
            return new GroupKeys(true, List.of());
        }
        List<List<Key>> divisions = new ArrayList<>();
        if (groupBy != null) {
            divisions.add(resolve(scope, groupBy.keys(), true));
        }
        if (select.isDistinct()) {
            divisions.add(resolve(
                    scope,
                    select.distinctOn().isEmpty()
                            ? select.items().stream().map(SelectItem::value).toList()
                            : select.distinctOn(),
                    !select.distinctOn().isEmpty()));
        }
        for (Expression value : values) {
            for (Call call : value.calls()) {
                if (call.window() != null) {
                    divisions.add(resolve(scope, partitionBy(select, value, call.window()), false));
                }
            }
        }
        List<Key> common = divisions.isEmpty()
                ? List.of()
                : divisions.get(0).stream()
                        .filter(key -> divisions.stream()
                                .allMatch(keys -> keys.stream().anyMatch(key::isSameAs)))
                        .toList();
        return new GroupKeys(!divisions.isEmpty(), common);
    }

    private static boolean isScalar(Call call) {
        return call.name().parts().size() == 1
                && SCALAR_FUNCTIONS.contains(call.name().last().toUpperCase(Locale.ROOT));
    }

    private static List<Expression> partitionBy(Select select, Expression value, Span window) {
        SqlTemplate sql = window.source();
        if (!sql.tokenEquals(window.start(), "(")) {
            // The WINDOW clause has the form: name AS (definition).
            return select.windows().stream()
                    .filter(named -> sql.textOfTokenRange(
                                    named.span().start() - 2, named.span().start() - 1)
                            .equals(window.text()))
                    .flatMap(named -> partitionBy(select, named, named.span()).stream())
                    .toList();
        }
        int end = Math.min(window.end() - 1, sql.findKeyword(window.start(), window.start(), AFTER_PARTITION_BY));
        return sql.tokenEquals(window.start() + 1, "PARTITION") && window.start() + 3 < end
                ? List.of(value.part(window.start() + 3, end))
                : List.of();
    }

    /** Resolves the items of a clause, which can name items of the select list by alias, or else by position. */
    private static List<Key> resolve(Scope scope, List<Expression> clause, boolean allowsPositions)
            throws SQLException {
        List<SelectItem> items = ((Select) scope.query).items();
        List<Key> keys = new ArrayList<>();
        for (Expression written : clause.stream()
                .flatMap(key -> Expressions.listItems(key).stream())
                .toList()) {
            Name name = written.asName();
            List<Expression> meant = new ArrayList<>();
            if (allowsPositions
                    && written.text().matches("[1-9]\\d{0,3}")
                    && items.stream().noneMatch(SelectItem::isStar)) {
                items.stream()
                        .skip(Long.parseLong(written.text()) - 1)
                        .limit(1)
                        .forEach(item -> meant.add(item.value()));
            } else {
                items.stream()
                        .filter(item -> name != null
                                && name.parts().size() == 1
                                && item.alias().equalsIgnoreCase(name.last()))
                        .forEach(item -> meant.add(item.value()));
                Reference column = scope.resolve(written);
                if (meant.isEmpty()) {
                    meant.add(written);
                } else if (meant.size() > 1 || (column != null && !column.equals(scope.resolve(meant.get(0))))) {
                    continue; // The name is both an alias and a column, and the servers prefer different ones.
                }
            }
            for (Expression expression : meant) {
                Factor factor = findOnlyFactor(scope, expression);
                if (factor != null) {
                    keys.add(new Key(expression, factor, scope.resolve(expression)));
                }
            }
        }
        return keys;
    }

    /** Returns the one item of the {@code FROM} clause on which a deterministic expression depends; otherwise null. */
    private static @Nullable Factor findOnlyFactor(Scope scope, Expression expression) throws SQLException {
        if (!expression.subqueries().isEmpty() || !expression.calls().stream().allMatch(GroupKeys::isScalar)) {
            return null;
        }
        SqlTemplate sql = expression.span().source();
        Factor only = null;
        for (Name name : expression.names()) {
            int before = name.span().start() - 1;
            if (expression.span().contains(before) && (sql.tokenEquals(before, ":") || sql.tokenEquals(before, "AS"))) {
                continue; // The type of a cast.
            }
            Reference column = scope.resolve(name);
            if (column == null || column.scope() != scope || (only != null && !only.equals(column.factor()))) {
                return null;
            }
            only = column.factor();
        }
        return only;
    }
}
