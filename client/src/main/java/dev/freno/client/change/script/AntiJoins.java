package dev.freno.client.change.script;

import dev.freno.client.change.sql.ParsedQuery;
import dev.freno.client.change.sql.ParsedQuery.FromItem;
import dev.freno.client.change.sql.ParsedQuery.TokenRange;
import dev.freno.client.change.sql.SqlTemplate;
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
    static @Nullable SqlTemplate rewriteLeftJoin(ParsedQuery query, FromItem source, List<String> key) {
        SqlTemplate sql = query.sql;
        if (!sql.tokenEquals(source.end(), "ON")
                || query.sources.stream()
                        .anyMatch(other ->
                                other.join() == ParsedQuery.JoinType.OTHER || sql.tokenEquals(other.end(), "USING"))) {
            return null;
        }
        List<String> neverNull =
                new ArrayList<>(key.stream().map(sql::unquoteIdentifier).toList());
        query.columnEqualities(source).stream()
                .map(ParsedQuery.ColumnEquality::left)
                .filter(name -> name.size() == 2 && query.isTableNameOrAlias(name.get(0), source))
                .forEach(name -> neverNull.add(name.get(1)));
        for (TokenRange part : query.conjuncts(query.where + 1, query.tail)) {
            List<String> name = sql.qualifiedNameAt(part.start());
            boolean demandsNoRow = name.size() == 2
                    && sql.normalizedTokens(part.start() + 3, part.end()).equals(List.of("IS", "NULL"))
                    && neverNull.stream().anyMatch(column -> query.refersToColumn(name, source, column));
            boolean isUsedElsewhere = IntStream.range(0, sql.tokens.size())
                    .filter(i -> i != part.start() && (i < source.start() || i >= source.conditionEnd()))
                    .anyMatch(i -> sql.tokenEquals(i + 1, ".")
                            && !sql.qualifiedNameAt(i).isEmpty()
                            && query.isTableNameOrAlias(sql.qualifiedNameAt(i).get(0), source));
            if (demandsNoRow && !isUsedElsewhere) {
                String absence = "NOT EXISTS (SELECT 1 FROM " + sql.textOfTokenRange(source.start(), source.end())
                        + " WHERE " + sql.textOfTokenRange(source.end() + 1, source.conditionEnd()) + ")";
                SqlTemplate withAbsence = sql.of(sql.replaceTokens(part.start(), part.end(), absence));
                return sql.of(withAbsence.replaceTokens(source.joinStart(), source.conditionEnd(), ""));
            }
        }
        return null;
    }

    /**
     * Rewrites {@code x NOT IN (SELECT …)} as {@code NOT EXISTS} conditions that can use an index, because PostgreSQL
     * would otherwise read the whole subquery in each chunk. Like {@code NOT IN}, the new conditions match no row if
     * the subquery returns a NULL.
     */
    static ParsedQuery rewriteNotIn(ParsedQuery query) {
        SqlTemplate sql = query.sql;
        SqlTemplate rewritten = sql;
        List<TokenRange> parts = sql.isPostgres() ? query.conjuncts(query.where + 1, query.tail) : List.of();
        // Replace from the end, so that the indexes of earlier tokens stay valid.
        for (int i = parts.size() - 1; i >= 0; i--) {
            TokenRange part = parts.get(i);
            int not = part.start() + 2 * sql.qualifiedNameAt(part.start()).size() - 1;
            if (not <= part.start()
                    || !sql.tokenEquals(not, "NOT")
                    || !sql.tokenEquals(not + 1, "IN")
                    || !sql.tokenEquals(not + 3, "SELECT")) {
                continue;
            }
            ParsedQuery inner = new ParsedQuery(sql, not + 3);
            if (inner.end == part.end() - 1 && inner.tail == inner.end) {
                String column = sql.textOfTokenRange(part.start(), not);
                String none = "NOT EXISTS (SELECT 1 FROM " + sql.textOfTokenRange(not + 2, part.end())
                        + " AS freno_in (freno_value)";
                rewritten = sql.of(rewritten.replaceTokens(
                        part.start(),
                        part.end(),
                        none + " WHERE " + column + " = freno_value) AND " + none + " WHERE freno_value IS NULL) AND ("
                                + column + " IS NOT NULL OR " + none + "))"));
            }
        }
        return rewritten.equals(sql) ? query : new ParsedQuery(rewritten, query.verb);
    }
}
