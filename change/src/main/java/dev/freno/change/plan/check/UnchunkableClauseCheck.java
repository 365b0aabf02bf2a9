package dev.freno.change.plan.check;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SetOperation;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlStatement.Insert;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.CteReference;
import dev.freno.change.syntax.With;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.TableKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks the clauses through which the rows of a chunk pass: those of each query that contains {@code {chunk}}, or
 * that reads a {@code WITH} query with {@code {chunk}}. Such a query must return for the whole table what it returns
 * for all chunks together. Other subqueries see all their rows in each chunk, so they may have any clause.
 *
 * <p>Each component of the statement's tree is either judged here, or works on one row at a time.
 */
final class UnchunkableClauseCheck {
    private static final int LONGEST_QUOTATION = 500;

    private static final String DIFFERS = " would return something else for a chunk than for the whole table";
    private static final String OMITS =
            " would leave out rows of the chunk. Remove it only if all matching rows are meant. Otherwise, first write the"
                    + " keys of the rows into a table of their own, and use that table";

    private final SqlTemplate sql;
    private final SqlStatement statement;
    private final TableKey key;
    private final List<Integer> placeholders;

    /** The token indexes at which the {@code WITH} queries begin that return rows of the chunk. */
    private final Set<Integer> chunkedCtes = new HashSet<>();

    private UnchunkableClauseCheck(SqlTemplate sql, TableKey key) {
        this.sql = sql;
        this.statement = sql.tree();
        this.key = key;
        this.placeholders = sql.chunkPlaceholderIndexes();
        // With RECURSIVE, a query can read a later one, so search until nothing is added.
        for (int known = -1; known < chunkedCtes.size(); ) {
            known = chunkedCtes.size();
            for (With.Cte cte : statement.descendants(With.Cte.class)) {
                if (readsChunk(cte)) {
                    chunkedCtes.add(cte.span().start());
                }
            }
        }
    }

    /** Refuses a statement that applies {@code GROUP BY}, {@code ORDER BY}, {@code LIMIT} or the like to a chunk. */
    static void check(Connection connection, Dialect dialect, SqlTemplate statement, TableKey key) throws SQLException {
        UnchunkableClauseCheck check = new UnchunkableClauseCheck(statement, key);
        for (Node node : check.statement.descendants(Node.class)) {
            if (node instanceof Query query && check.readsChunk(query)) {
                check.checkQuery(connection, dialect, query);
            } else if (node instanceof Select select && check.readsChunk(select)) {
                check.checkSelect(connection, dialect, select);
            } else if (node instanceof SetOperation operation && check.readsChunk(operation)) {
                check.checkSetOperation(operation);
            } else if (node instanceof QueryBody.Values values && check.readsChunk(values)) {
                throw check.repeatedInEachChunk(values);
            } else if (node instanceof Insert insert
                    && !check.readsChunk(insert.source().body())) {
                throw check.repeatedInEachChunk(insert);
            } else if (node instanceof SqlStatement.Merge merge
                    && !check.readsChunk(merge.source())
                    && !check.readsChunk(merge.on())) {
                throw check.repeatedInEachChunk(merge);
            } else if (node instanceof SqlStatement.Delete delete) {
                check.checkChange(delete, delete.orderBy(), delete.limit());
            } else if (node instanceof SqlStatement.Update update) {
                check.checkChange(update, update.orderBy(), update.limit());
            }
        }
    }

    private static List<Expression> selectedValues(Select select) {
        return select.items().stream().map(QueryBody.SelectItem::value).toList();
    }

    private static boolean callsWindowFunction(Select select) {
        return selectedValues(select).stream()
                .flatMap(value -> value.calls().stream())
                .anyMatch(call -> call.window() != null);
    }

    private boolean readsChunk(Node node) {
        return placeholders.stream().anyMatch(node.span()::contains)
                || !chunkedCtesReadBy(node).isEmpty();
    }

    private List<CteReference> chunkedCtesReadBy(Node node) {
        return chunkedCtes.isEmpty()
                ? List.of()
                : node.descendants(CteReference.class).stream()
                        .filter(reference -> chunkedCtes.contains(reference.definition()))
                        .toList();
    }

    /** Whether the chunk limits the rows that a query reads, as opposed to occurring only in its values. */
    private boolean isLimitedByChunk(RowSelection query) {
        Expression where = query.where();
        return query.from().stream().anyMatch(this::readsChunk)
                || (where != null && !query.from().isEmpty() && readsChunk(where));
    }

    private RefusedException repeatedInEachChunk(Node part) {
        With with = part instanceof SqlStatement whole ? whole.with() : null;
        String text = sql.textOfTokenRange(
                with == null ? part.span().start() : with.span().end(),
                part.span().end());
        boolean isWhole = part.span().end() == statement.span().end() && statement.with() == null;
        return RefusedException.ofStatement(
                Reason.NOT_LIMITED_TO_CHUNK,
                isWhole
                        ? "this would change rows outside of the chunk"
                        : "only one part of a statement can be split, so this part would change rows outside of the chunk, again in each chunk."
                                + " All parts see the tables as they were at the start, so a part that reads a table must run before the part that changes it."
                                + " Make it a statement of its own: "
                                + (text.length() > LONGEST_QUOTATION
                                        ? text.substring(0, LONGEST_QUOTATION) + " …"
                                        : text),
                sql);
    }

    private void checkChange(RowSelection change, Query.@Nullable OrderBy orderBy, Query.@Nullable Limit limit) {
        if (!isLimitedByChunk(change)) {
            throw repeatedInEachChunk(change);
        }
        refuseLimit(limit);
        if (orderBy != null && !isOrderOfKey(change, List.of(), orderBy)) {
            throw refusal("ORDER BY would sort only within each chunk. Remove it if the order does not matter");
        }
    }

    private void checkQuery(Connection connection, Dialect dialect, Query query) throws SQLException {
        refuseLimit(query.limit());
        Span locking = query.locking();
        if (locking != null && locking.tokens().stream().anyMatch(token -> token.matches("LOCKED"))) {
            throw refusal("SKIP" + OMITS);
        }
        Query.OrderBy orderBy = query.orderBy();
        if (orderBy == null) {
            return;
        }
        Select select = query.select();
        if (select != null && isOrderOfKey(select, select.items(), orderBy)) {
            return;
        }
        List<Expression> computedKeys = orderBy.keys().stream()
                .map(Query.SortKey::value)
                .filter(value -> value.asName() == null)
                .toList();
        if (select != null
                && select.groupBy() == null
                && new AggregateFinder(connection, dialect, select).containsAggregate(computedKeys)) {
            throw refusal("an aggregate" + DIFFERS);
        }
        for (Insert insert : statement.descendants(Insert.class)) {
            boolean addsUp = select != null
                    && select.groupBy() != null
                    && !isGroupedByKey(select, select.groupBy())
                    && GroupedUpsert.find(statement, select) != null;
            String effect = InsertOrderCheck.findEffectOfOrder(connection, dialect, insert, addsUp);
            if (!effect.isEmpty()) {
                throw refusal("ORDER BY would sort only within each chunk, but the order " + effect
                        + ". If the order does not matter, remove it. If the order of the table's key will do, sort by that key."
                        + " Otherwise, run the statement with psql or mysql");
            }
        }
    }

    private void refuseLimit(Query.@Nullable Limit limit) {
        if (limit != null) {
            throw refusal(limit.span().tokens().get(0).text().toUpperCase(Locale.ROOT) + OMITS);
        }
    }

    /** Whether a query sorts by the chunked table's key, ascending, which is also the order of the chunks. */
    private boolean isOrderOfKey(RowSelection query, List<QueryBody.SelectItem> items, Query.OrderBy orderBy) {
        List<String> columns = key.columnNames();
        boolean isSame = key.isUnique() && key.supportsKeysetPagination();
        for (int i = 0; i < Math.min(columns.size(), orderBy.keys().size()); i++) {
            Query.SortKey sortKey = orderBy.keys().get(i);
            isSame &= sortKey.isAscending()
                    && isKeyColumn(query, resolveOutputColumn(items, sortKey.value()), columns.get(i));
        }
        return isSame;
    }

    /** Returns the item of the select list that {@code GROUP BY} or {@code ORDER BY} names by position or alias. */
    static Expression resolveOutputColumn(List<QueryBody.SelectItem> items, Expression value) {
        Name name = value.asName();
        boolean hasPositions = items.stream().noneMatch(QueryBody.SelectItem::isStar);
        for (int i = 0; i < items.size(); i++) {
            boolean isAlias = name != null
                    && name.parts().size() == 1
                    && name.last().equalsIgnoreCase(items.get(i).alias());
            if (isAlias || (hasPositions && value.text().equals(String.valueOf(i + 1)))) {
                return items.get(i).value();
            }
        }
        return value;
    }

    /** Whether an expression is a column of the key, of the table that this query's own {@code {chunk}} limits. */
    private boolean isKeyColumn(RowSelection query, Expression value, String column) {
        Name name = value.asName();
        Expression where = query.where();
        if (name == null || where == null || !name.last().equalsIgnoreCase(sql.unquoteIdentifier(column))) {
            return false;
        }
        return placeholders.stream()
                .filter(where.span()::contains)
                .filter(chunk -> where.subqueries().stream()
                        .noneMatch(subquery -> subquery.span().contains(chunk)))
                .map(chunk -> sql.of(sql.tokens.get(chunk).tableAliasPrefix()).qualifiedNameAt(0))
                .anyMatch(alias -> name.qualifier().isEmpty()
                        || (alias.isEmpty()
                                ? query.factors().size() == 1
                                : alias.get(alias.size() - 1).equalsIgnoreCase(name.qualifier())));
    }

    private void checkSetOperation(SetOperation operation) {
        for (String operator : operation.operators()) {
            if (!operator.equals("UNION ALL")) {
                throw refusal(operator + DIFFERS);
            }
        }
        if (!operation.operands().stream().allMatch(this::readsChunk)) {
            throw RefusedException.ofStatement(
                    Reason.NOT_LIMITED_TO_CHUNK,
                    "a branch of the UNION has rows outside of the chunk, and would be repeated in each chunk. Make it a"
                            + " statement of its own",
                    sql);
        }
    }

    private void checkSelect(Connection connection, Dialect dialect, Select select) throws SQLException {
        if (!isLimitedByChunk(select)) {
            throw repeatedInEachChunk(select);
        }
        if (select.isDistinct()) {
            throw refusal("DISTINCT" + DIFFERS);
        }
        if (chunkedCtesReadBy(select).size() > 1) {
            throw refusal("reading the chunk's rows twice" + DIFFERS);
        }
        if (callsWindowFunction(select) || !select.windows().isEmpty()) {
            throw refusal("OVER" + DIFFERS);
        }
        QueryBody.GroupBy groupBy = select.groupBy();
        if (groupBy != null && groupBy.hasSubtotals()) {
            throw refusal("ROLLUP, CUBE or GROUPING SETS" + DIFFERS);
        }
        if (groupBy != null && isGroupedByKey(select, groupBy)) {
            return;
        }
        AggregateFinder aggregates = new AggregateFinder(connection, dialect, select);
        if (groupBy == null && select.having() == null && !aggregates.containsAggregate(selectedValues(select))) {
            return;
        }
        GroupedUpsert upsert = GroupedUpsert.find(statement, select);
        if (upsert != null) {
            String obstacle = new AdditiveUpsertCheck(connection, dialect, upsert, aggregates).findObstacle();
            if (!obstacle.isEmpty()) {
                throw refusal(
                        "the sums of the chunks would not add up to those of the whole table, because " + obstacle);
            }
            return;
        }
        throw refusal((groupBy != null ? "GROUP BY" : select.having() != null ? "HAVING" : "an aggregate")
                + DIFFERS
                + (groupBy != null && select.having() == null ? describeHowToAddUp() : ""));
    }

    private String describeHowToAddUp() {
        return ". freno can add up COUNT, SUM, MIN and MAX if the target has a unique key on the grouped columns, and the"
                + " INSERT ends like "
                + (sql.isPostgres()
                        ? "ON CONFLICT (day) DO UPDATE SET n = target.n + excluded.n"
                        : "ON DUPLICATE KEY UPDATE n = target.n + VALUES(n)")
                + ". For an average, store the sum and the count";
    }

    /** Whether no group spans two chunks, because the query groups by all columns of the chunked table's key. */
    private boolean isGroupedByKey(Select select, QueryBody.GroupBy groupBy) {
        return key.isUnique()
                && key.columnNames().stream()
                        .allMatch(column -> groupBy.keys().stream()
                                // A name in GROUP BY means the table's column rather than an alias.
                                .map(value ->
                                        value.asName() == null ? resolveOutputColumn(select.items(), value) : value)
                                .anyMatch(value -> isKeyColumn(select, value, column)));
    }

    private RefusedException refusal(String explanation) {
        return RefusedException.ofStatement(Reason.NEEDS_ALL_ROWS, explanation, sql);
    }
}
