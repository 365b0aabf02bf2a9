package dev.freno.change.syntax;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Splits a condition into its conjuncts: the terms that top-level {@code AND}s join. */
public final class Conjuncts {
    private static final Set<String> QUERY_KEYWORDS = Set.of("SELECT", "WITH", "TABLE", "VALUES");
    private static final Set<String> WEAKER_THAN_AND = Set.of("OR", "XOR");
    private static final Set<String> AND = Set.of("AND");
    private static final Set<String> BETWEEN = Set.of("BETWEEN");
    private static final Set<String> CASE = Set.of("CASE");
    private static final Set<String> END = Set.of("END");

    private Conjuncts() {}

    /** Returns the terms without enclosing parentheses; none for an empty range. */
    public static List<Span> split(Span condition) {
        List<Span> terms = new ArrayList<>();
        addTerms(condition.source(), condition.start(), condition.end(), terms);
        return terms;
    }

    private static void addTerms(SqlTemplate sql, int from, int to, List<Span> terms) {
        if (from >= to) {
            return;
        }
        if (sql.tokenEquals(from, "(")
                && sql.findClosingParenthesis(from) == to - 1
                && !sql.isKeyword(from + 1, QUERY_KEYWORDS)) {
            addTerms(sql, from + 1, to - 1, terms);
            return;
        }
        List<Integer> separators = findSeparators(sql, from, to);
        if (separators.isEmpty()) {
            terms.add(new Span(sql, from, to));
            return;
        }
        int start = from;
        for (int separator : separators) {
            addTerms(sql, start, separator, terms);
            start = separator + 1;
        }
        addTerms(sql, start, to, terms);
    }

    /** Returns the positions of the top-level {@code AND}s; none if an operator of lower precedence is beside them. */
    private static List<Integer> findSeparators(SqlTemplate sql, int from, int to) {
        List<Integer> separators = new ArrayList<>();
        int nesting = 0;
        int openBetweens = 0;
        for (int i = from; i < to; i = sql.tokenEquals(i, "(") ? sql.findClosingParenthesis(i) : i + 1) {
            // On MySQL, end is also a valid name for a column, so an END after an operator does not close a CASE.
            boolean closes = sql.tokenEquals(i, "]")
                    || sql.tokenEquals(i, "}")
                    || (sql.isKeyword(i, END) && ExpressionParser.canEndOperand(sql, i - 1));
            if (sql.isKeyword(i, CASE) || sql.tokenEquals(i, "[") || sql.tokenEquals(i, "{")) {
                nesting++;
            } else if (nesting > 0) {
                nesting -= closes ? 1 : 0;
            } else if (sql.isKeyword(i, WEAKER_THAN_AND) || (sql.tokenEquals(i, "|") && !sql.isPostgres())) {
                return List.of();
            } else if (sql.isKeyword(i, BETWEEN)) {
                openBetweens++;
            } else if (sql.isKeyword(i, AND) && openBetweens > 0) {
                openBetweens--;
            } else if (sql.isKeyword(i, AND)) {
                separators.add(i);
            }
        }
        return nesting == 0 ? separators : List.of();
    }
}
