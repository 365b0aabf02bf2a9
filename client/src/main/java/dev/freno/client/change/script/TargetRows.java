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
 * Rewrites a {@code DELETE} or {@code UPDATE} of one table as that table and a condition, without a join. In this form,
 * the engine can count the rows, find them by an index, and keep a key list.
 */
final class TargetRows {
    /** Words of a simple condition that are not columns. */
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

    /** The statement without its other sources; null if its join cannot be written as a condition. */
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
            // MariaDB before 11.6 accepts an alias or an index hint only in the form for several tables.
            boolean isShort =
                    sql.isPostgres() || (target.isBare() && target.alias().isEmpty());
            change = verb + (isShort ? "" : " " + target.qualifier()) + " FROM " + table;
        }
        return withoutAlias(new Query(sql.of(change + " WHERE " + condition), 0));
    }

    /** The task for a statement with one source. */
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
     * The join without the target.
     *
     * @param conditions gets those conditions of the join that have to be in the {@code WHERE}
     */
    private static String otherSources(Query query, Source target, List<String> conditions) {
        Template sql = query.sql;
        int end = query.sources.get(query.sources.size() - 1).conditionEnd();
        if (sql.isPostgres()) {
            return sql.text(query.sources.get(1).start(), end);
        }
        if (query.sources.stream().anyMatch(source -> source.join() == Join.LEFT)) {
            // An outer join needs a row on its left. A target that is missing in an outer join is not changed anyway.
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

    /** Whether a condition certainly reads no other source. Outside of the subquery, it can use the target's index. */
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
     * Replaces the alias of a query's only source by the name of its table. Returns the query as it is if the name or
     * the alias means something else in a subquery, or if the alias stands for the whole row.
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

    /** A join in parentheses has no qualifier of its own, and can contain any. */
    private static boolean hasQualifier(Query query, String name) {
        return query.sources.stream()
                .anyMatch(source -> query.isQualifier(name, source)
                        || (source.qualifier().isEmpty() && query.sql.is(source.start(), "(")));
    }

    /**
     * Rewrites {@code WHERE id IN (SELECT id FROM t WHERE …)}, which is left of a loop's statement without its
     * {@code LIMIT}, as the inner condition, so that the job needs no key list.
     *
     * @param identifiers the columns, in lower case and without quotes, each of which identifies a row of the table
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
