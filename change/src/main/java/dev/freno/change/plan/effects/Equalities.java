package dev.freno.change.plan.effects;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Routine;
import dev.freno.change.plan.effects.Scopes.Column;
import dev.freno.change.plan.effects.Scopes.Output;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.Derived;
import dev.freno.change.syntax.TableSource.Factor;
import dev.freno.change.syntax.TableSource.Join;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the equalities that limit which rows of a table can influence a statement. In
 * {@code NOT EXISTS (SELECT 1 FROM items i WHERE i.order_id = o.id)}, only the items of the current order can. A form
 * that is not recognised only makes the analysis more cautious. Confined to a thread.
 */
public final class Equalities {
    /** How a statement equates two columns. */
    enum Form {
        /** {@code a = b} in a {@code WHERE} or {@code ON} clause, or {@code USING}. */
        COMPARISON,
        /** {@code b IN (SELECT a …)} or {@code NOT IN}, whose result also depends on the rows in which {@code a} is NULL. */
        LOOKUP,
        /** {@code a IN (SELECT b … {chunk})}, which selects the rows of another table that belong to the chunk. */
        CHUNK_MEMBERSHIP
    }

    /** Rows of the limited column's table matter only if that column equals the other column. */
    record Equality(Column limited, Column other, Form form) {}

    private final Catalog catalog;
    private final Scopes scopes;
    private final SqlTemplate sql;
    private final List<Equality> found = new ArrayList<>();

    private Equalities(Catalog catalog, Scopes scopes) {
        this.catalog = catalog;
        this.scopes = scopes;
        this.sql = scopes.sql;
    }

    static List<Equality> find(Catalog catalog, Scopes scopes) throws SQLException {
        Equalities equalities = new Equalities(catalog, scopes);
        for (Node node : scopes.root.descendants(Node.class)) {
            if (node instanceof RowSelection selection) {
                equalities.addConjuncts(selection.where(), ownTablesOf(selection));
            } else if (node instanceof Join join) {
                equalities.addJoin(join);
            } else if (node instanceof SqlStatement.Merge merge) {
                equalities.addConjuncts(merge.on(), List.of(merge.target().span()));
            } else if (node instanceof Expression expression) {
                equalities.addLookups(expression);
            }
        }
        return equalities.found;
    }

    private static List<Span> ownTablesOf(RowSelection selection) {
        return selection.from().stream().map(Node::span).toList();
    }

    private void addJoin(Join join) throws SQLException {
        // An outer join returns the rows of its preserved side whether they meet the condition or not.
        List<Span> limited =
                switch (join.type()) {
                    case INNER -> List.of(join.span());
                    case LEFT -> List.of(join.right().span());
                    case RIGHT -> List.of(join.left().span());
                    case FULL -> List.of();
                };
        addConjuncts(join.on(), limited);
        for (Name name : join.using()) {
            addPair(findOnlyColumn(join.left(), name), findOnlyColumn(join.right(), name), limited);
        }
    }

    private @Nullable Column findOnlyColumn(Node side, Name name) throws SQLException {
        List<Column> columns = new ArrayList<>();
        for (Factor factor : side.descendantsOutsideOfSubqueries(Factor.class)) {
            List<String> names = scopes.columnsOf(factor);
            if (names == null || names.contains(Names.normalize(name.last()))) {
                columns.add(new Column(factor, Names.normalize(name.last())));
            }
        }
        return columns.size() == 1 ? columns.get(0) : null;
    }

    private void addConjuncts(@Nullable Expression condition, List<Span> limited) throws SQLException {
        if (condition == null) {
            return;
        }
        for (Expression term : condition.conjuncts()) {
            List<Name> names = term.names();
            if (names.size() == 2
                    && names.get(0).span().start() == term.span().start()
                    && sql.tokenEquals(names.get(0).span().end(), "=")
                    && names.get(1).span().start() == names.get(0).span().end() + 1
                    && names.get(1).span().end() == term.span().end()) {
                addPair(scopes.resolve(names.get(0), condition), scopes.resolve(names.get(1), condition), limited);
            } else if (term.subqueries().size() == 1 && term.span().containsChunkPlaceholder()) {
                addChunkMembership(term, condition);
            }
        }
    }

    private void addPair(@Nullable Column left, @Nullable Column right, List<Span> limited) throws SQLException {
        if (left == null || right == null) {
            return;
        }
        if (limited.stream().anyMatch(span -> span.contains(left.factor().span()))) {
            add(left, right, Form.COMPARISON);
        }
        if (limited.stream().anyMatch(span -> span.contains(right.factor().span()))) {
            add(right, left, Form.COMPARISON);
        }
    }

    /** Handles the terms {@code a IN (SELECT b … {chunk})} and {@code EXISTS (SELECT … WHERE a = b AND {chunk})}. */
    private void addChunkMembership(Expression term, Expression condition) throws SQLException {
        Query query = term.subqueries().get(0);
        Select select = query.select();
        int open = query.span().start() - 1;
        if (select == null || query.span().end() + 1 != term.span().end()) {
            return;
        }
        if (sql.tokenEquals(open - 1, "EXISTS") && open - 1 == term.span().start()) {
            Expression where = select.where();
            List<Span> outerTables = scopes.scopesOf(condition).stream()
                    .limit(1)
                    .flatMap(scope -> scopes.factorsOf(scope).stream())
                    .map(Node::span)
                    .toList();
            addConjuncts(where, outerTables);
        } else if (sql.tokenEquals(open - 1, "IN")) {
            List<Name> tested = namesBefore(term, open - 1);
            List<Output> outputs = scopes.outputsOf(select);
            for (int i = 0; outputs != null && outputs.size() == tested.size() && i < tested.size(); i++) {
                add(scopes.resolve(tested.get(i), condition), outputs.get(i).source(), Form.CHUNK_MEMBERSHIP);
            }
        }
    }

    private void addLookups(Expression expression) throws SQLException {
        for (Query query : expression.subqueries()) {
            int in = query.span().start() - 2;
            Select select = query.select();
            if (!sql.tokenEquals(in, "IN") || select == null) {
                continue;
            }
            List<Name> tested = namesBefore(expression, sql.tokenEquals(in - 1, "NOT") ? in - 1 : in);
            List<Output> outputs = scopes.outputsOf(select);
            for (int i = 0; outputs != null && outputs.size() == tested.size() && i < tested.size(); i++) {
                Column selected = outputs.get(i).source();
                if (selected != null
                        && select.span().contains(selected.factor().span())
                        && !select.isOnNullableSide(selected.factor())
                        && canBeFilteredBy(query, selected)) {
                    add(selected, scopes.resolve(tested.get(i), expression), Form.LOOKUP);
                }
            }
        }
    }

    /** Returns the operand before a token if it is a column or a list of columns in parentheses; otherwise nothing. */
    private List<Name> namesBefore(Expression expression, int operator) {
        boolean isList = sql.tokenEquals(operator - 1, ")");
        int end = isList ? operator - 1 : operator;
        List<Name> names = new ArrayList<>();
        for (int i = expression.names().size() - 1; i >= 0; i--) {
            Name name = expression.names().get(i);
            if (name.span().end() == end) {
                names.add(0, name);
                end = name.span().start() - 1;
                if (!isList || !sql.tokenEquals(end, ",")) {
                    break;
                }
            }
        }
        int before = isList ? end - 1 : end;
        boolean isWholeOperand = (!isList || sql.tokenEquals(end, "("))
                && (before < expression.span().start()
                        || sql.tokenEquals(before, "(")
                        || sql.isKeyword(before, Set.of("AND", "OR", "NOT", "WHEN")));
        return isWholeOperand ? names : List.of();
    }

    private void add(@Nullable Column limited, @Nullable Column other, Form form) throws SQLException {
        Column limitedBase = traceToTable(limited);
        Column otherBase = traceToTable(other);
        if (limitedBase != null && otherBase != null && !Scopes.isSame(limitedBase.factor(), otherBase.factor())) {
            found.add(new Equality(limitedBase, otherBase, form));
        }
    }

    /** Follows a column of a derived table to the table from which it is selected; null if that is not possible. */
    @Nullable private Column traceToTable(@Nullable Column column) throws SQLException {
        if (column == null || !(column.factor() instanceof Derived derived)) {
            return column != null && scopes.columnsOf(column.factor()) != null ? column : null;
        }
        Select select = derived.query().select();
        List<Output> outputs = select == null || scopes.columnsOf(derived) == null ? null : scopes.outputsOf(select);
        for (Output output : outputs == null ? List.<Output>of() : outputs) {
            Column source = output.source();
            if (output.label().equals(column.name()) && source != null) {
                boolean isOwn = derived.span().contains(source.factor().span());
                return isOwn && canBeFilteredBy(derived.query(), source) ? traceToTable(source) : null;
            }
        }
        return null;
    }

    /** Whether the result rows with one value in a column depend only on the input rows with that value. */
    private boolean canBeFilteredBy(Query query, Column column) throws SQLException {
        Select select = query.select();
        if (select == null || !Scopes.isSame(query.body(), select) || query.limit() != null || hasWindow(select)) {
            return false;
        }
        if (select.groupBy() == null) {
            return select.having() == null && select.distinctOn().isEmpty() && !hasAggregate(catalog, select);
        }
        for (Expression key : select.groupBy().keys()) {
            Name name = key.asName();
            Column grouped = name == null ? null : scopes.resolve(name, key);
            if (grouped != null
                    && Scopes.isSame(grouped.factor(), column.factor())
                    && grouped.name().equals(column.name())) {
                return !select.groupBy().hasSubtotals() && select.distinctOn().isEmpty();
            }
        }
        return false;
    }

    static boolean hasWindow(Select select) {
        return callsOf(select).stream().anyMatch(call -> call.window() != null);
    }

    static boolean hasAggregate(Catalog catalog, Select select) throws SQLException {
        for (Expression.Call call : callsOf(select)) {
            if (isAggregate(catalog, call.name().qualifier(), call.name().last())) {
                return true;
            }
        }
        return false;
    }

    public static boolean isAggregate(Catalog catalog, String schema, String function) throws SQLException {
        return catalog.routines(List.of(new Catalog.Name(Names.normalize(schema), Names.normalize(function)))).stream()
                .anyMatch(routine -> routine.kind() == Routine.Kind.AGGREGATE);
    }

    private static List<Expression.Call> callsOf(Select select) {
        return select.descendantsOutsideOfSubqueries(Expression.class).stream()
                .flatMap(expression -> expression.calls().stream())
                .toList();
    }
}
