package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.Planning;
import dev.freno.change.plan.effects.ChunkedStatement;
import dev.freno.change.plan.effects.Equalities;
import dev.freno.change.plan.effects.JobEffects;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.Scopes;
import dev.freno.change.plan.effects.Scopes.Column;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Expression.Call;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody.GroupBy;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource;
import dev.freno.change.syntax.TableSource.Table;
import dev.freno.change.syntax.With;
import dev.freno.change.table.UniqueKeyFinder;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a subquery on the job's own table that numbers or picks rows in an order with ties. The plain statement breaks
 * each tie once, but each chunk may break it differently: PostgreSQL stores an updated row in another place, and a chunk
 * can read the table through another index. {@code row_number() OVER (ORDER BY day)} would give two rows the same number.
 *
 * <p>The condition of a delete, update or move needs no such check, because a key list evaluates it once.
 */
final class RowOrderCheck {
    /** The aggregates and window functions that ignore the order of tied rows, unless their frame counts {@code ROWS}. */
    static final Set<String> SAME_FOR_TIED_ROWS = Set.of(
            "rank",
            "dense_rank",
            "percent_rank",
            "cume_dist",
            "count",
            "sum",
            "avg",
            "min",
            "max",
            "bool_and",
            "bool_or",
            "every",
            "bit_and",
            "bit_or",
            "bit_xor",
            "stddev",
            "stddev_pop",
            "stddev_samp",
            "variance",
            "var_pop",
            "var_samp",
            "median",
            "percentile_cont",
            "percentile_disc",
            "corr",
            "covar_pop",
            "covar_samp",
            "range_agg",
            "range_intersect_agg");

    private static final Set<String> FRAMES = Set.of("ROWS", "RANGE", "GROUPS");
    private static final Set<String> AFTER_SORT_KEY = Set.of("ASC", "DESC", "NULLS", "USING");

    private final Planning planning;
    private final JobEffects effects;
    private final Scopes scopes;
    private final SqlTemplate sql;

    /** Whether the job changes where the rows of its table are stored. */
    private final boolean movesRows;

    RowOrderCheck(Planning planning, JobEffects effects, ChunkedStatement statement) {
        this.planning = planning;
        this.effects = effects;
        this.scopes = statement.scopes;
        this.sql = scopes.sql;
        this.movesRows = sql.isPostgres()
                && effects.writes().stream()
                        .anyMatch(write -> write.isDirect()
                                && write.event() == TriggerEvent.UPDATE
                                && write.mayChange(effects.table()));
    }

    void check() throws SQLException {
        if (movesRows) {
            new PickingFunctionCheck(planning).check(scopes);
        }
        for (Select select : scopes.root.descendants(Select.class)) {
            if (!isInCondition(select) && !scopes.readsChunk(select) && readsOwnTable(select)) {
                checkWindows(select);
                if (movesRows) {
                    checkPickedRows(select);
                    refuseOrderOfCtid(select);
                    refuseUnsortedLists(select);
                }
            }
        }
    }

    private boolean isInCondition(Node node) {
        return effects.terms().stream()
                .map(term -> term.expression().span())
                .anyMatch(term -> term.source().equals(sql) && term.contains(node.span()));
    }

    private boolean readsOwnTable(Select select) throws SQLException {
        List<Node> sources = new ArrayList<>(select.from());
        sources.addAll(findOuterWithClauses(select));
        for (Node source : sources) {
            for (Table table : source.descendants(Table.class)) {
                TableId id = scopes.tableOf(table);
                if (id != null && id.sharesRowsWith(effects.table())) {
                    return true;
                }
            }
        }
        return false;
    }

    /** Returns the {@code WITH} clauses outside of a query that define what the query reads. */
    private List<With> findOuterWithClauses(Select select) {
        List<TableSource.CteReference> uses = select.descendants(TableSource.CteReference.class);
        return scopes.root.descendants(With.class).stream()
                .filter(with -> !select.span().contains(with.span()))
                .filter(with -> with.queries().stream()
                        .anyMatch(query -> uses.stream()
                                .anyMatch(
                                        use -> use.definition() == query.span().start())))
                .toList();
    }

    private void checkWindows(Select select) throws SQLException {
        for (SelectItem item : select.items()) {
            for (Call call : item.value().calls()) {
                Span window = call.window();
                if (window == null) {
                    continue;
                }
                List<Expression> keys = new ArrayList<>();
                boolean countsRows = addKeysOfWindow(select, item.value(), window, keys);
                if (countsRows
                        || !SAME_FOR_TIED_ROWS.contains(
                                Names.normalize(call.name().text()))) {
                    refuseTies(select, select.groupBy(), keys, call.name().text() + "()");
                }
            }
        }
    }

    /** Adds the keys of {@code PARTITION BY} and {@code ORDER BY}, and returns whether the frame counts {@code ROWS}. */
    private boolean addKeysOfWindow(Select select, Expression around, Span window, List<Expression> keys) {
        boolean isDefinition = sql.tokenEquals(window.start(), "(");
        int first = isDefinition ? window.start() + 1 : window.start();
        boolean countsRows = false;
        for (Expression named : select.windows()) {
            // The WINDOW clause has the form: name AS (definition).
            int name = named.span().start() - 2;
            if (!named.span().equals(window)
                    && sql.normalizedTokens(name, name + 1).equals(sql.normalizedTokens(first, first + 1))) {
                countsRows |= addKeysOfWindow(select, named, named.span(), keys);
            }
        }
        if (!isDefinition) {
            return countsRows;
        }
        int end = Math.min(window.end() - 1, sql.findKeyword(first, window.start(), FRAMES));
        keys.addAll(findSortKeys(around, window.start(), end));
        return countsRows || (sql.tokenEquals(end, "ROWS") && !isWholePartition(end));
    }

    /** Returns the keys that follow {@code PARTITION BY} and {@code ORDER BY} between an opening parenthesis and a token. */
    private List<Expression> findSortKeys(Expression around, int parenthesis, int end) {
        List<Expression> keys = new ArrayList<>();
        int start = -1;
        for (int i = sql.findKeyword(parenthesis, parenthesis, Set.of("BY")); i <= end; i++) {
            boolean isOnTop = i == end || sql.tokens.get(i).group() == parenthesis;
            boolean endsKey = i == end
                    || sql.tokenEquals(i, ",")
                    || sql.tokenEquals(i, "ORDER")
                    || sql.isKeyword(i, AFTER_SORT_KEY);
            if (isOnTop && endsKey && start >= 0) {
                keys.add(around.part(start, i));
                start = -1;
            }
            if (isOnTop && (sql.tokenEquals(i, "BY") || sql.tokenEquals(i, ","))) {
                start = i + 1;
            }
        }
        return keys;
    }

    private boolean isWholePartition(int frame) {
        return sql.tokenEquals(frame + 2, "UNBOUNDED") && sql.tokenEquals(frame + 5, "UNBOUNDED");
    }

    /** {@code LIMIT} and {@code DISTINCT ON} return the first rows of the query's order, and {@code ARRAY} lists them in it. */
    private void checkPickedRows(Select select) throws SQLException {
        Query query = scopes.enclosing(select, Query.class);
        if (query == null
                || (query.limit() == null && select.distinctOn().isEmpty() && !isOrderedArray(query))
                || sql.tokenEquals(query.span().start() - 2, "EXISTS")) {
            return;
        }
        List<Expression> keys = new ArrayList<>();
        for (Expression list : select.distinctOn()) {
            keys.add(UnchunkableClauseCheck.resolveOutputColumn(select.items(), list));
        }
        Query.OrderBy orderBy = query.orderBy();
        for (Query.SortKey key : orderBy == null ? List.<Query.SortKey>of() : orderBy.keys()) {
            keys.add(UnchunkableClauseCheck.resolveOutputColumn(select.items(), key.value()));
        }
        Set<String> sorted = keys.stream().map(Node::text).collect(Collectors.toSet());
        if (!select.items().stream()
                .allMatch(item -> sorted.contains(item.value().text()))) {
            String clause = query.limit() != null ? "LIMIT" : isOrderedArray(query) ? "ARRAY" : "DISTINCT ON";
            refuseTies(select, select.groupBy(), keys, clause);
        }
    }

    /** The order of an array does not matter in {@code = ANY (ARRAY(SELECT …))}. */
    private boolean isOrderedArray(Query query) {
        int array = query.span().start() - 2;
        return sql.tokenEquals(array, "ARRAY") && !sql.isKeyword(array - 2, Set.of("ANY", "SOME", "ALL"));
    }

    /** An aggregate such as {@code array_agg} lists the rows that its {@code ORDER BY} leaves tied in the order of their storage. */
    private void refuseUnsortedLists(Select select) throws SQLException {
        for (SelectItem item : select.items()) {
            for (Call call : item.value().calls()) {
                if (call.window() == null
                        && !sql.tokenEquals(call.arguments().start(), "DISTINCT")
                        && !sql.tokenEquals(call.span().end(), "WITHIN")
                        && !SAME_FOR_TIED_ROWS.contains(
                                Names.normalize(call.name().last()))
                        && Equalities.isAggregate(
                                planning.catalog(),
                                call.name().qualifier(),
                                call.name().last())) {
                    checkOrderOfList(select, item.value(), call);
                }
            }
        }
    }

    private void checkOrderOfList(Select select, Expression around, Call call) throws SQLException {
        int start = call.arguments().start();
        int order = sql.findKeyword(start, start - 1, Set.of("ORDER"));
        if (order >= call.arguments().end()) {
            throw refusal(call.name().text() + "() has no ORDER BY, and an update stores its rows in another order");
        }
        List<Expression> keys = findSortKeys(around, start - 1, call.arguments().end());
        Set<String> sorted = keys.stream().map(Node::text).collect(Collectors.toSet());
        boolean areTiedValuesEqual =
                around.argumentsOf(new Call(call.span(), call.name(), new Span(sql, start, order), null)).stream()
                        .allMatch(value -> sorted.contains(value.text())
                                || value.names().stream().allMatch(name -> sorted.contains(name.text())));
        if (!areTiedValuesEqual) {
            GroupBy groups = select.groupBy();
            for (Expression key : groups == null || groups.hasSubtotals() ? List.<Expression>of() : groups.keys()) {
                keys.add(UnchunkableClauseCheck.resolveOutputColumn(select.items(), key));
            }
            refuseTies(select, null, keys, call.name().text() + "()");
        }
    }

    /** A {@code ctid} may identify a row, but {@code min(ctid)} finds another row once the first has been updated. */
    private void refuseOrderOfCtid(Select select) {
        Set<String> names = new HashSet<>(Set.of("ctid"));
        for (SelectItem item : scopes.root.descendants(SelectItem.class)) {
            Name value = item.value().asName();
            if (value != null && value.last().equals("ctid")) {
                names.add(item.alias());
            }
        }
        Node query = scopes.enclosing(select, Query.class);
        for (Expression expression : (query == null ? select : query).descendants(Expression.class)) {
            for (Name name : expression.names()) {
                boolean isSelected = expression.asName() != null && scopes.parentOf(expression) instanceof SelectItem;
                boolean isEquated = sql.tokenEquals(name.span().end(), "=")
                        || (sql.tokenEquals(name.span().start() - 1, "=")
                                && !sql.tokenEquals(name.span().start() - 2, "<")
                                && !sql.tokenEquals(name.span().start() - 2, ">"));
                if (names.contains(name.last()) && !isSelected && !isEquated) {
                    throw refusal("an update changes the ctid of its row");
                }
            }
        }
    }

    /**
     * Searches the data for two rows with the same keys, unless a unique key of the table rules them out.
     *
     * @param groupBy null to compare the rows before they are grouped
     */
    private void refuseTies(Select select, @Nullable GroupBy groupBy, List<Expression> sortKeys, String clause)
            throws SQLException {
        List<Expression> keys = new ArrayList<>(sortKeys);
        List<String> filters = new ArrayList<>(List.of("TRUE"));
        Expression where = select.where();
        for (Expression term : where == null ? List.<Expression>of() : where.conjuncts()) {
            if (!readsOuterQuery(select, term)) {
                filters.add("(" + term.text() + ")");
            } else {
                keys.addAll(findColumnEqualToOuterValue(select, term));
            }
        }
        List<String> values = new ArrayList<>();
        for (Expression key : keys) {
            if (!readsOuterQuery(select, key)) {
                values.add(key.text());
            }
        }
        if (containsUniqueKey(select, keys)) {
            return;
        }
        List<With> clauses = findOuterWithClauses(select);
        boolean canSearch = clauses.size() <= 1
                && clauses.stream()
                        .allMatch(with -> with.queries().stream()
                                .allMatch(query -> query.body() instanceof Query && !scopes.readsChunk(query)));
        for (Node source : select.from()) {
            canSearch &= !readsOuterQuery(select, source);
        }
        if (!canSearch || hasTies(select, groupBy, values, filters)) {
            throw refusal("the order for " + clause + (canSearch ? " has" : " can have")
                    + " ties, which each chunk could break differently");
        }
    }

    private boolean hasTies(Select select, @Nullable GroupBy groupBy, List<String> keys, List<String> filters)
            throws SQLException {
        String groups = groupBy == null
                ? ""
                : groupBy.keys().stream()
                        .map(key -> UnchunkableClauseCheck.resolveOutputColumn(select.items(), key)
                                .text())
                        .collect(Collectors.joining(", ", " GROUP BY ", ""));
        String with = findOuterWithClauses(select).stream()
                .map(clause -> clause.text() + " ")
                .collect(Collectors.joining());
        String counts =
                with + "SELECT COUNT(*) OVER (" + (keys.isEmpty() ? "" : "PARTITION BY " + String.join(", ", keys))
                        + ") AS tied FROM "
                        + select.from().stream().map(Node::text).collect(Collectors.joining(", "))
                        + " WHERE " + String.join(" AND ", filters) + groups;
        return !Sql.queryString(planning.connection(), "SELECT 1 FROM (" + counts + ") counted WHERE tied > 1 LIMIT 1")
                .isEmpty();
    }

    /** Returns the {@code o.customer} of {@code o.customer = orders.customer}; nothing for any other term. */
    private List<Expression> findColumnEqualToOuterValue(Select select, Expression term) throws SQLException {
        List<Expression> sides = term.names().stream()
                .map(name -> term.part(name.span().start(), name.span().end()))
                .toList();
        List<Expression> inner = new ArrayList<>();
        if (sides.size() == 2
                && sql.tokenEquals(sides.get(0).span().end(), "=")
                && term.span().tokens().size()
                        == sides.get(0).span().tokens().size()
                                + sides.get(1).span().tokens().size()
                                + 1) {
            for (Expression side : sides) {
                if (!readsOuterQuery(select, side)) {
                    inner.add(side);
                }
            }
        }
        return inner;
    }

    private boolean readsOuterQuery(Select select, Node part) throws SQLException {
        for (Expression expression : part.descendants(Expression.class)) {
            for (Name name : expression.names()) {
                Column column = scopes.resolve(name, scopes.parentOf(expression) == null ? select : expression);
                if (column != null && !select.span().contains(column.factor().span())) {
                    return true;
                }
            }
        }
        return false;
    }

    private boolean containsUniqueKey(Select select, List<Expression> keys) throws SQLException {
        if (select.from().size() != 1 || !(select.from().get(0) instanceof Table table)) {
            return false;
        }
        Set<String> columns = new HashSet<>();
        for (Expression key : keys) {
            Name name = key.asName();
            Column column = name == null ? null : scopes.resolve(name, select);
            if (column != null && Scopes.isSame(column.factor(), table)) {
                columns.add(column.name());
            }
        }
        return UniqueKeyFinder.findAll(
                        planning.connection(), planning.dialect(), table.name().text())
                .stream()
                .anyMatch(key -> columns.containsAll(Names.normalize(key)));
    }

    private RefusedException refusal(String cause) {
        return RefusedException.ofStatement(
                Reason.READS_OWN_WRITES,
                cause + ", so the result would depend on the order of the rows. Sort by the key of "
                        + effects.table().displayName()
                        + " last, or first write the new values into a table of their own",
                sql);
    }
}
