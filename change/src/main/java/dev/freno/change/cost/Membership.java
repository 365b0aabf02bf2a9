package dev.freno.change.cost;

import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Query;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A test whether columns are in the result of a subquery: {@code IN}, {@code = ANY} or {@code = ANY (ARRAY(…))}, or
 * their opposites {@code NOT IN} and {@code <> ALL}.
 *
 * @param isNegated whether the test is one of the opposites, or inside of a {@code NOT}. Only then does it matter
 *     whether the test is NULL or false
 * @param isAlternative whether the test is inside of an {@code OR}, where PostgreSQL cannot turn it into a join
 */
record Membership(List<Expression> columns, Query subquery, boolean isNegated, boolean isAlternative) {
    private static final Pattern OPERATOR =
            Pattern.compile("(?<positive>IN|= ANY|= SOME)( \\( ARRAY)?|NOT IN|(< >|! =) ALL( \\( ARRAY)?");

    /** Finds the tests that only {@code AND}, {@code OR} and {@code NOT} combine into a condition. */
    static List<Membership> findAll(@Nullable Expression condition) {
        List<Membership> found = new ArrayList<>();
        if (condition != null) {
            collect(condition, false, false, found);
        }
        return found;
    }

    private static void collect(
            Expression condition, boolean isNegated, boolean isAlternative, List<Membership> found) {
        for (Expression term : condition.subqueries().isEmpty() ? List.<Expression>of() : condition.conjuncts()) {
            Span span = term.span();
            List<Expression> alternatives = Expressions.split(term, "OR");
            Membership test = of(term);
            if (alternatives.size() > 1) {
                alternatives.forEach(alternative -> collect(alternative, isNegated, true, found));
            } else if (span.source().tokenEquals(span.start(), "NOT")
                    && span.source().isPostgres()) {
                // On MySQL, the precedence of NOT depends on sql_mode.
                collect(term.part(span.start() + 1, span.end()), true, isAlternative, found);
            } else if (test != null) {
                found.add(
                        new Membership(test.columns(), test.subquery(), isNegated || test.isNegated(), isAlternative));
            }
        }
    }

    /** Recognises a term that is such a test and nothing else; null for any other term. */
    static @Nullable Membership of(Expression term) {
        if (term.subqueries().size() != 1 || term.names().isEmpty()) {
            return null;
        }
        Span span = term.span();
        SqlTemplate sql = span.source();
        Query subquery = term.subqueries().get(0);
        int open = subquery.span().start() - 1;
        int operator = sql.tokenEquals(span.start(), "(")
                ? sql.findClosingParenthesis(span.start()) + 1
                : term.names().get(0).span().end();
        Matcher matcher =
                OPERATOR.matcher(operator < open ? String.join(" ", sql.normalizedTokens(operator, open)) : "");
        boolean isArray = sql.tokenEquals(open - 1, "ARRAY");
        List<Expression> columns = Expressions.listItems(term.part(span.start(), operator));
        boolean isRecognised = matcher.matches()
                && !(isArray && sql.tokenEquals(operator, "IN"))
                && span.end() == subquery.span().end() + (isArray ? 2 : 1)
                && columns.stream().allMatch(column -> column.asName() != null);
        return isRecognised ? new Membership(columns, subquery, matcher.group("positive") == null, false) : null;
    }
}
