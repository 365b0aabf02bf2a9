package dev.freno.client.change.script;

import dev.freno.client.change.script.Guards.Objection;
import dev.freno.client.change.sql.Query.Span;
import dev.freno.client.change.sql.Sessions;
import dev.freno.client.change.sql.Template;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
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

    /**
     * Settings that cannot be applied to each chunk, because they affect a single statement, the whole server, or the
     * JDBC driver's protocol.
     */
    private static final Set<String> UNSUPPORTED = Set.of(
            "global",
            "persist",
            "persist_only",
            "password",
            "statement",
            "default",
            "all",
            "character",
            "charset",
            "character_set_client",
            "character_set_results",
            "autocommit",
            "completion_type",
            "timestamp",
            "insert_id",
            "last_insert_id",
            "identity",
            "rand_seed1",
            "rand_seed2",
            "gtid_next",
            "sql_select_limit",
            "transaction",
            "characteristics",
            "transaction_read_only",
            "default_transaction_read_only",
            "tx_read_only");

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
    record Evaluated(SessionSettings settings, List<String> values) {}

    private SessionSettings(List<Setting> settings, boolean isPostgres) {
        this.settings = List.copyOf(settings);
        this.isPostgres = isPostgres;
    }

    static boolean isSetting(Template statement) {
        return statement.is(0, "SET")
                || statement.is(0, statement.isPostgres() ? "RESET" : "USE")
                || (!statement.isPostgres()
                        && statement.is(0, "SELECT")
                        && !variablesOf(statement).isEmpty());
    }

    /**
     * Returns the reason why freno cannot apply a {@code SET} statement to a job; null if the statement is supported.
     */
    static @Nullable Objection objectionTo(Template setting) {
        for (Span item : setting.is(0, "SET") || setting.is(0, "RESET") ? items(setting) : List.<Span>of()) {
            String name = systemVariable(setting, item);
            if (SET_BY_FRENO.contains(name) || (setting.has(Set.of("ISOLATION")) && !setting.has(Set.of("ONLY")))) {
                return new Objection(
                        "freno sets the timeouts and the isolation level of each chunk itself: see --lock-timeout and"
                                + " --chunk-time",
                        without(setting, item));
            }
            if (STOP_REPLICATION.contains(name)) {
                return new Objection(
                        "this setting would also keep the job's checkpoint from the replicas, which would stop when"
                                + " a later job changes it",
                        null);
            }
            boolean isOtherEncoding = name.equals("names")
                    && !setting.text(item.start() + 1, item.end()).matches("(?i)'?utf-?8.*");
            if (UNSUPPORTED.contains(name) || isOtherEncoding) {
                return new Objection("freno cannot apply this setting to each chunk of a job", null);
            }
        }
        return Guards.toSessionState(setting);
    }

    private static String without(Template setting, Span item) {
        List<Span> items = items(setting);
        return items.size() == 1 || setting.has(Set.of("ISOLATION"))
                ? ""
                : item.equals(items.get(0))
                        ? setting.replace(item.start(), item.end() + 1, "")
                        : setting.replace(item.start() - 1, item.end(), "");
    }

    /**
     * Splits a {@code SET} statement into its assignments. On MySQL, commas separate assignments; on PostgreSQL, commas
     * separate the values of a single setting.
     */
    private static List<Span> items(Template set) {
        List<Span> items = new ArrayList<>();
        int start = 1;
        boolean hasList = !set.isPostgres() && !set.is(1, "ROLE");
        for (int i = 1; i <= set.tokens.size(); i++) {
            if (i == set.tokens.size()
                    || (hasList && set.is(i, ",") && set.tokens.get(i).group() < 0)) {
                items.add(new Span(start, i));
                start = i + 1;
            }
        }
        return items;
    }

    /**
     * Returns the lower-case name of the variable that an assignment sets, or a keyword such as {@code global} that
     * stands in its place; empty for a user variable.
     */
    private static String systemVariable(Template set, Span item) {
        int at = set.is(item.start(), "@") && set.is(item.start() + 1, "@") ? item.start() + 2 : item.start();
        if (set.isKeyword(at, Set.of("SESSION", "LOCAL")) || (set.is(at - 1, "@") && set.is(at + 1, "."))) {
            boolean isOfSession = set.is(at, "SESSION") || set.is(at, "LOCAL");
            at += !isOfSession ? 0 : set.is(at + 1, ".") ? 2 : 1;
        }
        List<String> name = set.name(at);
        return name.isEmpty() ? "" : (set.isPostgres() ? String.join(".", name) : name.get(0)).toLowerCase(Locale.ROOT);
    }

    /** Returns the names of the user variables that a statement assigns, including the leading {@code @}. */
    static List<String> variablesOf(Template statement) {
        List<Integer> starts = statement.is(0, "SET")
                ? items(statement).stream().map(Span::start).toList()
                : List.of();
        int into = statement.find(0, "INTO");
        List<String> variables = new ArrayList<>();
        for (int i = 1; i < statement.tokens.size(); i++) {
            String variable = UserVariables.at(statement, i);
            boolean isSelected = statement.is(0, "SELECT")
                    && (i == into + 1 || (i > into && i < statement.find(into, "FROM") && statement.is(i - 1, ",")));
            boolean isAssigned = statement.is(i + 2, ":") && statement.is(i + 3, "=");
            if (!variable.isEmpty() && (starts.contains(i) || isSelected || isAssigned)) {
                variables.add(variable);
            }
        }
        return variables;
    }

    static boolean assignsVariables(List<Template> statements) {
        return statements.stream()
                .anyMatch(statement ->
                        !statement.isPostgres() && !variablesOf(statement).isEmpty());
    }

    /**
     * Adds more {@code SET} statements to these settings. On MySQL, the statements are executed on a new connection, to
     * compute the values of their user variables.
     *
     * @param statements the {@code SET} statements, and any {@code COMMIT} between them
     * @param saved the values that an earlier evaluation of the same statements returned; null to compute the values
     */
    Evaluated evaluate(Sessions sessions, List<Template> statements, @Nullable List<String> saved) throws SQLException {
        if (statements.isEmpty()) {
            return new Evaluated(this, List.of());
        }
        List<Setting> all = new ArrayList<>(settings);
        List<String> values = new ArrayList<>();
        if (statements.get(0).isPostgres()) {
            statements.forEach(statement -> addForPostgres(statement, all));
            return new Evaluated(new SessionSettings(all, true), values);
        }
        Iterator<String> savedValues = saved == null ? null : saved.iterator();
        try (Connection connection = applyTo(sessions).open()) {
            sessions.begin(connection, Sessions.Purpose.SEARCH);
            for (Template statement : statements) {
                if (!isSetting(statement)) {
                    continue;
                }
                if (savedValues == null) {
                    execute(connection, statement.toString());
                }
                for (String variable : variablesOf(statement)) {
                    String value = savedValues == null
                            ? UserVariables.constant(connection, variable)
                            : UserVariables.requireConstant(savedValues.hasNext() ? savedValues.next() : "");
                    values.add(value);
                    all.add(new Setting("SET " + variable + " = " + value, false));
                }
                systemSettings(statement).forEach(sql -> all.add(new Setting(sql, false)));
            }
        }
        return new Evaluated(new SessionSettings(all, false), values);
    }

    private static List<String> systemSettings(Template statement) {
        if (!statement.is(0, "SET")) {
            return statement.is(0, "USE") ? List.of(statement.toString()) : List.of();
        }
        return items(statement).stream()
                .filter(item -> UserVariables.at(statement, item.start()).isEmpty())
                .map(item -> "SET " + statement.text(item.start(), item.end()))
                .toList();
    }

    private static void addForPostgres(Template statement, List<Setting> all) {
        int end = statement.tokens.size();
        if (statement.is(0, "RESET")) {
            String name = statement.text(1, end).replaceFirst("(?i)^TIME ZONE$", "timezone");
            all.add(new Setting("SET LOCAL " + name + " TO DEFAULT", false));
        } else if (statement.is(1, "CONSTRAINTS") || statement.is(1, "LOCAL")) {
            all.add(new Setting(statement.toString(), true));
        } else if (statement.is(0, "SET")) {
            boolean hasScope = statement.is(1, "SESSION") && !statement.is(2, "AUTHORIZATION");
            all.add(new Setting("SET LOCAL " + statement.text(hasScope ? 2 : 1, end), false));
        } else {
            all.removeIf(Setting::endsAtCommit);
        }
    }

    /**
     * Opens a MySQL connection with any further {@code USE} statements applied, which select the database that holds
     * the job's checkpoint.
     */
    Connection inDatabaseAfter(List<Template> statements, Sessions sessions) throws SQLException {
        List<Setting> all = new ArrayList<>(settings);
        statements.stream()
                .filter(statement -> statement.is(0, "USE"))
                .forEach(use -> all.add(new Setting(use.toString(), false)));
        return new SessionSettings(all, isPostgres).applyTo(sessions).open();
    }

    String asScript() {
        return settings.stream().map(setting -> setting.sql() + "; ").collect(Collectors.joining());
    }

    /** Wraps a source of connections so that these settings are in effect for every statement. */
    Sessions applyTo(Sessions sessions) {
        List<String> statements = settings.stream().map(Setting::sql).toList();
        if (statements.isEmpty()) {
            return sessions;
        }
        return new Sessions() {
            @Override
            public Connection open() throws SQLException {
                Connection connection = sessions.open();
                if (isPostgres) {
                    return LocalSettings.on(connection, statements);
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
            public void begin(Connection connection, Purpose purpose) throws SQLException {
                sessions.begin(LocalSettings.original(connection), purpose);
            }
        };
    }

    static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
