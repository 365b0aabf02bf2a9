package dev.freno.change.plan;

import dev.freno.change.sql.SqlTemplate;
import dev.freno.change.syntax.ParsedQuery;
import dev.freno.change.syntax.ParsedQuery.TokenRange;
import java.util.List;
import java.util.function.Predicate;

/**
 * Rewrites {@code x NOT IN (SELECT …)} for PostgreSQL as {@code NOT EXISTS} conditions that can use an index. PostgreSQL
 * would otherwise read the whole subquery in each chunk, or even for each row if the subquery's result exceeds
 * {@code work_mem}. Like {@code NOT IN}, the new conditions match no row if the subquery returns a NULL.
 *
 * <p>Preconditions: {@code x} is a column, and the test is one of the terms that {@code AND} joins, so that NULL and
 * false have the same effect. The subquery has no {@code LIMIT}, because it is evaluated up to three times.
 */
public final class NotInRewriter {
    private NotInRewriter() {}

    /** Rewrites a condition whose subqueries are deterministic. */
    public static String rewriteCondition(SqlTemplate condition) {
        if (!condition.isPostgres()) {
            return condition.toString();
        }
        ParsedQuery query = new ParsedQuery(condition.of("SELECT 1 WHERE " + condition), 0);
        ParsedQuery rewritten = rewrite(
                query,
                inner -> inner.findKeyword(inner.tail, inner.end, "LIMIT", "FETCH", "OFFSET", "FOR") == inner.end
                        // A subquery with {chunk} is already limited to the rows that one chunk needs.
                        && inner.sql.chunkPlaceholderIndexes().stream()
                                .noneMatch(at -> inner.verb < at && at < inner.end));
        return rewritten.equals(query) ? condition.toString() : rewritten.whereCondition();
    }

    /** Rewrites the subqueries that end with their {@code WHERE} clause, as in the checkpoints of release 1.3.0. */
    public static ParsedQuery rewriteAsInCheckpoint(ParsedQuery query) {
        return rewrite(query, inner -> inner.tail == inner.end);
    }

    private static ParsedQuery rewrite(ParsedQuery query, Predicate<ParsedQuery> isRewritable) {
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
            if (inner.end == part.end() - 1 && isRewritable.test(inner)) {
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
