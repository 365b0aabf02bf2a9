package dev.freno.change.syntax;

import dev.freno.change.syntax.SqlTokenizer.Token;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Reconstructs the SQL that a PL/pgSQL routine runs with {@code EXECUTE}, as far as the routine's source shows it.
 * It follows literals, {@code ||}, {@code format()}, {@code concat()}, {@code quote_ident()} and assigned variables.
 */
public final class DynamicSql {
    /** Stands for a part of the SQL that is known only at run time. */
    public static final String UNKNOWN = "freno_unknown";

    /** An unknown part that comes from a user's table, a setting or a caller, and is not quoted. It can be any SQL. */
    public static final String STORED = UNKNOWN + "_stored";

    /** Stands for the name of the table whose trigger is running. */
    public static final String TRIGGER_TABLE = "freno_trigger_table";

    private static final Set<String> NAMES_OF_TRIGGER_TABLE = Set.of("TG_TABLE_NAME", "TG_RELNAME", "TG_RELID");
    private static final Set<String> WORDS_BEFORE_ASSIGNMENT = Set.of("DECLARE", "BEGIN", "THEN", "ELSE", "LOOP");
    private static final Pattern FORMAT_SPECIFIER = Pattern.compile("%(?:(\\d{1,2})\\$)?-?\\d*([IsL%])");
    private static final Pattern PARAMETER = Pattern.compile("\\$(\\d{1,2})\\b");
    private static final Pattern SQL_VERB = Pattern.compile("(?i)\\b(SELECT|INSERT|UPDATE|DELETE|MERGE)\\s");

    /** Beyond this number, variables count as unknown. Each further one can multiply the length of a text. */
    private static final int MAX_FOLLOWED_VARIABLES = 1000;

    private final List<SqlTemplate> steps;
    private final StoredTexts storedTexts;
    private final Set<String> followedLiterals = new HashSet<>();
    private int followedVariables;

    /** The variables whose text is being computed, since an assignment can append to its own variable. */
    private final Set<String> openVariables = new HashSet<>();

    /**
     * The ways by which a text reaches a routine, as far as only the catalog shows them. All names are in upper case.
     *
     * @param names the routine's text parameters, and the called functions that read a user's table
     * @param fields the text columns of the trigger's row
     */
    public record TextInputs(Set<String> names, Set<String> fields) {}

    public DynamicSql(SqlTemplate source, TextInputs inputs) {
        this.steps = source.splitStatements();
        this.storedTexts = new StoredTexts(steps, inputs);
    }

    /**
     * Returns the text of each {@code EXECUTE}. SQL that may get there in another way, as through {@code replace()}, follows
     * in pieces.
     */
    public List<String> findTexts() {
        List<String> texts = new ArrayList<>(findCommands());
        steps.forEach(step -> texts.addAll(findOtherPieces(step)));
        return texts;
    }

    /** Returns the text of each {@code EXECUTE}. */
    public List<String> findCommands() {
        followedVariables = 0;
        List<String> texts = new ArrayList<>();
        for (SqlTemplate step : steps) {
            for (int execute = step.findKeyword(0, "EXECUTE");
                    execute < step.tokens.size();
                    execute = step.findKeyword(execute + 1, "EXECUTE")) {
                texts.add(textOfCommand(slice(step, execute + 1, step.findKeyword(execute, "LOOP"))));
            }
        }
        return texts;
    }

    /** Returns whether a literal outside of {@code RAISE} has the verb of a statement. */
    public boolean hasSqlInLiteral() {
        return steps.stream().anyMatch(step -> buildsSql(step, findLiterals(step)));
    }

    /** Puts the expressions of {@code USING} in place of their parameters. */
    private String textOfCommand(SqlTemplate command) {
        String text = textOf(slice(command, 0, command.findKeyword(0, "INTO", "USING")));
        int using = command.findKeyword(0, "USING");
        List<SqlTemplate> values = split(slice(command, using + 1, command.findKeyword(using, "INTO")), ",");
        return PARAMETER.matcher(text).replaceAll(parameter -> {
            int index = Integer.parseInt(parameter.group(1)) - 1;
            return Matcher.quoteReplacement(
                    index >= 0 && index < values.size() ? values.get(index).toString() : "NULL");
        });
    }

    private List<String> findOtherPieces(SqlTemplate step) {
        List<String> literals = findLiterals(step);
        boolean buildsSql = buildsSql(step, literals);
        return literals.stream()
                .filter(literal -> buildsSql && !followedLiterals.contains(literal))
                .map(literal -> format(List.of(literal)) + " " + UNKNOWN)
                .toList();
    }

    private static List<String> findLiterals(SqlTemplate step) {
        int end = step.findKeyword(step.findKeyword(0, "EXECUTE"), "USING");
        return step.tokens.subList(0, end).stream()
                .filter(token -> token.kind() == Token.Kind.TEXT)
                .map(DynamicSql::contentOf)
                .toList();
    }

    private static boolean buildsSql(SqlTemplate step, List<String> literals) {
        return !step.containsKeyword(Set.of("RAISE")) && literals.stream().anyMatch(SQL_VERB.asPredicate());
    }

    private String textOf(SqlTemplate expression) {
        return split(expression, "|").stream().map(this::textOfCastOperand).collect(Collectors.joining());
    }

    private String textOfCastOperand(SqlTemplate withCasts) {
        List<SqlTemplate> parts = split(withCasts, ":");
        String text = textOfOperand(parts.isEmpty() ? withCasts : parts.get(0));
        return parts.stream().skip(1).anyMatch(type -> type.isKeyword(0, StoredTexts.TYPES_WITHOUT_SQL))
                ? toName(text)
                : text;
    }

    private String textOfOperand(SqlTemplate operand) {
        int last = operand.tokens.size() - 1;
        if (operand.tokens.stream().allMatch(token -> token.kind() == Token.Kind.TEXT)) {
            List<String> literals =
                    operand.tokens.stream().map(DynamicSql::contentOf).toList();
            followedLiterals.addAll(literals);
            return String.join("", literals);
        }
        if (last == 0) {
            return operand.isKeyword(0, NAMES_OF_TRIGGER_TABLE) ? TRIGGER_TABLE : textOfVariable(operand.toString());
        }
        int open = operand.tokenEquals(0, "(") ? 0 : 1;
        boolean isCall = operand.tokenEquals(open, "(") && operand.findClosingParenthesis(open) == last;
        boolean isFollowed = open == 0
                ? !operand.tokenEquals(1, "SELECT")
                : operand.isKeyword(0, Set.of("FORMAT", "CONCAT", "QUOTE_IDENT"));
        if (!isCall || !isFollowed) {
            return storedTexts.mayBeIn(operand) ? STORED : UNKNOWN;
        }
        List<String> arguments = split(slice(operand, open + 1, last), ",").stream()
                .map(this::textOf)
                .toList();
        if (operand.tokenEquals(0, "QUOTE_IDENT")) {
            return toName(String.join("", arguments));
        }
        return operand.tokenEquals(0, "FORMAT") && !arguments.isEmpty()
                ? format(arguments)
                : String.join("", arguments);
    }

    /** A text that is quoted as a name, or cast to a number, cannot be any other SQL. */
    private static String toName(String text) {
        return text.replace(STORED, UNKNOWN);
    }

    /** Lists the texts of all assignments, since any of them can have run. */
    private String textOfVariable(String variable) {
        String name = variable.toUpperCase(Locale.ROOT);
        if (++followedVariables > MAX_FOLLOWED_VARIABLES) {
            return UNKNOWN;
        }
        if (!openVariables.add(name)) {
            return "";
        }
        List<String> texts = steps.stream()
                .flatMap(step -> IntStream.range(0, step.tokens.size())
                        .filter(i -> step.tokens.get(i).group() < 0 && step.isKeyword(i, Set.of(name)))
                        .mapToObj(i -> findAssignedValue(step, i)))
                .filter(value -> !value.tokens.isEmpty())
                .map(this::textOf)
                .toList();
        openVariables.remove(name);
        if (texts.isEmpty()) {
            return variable.equals(STORED) || storedTexts.includesName(name) ? STORED : UNKNOWN;
        }
        return String.join(" , ", texts);
    }

    /** Returns no tokens if this place does not assign the variable. */
    private SqlTemplate findAssignedValue(SqlTemplate step, int variable) {
        if (step.isKeyword(variable - 1, Set.of("INTO", "STRICT"))) {
            int select = step.enclosingQueryStart(variable);
            SqlTemplate selected = step.tokenEquals(select, "SELECT")
                    ? slice(step, select + 1, step.findKeyword(select, "INTO", "FROM"))
                    : step.of("");
            boolean isStored = storedTexts.mayBeIn(slice(step, variable, variable + 1));
            return selected.isKeyword(0, Set.of("FORMAT"))
                            && split(selected, ",").size() == 1
                    ? selected
                    : step.of(isStored ? STORED : UNKNOWN);
        }
        int end = step.tokens.size();
        boolean beginsStatement = variable == 0 || step.isKeyword(variable - 1, WORDS_BEFORE_ASSIGNMENT);
        int sign = IntStream.range(variable, end)
                .filter(i -> beginsStatement && step.tokens.get(i).group() < 0)
                .filter(i -> step.tokenEquals(i, "=") || step.tokenEquals(i, "DEFAULT"))
                .findFirst()
                .orElse(end);
        return slice(step, sign + 1, end);
    }

    /** @param arguments the pattern, and then the values */
    private static String format(List<String> arguments) {
        StringBuilder text = new StringBuilder();
        Matcher specifier = FORMAT_SPECIFIER.matcher(arguments.get(0));
        int position = 0;
        while (specifier.find()) {
            String value = "%";
            if (!specifier.group(2).equals("%")) {
                position = specifier.group(1) == null ? position + 1 : Integer.parseInt(specifier.group(1));
                value = specifier.group(2).equals("L")
                        ? "NULL"
                        : position < arguments.size() ? arguments.get(position) : UNKNOWN;
            }
            specifier.appendReplacement(
                    text, Matcher.quoteReplacement(specifier.group(2).equals("I") ? toName(value) : value));
        }
        return specifier.appendTail(text).toString();
    }

    private static String contentOf(Token literal) {
        String text = literal.text();
        if (text.startsWith("$")) {
            int tagLength = text.indexOf('$', 1) + 1;
            return text.substring(tagLength, text.length() - tagLength);
        }
        String content = text.substring(text.indexOf('\'') + 1, text.length() - 1);
        return (text.startsWith("'")
                        ? content
                        : content.replaceAll("\\\\[nrt]", " ").replace("\\'", "''"))
                .replace("''", "'");
    }

    /** Splits at a sign outside of parentheses and brackets, and drops empty parts, so that a doubled sign counts once. */
    private static List<SqlTemplate> split(SqlTemplate sql, String sign) {
        List<SqlTemplate> parts = new ArrayList<>();
        int start = 0;
        int brackets = 0;
        for (int i = 0; i <= sql.tokens.size(); i++) {
            brackets += sql.tokenEquals(i, "[") ? 1 : sql.tokenEquals(i, "]") ? -1 : 0;
            if (i == sql.tokens.size()
                    || (brackets == 0 && sql.tokens.get(i).group() < 0 && sql.tokenEquals(i, sign))) {
                if (start < i) {
                    parts.add(slice(sql, start, i));
                }
                start = i + 1;
            }
        }
        return parts;
    }

    private static SqlTemplate slice(SqlTemplate sql, int from, int to) {
        return sql.of(from < to ? sql.textOfTokenRange(from, to) : "");
    }
}
