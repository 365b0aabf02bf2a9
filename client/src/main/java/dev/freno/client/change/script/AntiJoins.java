package dev.freno.client.change.script;

import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.Query.Source;
import dev.freno.client.change.sql.Query.Span;
import dev.freno.client.change.sql.Template;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Rewrites the anti-joins {@code LEFT JOIN … IS NULL} and {@code NOT IN (SELECT …)} as {@code NOT EXISTS}. */
final class AntiJoins {
    private AntiJoins() {}

    /**
     * Rewrites {@code LEFT JOIN p ON … WHERE p.id IS NULL} as {@code WHERE NOT EXISTS (SELECT 1 FROM p WHERE …)}.
     *
     * @param key the quoted key columns of the joined table, which are never NULL
     * @return null if the join is no anti-join, or if the statement uses the joined table elsewhere
     */
    static @Nullable Template ofLeftJoin(Query query, Source source, List<String> key) {
        Template sql = query.sql;
        if (!sql.is(source.end(), "ON")
                || query.sources.stream()
                        .anyMatch(other -> other.join() == Query.Join.OTHER || sql.is(other.end(), "USING"))) {
            return null;
        }
        List<String> neverNull = new ArrayList<>(key.stream().map(sql::unquoted).toList());
        query.equalities(source).stream()
                .map(Query.Equality::left)
                .filter(name -> name.size() == 2 && query.isQualifier(name.get(0), source))
                .forEach(name -> neverNull.add(name.get(1)));
        for (Span part : query.conjuncts(query.where + 1, query.tail)) {
            List<String> name = sql.name(part.start());
            boolean demandsNoRow = name.size() == 2
                    && sql.words(part.start() + 3, part.end()).equals(List.of("IS", "NULL"))
                    && neverNull.stream().anyMatch(column -> query.isColumn(name, source, column));
            boolean isUsedElsewhere = IntStream.range(0, sql.tokens.size())
                    .filter(i -> i != part.start() && (i < source.start() || i >= source.conditionEnd()))
                    .anyMatch(i -> sql.is(i + 1, ".")
                            && !sql.name(i).isEmpty()
                            && query.isQualifier(sql.name(i).get(0), source));
            if (demandsNoRow && !isUsedElsewhere) {
                String absence = "NOT EXISTS (SELECT 1 FROM " + sql.text(source.start(), source.end()) + " WHERE "
                        + sql.text(source.end() + 1, source.conditionEnd()) + ")";
                Template withAbsence = sql.of(sql.replace(part.start(), part.end(), absence));
                return sql.of(withAbsence.replace(source.joinStart(), source.conditionEnd(), ""));
            }
        }
        return null;
    }

    /**
     * Rewrites {@code x NOT IN (SELECT …)} as {@code NOT EXISTS} conditions that can use an index, because PostgreSQL
     * would otherwise read the whole subquery in each chunk. Like {@code NOT IN}, the new conditions match no row if
     * the subquery returns a NULL.
     */
    static Query ofNotIn(Query query) {
        Template sql = query.sql;
        Template rewritten = sql;
        List<Span> parts = sql.isPostgres() ? query.conjuncts(query.where + 1, query.tail) : List.of();
        // Replace from the end, so that the indexes of earlier tokens stay valid.
        for (int i = parts.size() - 1; i >= 0; i--) {
            Span part = parts.get(i);
            int not = part.start() + 2 * sql.name(part.start()).size() - 1;
            if (not <= part.start() || !sql.is(not, "NOT") || !sql.is(not + 1, "IN") || !sql.is(not + 3, "SELECT")) {
                continue;
            }
            Query inner = new Query(sql, not + 3);
            if (inner.end == part.end() - 1 && inner.tail == inner.end) {
                String column = sql.text(part.start(), not);
                String none =
                        "NOT EXISTS (SELECT 1 FROM " + sql.text(not + 2, part.end()) + " AS freno_in (freno_value)";
                rewritten = sql.of(rewritten.replace(
                        part.start(),
                        part.end(),
                        none + " WHERE " + column + " = freno_value) AND " + none + " WHERE freno_value IS NULL) AND ("
                                + column + " IS NOT NULL OR " + none + "))"));
            }
        }
        return rewritten.equals(sql) ? query : new Query(rewritten, query.verb);
    }
}
