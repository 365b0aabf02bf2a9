package dev.freno.change.cost;

import dev.freno.change.syntax.Expression;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import java.util.ArrayList;
import java.util.List;

/** Takes expressions apart at the level of their outermost tokens. */
final class Expressions {
    private Expressions() {}

    /** Splits an expression at a sign or keyword, outside of parentheses. One with {@code CASE} or {@code [} stays whole. */
    static List<Expression> split(Expression expression, String separator) {
        SqlTemplate sql = expression.span().source();
        List<Expression> parts = new ArrayList<>();
        int start = expression.span().start();
        int end = expression.span().end();
        for (int i = start; i < end; i = sql.tokenEquals(i, "(") ? sql.findClosingParenthesis(i) : i + 1) {
            if (sql.tokenEquals(i, "CASE") || sql.tokenEquals(i, "[")) {
                return List.of(expression);
            }
            if (sql.tokenEquals(i, separator) && !sql.isQualified(i)) {
                parts.add(expression.part(start, i));
                start = i + 1;
            }
        }
        parts.add(expression.part(start, end));
        return parts;
    }

    /** Returns the items of {@code (a, b)} or {@code a, b}; for any other expression, the expression itself. */
    static List<Expression> listItems(Expression expression) {
        Span span = expression.span();
        boolean isEnclosed = span.start() < span.end()
                && span.source().tokenEquals(span.start(), "(")
                && span.source().findClosingParenthesis(span.start()) == span.end() - 1
                && expression.subqueries().isEmpty();
        if (isEnclosed) {
            return listItems(expression.part(span.start() + 1, span.end() - 1));
        }
        return split(expression, ",");
    }

    /** Returns the tokens of an expression in a form that ignores blanks and the case of words. */
    static List<String> normalize(Expression expression) {
        Span span = expression.span();
        return span.source().normalizedTokens(span.start(), span.end());
    }
}
