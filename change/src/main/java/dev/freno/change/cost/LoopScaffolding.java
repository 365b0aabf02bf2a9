package dev.freno.change.cost;

import dev.freno.change.cost.Scope.Link;
import dev.freno.change.cost.Scope.Reference;
import dev.freno.change.cost.TableDefinitions.Definition;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.TableSource.Derived;
import dev.freno.change.syntax.TableSource.Factor;
import dev.freno.change.syntax.TableSource.Join;
import dev.freno.change.syntax.TableSource.Table;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Simplifies the body of a loop, from which the {@code LIMIT} has been removed, for a suggestion to the user.
 * PostgreSQL has no {@code DELETE … LIMIT}, so such loops select the keys of a batch in a subquery:
 *
 * <pre>{@code
 * DELETE FROM logs WHERE ctid = ANY (ARRAY(SELECT ctid FROM logs WHERE made < '2020-03-11'))
 * DELETE FROM logs WHERE made < '2020-03-11'
 * }</pre>
 *
 * <p>Preconditions: the subquery reads only the changed table, and has no groups, windows or {@code LIMIT}. It is
 * tested or joined by a unique key or by {@code ctid}, and the statement makes no other use of it.
 */
public final class LoopScaffolding {
    private final SqlTemplate sql;
    private final Scope scope;
    private final Table target;
    private final Definition definition;

    /** The terms of the simple statement's condition. */
    private final List<Expression> terms = new ArrayList<>();

    /** The uses of the changed table that become one: the statement's own, and those in the removed subqueries. */
    private final List<Table> merged = new ArrayList<>();

    private LoopScaffolding(SqlTemplate sql, Scope scope, Table target, Definition definition) {
        this.sql = sql;
        this.scope = scope;
        this.target = target;
        this.definition = definition;
        merged.add(target);
    }

    /** Returns the simple statement; or the statement itself, if it is no {@code DELETE} or {@code UPDATE} of such a form. */
    public static String remove(Connection connection, SqlTemplate statement) throws SQLException {
        if (!statement.isKeyword(0, Set.of("DELETE", "UPDATE")) || !statement.containsKeyword(Set.of("SELECT"))) {
            return statement.toString();
        }
        Scope scope = new Scope(
                new TableDefinitions(connection, Dialect.of(connection)), (RowSelection) statement.tree(), null);
        Definition definition = scope.definitionOf(scope.factors.get(0));
        String simple = definition == null
                ? null
                : new LoopScaffolding(statement, scope, (Table) scope.factors.get(0), definition).simplify();
        return simple == null ? statement.toString() : simple;
    }

    private @Nullable String simplify() throws SQLException {
        Expression where = scope.query.where();
        List<Expression> conditions = new ArrayList<>(where == null ? List.of() : where.conjuncts());
        List<Expression> values = scope.query instanceof SqlStatement.Update update
                ? update.assignments().stream()
                        .map(SqlStatement.Assignment::value)
                        .toList()
                : List.of();
        if (scope.factors.size() > 2 || (scope.factors.size() == 2 && !removeJoinedBatch(conditions, values))) {
            return null;
        }
        for (Expression term : conditions) {
            Membership test = Membership.of(term);
            Map<Integer, String> compared = new HashMap<>();
            for (int i = 0;
                    test != null && !test.isNegated() && i < test.columns().size();
                    i++) {
                Reference column = scope.resolve(test.columns().get(i));
                compared.put(i, column != null && column.factor().equals(target) ? column.column() : "");
            }
            if (test == null || !mergeBatch(test.subquery(), scope.ofSubquery(test.subquery()), compared)) {
                terms.add(term);
            }
        }
        return merged.size() == 1 ? null : buildStatement(values);
    }

    /** Removes a derived table that is joined by the key, and the join's terms from the conditions. */
    private boolean removeJoinedBatch(List<Expression> conditions, List<Expression> values) throws SQLException {
        if (!(scope.factors.get(1) instanceof Derived batch)) {
            return false;
        }
        Map<Integer, String> compared = new HashMap<>();
        if (scope.query.from().get(0) instanceof Join join) {
            if (join.type() != TableSource.JoinType.INNER || join.isNatural()) {
                return false;
            }
            conditions.addAll(join.on() == null ? List.of() : join.on().conjuncts());
            for (Name name : join.using()) {
                String column = scope.tables.columnName(name.last());
                compared.put(scope.positionOf(batch, column), column);
            }
        }
        for (Expression term : List.copyOf(conditions)) {
            for (Link link : scope.equalitiesOfTerm(term)) {
                if (link.from().factor().equals(target) && link.to().factor().equals(batch)) {
                    conditions.remove(term);
                    compared.merge(
                            scope.positionOf(batch, link.to().column()),
                            link.from().column(),
                            (one, other) -> "");
                }
            }
        }
        for (Name name :
                namesIn(Stream.concat(conditions.stream(), values.stream()).toList())) {
            boolean usesBatch = name.parts().size() == 1
                    ? scope.positionOf(batch, scope.tables.columnName(name.last())) >= 0
                            || name.last().equalsIgnoreCase(batch.qualifier())
                    : name.qualifier().equalsIgnoreCase(batch.qualifier());
            if (usesBatch) {
                return false;
            }
        }
        return mergeBatch(batch.query(), scope.ofDerived(batch), compared);
    }

    /**
     * Takes over the condition of a subquery that selects keys of the changed table, also through derived tables.
     *
     * @param compared for each compared position in the subquery's result, the name of the changed table's column
     */
    private boolean mergeBatch(Query query, @Nullable Scope batch, Map<Integer, String> compared) throws SQLException {
        if (batch == null || compared.isEmpty() || batch.factors.size() != 1 || query.with() != null) {
            return false;
        }
        Select select = (Select) batch.query;
        boolean onlyRemovesRepetitions = select.distinctOn().isEmpty()
                && select.groupBy() == null
                && select.having() == null
                && query.limit() == null
                && select.items().stream().allMatch(item -> item.value().calls().isEmpty());
        if (!onlyRemovesRepetitions) {
            return false;
        }
        Factor source = batch.factors.get(0);
        Map<Integer, String> inner = new HashMap<>();
        for (Map.Entry<Integer, String> comparison : compared.entrySet()) {
            int position = comparison.getKey();
            Reference column = position < 0 || position >= batch.outputs().size()
                    ? null
                    : batch.outputs().get(position).column();
            if (column == null
                    || column.scope() != batch
                    || (source instanceof Table && !column.column().equals(comparison.getValue()))) {
                return false;
            }
            inner.merge(batch.positionOf(source, column.column()), comparison.getValue(), (one, other) -> "");
        }
        Expression where = select.where();
        if (source instanceof Derived derived) {
            return where == null && mergeBatch(derived.query(), batch.ofDerived(derived), inner);
        }
        Definition table = batch.definitionOf(source);
        if (table == null
                || !table.id().equals(definition.id())
                || !hasAllRowsOfTarget((Table) source)
                || !identifyRow(compared.values())) {
            return false;
        }
        merged.add((Table) source);
        terms.addAll(where == null ? List.of() : where.conjuncts());
        return true;
    }

    private boolean hasAllRowsOfTarget(Table source) {
        return source.partitions().isEmpty() && (target.isOnly() || !source.isOnly());
    }

    /** In a partitioned table, a {@code ctid} is not unique. The loop then has a bug, and means the simple statement. */
    private boolean identifyRow(Collection<String> names) throws SQLException {
        boolean canBeNull = names.stream()
                .map(definition::column)
                .anyMatch(column -> column == null || (column.isNullable() && !column.isSystem()));
        return !canBeNull
                && ((scope.tables.isPostgres && names.contains("ctid"))
                        || scope.tables.uniqueKeys(definition).stream()
                                .anyMatch(key -> key.stream().allMatch(column -> names.contains(column.name()))));
    }

    private static List<Name> namesIn(List<Expression> expressions) {
        return expressions.stream()
                .flatMap(expression -> expression.descendants(Expression.class).stream())
                .flatMap(expression -> expression.names().stream())
                .toList();
    }

    /** Builds the statement, with the table's name for each alias; null if that name would mean another table. */
    private @Nullable String buildStatement(List<Expression> values) {
        List<Expression> kept = Stream.concat(terms.stream(), values.stream()).toList();
        Set<String> aliases = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        merged.forEach(table -> aliases.add(table.qualifier()));
        boolean isShadowed = kept.stream()
                .flatMap(expression -> expression.descendants(Factor.class).stream())
                .anyMatch(factor -> aliases.contains(factor.qualifier())
                        || factor.qualifier().equalsIgnoreCase(target.name().last()));
        List<Name> names = new ArrayList<>(namesIn(kept));
        List<SqlStatement.Assignment> assignments =
                scope.query instanceof SqlStatement.Update update ? update.assignments() : List.of();
        assignments.forEach(assignment -> names.addAll(sql.isPostgres() ? List.of() : assignment.columns()));
        Span tableName = target.name().span();
        String table = sql.textOfTokenRange(tableName.end() - 1, tableName.end());
        TextEdits renamed = new TextEdits(sql);
        for (Name name : names) {
            if (name.parts().size() == 1 && aliases.contains(name.last()) && definition.column(name.last()) == null) {
                return null; // The name means a whole row.
            }
            if (name.parts().size() == 2
                    && aliases.contains(name.qualifier())
                    && !name.qualifier().equals(target.name().last())) {
                if (isShadowed) {
                    return null;
                }
                renamed.replace(new Span(sql, name.span().start(), name.span().start() + 1), table);
            }
        }
        boolean hasOtherClauses =
                sql.findKeyword(0, "RETURNING", "ORDER", "LIMIT", "IGNORE", "PARTITION") < sql.tokens.size();
        if (hasOtherClauses) {
            return null;
        }
        Map<List<String>, Expression> distinct = new LinkedHashMap<>();
        terms.forEach(term -> distinct.putIfAbsent(Expressions.normalize(term), term));
        distinct.remove(List.of("TRUE"));
        String condition = distinct.values().stream()
                .map(term -> distinct.size() > 1 && needsParentheses(term)
                        ? "(" + renamed.apply(term.span()) + ")"
                        : renamed.apply(term.span()))
                .collect(Collectors.joining(" AND "));
        String changed = (target.isOnly() ? "ONLY " : "") + tableName.text();
        String head = assignments.isEmpty()
                ? "DELETE FROM " + changed
                : assignments.stream()
                        .map(assignment -> renamed.apply(assignment.span()))
                        .collect(Collectors.joining(", ", "UPDATE " + changed + " SET ", ""));
        return head + " WHERE " + (condition.isEmpty() ? "true" : condition);
    }

    private boolean needsParentheses(Expression term) {
        int level = sql.tokens.get(term.span().start()).group();
        return term.span().tokens().stream()
                .anyMatch(token ->
                        token.group() == level && (token.matches("OR") || token.matches("XOR") || token.matches("|")));
    }
}
