package dev.freno.change.script;

import dev.freno.change.script.StatementSafetyChecks.RefusalReason;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The session state that a script's {@code SET} statements have produced so far, as statements that recreate the state
 * on any connection. The expression of a MySQL user variable is replaced by its value, so that the expression is
 * evaluated only once.
 *
 * <p>Immutable.
 */
final class SessionSettings {
    static final SessionSettings NONE = new SessionSettings(List.of(), false);

    /** The timeouts, isolation level and other variables that freno sets itself, and that a script must not set. */
    private static final Set<String> SET_BY_FRENO = Set.of(
            "statement_timeout",
            "lock_timeout",
            "transaction_timeout",
            "idle_in_transaction_session_timeout",
            "extra_float_digits",
            "innodb_lock_wait_timeout",
            "lock_wait_timeout",
            "max_execution_time",
            "max_statement_time",
            "wait_timeout",
            "idle_transaction_timeout",
            "transaction_isolation",
            "default_transaction_isolation",
            "tx_isolation");

    /**
     * Variables that turn off replication for the session. The job's checkpoint would then be missing on the replicas,
     * and replication would break when a later job changes that row of {@code freno_jobs}.
     */
    private static final Set<String> STOP_REPLICATION = Set.of("sql_log_bin", "wsrep_on", "skip_replication");

    /** The functions and keywords before a parenthesis that give a system variable the same value on each connection. */
    private static final Set<String> CONSTANT_FUNCTIONS = Set.of(
            "concat",
            "concat_ws",
            "replace",
            "trim",
            "lower",
            "upper",
            "if",
            "ifnull",
            "coalesce",
            "nullif",
            "greatest",
            "least",
            "pow",
            "power",
            "cast",
            "convert",
            "list_add",
            "list_drop",
            "select",
            "in",
            "and",
            "or",
            "div");

    private static final Pattern SELECTS_TABLES =
            Pattern.compile("(?i)^USE\\b|\\b(search_path|schema|role|authorization)\\b");

    private static final String READ_ONLY_TRANSACTION = "25006";

    private final List<Setting> settings;
    private final boolean isPostgres;

    /**
     * One {@code SET} statement to run on each connection, and whether the script's next {@code COMMIT} ends its
     * effect.
     */
    private record Setting(String sql, boolean endsAtCommit) {}

    /**
     * The result of evaluating {@code SET} statements: the new settings, and the user variables' values as SQL
     * literals.
     */
    record EvaluationResult(SessionSettings settings, List<String> values) {}

    private SessionSettings(List<Setting> settings, boolean isPostgres) {
        this.settings = List.copyOf(settings);
        this.isPostgres = isPostgres;
    }

    static boolean isSessionSettingStatement(SqlTemplate statement) {
        return statement.tokenEquals(0, "SET")
                || statement.tokenEquals(0, statement.isPostgres() ? "RESET" : "USE")
                || (!statement.isPostgres()
                        && statement.tokenEquals(0, "SELECT")
                        && !assignedUserVariables(statement).isEmpty());
    }

    /**
     * Returns the reason why freno cannot apply a {@code SET} statement to a job; null if the statement is supported.
     */
    static @Nullable RefusalReason checkSetting(SqlTemplate setting) {
        for (Span item : setting.tokenEquals(0, "SET") || setting.tokenEquals(0, "RESET")
                ? splitAssignments(setting)
                : List.<Span>of()) {
            String name = systemVariableName(setting, item);
            if (SET_BY_FRENO.contains(name)
                    || (setsIsolationLevel(setting) && !setting.containsKeyword(Set.of("ONLY")))) {
                return new RefusalReason(
                        "a script cannot set timeouts or the isolation level, because freno manages the transaction of"
                                + " each chunk: see --lock-timeout and --chunk-time",
                        removeAssignmentFromSet(setting, item));
            }
            if (STOP_REPLICATION.contains(name)) {
                return new RefusalReason(
                        "with this setting, the job's checkpoint would not be replicated either, so the replicas would"
                                + " stop when a later job changes the checkpoint",
                        null);
            }
            boolean isOtherEncoding = name.equals("names")
                    && !setting.textOfTokenRange(item.start() + 1, item.end()).matches("(?i)'?utf-?8.*");
            if (!UserVariables.variableAtToken(setting, item.start()).isEmpty()) {
                continue;
            }
            if (!HarmlessSettings.contains(name, setting.isPostgres()) || isOtherEncoding) {
                return new RefusalReason("freno cannot apply this setting to each chunk of a job", null);
            }
            if (!setting.isPostgres() && hasChangingValue(setting, item)) {
                return new RefusalReason(
                        "freno repeats this assignment on each connection, where it could get another value. Compute the"
                                + " value in an earlier SET @variable, and assign that variable",
                        null);
            }
        }
        return StatementSafetyChecks.checkSessionState(setting);
    }

    private static boolean setsIsolationLevel(SqlTemplate setting) {
        List<String> words = setting.normalizedTokens(0, setting.tokens.size());
        return Collections.indexOfSubList(words, List.of("ISOLATION", "LEVEL")) >= 0;
    }

    /** Returns whether an assignment may read a table, or reads a user variable that the same statement assigns. */
    private static boolean hasChangingValue(SqlTemplate setting, Span item) {
        List<String> assigned = assignedUserVariables(setting);
        return IntStream.range(item.start(), item.end())
                .anyMatch(i -> setting.tokenEquals(i, "FROM")
                        || (setting.tokenEquals(i + 1, "(")
                                && !setting.qualifiedNameAt(i).isEmpty()
                                && !CONSTANT_FUNCTIONS.contains(
                                        setting.qualifiedNameAt(i).get(0).toLowerCase(Locale.ROOT)))
                        || assigned.stream().anyMatch(UserVariables.variableAtToken(setting, i)::equalsIgnoreCase));
    }

    private static String removeAssignmentFromSet(SqlTemplate setting, Span item) {
        List<Span> items = splitAssignments(setting);
        return items.size() == 1 || setsIsolationLevel(setting)
                ? ""
                : item.equals(items.get(0))
                        ? setting.replaceTokens(item.start(), item.end() + 1, "")
                        : setting.replaceTokens(item.start() - 1, item.end(), "");
    }

    /**
     * Splits a {@code SET} statement into its assignments. On MySQL, commas separate assignments; on PostgreSQL, commas
     * separate the values of a single setting.
     */
    private static List<Span> splitAssignments(SqlTemplate set) {
        List<Span> items = new ArrayList<>();
        int start = 1;
        boolean hasList = !set.isPostgres() && !set.tokenEquals(1, "ROLE");
        for (int i = 1; i <= set.tokens.size(); i++) {
            if (i == set.tokens.size()
                    || (hasList && set.tokenEquals(i, ",") && set.tokens.get(i).group() < 0)) {
                items.add(new Span(set, start, i));
                start = i + 1;
            }
        }
        return items;
    }

    /**
     * Returns the lower-case name of the variable that an assignment sets, or a keyword such as {@code global} that
     * stands in its place; empty for a user variable.
     */
    private static String systemVariableName(SqlTemplate set, Span item) {
        int at = set.tokenEquals(item.start(), "@") && set.tokenEquals(item.start() + 1, "@")
                ? item.start() + 2
                : item.start();
        if (set.isKeyword(at, Set.of("SESSION", "LOCAL")) || (set.tokenEquals(at - 1, "@") && set.isQualifier(at))) {
            boolean isOfSession = set.tokenEquals(at, "SESSION") || set.tokenEquals(at, "LOCAL");
            at += !isOfSession ? 0 : set.isQualifier(at) ? 2 : 1;
        }
        List<String> name = set.qualifiedNameAt(at);
        return name.isEmpty() ? "" : (set.isPostgres() ? String.join(".", name) : name.get(0)).toLowerCase(Locale.ROOT);
    }

    /** Returns the names of the user variables that a statement assigns, including the leading {@code @}. */
    static List<String> assignedUserVariables(SqlTemplate statement) {
        List<Integer> starts = statement.tokenEquals(0, "SET")
                ? splitAssignments(statement).stream().map(Span::start).toList()
                : List.of();
        int into = statement.findKeyword(0, "INTO");
        List<String> variables = new ArrayList<>();
        for (int i = 1; i < statement.tokens.size(); i++) {
            String variable = UserVariables.variableAtToken(statement, i);
            boolean isSelected = statement.tokenEquals(0, "SELECT")
                    && (i == into + 1
                            || (i > into
                                    && i < statement.findKeyword(into, "FROM")
                                    && statement.tokenEquals(i - 1, ",")));
            boolean isAssigned = statement.tokenEquals(i + 2, ":") && statement.tokenEquals(i + 3, "=");
            if (!variable.isEmpty() && (starts.contains(i) || isSelected || isAssigned)) {
                variables.add(variable);
            }
        }
        return variables;
    }

    /** Returns, for each of the {@link #assignedUserVariables}, the part of the statement that computes its value. */
    static List<SqlTemplate> findAssignmentsOfVariables(SqlTemplate statement) {
        if (!statement.tokenEquals(0, "SET")) {
            return Collections.nCopies(assignedUserVariables(statement).size(), statement);
        }
        List<SqlTemplate> assignments = new ArrayList<>();
        for (Span item : splitAssignments(statement)) {
            SqlTemplate single = statement.of("SET " + item.text());
            assignments.addAll(Collections.nCopies(assignedUserVariables(single).size(), single));
        }
        return assignments;
    }

    static boolean assignsVariables(List<SqlTemplate> statements) {
        return statements.stream()
                .anyMatch(statement -> !statement.isPostgres()
                        && !assignedUserVariables(statement).isEmpty());
    }

    /**
     * Adds more {@code SET} statements to these settings. On MySQL, the statements are executed on a new connection, to
     * compute the values of their user variables.
     *
     * @param statements the {@code SET} statements, and any {@code COMMIT} between them
     * @param saved the values that an earlier evaluation of the same statements returned; null to compute the values
     */
    EvaluationResult evaluateSetStatements(
            JobConnectionFactory sessions, List<SqlTemplate> statements, @Nullable List<String> saved)
            throws SQLException {
        if (statements.isEmpty()) {
            return new EvaluationResult(this, List.of());
        }
        List<Setting> all = new ArrayList<>(settings);
        List<String> values = new ArrayList<>();
        if (statements.get(0).isPostgres()) {
            statements.forEach(statement -> addPostgresSetting(statement, all));
            return new EvaluationResult(new SessionSettings(all, true), values);
        }
        Iterator<String> savedValues = saved == null ? null : saved.iterator();
        try (Connection connection = applyTo(sessions).open()) {
            sessions.prepareTransaction(connection, JobConnectionFactory.TransactionPurpose.SEARCH);
            for (SqlTemplate statement : statements) {
                if (!isSessionSettingStatement(statement)) {
                    continue;
                }
                if (savedValues == null) {
                    executeWithoutWrites(connection, statement);
                }
                for (String variable : assignedUserVariables(statement)) {
                    String value = savedValues == null
                            ? UserVariables.readAsLiteral(connection, variable)
                            : UserVariables.requireLiteral(savedValues.hasNext() ? savedValues.next() : "");
                    values.add(value);
                    all.add(new Setting("SET " + variable + " = " + value, false));
                }
                systemVariableStatements(statement).forEach(sql -> all.add(new Setting(sql, false)));
            }
        }
        return new EvaluationResult(new SessionSettings(all, false), values);
    }

    /** A setting is evaluated when the script is checked, also with {@code --dry-run}, and again when the script runs. */
    private static void executeWithoutWrites(Connection connection, SqlTemplate setting) throws SQLException {
        execute(connection, "SET SESSION TRANSACTION READ ONLY");
        try {
            execute(connection, setting.toString());
        } catch (SQLException failure) {
            if (!READ_ONLY_TRANSACTION.equals(failure.getSQLState())) {
                throw failure;
            }
            throw new RefusedException(
                    RefusedException.Reason.UNKNOWN_EFFECTS,
                    "freno can evaluate a SET more than once, but this one changes a table or a sequence, or locks rows."
                            + " Run it with mysql, and write its value into the script:\n  "
                            + ScriptText.abbreviate(setting.toString()),
                    failure);
        } finally {
            execute(connection, "SET SESSION TRANSACTION READ WRITE");
        }
    }

    private static List<String> systemVariableStatements(SqlTemplate statement) {
        if (!statement.tokenEquals(0, "SET")) {
            return statement.tokenEquals(0, "USE") ? List.of(statement.toString()) : List.of();
        }
        return splitAssignments(statement).stream()
                .filter(item ->
                        UserVariables.variableAtToken(statement, item.start()).isEmpty())
                .map(item -> "SET " + statement.textOfTokenRange(item.start(), item.end()))
                .toList();
    }

    private static void addPostgresSetting(SqlTemplate statement, List<Setting> all) {
        int end = statement.tokens.size();
        if (statement.tokenEquals(0, "RESET")) {
            String name = statement.textOfTokenRange(1, end).replaceFirst("(?i)^TIME ZONE$", "timezone");
            all.add(new Setting("SET LOCAL " + name + " TO DEFAULT", false));
        } else if (statement.tokenEquals(1, "CONSTRAINTS") || statement.tokenEquals(1, "LOCAL")) {
            all.add(new Setting(statement.toString(), true));
        } else if (statement.tokenEquals(0, "SET")) {
            boolean hasScope = statement.tokenEquals(1, "SESSION") && !statement.tokenEquals(2, "AUTHORIZATION");
            all.add(new Setting("SET LOCAL " + statement.textOfTokenRange(hasScope ? 2 : 1, end), false));
        } else {
            all.removeIf(Setting::endsAtCommit);
        }
    }

    /**
     * Opens a MySQL connection with any further {@code USE} statements applied, which select the database that holds
     * the job's checkpoint.
     */
    Connection connectToSelectedDatabase(List<SqlTemplate> statements, JobConnectionFactory sessions)
            throws SQLException {
        List<Setting> all = new ArrayList<>(settings);
        statements.stream()
                .filter(statement -> statement.tokenEquals(0, "USE"))
                .forEach(use -> all.add(new Setting(use.toString(), false)));
        return new SessionSettings(all, isPostgres).applyTo(sessions).open();
    }

    /** Returns whether an unqualified name such as {@code freno_jobs} means the same table with both settings. */
    boolean findsSameTablesAs(SessionSettings other) {
        return findSettingsForNames().equals(other.findSettingsForNames());
    }

    private List<Setting> findSettingsForNames() {
        return settings.stream()
                .filter(setting -> SELECTS_TABLES.matcher(setting.sql()).find())
                .toList();
    }

    String toSqlScript() {
        return settings.stream().map(setting -> setting.sql() + "; ").collect(Collectors.joining());
    }

    /** Returns the settings with adjacent user variables in one {@code SET}, so that a new connection needs few round trips. */
    private List<String> mergeVariables() {
        List<StringBuilder> statements = new ArrayList<>();
        boolean followsVariable = false;
        for (Setting setting : settings) {
            boolean isVariable = !isPostgres
                    && setting.sql().startsWith("SET @")
                    && !setting.sql().startsWith("SET @@");
            if (isVariable && followsVariable) {
                statements
                        .get(statements.size() - 1)
                        .append(',')
                        .append(setting.sql().substring("SET".length()));
            } else {
                statements.add(new StringBuilder(setting.sql()));
            }
            followsVariable = isVariable;
        }
        return statements.stream().map(StringBuilder::toString).toList();
    }

    /** Wraps a source of connections so that these settings are in effect for every statement. */
    JobConnectionFactory applyTo(JobConnectionFactory sessions) {
        List<String> statements = mergeVariables();
        if (statements.isEmpty()) {
            return sessions;
        }
        return new JobConnectionFactory() {
            @Override
            public Connection open() throws SQLException {
                Connection connection = sessions.open();
                if (isPostgres) {
                    return new SetLocalConnection(connection, statements);
                }
                try {
                    for (String statement : statements) {
                        execute(connection, statement);
                    }
                    return connection;
                } catch (SQLException refused) {
                    connection.close();
                    throw refused;
                }
            }

            @Override
            public Duration lockTimeout() {
                return sessions.lockTimeout();
            }

            @Override
            public void allowMoreTime() {
                sessions.allowMoreTime();
            }

            @Override
            public void onChunkCommitted() {
                sessions.onChunkCommitted();
            }

            @Override
            public void prepareTransaction(Connection connection, TransactionPurpose purpose) throws SQLException {
                sessions.prepareTransaction(SetLocalConnection.withoutSettings(connection), purpose);
            }
        };
    }

    static void execute(Connection connection, String sql) throws SQLException {
        try (BoundStatement statement = BoundStatement.ofPlainText(connection, sql)) {
            statement.execute();
        }
    }
}
