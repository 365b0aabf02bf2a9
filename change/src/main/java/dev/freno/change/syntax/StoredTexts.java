package dev.freno.change.syntax;

import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * The variables, columns and functions of a PL/pgSQL routine that can yield a text from a user's table, a setting or a caller.
 * Such a text can be any SQL. In contrast, the system catalogs yield only names and types.
 */
final class StoredTexts {
    private static final Pattern NAME = Pattern.compile("[\\p{L}_][\\p{L}\\w$]*");
    private static final Set<String> TRIGGER_ROWS = Set.of("NEW", "OLD");
    static final Set<String> TYPES_WITHOUT_SQL =
            Set.of("SMALLINT", "INT", "INTEGER", "BIGINT", "INT4", "INT8", "NUMERIC", "BOOLEAN", "OID", "REGCLASS");
    private static final Set<String> KEYWORDS =
            Set.of("SELECT", "DISTINCT", "INTO", "STRICT", "AS", "CASE", "WHEN", "THEN", "ELSE", "END", "NULL");

    private static final Set<String> QUOTING_FUNCTIONS =
            Set.of("FORMAT", "QUOTE_IDENT", "QUOTE_LITERAL", "QUOTE_NULLABLE");

    private static final Set<String> FUNCTIONS_WITHOUT_SQL =
            Set.of("QUOTE_LITERAL", "QUOTE_NULLABLE", "LENGTH", "CHAR_LENGTH", "MD5");

    private static final Set<String> FUNCTIONS_WITH_ANY_TEXT =
            Set.of("CURRENT_SETTING", "TO_JSON", "TO_JSONB", "ROW_TO_JSON", "HSTORE");

    /** In upper case. */
    private final Set<String> names;

    private final Set<String> textFields;

    StoredTexts(List<SqlTemplate> steps, DynamicSql.TextInputs inputs) {
        this.names = new HashSet<>(inputs.names());
        this.textFields = inputs.fields();
        names.addAll(FUNCTIONS_WITH_ANY_TEXT);
        steps.forEach(this::addResultsOfQueries);
        steps.forEach(this::addResultsOfExecute);
        steps.forEach(this::addAssignedVariable);
        steps.forEach(this::removeNumber);
    }

    boolean includesName(String upperCaseName) {
        return names.contains(upperCaseName);
    }

    /** Returns whether an expression can yield SQL. A text that it only quotes, measures or tests in a {@code CASE} cannot. */
    boolean mayBeIn(SqlTemplate expression) {
        boolean isInCondition = false;
        int i = 0;
        while (i < expression.tokens.size()) {
            isInCondition = expression.isKeyword(i, Set.of("CASE", "WHEN"))
                    || (isInCondition && !expression.tokenEquals(i, "THEN"));
            if (!isInCondition
                    && (queriesTableOfUser(expression, i, i + 1)
                            || names.contains(nameAt(expression, i))
                            || isTextField(expression, i))) {
                return true;
            }
            boolean skipsArguments =
                    expression.isKeyword(i, FUNCTIONS_WITHOUT_SQL) && expression.tokenEquals(i + 1, "(");
            i = Math.max(i, skipsArguments ? expression.findClosingParenthesis(i + 1) : i) + 1;
        }
        return false;
    }

    private boolean isTextField(SqlTemplate sql, int token) {
        return sql.isQualified(token)
                && textFields.contains(
                        sql.unquoteIdentifier(sql.tokens.get(token).text()).toUpperCase(Locale.ROOT));
    }

    private boolean mayBeUnquotedIn(SqlTemplate step, int from, int to) {
        return !step.containsKeyword(QUOTING_FUNCTIONS) && mayBeIn(step.of(step.textOfTokenRange(from, to)));
    }

    /** Adds the selected columns, and the variables that receive them. */
    private void addResultsOfQueries(SqlTemplate step) {
        for (int i = 0; i < step.tokens.size(); i++) {
            if (step.tokens.get(i).group() >= 0 || !step.isKeyword(i, Set.of("SELECT", "FOR", "FETCH"))) {
                continue;
            }
            int end = step.findKeyword(i, "LOOP");
            boolean selectsText =
                    step.tokenEquals(i, "SELECT") && mayBeUnquotedIn(step, i, step.findKeyword(i, "FROM"));
            if (selectsText || step.tokenEquals(i, "FETCH") || queriesTableOfUser(step, i, end)) {
                addNames(step, i + 1, step.findKeyword(i, "FROM", "IN"));
                int into = step.findKeyword(i, "INTO");
                addNames(step, into + 1, Math.min(end, step.findKeyword(into, "FROM", "WHERE")));
            }
        }
    }

    private void addResultsOfExecute(SqlTemplate step) {
        int into = step.findKeyword(step.findKeyword(0, "EXECUTE"), "INTO");
        addNames(step, into + 1, step.findKeyword(into, "USING"));
    }

    /** Follows {@code q := replace(template, …)} in the order of the source. */
    private void addAssignedVariable(SqlTemplate step) {
        for (int i = 1; i < step.tokens.size(); i++) {
            if (step.tokenEquals(i, ":")
                    && step.tokenEquals(i + 1, "=")
                    && mayBeUnquotedIn(step, i, step.tokens.size())) {
                addNames(step, i - 1, i);
            }
        }
    }

    private void removeNumber(SqlTemplate step) {
        int declare = step.findKeyword(0, "DECLARE");
        int variable = declare < step.tokens.size() ? declare + 1 : 0;
        if (step.isKeyword(variable + 1, TYPES_WITHOUT_SQL)) {
            names.remove(nameAt(step, variable));
        }
    }

    private void addNames(SqlTemplate step, int from, int to) {
        IntStream.range(from, to)
                .filter(i -> !step.tokenEquals(i + 1, "(") && !step.isKeyword(i, KEYWORDS))
                .mapToObj(i -> nameAt(step, i))
                .filter(name -> NAME.matcher(name).matches() && !name.startsWith("TG_"))
                .forEach(names::add);
    }

    private static boolean queriesTableOfUser(SqlTemplate sql, int from, int to) {
        return IntStream.range(from, to)
                .filter(i -> sql.isKeyword(i, Set.of("FROM", "JOIN")) && sql.enclosingQueryStart(i) >= 0)
                .filter(i -> !sql.tokenEquals(i + 1, "(") && !sql.tokenEquals(i + 2, "("))
                .anyMatch(i -> !SystemCatalogs.includes(sql.qualifiedNameAt(i + 1)));
    }

    /** Returns no name for {@code NEW}, {@code OLD} and their fields, nor past the last token. */
    private static String nameAt(SqlTemplate sql, int token) {
        boolean isOfTriggerRow = sql.isKeyword(token, TRIGGER_ROWS)
                || (sql.tokenEquals(token - 1, ".") && sql.isKeyword(token - 2, TRIGGER_ROWS));
        return token >= sql.tokens.size() || isOfTriggerRow
                ? ""
                : sql.tokens.get(token).text().toUpperCase(Locale.ROOT);
    }
}
