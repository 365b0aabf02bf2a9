package dev.freno.change.script;

import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.FromItem;
import dev.freno.change.syntax.Name;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.RowChange;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites a {@code DELETE} or {@code UPDATE} with joins as a single-table statement with a {@code WHERE} condition. In
 * that form, a job can count the matching rows, find them through an index, and keep a key list.
 */
final class SingleTableRewriter {
    /** The keywords that can occur in a simple condition, and must not be mistaken for column names. */
    private static final Set<String> OPERATORS = Set.of(
            "IS",
            "NULL",
            "NOT",
            "IN",
            "AND",
            "OR",
            "LIKE",
            "BETWEEN",
            "TRUE",
            "FALSE",
            "INTERVAL",
            "CURRENT_DATE",
            "CURRENT_TIMESTAMP");

    private SingleTableRewriter() {}

    /** Rewrites a statement so that its joins become an {@code EXISTS} condition on the target table; null if impossible. */
    static @Nullable RowChange withoutJoin(RowChange change, FromItem target) {
        SqlTemplate sql = change.span().source();
        boolean isUpdate = change instanceof SqlStatement.Update;
        if (change.isOnPlainTable() && (isUpdate || sql.tokenEquals(1, "FROM"))) {
            return change;
        }
        String condition = change.fromItems().size() == 1 ? change.whereText() : rewriteJoinAsCondition(change, target);
        if (condition == null) {
            return null;
        }
        String head;
        if (change instanceof SqlStatement.Update update) {
            head = change.verbText() + " " + target.source().text() + " SET " + update.assignmentsText();
        } else {
            // MariaDB before 11.6 accepts an alias or an index hint only in the multi-table DELETE syntax.
            boolean isShort = sql.isPostgres() || (target.isBare() && target.alias() == null);
            head = change.verbText() + (isShort ? "" : " " + target.qualifier()) + " FROM "
                    + target.source().text();
        }
        return (RowChange)
                withoutAlias((RowChange) sql.of(head + " WHERE " + condition).tree());
    }

    private static @Nullable String rewriteJoinAsCondition(RowChange change, FromItem target) {
        if (!change.span().source().isPostgres() && !change.fromItems().stream().allMatch(FromItem::hasSimpleJoin)) {
            return null;
        }
        List<String> outer = new ArrayList<>();
        List<String> inner = new ArrayList<>();
        String from = joinedTablesClause(change, target, inner);
        for (Expression term : change.whereTerms()) {
            (readsOnlyTargetTable(term.span(), target) ? outer : inner).add("(" + term.text() + ")");
        }
        outer.add("EXISTS (SELECT 1 FROM " + from + (inner.isEmpty() ? "" : " WHERE " + String.join(" AND ", inner))
                + ")");
        return String.join(" AND ", outer);
    }

    /**
     * Returns the {@code FROM} clause for the {@code EXISTS} subquery: all joined tables except the target table.
     *
     * @param conditions receives the join conditions that must move into the subquery's {@code WHERE} clause
     */
    private static String joinedTablesClause(RowChange change, FromItem target, List<String> conditions) {
        SqlTemplate sql = change.span().source();
        List<FromItem> items = change.fromItems();
        int end = items.get(items.size() - 1).spanWithJoin().end();
        if (sql.isPostgres()) {
            return sql.textOfTokenRange(items.get(1).span().start(), end);
        }
        if (items.stream().anyMatch(FromItem::isLeftJoined)) {
            // Replace the target table by a one-row derived table, because a LEFT JOIN needs a left side. If the target
            // itself is left-joined, use an inner join, since a missing target row cannot be changed anyway.
            Span replaced = target.isLeftJoined() ? target.spanWithJoin() : target.span();
            return (sql.textOfTokenRange(items.get(0).span().start(), replaced.start())
                            + (target.isLeftJoined() ? " JOIN" : "") + " (SELECT 1 AS freno_row) AS freno_row "
                            + sql.textOfTokenRange(target.span().end(), end))
                    .strip();
        }
        List<String> others = new ArrayList<>();
        for (FromItem item : items) {
            if (!item.equals(target)) {
                others.add(item.source().text());
            }
            Expression on = item.on();
            if (on != null) {
                conditions.add("(" + on.text() + ")");
            }
        }
        return String.join(", ", others);
    }

    /**
     * Returns whether a condition certainly reads only the target table. Such a condition stays outside of the
     * {@code EXISTS} subquery, where it can use the target table's indexes.
     */
    private static boolean readsOnlyTargetTable(Span condition, FromItem target) {
        SqlTemplate sql = condition.source();
        return IntStream.range(condition.start(), condition.end()).allMatch(i -> {
            List<String> name = sql.qualifiedNameAt(i);
            if (name.size() > 1 && !sql.isQualified(i)) {
                return target.isQualifiedBy(name.get(name.size() - 2));
            }
            return name.isEmpty()
                    || sql.isQualified(i)
                    || sql.tokenEquals(i - 1, "@")
                    || sql.tokens.get(i).isLiteral()
                    || sql.isKeyword(i, OPERATORS)
                    || (sql.tokenEquals(i - 2, "INTERVAL") && !sql.isPostgres())
                    || (sql.tokenEquals(i + 1, "(") && !sql.tokenEquals(i, "SELECT"));
        });
    }

    /**
     * Replaces the alias of a query's only table by the table's name. Returns the query unchanged if the name or the
     * alias means something else in a subquery, or if the alias is used as a whole-row reference.
     */
    static RowSelection withoutAlias(RowSelection query) {
        SqlTemplate sql = query.span().source();
        FromItem item = query.fromItems().get(0);
        Name name = item.name();
        int verb = query.verbIndex();
        if (name == null
                || !item.isBare()
                || item.alias() == null
                || sql.tree().descendants(RowSelection.class).stream()
                        .anyMatch(inner -> inner.verbIndex() > verb && mayUseQualifier(inner, name.last()))) {
            return query;
        }
        int nameEnd = name.span().end();
        String table = sql.textOfTokenRange(nameEnd - 1, nameEnd);
        // MySQL's DELETE o FROM orders o also names the alias before FROM.
        int afterVerb = query instanceof SqlStatement.Delete delete
                ? verb + 1 + delete.modifiers().size()
                : -1;
        SqlTemplate renamed = sql;
        for (int i = sql.tokens.size() - 1; i > verb; i--) {
            List<String> used = sql.isQualified(i) ? List.of() : sql.qualifiedNameAt(i);
            if (i == item.span().end() - 1) {
                renamed = sql.of(renamed.replaceTokens(nameEnd, item.span().end(), ""));
            } else if (i == afterVerb && !sql.tokenEquals(i, "FROM")) {
                renamed = sql.of(renamed.replaceTokens(i, i + 1, ""));
            } else if (!used.isEmpty()
                    && item.isQualifiedBy(used.get(0))
                    && !item.span().contains(i)) {
                if (!sql.isQualifier(i)) {
                    return query;
                }
                renamed = sql.of(renamed.replaceTokens(i, i + 1, table));
            }
        }
        return renamed.tree().descendants(RowSelection.class).stream()
                .filter(same -> same.verbIndex() == verb)
                .findFirst()
                .orElseThrow();
    }

    /** Returns whether a query may use this table name or alias. A parenthesised join is assumed to use any name. */
    private static boolean mayUseQualifier(RowSelection query, String name) {
        return query.fromItems().stream()
                .anyMatch(item -> item.isQualifiedBy(name)
                        || (item.qualifier().isEmpty()
                                && item.span().tokens().get(0).matches("(")));
    }

    /**
     * Simplifies {@code WHERE id IN (SELECT id FROM t WHERE …)} to the inner condition, so that the job needs no key
     * list. That pattern remains when the {@code LIMIT} is removed from the statement of a batching loop.
     *
     * @param identifiers the unquoted names of the columns that each identify a row of the table
     */
    static SqlTemplate flattenSameTableInSubquery(RowChange change, Set<String> identifiers) {
        SqlTemplate sql = change.span().source();
        FromItem target = change.fromItems().get(0);
        Expression where = change.where();
        if (where == null
                || where.subqueries().size() != 1
                || !(where.subqueries().get(0).body() instanceof Select inner)
                || inner.where() == null
                || inner.items().size() != 1
                || inner.fromItems().size() != 1) {
            return sql;
        }
        List<String> column = sql.qualifiedNameAt(where.span().start());
        int in = where.span().start() + 2 * column.size() - 1;
        List<String> selected = sql.qualifiedNameAt(inner.span().start() + 1);
        FromItem source = inner.fromItems().get(0);
        boolean isOfOwnKeys = sql.tokenEquals(in, "IN")
                && inner.span().start() == in + 2
                && inner.whereClause().end() == where.span().end() - 1
                && sql.tokenEquals(inner.span().start() + 2 * selected.size(), "FROM")
                && target.isBare()
                && target.alias() == null
                && source.isBare()
                && source.table().equals(target.table())
                && identifiers.stream().anyMatch(key -> target.isColumn(column, key) && source.isColumn(selected, key));
        if (!isOfOwnKeys) {
            return sql;
        }
        RowSelection plain = withoutAlias((Select) ((Query) sql.of(inner.text()).tree()).body());
        return plain.fromItems().get(0).alias() == null ? sql.of(where.span().replaceWith(plain.whereText())) : sql;
    }
}
