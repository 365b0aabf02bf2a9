package dev.freno.client.change.script;

import dev.freno.client.change.plan.Task;
import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.Query.Join;
import dev.freno.client.change.sql.Query.Source;
import dev.freno.client.change.sql.Query.Span;
import dev.freno.client.change.sql.Template;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites a {@code DELETE} or {@code UPDATE} with joins as a single-table statement with a {@code WHERE} condition. In
 * that form, a job can count the matching rows, find them through an index, and keep a key list.
 */
final class TargetRows {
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

    private TargetRows() {}

    /**
     * Rewrites a statement so that its joins become an {@code EXISTS} condition on the target table; null if
     * impossible.
     */
    static @Nullable Query withoutJoin(Query query, Source target) {
        String condition = query.sources.size() == 1 ? query.condition() : joinAsCondition(query, target);
        if (condition == null) {
            return null;
        }
        Template sql = query.sql;
        String verb = sql.text(query.verb, query.afterModifiers());
        String table = sql.text(target.start(), target.end());
        String change;
        if (query.is("UPDATE")) {
            Span set = query.assignments();
            change = verb + " " + table + " SET " + sql.text(set.start(), set.end());
        } else {
            // MariaDB before 11.6 accepts an alias or an index hint only in the multi-table DELETE syntax.
            boolean isShort =
                    sql.isPostgres() || (target.isBare() && target.alias().isEmpty());
            change = verb + (isShort ? "" : " " + target.qualifier()) + " FROM " + table;
        }
        return withoutAlias(new Query(sql.of(change + " WHERE " + condition), 0));
    }

    /** Converts a single-table {@code DELETE} or {@code UPDATE} into a task for a job. */
    static Task task(Query query) {
        Source target = query.sources.get(0);
        if (!target.isBare() || !target.alias().isEmpty() || query.afterModifiers() > query.verb + 1) {
            return new Task.Statements(null, List.of(query.withChunk(target)));
        }
        if (query.is("DELETE")) {
            return new Task.Delete(target.table(), query.condition(), null);
        }
        Span set = query.assignments();
        return new Task.Update(target.table(), query.sql.text(set.start(), set.end()), query.condition());
    }

    private static @Nullable String joinAsCondition(Query query, Source target) {
        Template sql = query.sql;
        boolean isUnsupported = query.sources.stream()
                .anyMatch(source -> source.join() == Join.OTHER
                        || (source.end() < source.conditionEnd() && sql.is(source.end(), "USING")));
        if (isUnsupported && !sql.isPostgres()) {
            return null;
        }
        List<String> outer = new ArrayList<>();
        List<String> inner = new ArrayList<>();
        String from = otherSources(query, target, inner);
        for (Span part : query.conjuncts(query.where + 1, query.tail)) {
            (readsOnly(query, part, target) ? outer : inner).add("(" + sql.text(part.start(), part.end()) + ")");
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
    private static String otherSources(Query query, Source target, List<String> conditions) {
        Template sql = query.sql;
        int end = query.sources.get(query.sources.size() - 1).conditionEnd();
        if (sql.isPostgres()) {
            return sql.text(query.sources.get(1).start(), end);
        }
        if (query.sources.stream().anyMatch(source -> source.join() == Join.LEFT)) {
            // Replace the target table by a one-row derived table, because a LEFT JOIN needs a left side. If the target
            // itself is left-joined, use an inner join, since a missing target row cannot be changed anyway.
            boolean isOuter = target.join() == Join.LEFT;
            return (sql.text(query.sources.get(0).start(), isOuter ? target.joinStart() : target.start())
                            + (isOuter ? " JOIN" : "") + " (SELECT 1 AS freno_row) AS freno_row "
                            + sql.text(target.end(), end))
                    .strip();
        }
        List<String> others = new ArrayList<>();
        for (Source source : query.sources) {
            if (!source.equals(target)) {
                others.add(sql.text(source.start(), source.end()));
            }
            if (source.end() < source.conditionEnd()) {
                conditions.add("(" + sql.text(source.end() + 1, source.conditionEnd()) + ")");
            }
        }
        return String.join(", ", others);
    }

    /**
     * Returns whether a condition certainly reads only the target table. Such a condition stays outside of the
     * {@code EXISTS} subquery, where it can use the target table's indexes.
     */
    private static boolean readsOnly(Query query, Span condition, Source target) {
        Template sql = query.sql;
        return IntStream.range(condition.start(), condition.end()).allMatch(i -> {
            List<String> name = sql.name(i);
            if (name.size() > 1 && !sql.is(i - 1, ".")) {
                return query.isQualifier(name.get(name.size() - 2), target);
            }
            return name.isEmpty()
                    || sql.is(i - 1, ".")
                    || sql.is(i - 1, "@")
                    || sql.tokens.get(i).isValue()
                    || sql.isKeyword(i, OPERATORS)
                    || (sql.is(i - 2, "INTERVAL") && !sql.isPostgres())
                    || (sql.is(i + 1, "(") && !sql.is(i, "SELECT"));
        });
    }

    /**
     * Replaces the alias of a query's only table by the table's name. Returns the query unchanged if the name or the
     * alias means something else in a subquery, or if the alias is used as a whole-row reference.
     */
    static Query withoutAlias(Query query) {
        Template sql = query.sql;
        Source source = query.sources.get(0);
        if (!source.isBare() || source.alias().isEmpty()) {
            return query;
        }
        int nameEnd = source.start() + 2 * sql.name(source.start()).size() - 1;
        String table = sql.text(nameEnd - 1, nameEnd);
        int deletedAlias = query.is("DELETE") && !sql.is(query.afterModifiers(), "FROM") ? query.afterModifiers() : -1;
        Template renamed = sql;
        for (int i = sql.tokens.size() - 1; i > query.verb; i--) {
            List<String> name = sql.is(i - 1, ".") ? List.of() : sql.name(i);
            boolean isAlias = !name.isEmpty() && query.isQualifier(name.get(0), source);
            if (sql.is(i, "SELECT") && hasQualifier(new Query(sql, i), sql.unquoted(table))) {
                return query;
            } else if (i == source.end() - 1) {
                renamed = sql.of(renamed.replace(nameEnd, source.end(), ""));
            } else if (i == deletedAlias) {
                renamed = sql.of(renamed.replace(i, i + 1, ""));
            } else if (isAlias && (i < source.start() || i >= source.end())) {
                if (!sql.is(i + 1, ".")) {
                    return query;
                }
                renamed = sql.of(renamed.replace(i, i + 1, table));
            }
        }
        return new Query(renamed, query.verb);
    }

    /** Returns whether a query may use this table name or alias. A parenthesised join is assumed to use any name. */
    private static boolean hasQualifier(Query query, String name) {
        return query.sources.stream()
                .anyMatch(source -> query.isQualifier(name, source)
                        || (source.qualifier().isEmpty() && query.sql.is(source.start(), "(")));
    }

    /**
     * Simplifies {@code WHERE id IN (SELECT id FROM t WHERE …)} to the inner condition, so that the job needs no key
     * list. That pattern remains when the {@code LIMIT} is removed from the statement of a batching loop.
     *
     * @param identifiers the unquoted, lower-case names of the columns that each identify a row of the table
     */
    static Query withoutSelectOfOwnKeys(Query query, Set<String> identifiers) {
        Template sql = query.sql;
        Source target = query.sources.get(0);
        List<String> column = sql.name(query.where + 1);
        int open = query.where + 2 * column.size() + 1;
        if (!sql.is(open - 1, "IN") || !sql.is(open, "(") || !sql.is(open + 1, "SELECT") || !target.isBare()) {
            return query;
        }
        Query inner = new Query(sql, open + 1);
        List<String> selected = sql.name(inner.verb + 1);
        boolean isOfOwnKeys = inner.end == query.tail - 1
                && inner.tail == inner.end
                && inner.hasWhere()
                && inner.sources.size() == 1
                && target.alias().isEmpty()
                && inner.sources.get(0).isBare()
                && inner.sources.get(0).table().equals(target.table())
                && sql.is(inner.verb + 2 * selected.size(), "FROM")
                && identifiers.stream()
                        .anyMatch(identifier -> query.isColumn(column, target, identifier)
                                && inner.isColumn(selected, inner.sources.get(0), identifier));
        if (!isOfOwnKeys) {
            return query;
        }
        Query plain = withoutAlias(new Query(sql.of(sql.text(inner.verb, inner.end)), 0));
        return plain.sources.get(0).alias().isEmpty()
                ? new Query(sql.of(sql.replace(query.where + 1, query.tail, plain.condition())), 0)
                : query;
    }
}
