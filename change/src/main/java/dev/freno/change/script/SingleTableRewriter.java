package dev.freno.change.script;

import dev.freno.change.sql.SqlTemplate;
import dev.freno.change.syntax.ParsedQuery;
import dev.freno.change.syntax.ParsedQuery.FromItem;
import dev.freno.change.syntax.ParsedQuery.JoinType;
import dev.freno.change.syntax.ParsedQuery.TokenRange;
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

    /**
     * Rewrites a statement so that its joins become an {@code EXISTS} condition on the target table; null if
     * impossible.
     */
    static @Nullable ParsedQuery withoutJoin(ParsedQuery query, FromItem target) {
        boolean namesTableOnce = query.startsWithKeyword("UPDATE") || query.sql.tokenEquals(query.verb + 1, "FROM");
        if (query.verb == 0
                && query.sources.size() == 1
                && query.tail == query.end
                && namesTableOnce
                && target.isBare()
                && target.alias().isEmpty()
                && target.start() <= 2) {
            return query;
        }
        String condition =
                query.sources.size() == 1 ? query.whereCondition() : rewriteJoinAsWhereCondition(query, target);
        if (condition == null) {
            return null;
        }
        SqlTemplate sql = query.sql;
        String verb = sql.textOfTokenRange(query.verb, query.tokenIndexAfterModifiers());
        String table = sql.textOfTokenRange(target.start(), target.end());
        String change;
        if (query.startsWithKeyword("UPDATE")) {
            TokenRange set = query.assignments();
            change = verb + " " + table + " SET " + sql.textOfTokenRange(set.start(), set.end());
        } else {
            // MariaDB before 11.6 accepts an alias or an index hint only in the multi-table DELETE syntax.
            boolean isShort =
                    sql.isPostgres() || (target.isBare() && target.alias().isEmpty());
            change = verb + (isShort ? "" : " " + target.qualifier()) + " FROM " + table;
        }
        return withoutAlias(new ParsedQuery(sql.of(change + " WHERE " + condition), 0));
    }

    private static @Nullable String rewriteJoinAsWhereCondition(ParsedQuery query, FromItem target) {
        SqlTemplate sql = query.sql;
        boolean isUnsupported = query.sources.stream()
                .anyMatch(source -> source.join() == JoinType.OTHER
                        || (source.end() < source.conditionEnd() && sql.tokenEquals(source.end(), "USING")));
        if (isUnsupported && !sql.isPostgres()) {
            return null;
        }
        List<String> outer = new ArrayList<>();
        List<String> inner = new ArrayList<>();
        String from = joinedTablesClause(query, target, inner);
        for (TokenRange part : query.conjuncts(query.where + 1, query.tail)) {
            (readsOnlyTargetTable(query, part, target) ? outer : inner)
                    .add("(" + sql.textOfTokenRange(part.start(), part.end()) + ")");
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
    private static String joinedTablesClause(ParsedQuery query, FromItem target, List<String> conditions) {
        SqlTemplate sql = query.sql;
        int end = query.sources.get(query.sources.size() - 1).conditionEnd();
        if (sql.isPostgres()) {
            return sql.textOfTokenRange(query.sources.get(1).start(), end);
        }
        if (query.sources.stream().anyMatch(source -> source.join() == JoinType.LEFT)) {
            // Replace the target table by a one-row derived table, because a LEFT JOIN needs a left side. If the target
            // itself is left-joined, use an inner join, since a missing target row cannot be changed anyway.
            boolean isOuter = target.join() == JoinType.LEFT;
            return (sql.textOfTokenRange(query.sources.get(0).start(), isOuter ? target.joinStart() : target.start())
                            + (isOuter ? " JOIN" : "") + " (SELECT 1 AS freno_row) AS freno_row "
                            + sql.textOfTokenRange(target.end(), end))
                    .strip();
        }
        List<String> others = new ArrayList<>();
        for (FromItem source : query.sources) {
            if (!source.equals(target)) {
                others.add(sql.textOfTokenRange(source.start(), source.end()));
            }
            if (source.end() < source.conditionEnd()) {
                conditions.add("(" + sql.textOfTokenRange(source.end() + 1, source.conditionEnd()) + ")");
            }
        }
        return String.join(", ", others);
    }

    /**
     * Returns whether a condition certainly reads only the target table. Such a condition stays outside of the
     * {@code EXISTS} subquery, where it can use the target table's indexes.
     */
    private static boolean readsOnlyTargetTable(ParsedQuery query, TokenRange condition, FromItem target) {
        SqlTemplate sql = query.sql;
        return IntStream.range(condition.start(), condition.end()).allMatch(i -> {
            List<String> name = sql.qualifiedNameAt(i);
            if (name.size() > 1 && !sql.tokenEquals(i - 1, ".")) {
                return query.isTableNameOrAlias(name.get(name.size() - 2), target);
            }
            return name.isEmpty()
                    || sql.tokenEquals(i - 1, ".")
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
    static ParsedQuery withoutAlias(ParsedQuery query) {
        SqlTemplate sql = query.sql;
        FromItem source = query.sources.get(0);
        if (!source.isBare() || source.alias().isEmpty()) {
            return query;
        }
        int nameEnd = source.start() + 2 * sql.qualifiedNameAt(source.start()).size() - 1;
        String table = sql.textOfTokenRange(nameEnd - 1, nameEnd);
        int deletedAlias =
                query.startsWithKeyword("DELETE") && !sql.tokenEquals(query.tokenIndexAfterModifiers(), "FROM")
                        ? query.tokenIndexAfterModifiers()
                        : -1;
        if (ParsedQuery.findAllQueries(sql).stream()
                .anyMatch(inner ->
                        inner.verb > query.verb && usesTableNameOrAlias(inner, sql.unquoteIdentifier(table)))) {
            return query;
        }
        SqlTemplate renamed = sql;
        for (int i = sql.tokens.size() - 1; i > query.verb; i--) {
            List<String> name = sql.tokenEquals(i - 1, ".") ? List.of() : sql.qualifiedNameAt(i);
            boolean isAlias = !name.isEmpty() && query.isTableNameOrAlias(name.get(0), source);
            if (i == source.end() - 1) {
                renamed = sql.of(renamed.replaceTokens(nameEnd, source.end(), ""));
            } else if (i == deletedAlias) {
                renamed = sql.of(renamed.replaceTokens(i, i + 1, ""));
            } else if (isAlias && (i < source.start() || i >= source.end())) {
                if (!sql.tokenEquals(i + 1, ".")) {
                    return query;
                }
                renamed = sql.of(renamed.replaceTokens(i, i + 1, table));
            }
        }
        return new ParsedQuery(renamed, query.verb);
    }

    /** Returns whether a query may use this table name or alias. A parenthesised join is assumed to use any name. */
    private static boolean usesTableNameOrAlias(ParsedQuery query, String name) {
        return query.sources.stream()
                .anyMatch(source -> query.isTableNameOrAlias(name, source)
                        || (source.qualifier().isEmpty() && query.sql.tokenEquals(source.start(), "(")));
    }

    /**
     * Simplifies {@code WHERE id IN (SELECT id FROM t WHERE …)} to the inner condition, so that the job needs no key
     * list. That pattern remains when the {@code LIMIT} is removed from the statement of a batching loop.
     *
     * @param identifiers the unquoted, lower-case names of the columns that each identify a row of the table
     */
    static ParsedQuery flattenSameTableInSubquery(ParsedQuery query, Set<String> identifiers) {
        SqlTemplate sql = query.sql;
        FromItem target = query.sources.get(0);
        List<String> column = sql.qualifiedNameAt(query.where + 1);
        int open = query.where + 2 * column.size() + 1;
        if (!sql.tokenEquals(open - 1, "IN")
                || !sql.tokenEquals(open, "(")
                || !sql.tokenEquals(open + 1, "SELECT")
                || !target.isBare()) {
            return query;
        }
        ParsedQuery inner = new ParsedQuery(sql, open + 1);
        List<String> selected = sql.qualifiedNameAt(inner.verb + 1);
        boolean isOfOwnKeys = inner.end == query.tail - 1
                && inner.tail == inner.end
                && inner.hasWhere()
                && inner.sources.size() == 1
                && target.alias().isEmpty()
                && inner.sources.get(0).isBare()
                && inner.sources.get(0).table().equals(target.table())
                && sql.tokenEquals(inner.verb + 2 * selected.size(), "FROM")
                && identifiers.stream()
                        .anyMatch(identifier -> query.refersToColumn(column, target, identifier)
                                && inner.refersToColumn(selected, inner.sources.get(0), identifier));
        if (!isOfOwnKeys) {
            return query;
        }
        ParsedQuery plain = withoutAlias(new ParsedQuery(sql.of(sql.textOfTokenRange(inner.verb, inner.end)), 0));
        return plain.sources.get(0).alias().isEmpty()
                ? new ParsedQuery(sql.of(sql.replaceTokens(query.where + 1, query.tail, plain.whereCondition())), 0)
                : query;
    }
}
