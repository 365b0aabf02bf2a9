package dev.freno.change.plan.planner;

import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlParser;
import dev.freno.change.syntax.SqlTemplate;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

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
        if (!condition.isPostgres()
                || !condition.containsKeyword(Set.of("NOT"))
                || !condition.containsKeyword(Set.of("SELECT"))) {
            return condition.toString();
        }
        List<Expression> terms = SqlParser.parseExpression(condition).conjuncts();
        SqlTemplate rewritten = condition;
        // Replace from the end, so that the indexes of earlier tokens stay valid.
        for (int i = terms.size() - 1; i >= 0; i--) {
            Span term = terms.get(i).span();
            String replacement = rewriteTerm(terms.get(i));
            if (replacement != null) {
                rewritten = condition.of(rewritten.replaceTokens(term.start(), term.end(), replacement));
            }
        }
        return rewritten.toString();
    }

    /** Returns null unless the term is such a test, and the preconditions hold. */
    private static @Nullable String rewriteTerm(Expression term) {
        if (term.subqueries().size() != 1) {
            return null;
        }
        SqlTemplate sql = term.span().source();
        Query subquery = term.subqueries().get(0);
        int start = term.span().start();
        int not = start + 2 * sql.qualifiedNameAt(start).size() - 1;
        boolean isTest = not > start
                && sql.normalizedTokens(not, Math.min(not + 4, term.span().end()))
                        .equals(List.of("NOT", "IN", "(", "SELECT"))
                && subquery.span().end() == term.span().end() - 1;
        // A subquery with {chunk} is already limited to the rows that one chunk needs.
        if (!isTest
                || subquery.limit() != null
                || subquery.locking() != null
                || subquery.span().containsChunkPlaceholder()) {
            return null;
        }
        String column = sql.textOfTokenRange(start, not);
        String none = "NOT EXISTS (SELECT 1 FROM "
                + sql.textOfTokenRange(not + 2, term.span().end()) + " AS freno_in (freno_value)";
        return none + " WHERE " + column + " = freno_value) AND " + none + " WHERE freno_value IS NULL) AND (" + column
                + " IS NOT NULL OR " + none + "))";
    }
}
