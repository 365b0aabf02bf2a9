package dev.freno.change.syntax;

import java.util.Set;
import java.util.stream.IntStream;

/** Judges by its tokens what the body of a trigger or function, which freno does not parse, does with a time. */
public final class ClockUse {
    private static final Set<String> BEFORE_TEST = Set.of("IF", "ELSIF", "ELSEIF", "WHEN", "WHERE", "HAVING", "WHILE");
    private static final Set<String> BEFORE_VALUE = Set.of("THEN", "ELSE", "BEGIN", "SET", "VALUES", "SELECT");

    private ClockUse() {}

    /**
     * Returns whether a body compares the time with something, as in {@code IF OLD.created > now()}. A cutoff such as {@code
     * now() - interval '1 day'} counts, too, because the body may test it through a variable.
     *
     * @param clockFunctions the lower-case names of the stored functions that read the clock
     */
    public static boolean isTestedIn(SqlTemplate body, Set<String> clockFunctions) {
        for (ClockReading reading : ClockReading.findIn(body)) {
            if (isTested(reading.span())) {
                return true;
            }
        }
        for (int i = 0; i < body.tokens.size(); i++) {
            if (body.tokenEquals(i + 1, "(")
                    && clockFunctions.stream().anyMatch(body.tokens.get(i)::matches)
                    && isTested(new Span(body, i, body.findClosingParenthesis(i + 1) + 1))) {
                return true;
            }
        }
        return false;
    }

    private static boolean isTested(Span time) {
        SqlTemplate sql = time.source();
        int start = time.start();
        while (start > 0
                && !sql.tokenEquals(start, ";")
                && !sql.isKeyword(start, BEFORE_VALUE)
                && !endsTestOfIfFunction(sql, start)) {
            if (sql.isKeyword(--start, BEFORE_TEST)) {
                return true;
            }
        }
        int before = time.start() - 1;
        int after = time.end();
        boolean isCutoff = sql.tokenEquals(after, "-")
                && after + 1 < sql.tokens.size()
                && (sql.tokenEquals(after + 1, "INTERVAL")
                        || sql.tokens.get(after + 1).isLiteral());
        boolean isNamedArgument = sql.tokenEquals(before - 1, "=") && sql.tokenEquals(before, ">");
        return isCutoff
                || isInequality(sql, after)
                || (!isNamedArgument && isInequality(sql, sql.tokenEquals(before, "=") ? before - 1 : before));
    }

    /** Only the first argument of MySQL's {@code IF(created IS NULL, NOW(), created)} is a test. */
    private static boolean endsTestOfIfFunction(SqlTemplate sql, int token) {
        return sql.tokenEquals(token, ",")
                && sql.tokenEquals(sql.tokens.get(token).group() - 1, "IF");
    }

    private static boolean isInequality(SqlTemplate sql, int token) {
        return sql.tokenEquals(token, "<") || sql.tokenEquals(token, ">");
    }

    /** Returns whether a {@code BEFORE} trigger of PostgreSQL has the statement with which it skips the change of its row. */
    public static boolean maySkipRow(SqlTemplate body) {
        return IntStream.range(0, body.tokens.size())
                .anyMatch(i -> body.tokenEquals(i, "RETURN") && body.tokenEquals(i + 1, "NULL"));
    }
}
