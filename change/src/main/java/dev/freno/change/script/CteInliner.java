package dev.freno.change.script;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.QueryBody.SelectItem;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.CteReference;
import dev.freno.change.syntax.TableSource.Table;
import dev.freno.change.syntax.With;
import dev.freno.change.syntax.With.Cte;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Inlines common table expressions ({@code WITH}) as subqueries, so that a statement begins with {@code DELETE},
 * {@code UPDATE} or {@code INSERT}. A subquery means the same as its {@code WITH} query under these preconditions:
 *
 * <ul>
 *   <li>The server has accepted the original statement. Each column of a {@code WITH} query then belongs to that query,
 *       and cannot bind to a table around the subquery.
 *   <li>Each table name keeps its meaning. An inner {@code WITH} hides an outer query of the same name, and must not
 *       hide a table that the inlined query reads.
 *   <li>The query returns the same rows each time, or is evaluated once. {@link #requireSameResultWhenInlined} checks
 *       that.
 * </ul>
 */
final class CteInliner {
    /** Limits the growth of a statement, which doubles in size with each query that uses the previous query twice. */
    private static final int MAX_GROWTH = 20;

    private final SqlTemplate sql;
    private final SqlStatement statement;
    private final With with;

    private CteInliner(SqlTemplate sql, SqlStatement statement, With with) {
        this.sql = sql;
        this.statement = statement;
        this.with = with;
    }

    /** Returns null unless the statement, or the query of an {@code INSERT}, begins with {@code WITH}. */
    private static @Nullable CteInliner of(SqlTemplate sql) {
        if (!sql.isKeyword(0, Set.of("WITH", "INSERT", "REPLACE")) || sql.findKeyword(0, "WITH") == sql.tokens.size()) {
            return null;
        }
        SqlStatement statement = sql.tree();
        With with = statement.with() == null && statement instanceof SqlStatement.Insert insert
                ? insert.source().with()
                : statement.with();
        return with == null ? null : new CteInliner(sql, statement, with);
    }

    /**
     * Inlines a statement's {@code WITH} clause, as far as the preconditions hold. A query that changes rows stays, and
     * so do the queries after it, unless the main query only counts the changed rows.
     */
    static SqlTemplate inline(SqlTemplate statement) {
        long maxLength = (long) statement.toString().length() * MAX_GROWTH;
        SqlTemplate sql = statement;
        while (true) {
            CteInliner clause = of(sql);
            SqlTemplate next = clause == null ? null : clause.inlineNext(maxLength);
            if (next == null) {
                return sql;
            }
            sql = next;
        }
    }

    /** Inlines the first query, or all queries at once; null if nothing can be inlined. */
    private @Nullable SqlTemplate inlineNext(long maxLength) {
        List<Cte> queries = with.queries();
        Cte first = queries.get(0);
        if (!(first.body() instanceof Query)) {
            return queries.size() == 1 ? removeOuterSelectCount(first) : null;
        }
        if (!queries.stream().allMatch(this::canReplaceAllUses)) {
            return null;
        }
        String subquery = sql.textOfTokenRange(
                first.body().span().start() - 1, first.body().span().end() + 1);
        List<CteReference> uses = usesOf(first);
        if (with.isRecursive()
                || queries.stream().anyMatch(query -> !query.columns().isEmpty() || hidesTableOfEarlierQuery(query))
                || sql.toString().length() + (long) subquery.length() * uses.size() > maxLength) {
            return inlineWholeClause();
        }
        SqlTemplate replaced = replaceUses(uses, use -> subquery);
        return sql.of(
                queries.size() == 1
                        ? replaced.replaceTokens(
                                with.span().start(), with.span().end(), "")
                        : replaced.replaceTokens(
                                first.span().start(), first.span().end() + 1, ""));
    }

    /** Copies the whole {@code WITH} clause into each place that uses it, as is needed for recursive queries. */
    private @Nullable SqlTemplate inlineWholeClause() {
        if (!with.queries().stream().allMatch(query -> query.body() instanceof Query)) {
            return null;
        }
        List<CteReference> uses = with.queries().stream()
                .flatMap(query -> usesOf(query).stream())
                .filter(use -> !with.span().contains(use.span()))
                .toList();
        SqlTemplate replaced = replaceUses(
                uses, use -> "(" + with.text() + " SELECT * FROM " + use.name().text() + ")");
        return sql.of(replaced.replaceTokens(with.span().start(), with.span().end(), ""));
    }

    private List<CteReference> usesOf(Cte query) {
        return statement.descendants(CteReference.class).stream()
                .filter(use -> use.definition() == query.span().start())
                .toList();
    }

    private SqlTemplate replaceUses(List<CteReference> uses, Function<CteReference, String> subquery) {
        SqlTemplate replaced = sql;
        // Replace from the end, so that the indexes of earlier tokens stay valid.
        for (CteReference use : uses.stream()
                .sorted(Comparator.comparingInt(use -> -use.span().start()))
                .toList()) {
            Span name = use.name().span();
            String alias = use.alias() == null ? " AS " + name.text() : "";
            replaced = sql.of(replaced.replaceTokens(name.start(), name.end(), subquery.apply(use) + alias));
        }
        return replaced;
    }

    /**
     * Returns whether a subquery can stand in each place that uses a query. It cannot after {@code TABLE} or
     * {@code ONLY}, nor within an inner {@code WITH} that would hide one of the tables which this clause reads.
     */
    private boolean canReplaceAllUses(Cte query) {
        List<CteReference> uses = usesOf(query);
        for (CteReference use : uses) {
            if (sql.isKeyword(use.name().span().start() - 1, Set.of("TABLE", "ONLY"))
                    || use.span().start() != use.name().span().start()) {
                return false;
            }
        }
        for (SqlStatement inner : statement.descendants(SqlStatement.class)) {
            With innerWith = inner.with();
            if (innerWith != null
                    && !innerWith.span().equals(with.span())
                    && uses.stream().anyMatch(use -> inner.span().contains(use.span()))
                    && innerWith.queries().stream()
                            .anyMatch(hiding ->
                                    namesReadBefore(innerWith).anyMatch(name -> mayBeSame(name, hiding.name())))) {
                return false;
            }
        }
        return true;
    }

    /** Returns the tables and queries that this clause reads before the position of an inner clause. */
    private Stream<Name> namesReadBefore(With inner) {
        return Stream.concat(
                        with.descendants(Table.class).stream().map(Table::name),
                        with.descendants(CteReference.class).stream().map(CteReference::name))
                .filter(name ->
                        with.isRecursive() || name.span().start() < inner.span().start());
    }

    /** Returns whether an earlier query reads a real table of this query's name, which inlining would make ambiguous. */
    private boolean hidesTableOfEarlierQuery(Cte query) {
        return with.descendants(Table.class).stream()
                .anyMatch(
                        table -> table.span().start() < query.span().start() && mayBeSame(table.name(), query.name()));
    }

    private static boolean mayBeSame(Name table, Name query) {
        return table.parts().size() == 1 && table.last().equalsIgnoreCase(query.last());
    }

    /**
     * Refuses a {@code WITH} query with a function such as {@code random()}, unless the inlined query would be evaluated
     * once; and one with an unknown function if it would be copied to several places. The server evaluates a
     * {@code WITH} query once for all its uses.
     */
    static void requireSameResultWhenInlined(Catalog catalog, SqlTemplate sql) throws SQLException {
        CteInliner clause = of(sql);
        if (clause == null) {
            return;
        }
        for (Cte query : clause.with.queries()) {
            if (!(query.body() instanceof Query) || clause.isEvaluatedOnce(query)) {
                continue;
            }
            ExpressionEffects effects =
                    ExpressionEffects.of(catalog, sql.of("(" + query.body().text() + ")"));
            if (effects.isRandom() || (!effects.isFreeOfSideEffects() && clause.isCopiedSeveralTimes(query))) {
                throw new RefusedException(
                        Reason.UNKNOWN_EFFECTS,
                        "the WITH query " + query.name().text()
                                + " can return other rows each time, and freno would have to evaluate it several times."
                                + " First write its rows into a table of their own, and use that table");
            }
        }
    }

    /**
     * Returns whether a query has at most one use, as the only table of an {@code INSERT}, of another such query, or of
     * {@code IN (SELECT … FROM name)}. In a join or a correlated subquery, it could be evaluated for each row.
     */
    private boolean isEvaluatedOnce(Cte query) {
        List<CteReference> uses = usesOf(query).stream()
                .filter(use -> !query.span().contains(use.span()))
                .toList();
        if (uses.size() != 1) {
            return uses.isEmpty();
        }
        CteReference use = uses.get(0);
        for (Cte later : with.queries()) {
            if (later.span().start() > query.span().start()
                    && later.body() instanceof Query body
                    && readsOnly(body, use)) {
                return isEvaluatedOnce(later);
            }
        }
        if (statement instanceof SqlStatement.Insert insert && readsOnly(insert.source(), use)) {
            return true;
        }
        Stream<SqlStatement> changes = Stream.concat(
                        Stream.of(statement), with.queries().stream().map(Cte::body))
                .filter(change -> !(change instanceof Query));
        return changes.flatMap(change -> change.descendantsOutsideOfSubqueries(Expression.class).stream())
                .flatMap(expression -> expression.subqueries().stream())
                .anyMatch(subquery -> sql.tokenEquals(subquery.span().start() - 2, "IN")
                        && readsOnly(subquery, use)
                        && subquery.span().end() == use.span().end());
    }

    private boolean isCopiedSeveralTimes(Cte query) {
        List<CteReference> uses = usesOf(query).stream()
                .filter(use -> !query.span().contains(use.span()))
                .toList();
        return uses.size() > 1
                || with.queries().stream()
                        .filter(later -> later.span().start() > query.span().start())
                        .anyMatch(later ->
                                uses.stream().anyMatch(use -> later.span().contains(use.span()))
                                        && isCopiedSeveralTimes(later));
    }

    private static boolean readsOnly(Query query, CteReference use) {
        return query.body() instanceof Select select && select.from().equals(List.of(use));
    }

    /**
     * Reduces {@code WITH d AS (DELETE … RETURNING …) SELECT count(*) FROM d} to the plain {@code DELETE} (or
     * {@code UPDATE}), because freno prints the row count anyway. Returns null for other statements.
     */
    private @Nullable SqlTemplate removeOuterSelectCount(Cte change) {
        String main = sql.textOfTokenRange(with.span().end(), sql.tokens.size());
        List<SelectItem> returning = change.body() instanceof SqlStatement.Delete delete
                ? delete.returning()
                : change.body() instanceof SqlStatement.Update update ? update.returning() : List.of();
        if (!main.matches("(?i)SELECT count ?\\( ?[*\\w]+ ?\\)( (AS )?\\w+)? FROM \\w+")
                || returning.isEmpty()
                // A function in RETURNING, such as pg_notify(), can have effects of its own.
                || returning.stream().anyMatch(item -> !item.value().calls().isEmpty())) {
            return null;
        }
        return sql.of(sql.textOfTokenRange(
                change.body().span().start(), returning.get(0).span().start() - 1));
    }

    /**
     * Rewrites {@code WITH gone AS (DELETE … RETURNING …) INSERT … SELECT … FROM gone} as an {@code INSERT … SELECT}
     * and a {@code DELETE}. In that form, the condition may read other rows of the table. Returns an empty list for
     * other statements.
     */
    static List<String> rewriteAsInsertAndDelete(SqlTemplate sql) {
        CteInliner clause = of(sql);
        Cte gone = clause == null ? null : clause.with.queries().get(0);
        if (clause == null
                || gone == null
                || clause.with.queries().size() != 1
                || !gone.columns().isEmpty()
                || !(gone.body() instanceof SqlStatement.Delete delete)
                || !(clause.statement instanceof SqlStatement.Insert insert)
                || !(insert.source().body() instanceof Select select)) {
            return List.of();
        }
        List<CteReference> uses = clause.usesOf(gone);
        Expression where = delete.where();
        if (where == null
                || delete.factors().size() != 1
                || delete.returning().isEmpty()
                || select.items().isEmpty()
                || uses.size() != 1
                || !readsOnly(insert.source(), uses.get(0))
                || select.span().end() != uses.get(0).name().span().end()) {
            return List.of();
        }
        String returned = textOf(delete.returning());
        String selected = textOf(select.items());
        if (!returned.equals("*") && !selected.equals("*")) {
            return List.of();
        }
        String rows = " FROM " + delete.from().get(0).text() + " WHERE " + where.text();
        SqlTemplate copy = sql.of(sql.replaceTokens(
                select.items().get(0).span().start(),
                select.span().end(),
                (selected.equals("*") ? returned : selected) + rows));
        return List.of(copy.replaceTokens(0, clause.with.span().end(), ""), "DELETE" + rows);
    }

    private static String textOf(List<SelectItem> items) {
        Span first = items.get(0).span();
        return first.source()
                .textOfTokenRange(
                        first.start(), items.get(items.size() - 1).span().end());
    }
}
