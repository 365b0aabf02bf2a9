package dev.freno.change.syntax;

import dev.freno.change.syntax.SqlTokenizer.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * A term of a condition that compares a column with the clock, such as {@code expires <= now()}.
 *
 * @param words the lower-case words of the term, which include the column
 * @param separatesEqualFromLater whether the result differs between a value that equals the time and a slightly later
 *     one. It does for {@code expires <= now()}, but not for {@code expires < now()}
 * @param staysTrue whether a row that the term selects is certainly also selected at any later time. That is so for
 *     {@code expires < now()}, but not for {@code expires > now()} or {@code NOT expires < now()}
 */
public record ClockComparison(
        Set<String> words, Offset offset, boolean separatesEqualFromLater, boolean staysTrue, boolean isEquality) {
    private static final Set<String> BEFORE_PLAIN_TERM = Set.of("WHERE", "ON", "AND", "OR");
    private static final Set<String> BEFORE_PLAIN_SUBQUERY = Set.of("IN", "EXISTS");
    private static final Set<String> NEGATIONS = Set.of("NOT", "FALSE");
    private static final Set<String> BETWEEN_TERMS =
            Set.of("AND", "OR", "XOR", "WHERE", "ON", "HAVING", "WHEN", "THEN", "SELECT", "SET", "JOIN");

    /**
     * What an expression adds to the clock.
     *
     * @param sign -1 for {@code now() - interval '1 day'}, 0 for {@code now()}, and 1 for a later time
     * @param amount the literals of the expression
     */
    public record Offset(int sign, List<String> amount) {
        public static final Offset NONE = new Offset(0, List.of());

        private static final Set<String> SUBTRACTIONS =
                Set.of("DATE_SUB", "SUBDATE", "SUBTIME", "DATEDIFF", "TIMEDIFF", "TIMESTAMPDIFF", "AGE");
        private static final Set<String> ADDITIONS = Set.of("DATE_ADD", "ADDDATE", "ADDTIME", "TIMESTAMPADD");

        public static Offset of(Span expression) {
            SqlTemplate sql = expression.source();
            int sign = 0;
            for (int i = expression.start(); i < expression.end(); i++) {
                boolean isCall = sql.tokenEquals(i + 1, "(");
                if (sql.tokenEquals(i, "-")
                        || (isCall && sql.isKeyword(i, SUBTRACTIONS))
                        || sql.tokens.get(i).text().matches("(?is)'\\s*(-|yesterday).*")) {
                    sign = -1;
                } else if (sign == 0 && (sql.tokenEquals(i, "+") || (isCall && sql.isKeyword(i, ADDITIONS)))) {
                    sign = 1;
                }
            }
            List<String> literals = expression.tokens().stream()
                    .filter(Token::isLiteral)
                    .map(Token::text)
                    .toList();
            return sign == 0 ? NONE : new Offset(sign, literals);
        }
    }

    /** Returns the comparison around each reading of the clock. */
    public static List<ClockComparison> around(List<ClockReading> readings) {
        List<ClockComparison> comparisons = new ArrayList<>();
        int end = 0;
        for (ClockReading reading : readings) {
            if (reading.span().start() >= end) {
                Span term = findTerm(reading.span());
                comparisons.add(of(term, reading.span()));
                end = term.end();
            }
        }
        return comparisons;
    }

    private static Span findTerm(Span inner) {
        SqlTemplate sql = inner.source();
        int start = inner.start();
        while (start > 0 && !sql.isKeyword(start - 1, BETWEEN_TERMS)) {
            start--;
        }
        int end = inner.end();
        while (end < sql.tokens.size() && !sql.isKeyword(end, BETWEEN_TERMS)) {
            end++;
        }
        return new Span(sql, start, end);
    }

    private static ClockComparison of(Span term, Span reading) {
        SqlTemplate sql = term.source();
        // The column of an upper bound stands before BETWEEN, in the previous term.
        if (sql.tokenEquals(term.start() - 1, "AND")) {
            Span previous = findTerm(new Span(sql, term.start() - 1, term.start() - 1));
            if (previous.tokens().stream().anyMatch(token -> token.matches("BETWEEN"))) {
                return new ClockComparison(wordsOf(previous), Offset.of(term), true, false, false);
            }
        }
        int at = term.start();
        while (at < term.end() && !isComparisonSign(sql, at) && !sql.tokenEquals(at, "BETWEEN")) {
            at++;
        }
        int end = at + (isComparisonSign(sql, at + 1) ? 2 : 1);
        String operator = at < term.end() ? sql.textOfTokenRange(at, end).toUpperCase(Locale.ROOT) : "";
        Set<String> harmless = at < reading.start() ? Set.of("<", ">=", "BETWEEN") : Set.of(">", "<=");
        Offset offset =
                operator.isEmpty() || operator.startsWith("BETWEEN") ? Offset.of(term) : findOffset(term, at, reading);
        Set<String> upperBounds = at < reading.start() ? Set.of("<", "<=") : Set.of(">", ">=");
        boolean staysTrue =
                upperBounds.contains(operator) && !sql.tokenEquals(reading.start() - 1, "-") && !mayBeNegated(term);
        return new ClockComparison(
                wordsOf(term), offset, !harmless.contains(operator), staysTrue, operator.equals("="));
    }

    /** Returns false if only {@code AND}, {@code OR}, {@code IN} and {@code EXISTS} lead from the condition to a term. */
    private static boolean mayBeNegated(Span term) {
        SqlTemplate sql = term.source();
        for (int start = term.start(); start >= 0; start = sql.tokens.get(start).group()) {
            boolean isPlain = sql.isKeyword(start - 1, BEFORE_PLAIN_TERM)
                    || sql.tokenEquals(start - 1, "(")
                    || (sql.isKeyword(start - 1, BEFORE_PLAIN_SUBQUERY) && !sql.tokenEquals(start - 2, "NOT"));
            if (!isPlain) {
                return true;
            }
        }
        return IntStream.range(term.start(), term.end()).anyMatch(i -> sql.isKeyword(i, NEGATIONS));
    }

    /** What is added to the column counts as subtracted from the clock, as in {@code deleted + interval '30 days' < now()}. */
    private static Offset findOffset(Span term, int operator, Span reading) {
        Span left = new Span(term.source(), term.start(), operator);
        Span right = new Span(term.source(), operator, term.end());
        Offset ofClock = Offset.of(operator < reading.start() ? right : left);
        Offset ofColumn = Offset.of(operator < reading.start() ? left : right);
        return ofClock.sign() == 0 && ofColumn.sign() > 0 ? new Offset(-1, ofColumn.amount()) : Offset.of(term);
    }

    private static boolean isComparisonSign(SqlTemplate sql, int token) {
        return sql.tokenEquals(token, "<") || sql.tokenEquals(token, ">") || sql.tokenEquals(token, "=");
    }

    private static Set<String> wordsOf(Span span) {
        List<String> words = new ArrayList<>();
        for (int i = span.start(); i < span.end(); i++) {
            span.source().qualifiedNameAt(i).forEach(word -> words.add(word.toLowerCase(Locale.ROOT)));
        }
        return Set.copyOf(words);
    }

    /** Whether this comparison can have another result if the column's value was computed from a later clock. */
    public boolean dependsOnTimeOfStoring(Offset stored) {
        return stored.sign() < offset.sign() || (stored.equals(offset) && separatesEqualFromLater);
    }
}
