package dev.freno.change.cost;

import dev.freno.change.cost.Scope.Branch;
import dev.freno.change.cost.Scope.Link;
import dev.freno.change.cost.Scope.Origin;
import dev.freno.change.cost.Scope.Output;
import dev.freno.change.cost.Scope.Reference;
import dev.freno.change.cost.TableDefinitions.Column;
import dev.freno.change.cost.TableDefinitions.Definition;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.TableSource.Derived;
import dev.freno.change.syntax.TableSource.Factor;
import dev.freno.change.syntax.TableSource.Table;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the tables of a statement of which a chunk needs only a few rows, although the server cannot see that.
 *
 * <p>The search follows equalities from the chunk's table. A column is <em>bound</em> to a column of the chunk if a row
 * can affect the result only when it has the value of one of the chunk's rows. Four kinds of tables get a limit:
 *
 * <ul>
 *   <li>the chunk's own table under another alias, joined by the whole key;
 *   <li>a table in a subquery with groups or windows, if one of its {@link GroupKeys} is bound, or if the subquery
 *       returns the table's own key, which can only come from the row's own group;
 *   <li>on PostgreSQL, a table in an {@code IN} subquery inside of {@code OR} or with a set operation, which the
 *       server would read completely;
 *   <li>on MySQL, the first table of a correlated join. For a range of keys, MySQL 8.4 would materialize the whole join.
 * </ul>
 *
 * <p>Preconditions: an equality binds only columns of the same type and collation, so that it cannot split a group.
 * {@code NOT IN} binds only a column that can be NULL on neither side. Nothing is bound through {@code LIMIT}.
 */
final class SubqueryLimiter {
    /** Each nullable expression doubles the SQL of a limit. Further ones are left out, which enlarges the groups. */
    private static final int MAX_NULLABLE_KEYS = 2;

    private final ChunkedQuery chunk;
    private final List<List<Column>> rowIdentifiers = new ArrayList<>();
    private final Map<Reference, Column> bound = new HashMap<>();
    private final List<TableLimit> limits = new ArrayList<>();

    private SubqueryLimiter(ChunkedQuery chunk) {
        this.chunk = chunk;
    }

    static List<TableLimit> findLimits(ChunkedQuery chunk) throws SQLException {
        Definition table = chunk.definition();
        if (table.hasHeirs()) {
            return List.of();
        }
        SubqueryLimiter limiter = new SubqueryLimiter(chunk);
        limiter.rowIdentifiers.addAll(chunk.scope().tables.uniqueKeys(table));
        Column ctid = table.column("ctid");
        if (ctid != null && ctid.isSystem() && chunk.scope().tables.isPostgres && !table.isPartitioned()) {
            limiter.rowIdentifiers.add(List.of(ctid));
        }
        limiter.bindAllColumns(chunk.scope(), chunk.table());
        limiter.visit(chunk.scope(), false);
        return limiter.limits;
    }

    private void bindAllColumns(Scope scope, Factor sameRow) {
        chunk.definition().columns().forEach(column -> bound.put(new Reference(scope, sameRow, column.name()), column));
    }

    /**
     * Follows the equalities of one query, and then enters its derived tables and subqueries.
     *
     * @param isReadCompletely whether the server would compute the query for all rows, and not only for the chunk's
     */
    private void visit(Scope scope, boolean isReadCompletely) throws SQLException {
        Map<Reference, Column> demanded = new HashMap<>(bound);
        List<Link> links = scope.links();
        for (int before = -1; before != bound.size(); ) {
            before = bound.size();
            for (Link link : links) {
                bind(link.to(), bound.get(link.from()));
            }
            for (Factor factor : scope.factors) {
                if (isSameRow(scope, factor, bound)) {
                    bindAllColumns(scope, factor);
                }
            }
        }
        for (Factor factor : scope.factors) {
            if (factor instanceof Derived derived) {
                enterDerived(scope, derived, isReadCompletely);
            } else if (factor instanceof Table table
                    && !table.equals(chunk.table())
                    && !scope.query.isOnNullableSide(table)) {
                if (isSameRow(scope, table, bound)) {
                    limits.add(new TableLimit.SameRows(scope.query, table));
                } else if (isReadCompletely) {
                    limitByValues(scope, table, demanded);
                } else if (scope.factors.size() > 1 && scope.tables.isMySql()) {
                    limitByValues(scope, table, findIndexedCorrelations(scope, table, links));
                }
            }
        }
        List<Membership> tests = Membership.findAll(scope.query.where());
        for (Query subquery : scope.subqueries()) {
            List<Branch> branches = scope.branchesOf(subquery);
            Membership test = tests.stream()
                    .filter(found -> found.subquery().span().equals(subquery.span()))
                    .findFirst()
                    .orElse(null);
            enterBranches(
                    branches,
                    test == null ? Map.of() : findBoundOutputs(scope, test, branches),
                    test != null && test.isAlternative() && scope.tables.isPostgres);
        }
    }

    /** Returns the bound columns of a table that lead an index, and that are compared with a column of an outer query. */
    private Map<Reference, Column> findIndexedCorrelations(Scope scope, Table table, List<Link> links)
            throws SQLException {
        Map<Reference, Column> correlated = new HashMap<>();
        for (Link link : links) {
            Column chunkColumn = bound.get(link.to());
            Origin origin =
                    link.from().scope() != scope && link.to().factor().equals(table) ? Scope.originOf(link.to()) : null;
            if (chunkColumn != null
                    && origin != null
                    && scope.tables
                            .leadingIndexColumns(origin.definition())
                            .contains(origin.column().quoted())) {
                correlated.put(link.to(), chunkColumn);
            }
        }
        return correlated;
    }

    private void bind(Reference reference, @Nullable Column chunkColumn) throws SQLException {
        if (chunkColumn != null && hasTypeOf(chunkColumn, Scope.originOf(reference))) {
            bound.putIfAbsent(reference, chunkColumn);
        }
    }

    private static boolean hasTypeOf(Column chunkColumn, @Nullable Origin origin) {
        return origin != null && origin.column().comparesLike(chunkColumn);
    }

    /** Returns whether an item is the chunk's table, and all columns of one of its keys are bound to themselves. */
    private boolean isSameRow(Scope scope, Factor factor, Map<Reference, Column> bindings) throws SQLException {
        Definition table = scope.definitionOf(factor);
        return table != null
                && table.id().equals(chunk.definition().id())
                && rowIdentifiers.stream()
                        .anyMatch(key -> key.stream()
                                .allMatch(column ->
                                        column.equals(bindings.get(new Reference(scope, factor, column.name())))));
    }

    private Map<Integer, Column> findBoundOutputs(Scope scope, Membership test, List<Branch> branches)
            throws SQLException {
        Map<Integer, Column> outputs = new TreeMap<>();
        for (int i = 0; i < test.columns().size(); i++) {
            Reference tested = scope.resolve(test.columns().get(i));
            Origin left = Scope.originOf(tested);
            Origin right = Scope.originOfOutput(branches, i);
            if (test.isNegated() && (left == null || left.isNullable() || right == null || right.isNullable())) {
                // Two rows are unequal if one pair of their values is, whatever NULLs the other pairs have.
                continue;
            }
            Column chunkColumn = bound.get(tested);
            if (chunkColumn != null && hasTypeOf(chunkColumn, right)) {
                outputs.put(i, chunkColumn);
            }
        }
        return outputs;
    }

    private void enterDerived(Scope scope, Derived derived, boolean isReadCompletely) throws SQLException {
        Map<Integer, Column> outputs = new TreeMap<>();
        for (Map.Entry<Reference, Column> binding : bound.entrySet()) {
            if (binding.getKey().scope() == scope && binding.getKey().factor().equals(derived)) {
                outputs.put(scope.positionOf(derived, binding.getKey().column()), binding.getValue());
            }
        }
        enterBranches(scope.branchesOf(derived), outputs, isReadCompletely);
    }

    /**
     * Enters each branch of a subquery. Whether a value is in the result of {@code UNION}, {@code INTERSECT} or
     * {@code EXCEPT} depends only on the operands' rows with that value. MySQL and MariaDB look these up by themselves.
     */
    private void enterBranches(List<Branch> branches, Map<Integer, Column> outputs, boolean isReadCompletely)
            throws SQLException {
        boolean isSetOperation = branches.size() > 1;
        for (Branch branch : branches) {
            if (!isSetOperation || branch.scope().tables.isPostgres) {
                enter(branch.query(), branch.scope(), outputs, isReadCompletely || isSetOperation);
            }
        }
    }

    /** Enters a subquery, of whose result only the rows with the chunk's values in the given columns matter. */
    private void enter(Query query, Scope scope, Map<Integer, Column> outputs, boolean isReadCompletely)
            throws SQLException {
        GroupKeys groups = outputs.isEmpty() ? new GroupKeys(false, List.of()) : GroupKeys.of(query, scope);
        boolean hasGroupBy = ((Select) scope.query).groupBy() != null;
        Map<Reference, Column> ofOneRow = new HashMap<>();
        boolean hasBoundGroupKey = false;
        for (Map.Entry<Integer, Column> demand : outputs.entrySet()) {
            Output output = scope.outputs().get(demand.getKey());
            Reference column = output.column();
            if (column == null || column.scope() != scope) {
                continue;
            }
            boolean isGroupKey = groups.keys().stream().anyMatch(key -> column.equals(key.column()));
            if (!groups.isGrouped() || isGroupKey) {
                bound.put(column, demand.getValue());
                hasBoundGroupKey |= isGroupKey;
            }
            // MIN(a) and MIN(b) can come from different rows, so with GROUP BY a key must consist of one column.
            if (!hasGroupBy || rowIdentifiers.contains(List.of(demand.getValue()))) {
                ofOneRow.put(column, demand.getValue());
            }
        }
        for (Factor factor : groups.isGrouped() && !hasBoundGroupKey ? scope.factors : List.<Factor>of()) {
            if (isSameRow(scope, factor, ofOneRow) && !scope.query.isOnNullableSide(factor)) {
                limitToOwnGroups(scope, (Table) factor, groups);
            }
        }
        visit(scope, groups.isGrouped() ? hasBoundGroupKey : isReadCompletely);
    }

    private void limitByValues(Scope scope, Table table, Map<Reference, Column> demanded) throws SQLException {
        Definition definition = scope.definitionOf(table);
        List<TableLimit.Value> values = new ArrayList<>();
        String alias = "freno_chunk";
        for (Column column : definition == null ? List.<Column>of() : definition.columns()) {
            Column chunkColumn = demanded.get(new Reference(scope, table, column.name()));
            if (chunkColumn != null) {
                values.add(new TableLimit.Value(
                        Scope.qualifierAsWritten(table) + "." + column.quoted(),
                        alias + "." + chunkColumn.quoted(),
                        column,
                        chunkColumn,
                        false));
            }
        }
        if (definition != null) {
            addLimit(scope, table, definition, alias, values);
        }
    }

    private void limitToOwnGroups(Scope scope, Table table, GroupKeys groups) throws SQLException {
        Set<String> indexed = scope.tables.leadingIndexColumns(chunk.definition());
        List<TableLimit.Value> values = new ArrayList<>();
        for (GroupKeys.Key key : groups.keys()) {
            Column column = key.column() == null
                    ? null
                    : chunk.definition().column(key.column().column());
            String text = column == null
                    ? "(" + key.expression().text() + ")"
                    : key.expression().text();
            if (key.factor().equals(table)) {
                boolean leadsIndex = column != null && indexed.contains(column.quoted());
                values.add(
                        leadsIndex ? 0 : values.size(),
                        new TableLimit.Value(text, text, column, column, column == null || column.isNullable()));
            }
        }
        values.removeAll(values.stream()
                .filter(TableLimit.Value::canBeNull)
                .distinct()
                .skip(MAX_NULLABLE_KEYS)
                .toList());
        addLimit(
                scope,
                table,
                chunk.definition(),
                Scope.qualifierAsWritten(table),
                values.stream().distinct().toList());
    }

    private void addLimit(
            Scope scope, Table table, Definition definition, String chunkAlias, List<TableLimit.Value> values)
            throws SQLException {
        if (!values.isEmpty() && !mayNeedTableItself(scope, definition)) {
            Set<String> indexed = scope.tables.leadingIndexColumns(definition);
            boolean hasIndex = values.stream()
                    .anyMatch(value -> value.column() != null
                            && indexed.contains(value.column().quoted()));
            limits.add(new TableLimit.SameValues(scope.query, table, chunkAlias, values, hasIndex));
        }
    }

    /**
     * Returns whether a query has a name that a derived table in place of the table would not provide: an invisible
     * column, or a column with its schema. The server would silently take that column from an outer query instead.
     */
    private static boolean mayNeedTableItself(Scope scope, Definition definition) {
        Set<String> hidden = definition.columns().stream()
                .filter(column -> column.isSystem()
                        && !(scope.tables.isPostgres && column.name().equals("ctid")))
                .map(Column::name)
                .collect(Collectors.toSet());
        return scope.query.descendants(Expression.class).stream()
                .flatMap(expression -> expression.names().stream())
                .anyMatch(name -> name.parts().size() > 2 || hidden.contains(scope.tables.columnName(name.last())));
    }
}
