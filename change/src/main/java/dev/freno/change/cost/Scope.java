package dev.freno.change.cost;

import dev.freno.change.cost.TableDefinitions.Column;
import dev.freno.change.cost.TableDefinitions.Definition;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Expression.Call;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.TableSource.Derived;
import dev.freno.change.syntax.TableSource.Factor;
import dev.freno.change.syntax.TableSource.Join;
import dev.freno.change.syntax.TableSource.Table;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the column names of one {@code SELECT}, {@code DELETE} or {@code UPDATE}, which the server has already
 * accepted. A method returns null whenever the answer is not certain, and the caller then leaves the SQL as it is.
 *
 * <p>Confined to a thread.
 */
final class Scope {
    /** A column of one item of a {@code FROM} clause. */
    record Reference(Scope scope, Factor factor, String column) {}

    /** The table column whose values a {@link Reference} passes on, through derived tables and {@code MIN} or {@code MAX}. */
    record Origin(Table table, Definition definition, Column column, boolean isNullable) {}

    /**
     * A column of a query's result.
     *
     * @param label null if the server invents a name
     * @param column the selected column, or the argument of {@code MIN} or {@code MAX}; null for any other expression
     * @param isExtreme whether the value is the {@code MIN} or {@code MAX} of that column
     */
    record Output(@Nullable String label, @Nullable Reference column, boolean isExtreme) {}

    /** An equality that each row of {@code to}'s table must satisfy to have any effect on the query's result. */
    record Link(Reference from, Reference to) {}

    /** One {@code SELECT} of a subquery: the whole subquery, or one operand of a set operation. */
    record Branch(Query query, Scope scope) {}

    final TableDefinitions tables;
    final RowSelection query;
    final List<Factor> factors;
    private final @Nullable Scope outer;
    private final boolean hidesNames;
    private final IdentityHashMap<Query, @Nullable Scope> inner = new IdentityHashMap<>();
    private final IdentityHashMap<Query, List<Branch>> operands = new IdentityHashMap<>();
    private @Nullable List<Output> outputs;

    Scope(TableDefinitions tables, RowSelection query, @Nullable Scope outer) {
        this.tables = tables;
        this.query = query;
        this.outer = outer;
        this.factors = query.factors();
        this.hidesNames = sources(TableSource.Group.class).stream().anyMatch(group -> group.alias() != null);
    }

    private <T> List<T> sources(Class<T> type) {
        return query.from().stream()
                .flatMap(source -> source.descendantsOutsideOfSubqueries(type).stream())
                .toList();
    }

    /** Returns the scope of a subquery in one of this query's expressions; null unless it is a single {@code SELECT}. */
    @Nullable Scope ofSubquery(Query subquery) {
        return innerScope(subquery, this);
    }

    /** Returns the scope of one of this query's derived tables; null unless it is a single {@code SELECT}. */
    @Nullable Scope ofDerived(Derived derived) {
        return derived.isLateral() ? null : innerScope(derived.query(), outer);
    }

    private @Nullable Scope innerScope(Query subquery, @Nullable Scope visible) {
        return inner.computeIfAbsent(
                subquery,
                unused -> subquery.body() instanceof Select select ? new Scope(tables, select, visible) : null);
    }

    /** Returns the branches of a subquery in one of this query's expressions; none unless each is a {@code SELECT}. */
    List<Branch> branchesOf(Query subquery) {
        return findBranches(subquery, this);
    }

    /** Returns the branches of one of this query's derived tables; none unless each is a {@code SELECT}. */
    List<Branch> branchesOf(Derived derived) {
        return derived.isLateral() ? List.of() : findBranches(derived.query(), outer);
    }

    private List<Branch> findBranches(Query subquery, @Nullable Scope visible) {
        if (subquery.body() instanceof QueryBody.SetOperation operation && subquery.limit() == null) {
            return operands.computeIfAbsent(subquery, unused -> findOperands(operation, visible));
        }
        Scope only = innerScope(subquery, visible);
        return only == null ? List.of() : List.of(new Branch(subquery, only));
    }

    private List<Branch> findOperands(QueryBody.SetOperation operation, @Nullable Scope visible) {
        List<Branch> branches = new ArrayList<>();
        for (QueryBody body : operation.operands()) {
            Query operand =
                    body instanceof Query written ? written : new Query(body.span(), null, body, null, null, null);
            Scope scope = innerScope(operand, visible);
            if (scope == null) {
                return List.of();
            }
            branches.add(new Branch(operand, scope));
        }
        return branches;
    }

    /** Returns the definition of a table whose columns have their own names; null for any other item. */
    @Nullable Definition definitionOf(Factor factor) throws SQLException {
        return factor instanceof Table table && columnAliases(factor).isEmpty()
                ? tables.find(table.name().text())
                : null;
    }

    private static List<Name> columnAliases(Factor factor) {
        TableSource.Alias alias = factor.alias();
        return alias == null ? List.of() : alias.columns();
    }

    /** Resolves an expression that consists of a column's name; null for any other expression. */
    @Nullable Reference resolve(Expression expression) throws SQLException {
        Name name = expression.asName();
        return name == null ? null : resolve(name);
    }

    @Nullable Reference resolve(Name name) throws SQLException {
        String column = tables.columnName(name.last());
        if (hidesNames || name.parts().size() > 2) {
            return null;
        }
        List<Factor> found = new ArrayList<>();
        boolean isCertain = true;
        for (Factor factor : factors) {
            if (name.parts().size() == 2) {
                if (factor.qualifier().equals(name.qualifier())) {
                    found.add(factor);
                }
                // Whether MySQL ignores the case of an alias depends on lower_case_table_names.
                isCertain &= !factor.qualifier().equalsIgnoreCase(name.qualifier());
            } else {
                List<@Nullable String> labels = labelsOf(factor, true);
                if (labels.contains(column)) {
                    found.add(factor);
                }
                isCertain &= !labels.contains(null);
            }
        }
        if (found.isEmpty()) {
            return isCertain && outer != null ? outer.resolve(name) : null;
        }
        return found.size() == 1 ? new Reference(this, found.get(0), column) : null;
    }

    /** Returns the names of an item's columns, with null for each part that is unknown. */
    private List<@Nullable String> labelsOf(Factor factor, boolean withSystemColumns) throws SQLException {
        List<@Nullable String> labels = new ArrayList<>();
        Definition table = definitionOf(factor);
        List<Branch> branches = factor instanceof Derived derived ? branchesOf(derived) : List.of();
        List<Output> outputs =
                branches.isEmpty() ? List.of() : branches.get(0).scope().outputs();
        List<Name> aliases = columnAliases(factor);
        for (int i = 0; i < outputs.size(); i++) {
            labels.add(
                    i < aliases.size()
                            ? tables.columnName(aliases.get(i).last())
                            : outputs.get(i).label());
        }
        for (Column column : table == null ? List.<Column>of() : table.columns()) {
            if (withSystemColumns || !column.isSystem()) {
                labels.add(column.name());
            }
        }
        if (labels.isEmpty()) {
            labels.add(null);
        }
        return labels;
    }

    /** Returns the columns of this query's result; empty if a {@code *} cannot be expanded. */
    List<Output> outputs() throws SQLException {
        if (outputs == null) {
            outputs = query instanceof Select select ? expand(select.items()) : List.of();
        }
        return outputs;
    }

    private List<Output> expand(List<SelectItem> items) throws SQLException {
        List<Output> expanded = new ArrayList<>();
        for (SelectItem item : items) {
            if (!item.isStar()) {
                expanded.add(describe(item));
                continue;
            }
            // The * of a join is left alone, because USING and NATURAL merge columns.
            SqlTemplate sql = item.span().source();
            List<Factor> starred = factors.stream()
                    .filter(factor -> factors.size() == 1
                            || (item.span().tokens().size() == 3
                                    && sql.qualifiedNameAt(item.span().start()).equals(List.of(factor.qualifier()))))
                    .toList();
            if (starred.size() != 1 || hidesNames) {
                return List.of();
            }
            for (String label : labelsOf(starred.get(0), false)) {
                if (label == null) {
                    return List.of();
                }
                expanded.add(new Output(label, new Reference(this, starred.get(0), label), false));
            }
        }
        return expanded;
    }

    private Output describe(SelectItem item) throws SQLException {
        Expression value = item.value();
        Name name = value.asName();
        Call call = value.asCall();
        String label = null;
        if (!item.alias().isEmpty() || name != null) {
            label = tables.columnName(name == null || !item.alias().isEmpty() ? item.alias() : name.last());
        } else if (call != null) {
            label = tables.isPostgres
                    ? call.name().last()
                    : tables.columnName(call.span().text());
        }
        boolean isExtreme = call != null
                && (call.isNamed("MIN") || call.isNamed("MAX"))
                && call.window() == null
                && value.span().end() == call.arguments().end() + 1;
        return call != null && isExtreme
                ? new Output(
                        label,
                        resolve(value.part(
                                call.arguments().start(), call.arguments().end())),
                        true)
                : new Output(label, resolve(value), false);
    }

    /** Returns the position of a column in the result of one of this query's derived tables; -1 if it is unknown. */
    int positionOf(Factor derived, String column) throws SQLException {
        return labelsOf(derived, false).indexOf(column);
    }

    static @Nullable Origin originOf(@Nullable Reference reference) throws SQLException {
        if (reference == null) {
            return null;
        }
        Scope scope = reference.scope();
        Factor factor = reference.factor();
        boolean isOuterJoined = scope.query.isOnNullableSide(factor);
        if (factor instanceof Derived derived) {
            int position = scope.positionOf(factor, reference.column());
            Origin origin = derived.query().limit() != null || position < 0
                    ? null
                    : originOfOutput(scope.branchesOf(derived), position);
            return origin == null
                    ? null
                    : new Origin(
                            origin.table(), origin.definition(), origin.column(), origin.isNullable() || isOuterJoined);
        }
        Definition table = scope.definitionOf(factor);
        Column column = table == null ? null : table.column(reference.column());
        return table == null || column == null
                ? null
                : new Origin((Table) factor, table, column, column.isNullable() || isOuterJoined);
    }

    /** Returns the origin of a subquery's column; null unless the column has the same type in all branches. */
    static @Nullable Origin originOfOutput(List<Branch> branches, int position) throws SQLException {
        Origin common = null;
        for (Branch branch : branches) {
            Origin origin = branch.scope().originOfOutput(position);
            if (origin == null || (common != null && !common.column().comparesLike(origin.column()))) {
                return null;
            }
            common = common == null || origin.isNullable() ? origin : common;
        }
        return common;
    }

    @Nullable Origin originOfOutput(int position) throws SQLException {
        if (position >= outputs().size()) {
            return null;
        }
        Output output = outputs().get(position);
        QueryBody.GroupBy groups = ((Select) query).groupBy();
        // Subtotals, and the MIN of no rows, are NULL even if the column has no NULL.
        Origin origin =
                (groups == null ? output.isExtreme() : groups.hasSubtotals()) ? null : originOf(output.column());
        return origin != null && isTestedForNotNull(output.column())
                ? new Origin(origin.table(), origin.definition(), origin.column(), false)
                : origin;
    }

    /** Returns whether one of the terms that {@code AND} joins in the {@code WHERE} clause is {@code column IS NOT NULL}. */
    private boolean isTestedForNotNull(@Nullable Reference column) throws SQLException {
        Expression where = query.where();
        for (Expression term : where == null || column == null ? List.<Expression>of() : where.conjuncts()) {
            Span span = term.span();
            SqlTemplate sql = span.source();
            int is = span.end() - 3;
            if (is > span.start()
                    && sql.tokenEquals(is, "IS")
                    && sql.tokenEquals(is + 1, "NOT")
                    && sql.tokenEquals(is + 2, "NULL")
                    && Objects.equals(column, resolve(term.part(span.start(), is)))) {
                return true;
            }
        }
        return false;
    }

    /** Returns the equalities of columns in the {@code WHERE} clause and in the joins, in each direction that holds. */
    List<Link> links() throws SQLException {
        List<Link> links = new ArrayList<>(equalities(query.where()));
        for (Join join : sources(Join.class)) {
            List<Link> equalities = new ArrayList<>(equalities(join.on()));
            if (join.left() instanceof Factor left && join.right() instanceof Factor right && !hidesNames) {
                for (Name column : join.using()) {
                    String name = tables.columnName(column.last());
                    addBothDirections(equalities, new Reference(this, left, name), new Reference(this, right, name));
                }
            }
            Span filtered =
                    switch (join.type()) {
                        case INNER -> join.span();
                        case LEFT -> join.right().span();
                        case RIGHT -> join.left().span();
                        case FULL -> null;
                    };
            for (Link link : equalities) {
                boolean isVisible = link.from().scope() != this
                        || join.span().contains(link.from().factor().span());
                if (filtered != null
                        && isVisible
                        && filtered.contains(link.to().factor().span())) {
                    links.add(link);
                }
            }
        }
        return links.stream().filter(link -> link.to().scope() == this).toList();
    }

    private List<Link> equalities(@Nullable Expression condition) throws SQLException {
        List<Link> links = new ArrayList<>();
        for (Expression term : condition == null ? List.<Expression>of() : condition.conjuncts()) {
            links.addAll(equalitiesOfTerm(term));
        }
        return links;
    }

    /** Returns both directions of the equalities in {@code a = b} or {@code (a, b) = (c, d)}; none for another term. */
    List<Link> equalitiesOfTerm(Expression term) throws SQLException {
        List<Link> links = new ArrayList<>();
        List<Expression> sides = Expressions.split(term, "=");
        List<Expression> left = sides.size() == 2 ? Expressions.listItems(sides.get(0)) : List.of();
        List<Expression> right = sides.size() == 2 ? Expressions.listItems(sides.get(1)) : List.of();
        for (int i = 0; i < left.size() && left.size() == right.size(); i++) {
            Reference one = resolve(left.get(i));
            Reference other = resolve(right.get(i));
            if (one == null || other == null) {
                return List.of();
            }
            addBothDirections(links, one, other);
        }
        return links;
    }

    private static void addBothDirections(List<Link> links, Reference one, Reference other) {
        links.add(new Link(one, other));
        links.add(new Link(other, one));
    }

    /** Returns the subqueries of the {@code WHERE} clause, and of the new values of an {@code UPDATE}. */
    List<Query> subqueries() {
        Expression where = query.where();
        List<Query> subqueries = new ArrayList<>(where == null ? List.of() : where.subqueries());
        if (query instanceof SqlStatement.Update update) {
            update.assignments()
                    .forEach(assignment -> subqueries.addAll(assignment.value().subqueries()));
        }
        return subqueries;
    }

    /** Returns the name that qualifies an item's columns, as it is written. */
    static String qualifierAsWritten(Table table) {
        TableSource.Alias alias = table.alias();
        Span name = (alias == null ? table.name() : alias.name()).span();
        return name.source().textOfTokenRange(name.end() - 1, name.end());
    }
}
