package dev.freno.change.plan.check;

import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.syntax.ClockReading;
import dev.freno.change.syntax.SqlTemplate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * An assignment of an {@code UPDATE}, an upsert or a {@code MERGE} in the body of a routine, which freno does not parse.
 *
 * @param statement the whole statement
 * @param column the index of the token that names the assigned column
 * @param end the index of the first token after the value
 */
record EmbeddedAssignment(SqlTemplate statement, int column, int end) {
    /** A key begins with a letter. In contrast, {@code '1'}, {@code '1 day'} and {@code 'P1D'} are amounts. */
    private static final Pattern REMOVAL_OF_KEYS =
            Pattern.compile("(\\S+ \\. )?\\S+( - '(?!PT?[-\\d])[A-Za-z_][\\w-]*')+");

    private static final String DIFFERS = "(IS DISTINCT FROM|< ?>|! ?=)";

    /** Matches what follows a column in a test that each chunk can pass, such as {@code n <> c} and {@code last = OLD.id}. */
    private static final Pattern AFTER_REPEATABLE_TEST =
            Pattern.compile("((, [^()]*)?\\) )?" + DIFFERS + "|= OLD \\.|IS NOT NULL|> 0");

    private static final Pattern BEFORE_REPEATABLE_TEST =
            Pattern.compile("(" + DIFFERS + "|OLD \\. \\S+ =)( \\S+ \\.)?$");

    static List<EmbeddedAssignment> findAll(SqlTemplate statement) {
        // The assignments of an upsert are found once its DO UPDATE stands alone.
        int verb = statement.findKeyword(0, "UPDATE");
        int offset = statement.tokenEquals(verb - 1, "DO") ? verb : 0;
        SqlTemplate update = statement.of(statement.textOfTokenRange(offset, statement.tokens.size()));
        List<EmbeddedAssignment> assignments = new ArrayList<>();
        for (int index : update.assignedColumnIndexes()) {
            int column = offset + index;
            int group = statement.tokens.get(column).group();
            int endOfList = statement.findKeyword(column, group, Set.of("FROM", "WHERE", "RETURNING"));
            int end = column + 1;
            while (end < endOfList && !endsAssignment(statement, end, group)) {
                end++;
            }
            assignments.add(new EmbeddedAssignment(statement, column, end));
        }
        return assignments;
    }

    private static boolean endsAssignment(SqlTemplate sql, int token, int group) {
        int groupOfToken = sql.tokens.get(token).group();
        return groupOfToken < group || (groupOfToken == group && sql.tokenEquals(token, ","));
    }

    /** Returns the unquoted, lower-case name at a token; empty for any other token. */
    static String nameAt(SqlTemplate sql, int token) {
        List<String> name = sql.qualifiedNameAt(token);
        return name.isEmpty() ? "" : name.get(0).toLowerCase(Locale.ROOT);
    }

    SqlCode value() {
        return new SqlCode(statement.of(statement.textOfTokenRange(column + 1, end)));
    }

    private IntStream valueTokens() {
        return IntStream.range(column + 1, end);
    }

    /** Whether the assignment changes its column again each time, as {@code n = n + 1} and {@code path = path || '/'} do. */
    boolean accumulates() {
        return readsOldValue() && valueTokens().anyMatch(this::isAccumulatingOperator) && !onlyRemovesKeys();
    }

    /** Finds {@code data = data - 'key'}, which changes nothing the second time. */
    boolean onlyRemovesKeys() {
        return readsOldValue()
                && REMOVAL_OF_KEYS.matcher(String.join(" ", normalizedValue())).matches();
    }

    /** Merging the same JSON object twice changes nothing, and the star of {@code count(*)} is no operator. */
    private boolean isAccumulatingOperator(int token) {
        String sign = statement.tokens.get(token).text();
        return switch (sign) {
            case "+", "-", "/" -> true;
            case "*" -> !statement.tokenEquals(token + 1, ")");
            case "|" ->
                statement.tokenEquals(token + 1, "|")
                        && !value().sql().toString().matches("(?is).*(json|\\{).*");
            default -> false;
        };
    }

    boolean storesOnlyTheTime() {
        return ClockReading.findIn(statement).stream()
                .anyMatch(reading ->
                        reading.span().start() == column + 2 && reading.span().end() == end);
    }

    boolean readsOldValue() {
        return valueTokens().anyMatch(this::isOldValue);
    }

    /** Finds {@code SET first = c WHERE first IS NULL}. In contrast, {@code WHERE n <> c} only saves a needless write. */
    boolean isConditionalOnOldValue() {
        int where = statement.findKeyword(end, group(), Set.of("WHERE"));
        int last = statement.findKeyword(where, group(), Set.of("RETURNING"));
        List<EmbeddedAssignment> assignments = findAll(statement);
        List<Integer> tests = IntStream.range(where, last)
                .filter(i -> statement.enclosingQueryStart(i) == statement.enclosingQueryStart(column))
                .filter(i -> assignments.stream()
                        .anyMatch(other -> other.group() == group() && isOldValueOf(other.column, i)))
                .boxed()
                .toList();
        return !tests.isEmpty()
                && tests.stream()
                        .noneMatch(i -> AFTER_REPEATABLE_TEST
                                        .matcher(normalizedText(i + 1, last))
                                        .lookingAt()
                                || BEFORE_REPEATABLE_TEST
                                        .matcher(normalizedText(where, i))
                                        .find());
    }

    private String normalizedText(int from, int to) {
        return String.join(" ", statement.normalizedTokens(from, to));
    }

    /** Finds {@code previous = n, n = n + d}. In contrast, {@code twice = 2 * (n + d)} is computed from the new value. */
    boolean keepsReplacedValue() {
        return findAll(statement).stream()
                .filter(other -> other.column != column && other.group() == group())
                .filter(other -> Collections.indexOfSubList(normalizedValue(), other.normalizedValue()) < 0)
                .anyMatch(other -> valueTokens().anyMatch(token -> isOldValueOf(other.column, token)));
    }

    private int group() {
        return statement.tokens.get(column).group();
    }

    /** Returns the tokens after the equals sign. */
    private List<String> normalizedValue() {
        return statement.normalizedTokens(column + 2, end);
    }

    private boolean isOldValue(int token) {
        return isOldValueOf(column, token);
    }

    /** In {@code total = (SELECT sum(total) FROM orders) + o.total}, both names belong to other tables. */
    private boolean isOldValueOf(int assigned, int token) {
        if (!isColumnOrVariable(token) || !nameAt(statement, token).equals(nameAt(statement, assigned))) {
            return false;
        }
        return statement.tokenEquals(token - 1, ".")
                ? findNamesOfTargets().contains(nameAt(statement, token - 2))
                : !belongsToSubquery(token);
    }

    private boolean isColumnOrVariable(int token) {
        return !statement.tokens.get(token).isLiteral()
                && !nameAt(statement, token).isEmpty()
                && !statement.tokenEquals(token + 1, ".")
                && !statement.tokenEquals(token + 1, "(");
    }

    /** A name that stands directly in the select list, as in {@code (SELECT n + count(*) FROM gone)}, may still be the old value. */
    private boolean belongsToSubquery(int token) {
        for (int open = statement.tokens.get(token).group();
                open > column;
                open = statement.tokens.get(open).group()) {
            int from = statement.findKeyword(open, open, Set.of("FROM"));
            if (statement.beginsQuery(open + 1) && from < end) {
                return token > from || statement.tokens.get(token).group() != open;
            }
        }
        return false;
    }

    /** Returns the names and aliases of the tables that the statement changes. */
    private Set<String> findNamesOfTargets() {
        Set<String> names = new HashSet<>();
        boolean isInTarget = false;
        for (int i = 0; i < column; i++) {
            if (statement.tokenEquals(i, "(") || statement.isKeyword(i, Set.of("SET", "USING", "SELECT", "VALUES"))) {
                isInTarget = false;
            } else if (isInTarget) {
                names.add(nameAt(statement, i));
            } else {
                isInTarget = statement.isKeyword(i, Set.of("INSERT", "UPDATE", "MERGE"));
            }
        }
        return names;
    }

    /** Returns the names in the value besides the old one: {@code amount} for {@code n = t.n + diff.amount}. */
    List<String> findOtherNames() {
        return valueTokens()
                .filter(token -> isColumnOrVariable(token) && !isOldValue(token))
                .mapToObj(token -> nameAt(statement, token))
                .toList();
    }
}
