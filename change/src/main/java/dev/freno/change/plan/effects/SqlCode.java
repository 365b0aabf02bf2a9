package dev.freno.change.plan.effects;

import dev.freno.change.catalog.Catalog.Name;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import dev.freno.change.syntax.SqlTokenizer.Token;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The names in SQL that freno does not parse: an expression, or the body of a view, routine or trigger. Each method
 * returns too much rather than too little. For example, every word counts as a possible table, wherever it stands.
 *
 * <p>Immutable.
 */
public final class SqlCode {
    /** No statement reads a table without one of these keywords. */
    private static final Set<String> READING_KEYWORDS = Set.of("FROM", "TABLE", "UPDATE", "USING", "COPY", "HANDLER");

    private static final Set<String> WRITING_VERBS =
            Set.of("INSERT", "REPLACE", "MERGE", "UPDATE", "DELETE", "TRUNCATE", "COPY", "REFRESH", "ALTER", "DROP");
    private static final Set<String> WORDS_BEFORE_TARGET = Set.of(
            "ONLY",
            "TABLE",
            "INTO",
            "FROM",
            "LOW_PRIORITY",
            "HIGH_PRIORITY",
            "DELAYED",
            "QUICK",
            "IGNORE",
            "MATERIALIZED",
            "VIEW",
            "CONCURRENTLY",
            "IF",
            "EXISTS");
    private static final Set<String> WORDS_BEFORE_STATEMENT = Set.of("BEGIN", "THEN", "ELSE", "LOOP", "SET");

    /**
     * A statement that changes a table.
     *
     * @param columns the columns that an {@code UPDATE} assigns; null if they are unknown
     * @param comparisons for each column of the trigger's row, the column that the {@code WHERE} clause compares with it,
     *     as in {@code id = OLD.order_id}
     */
    public record Change(
            Name table, TriggerEvent event, @Nullable Set<String> columns, Map<String, String> comparisons) {
        Change(Name table, TriggerEvent event, @Nullable Set<String> columns) {
            this(table, event, columns, Map.of());
        }
    }

    private final SqlTemplate sql;

    public SqlCode(SqlTemplate sql) {
        this.sql = sql;
    }

    /** Splits a body into tokens. Returns null if that fails, or if the body executes SQL that it builds at run time. */
    public static @Nullable SqlCode ofBody(SqlTokenizer syntax, @Nullable String source) {
        SqlCode code = ofSource(syntax, source);
        return code == null || code.sql.containsKeyword(Set.of("EXECUTE")) ? null : code;
    }

    /** Splits a body into tokens; null if that fails. */
    public static @Nullable SqlCode ofSource(SqlTokenizer syntax, @Nullable String source) {
        try {
            SqlCode code = source == null ? null : new SqlCode(new SqlTemplate(syntax, source));
            return code == null || code.hasEscapedIdentifier() ? null : code;
        } catch (RefusedException unreadable) {
            return null;
        }
    }

    public SqlTemplate sql() {
        return sql;
    }

    /** Whether a name is spelled with Unicode escapes, as in {@code U&"\006Frders"}. */
    boolean hasEscapedIdentifier() {
        return indexes()
                .anyMatch(i -> sql.tokens.get(i).kind() == Token.Kind.NAME
                        && sql.tokenEquals(i - 1, "&")
                        && sql.tokenEquals(i - 2, "U"));
    }

    private IntStream indexes() {
        return IntStream.range(0, sql.tokens.size());
    }

    /** Returns the unquoted, lower-case keyword or identifier at a token; empty for any other token. */
    private String word(int i) {
        if (i < 0 || i >= sql.tokens.size() || sql.tokens.get(i).isLiteral()) {
            return "";
        }
        List<String> name = sql.qualifiedNameAt(i);
        return name.isEmpty() ? "" : name.get(0).toLowerCase(Locale.ROOT);
    }

    private Name nameEndingAt(int i) {
        return new Name(sql.isQualified(i) ? word(i - 2) : "", word(i));
    }

    /** Returns all keywords and identifiers, in lower case and without quotes. */
    public Set<String> words() {
        Set<String> words = new HashSet<>();
        indexes().mapToObj(this::word).forEach(words::add);
        words.remove("");
        return words;
    }

    /** Returns the names that follow a dot, and that occur nowhere without one, as an alias of a column would. */
    Set<String> attributes() {
        Set<String> attributes = new HashSet<>();
        indexes()
                .filter(i -> sql.isQualified(i) && !sql.tokenEquals(i + 1, "("))
                .forEach(i -> attributes.add(word(i)));
        indexes().filter(i -> sql.tokenEquals(i - 1, "AS")).forEach(i -> attributes.remove(word(i)));
        attributes.remove("");
        return attributes;
    }

    /** Returns each name that can be a table which the code reads. Only aliases and qualifiers of columns cannot. */
    Set<Name> possibleTables() {
        Set<Name> names = new LinkedHashSet<>();
        if (sql.containsKeyword(READING_KEYWORDS)) {
            indexes()
                    .filter(i -> !word(i).isEmpty() && !sql.tokenEquals(i - 1, "AS") && !sql.isQualifier(i))
                    .forEach(i -> names.add(nameEndingAt(i)));
        }
        return names;
    }

    /** Returns each name that can be a table, also in dynamic SQL, except for the {@code t} of {@code DELETE FROM t}. */
    public Set<Name> namesOutsideOfDeleteTargets() {
        Set<Name> names = new LinkedHashSet<>(sql.containsKeyword(Set.of("EXECUTE")) ? namesInStrings() : Set.of());
        for (int i = 0; i < sql.tokens.size(); i++) {
            int before = sql.isQualified(i) ? i - 3 : i - 1;
            before -= sql.tokenEquals(before, "ONLY") ? 1 : 0;
            boolean isDeleted = sql.tokenEquals(before, "FROM") && sql.tokenEquals(before - 1, "DELETE");
            if (!word(i).isEmpty() && !isDeleted && !sql.isQualifier(i)) {
                names.add(nameEndingAt(i));
            }
        }
        return names;
    }

    /** Returns the words in string literals. */
    Set<Name> namesInStrings() {
        Set<Name> names = new LinkedHashSet<>();
        indexes()
                .filter(i -> sql.tokens.get(i).isLiteral())
                .forEach(i ->
                        Names.findWords(sql.textOfTokenRange(i, i + 1)).forEach(word -> names.add(new Name("", word))));
        return names;
    }

    /** Returns the names that can be calls: those before a parenthesis, after {@code CALL}, and {@code f} in {@code (x).f}. */
    public Set<Name> calls() {
        Set<Name> calls = new LinkedHashSet<>();
        for (int i = 0; i < sql.tokens.size(); i++) {
            int before = sql.isQualified(i) ? i - 3 : i - 1;
            boolean isCall = sql.tokenEquals(i + 1, "(")
                    ? !isListOfColumns(i, before)
                    : !sql.isQualifier(i)
                            && (sql.tokenEquals(before, "CALL") || (sql.isQualified(i) && sql.tokenEquals(i - 2, ")")));
            if (isCall && !word(i).isEmpty()) {
                calls.add(nameEndingAt(i));
            }
        }
        return calls;
    }

    /** Whether the parentheses after a name hold no arguments, as in {@code INTO archive (id)} or {@code AS c (id)}. */
    private boolean isListOfColumns(int name, int before) {
        if (sql.isKeyword(before, Set.of("INTO", "AS", "TABLESAMPLE"))) {
            return true;
        }
        int close = sql.findClosingParenthesis(name + 1);
        return !sql.isPostgres()
                && (sql.tokenEquals(before, ")")
                        || sql.isKeyword(before, Set.of("INSERT", "REPLACE", "IGNORE"))
                        || (sql.tokenEquals(close + 1, "AS") && sql.tokenEquals(close + 2, "(")));
    }

    /** Whether the code has an operator with this sign. Comparisons also hide in {@code IN}, {@code LIKE} and {@code ORDER BY}. */
    boolean mayUseOperator(String sign) {
        StringBuilder signs = new StringBuilder();
        sql.tokens.forEach(token -> signs.append(token.kind() == Token.Kind.SIGN ? token.text() : " "));
        return signs.indexOf(sign) >= 0 || sign.matches("[=<>]|<=|>=|<>|!?~~?\\*?");
    }

    boolean hasCast() {
        return sql.containsKeyword(Set.of("CAST"))
                || indexes().anyMatch(i -> sql.tokenEquals(i, ":") && sql.tokenEquals(i + 1, ":"));
    }

    /**
     * Names the MySQL syntax whose value depends on the rows before the current one; empty if there is none.
     * {@code RAND(7)} counts, because its series of values starts again in each statement.
     */
    String findOrderDependentSyntax() {
        for (int i = 0; i < sql.tokens.size() && !sql.isPostgres(); i++) {
            if (sql.tokenEquals(i, "VALUE") && sql.tokenEquals(i + 1, "FOR")) {
                return sql.textOfTokenRange(Math.max(0, i - 1), i + 2).toUpperCase(Locale.ROOT);
            }
            if (isAssignedUserVariable(i)) {
                return "the assignment to @" + word(i + 1);
            }
            if (sql.tokenEquals(i - 1, "@")
                    && sql.tokenEquals(i - 2, "@")
                    && Set.of("identity", "last_insert_id").contains(word(i))) {
                return "@@" + word(i);
            }
        }
        return "";
    }

    private boolean isAssignedUserVariable(int i) {
        int first = i;
        while (sql.tokenEquals(first - 1, ",") && sql.tokenEquals(first - 3, "@")) {
            first -= 3;
        }
        boolean isInSet = (sql.tokenEquals(i - 1, "SET") || sql.tokenEquals(i - 1, ","))
                && sql.tokens.get(i).group() < 0;
        return sql.tokenEquals(i, "@")
                && ((sql.tokenEquals(i + 2, ":") && sql.tokenEquals(i + 3, "="))
                        || sql.tokenEquals(first - 1, "INTO")
                        || (isInSet && sql.tokenEquals(i + 2, "=")));
    }

    /** Returns the lower-case names of the user variables that the code assigns, without the {@code @}. */
    List<String> assignedUserVariables() {
        return indexes()
                .filter(this::isAssignedUserVariable)
                .mapToObj(i -> word(i + 1))
                .toList();
    }

    /** Whether the code calls {@code RAND} with a constant seed, whose series of values starts again in each statement. */
    boolean hasSeededRandom() {
        return indexes()
                .anyMatch(i -> sql.tokenEquals(i, "RAND")
                        && sql.tokenEquals(i + 1, "(")
                        && !sql.tokenEquals(i + 2, ")")
                        && IntStream.range(i + 2, sql.findClosingParenthesis(i + 1))
                                .allMatch(argument -> word(argument).isEmpty()
                                        || sql.tokenEquals(argument - 1, "@")
                                        || sql.tokenEquals(argument + 1, "(")));
    }

    /**
     * Whether the code may read columns of a table without naming them: with {@code *}, {@code NATURAL JOIN}, a list of
     * column aliases, or the whole row as a value, as in {@code to_jsonb(o)}. On PostgreSQL, {@code ctid} and the order
     * of tied rows in a window change with an update of any column.
     */
    public boolean mayReadUnnamedColumns(String table) {
        Set<String> rowNames = new HashSet<>(Set.of(table));
        Set<Integer> declarations = new HashSet<>();
        for (int i = 0; i < sql.tokens.size(); i++) {
            int before = sql.isQualified(i) ? i - 3 : i - 1;
            if (word(i).equals(table)
                    && sql.isKeyword(before, Set.of("FROM", "JOIN", "STRAIGHT_JOIN", "ONLY", "USING", "UPDATE"))) {
                int alias = sql.tokenEquals(i + 1, "AS") ? i + 2 : i + 1;
                declarations.add(i);
                if (!word(alias).isEmpty() && !sql.isKeyword(alias, Names.KEYWORDS_AFTER_TABLE)) {
                    rowNames.add(word(alias));
                    if (!sql.tokenEquals(alias + 1, "(")) {
                        declarations.add(alias);
                    }
                }
            }
        }
        return selectsAllColumns()
                || sql.containsKeyword(Set.of("NATURAL", "TABLE"))
                || (sql.isPostgres() && (sql.containsKeyword(Set.of("OVER")) || words().contains("ctid")))
                || indexes()
                        .anyMatch(i -> sql.isPostgres()
                                && rowNames.contains(word(i))
                                && !declarations.contains(i)
                                && !sql.isQualifier(i));
    }

    /** Whether a {@code *} stands for all columns, and not for a multiplication or the rows in {@code COUNT(*)}. */
    public boolean selectsAllColumns() {
        return indexes()
                .anyMatch(i -> sql.tokenEquals(i, "*")
                        && (sql.isQualified(i)
                                || sql.tokenEquals(i - 1, ",")
                                || sql.tokenEquals(i + 1, ",")
                                || sql.isKeyword(i + 1, Set.of("FROM", "INTO"))));
    }

    /** Returns the changes that the statements of a body make. */
    public List<Change> changes() {
        List<Change> changes = new ArrayList<>();
        for (int i = 0; i < sql.tokens.size(); i++) {
            boolean isClause = sql.isKeyword(i - 1, Set.of("FOR", "KEY")) || sql.tokenEquals(i + 1, "SET");
            boolean isFunction = sql.tokenEquals(i + 1, "(") && !sql.tokenEquals(i, "UPDATE");
            if (sql.isKeyword(i, WRITING_VERBS) && !isClause && !isFunction) {
                addChanges(i, changes);
            }
        }
        return changes;
    }

    private void addChanges(int verb, List<Change> changes) {
        int group = sql.tokens.get(verb).group();
        int end = verb;
        while (end < sql.tokens.size()
                && !sql.tokenEquals(end, ";")
                && sql.tokens.get(end).group() >= group) {
            end++;
        }
        SqlTemplate statement = sql.of(sql.textOfTokenRange(verb, end));
        boolean isUpdate = sql.tokenEquals(verb, "UPDATE");
        boolean isInsert = sql.isKeyword(verb, Set.of("INSERT", "REPLACE", "MERGE", "COPY"));
        // TRUNCATE has a list of tables, and MySQL can update or delete from any table of a join.
        boolean hasSeveralTargets = sql.tokenEquals(verb, "TRUNCATE") || (!sql.isPostgres() && !isInsert);
        int targetsEnd = Math.min(end, sql.findKeyword(verb, group, Set.of("SET", "WHERE")));
        for (int i = verb + 1; i < targetsEnd; i++) {
            if (word(i).isEmpty() || sql.isKeyword(i, WORDS_BEFORE_TARGET) || sql.isQualifier(i)) {
                continue;
            }
            Name table = nameEndingAt(i);
            if (isUpdate) {
                changes.add(new Change(
                        table, TriggerEvent.UPDATE, assignedColumns(statement), TriggerRow.findComparisons(statement)));
            } else if (!isInsert) {
                changes.add(new Change(table, TriggerEvent.DELETE, null, TriggerRow.findComparisons(statement)));
            } else {
                changes.add(new Change(table, TriggerEvent.INSERT, null));
                if (statement.containsKeyword(Set.of("UPDATE")) || sql.tokenEquals(verb, "REPLACE")) {
                    changes.add(new Change(table, TriggerEvent.UPDATE, null));
                }
                if (statement.containsKeyword(Set.of("DELETE"))) {
                    changes.add(new Change(table, TriggerEvent.DELETE, null));
                }
            }
            if (!hasSeveralTargets) {
                break;
            }
        }
    }

    private static @Nullable Set<String> assignedColumns(SqlTemplate update) {
        Set<String> columns = new HashSet<>();
        update.assignedColumnIndexes().forEach(at -> columns.addAll(Names.normalize(update.qualifiedNameAt(at))));
        return columns.isEmpty() ? null : columns;
    }

    /** Returns the columns of the row that a {@code BEFORE} trigger can assign; null if it can assign any column. */
    public @Nullable Set<String> assignedColumnsOfRow() {
        Set<String> columns = new HashSet<>();
        // A procedure can assign each column that is passed to it as an OUT parameter.
        boolean callsProcedure = sql.containsKeyword(Set.of("CALL"));
        boolean isInTargetList = false;
        for (int i = 0; i < sql.tokens.size(); i++) {
            if (sql.tokenEquals(i, "ALIAS") || (sql.tokenEquals(i, "RETURN") && !returnsTriggerRow(i))) {
                return null;
            }
            boolean isRow = Set.of("new", "old").contains(word(i)) && !sql.isQualified(i);
            if (isRow) {
                boolean hasColumn = sql.isQualifier(i);
                int after = hasColumn ? i + 3 : i + 1;
                int before = sql.tokenEquals(i - 1, ":") ? i - 2 : i - 1;
                boolean startsStatement = before < 0
                        || sql.tokenEquals(before, ";")
                        || sql.isKeyword(before, WORDS_BEFORE_STATEMENT)
                        || (sql.tokenEquals(before, ",") && sql.tokens.get(i).group() < 0);
                boolean isAssigned = isInTargetList
                        || callsProcedure
                        || (sql.tokenEquals(after, ":") && sql.tokenEquals(after + 1, "="))
                        || (startsStatement
                                && Set.of("=", "[", ".").stream().anyMatch(sign -> sql.tokenEquals(after, sign)));
                if (isAssigned && !hasColumn) {
                    return null;
                } else if (isAssigned) {
                    columns.add(word(i + 2));
                }
            }
            if (sql.isKeyword(i, Set.of("INTO", "FOR", "FOREACH", "DIAGNOSTICS"))) {
                isInTargetList = !sql.isKeyword(i - 1, Set.of("INSERT", "IGNORE", "REPLACE"));
            } else if (sql.tokenEquals(i, ";")
                    || sql.isKeyword(i, Set.of("FROM", "IN", "SELECT", "USING", "VALUES", "WHERE"))) {
                isInTargetList = false;
            }
        }
        return columns;
    }

    private boolean returnsTriggerRow(int keyword) {
        for (int i = keyword + 1; i < sql.tokens.size() && !sql.tokenEquals(i, ";"); i++) {
            if (!Set.of("", "new", "old", "null", "coalesce").contains(word(i))) {
                return false;
            }
        }
        return true;
    }

    /** Whether the code has a statement that raises an error. */
    public boolean raisesError() {
        return sql.containsKeyword(Set.of("SIGNAL", "ASSERT"))
                || indexes()
                        .anyMatch(i -> sql.isKeyword(i, Set.of("RAISE"))
                                && !sql.isKeyword(i + 1, Set.of("DEBUG", "LOG", "INFO", "NOTICE", "WARNING")));
    }
}
