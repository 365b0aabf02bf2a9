package dev.freno.change.script;

import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.SqlTokenizer;
import dev.freno.change.syntax.SqlTokenizer.Token;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.UniqueKeyFinder;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The connection on which a script is checked, with the script's settings so far. Not thread-safe. */
final class PlanningSession implements AutoCloseable {
    private final JobConnectionFactory sessions;
    private final StringBuilder assignedVariables = new StringBuilder();
    private SessionSettings settings = SessionSettings.NONE;
    private @Nullable Connection connection;

    /** The factory that has opened the connection. One that applies a script's settings does not reuse connections. */
    private JobConnectionFactory opener;

    PlanningSession(JobConnectionFactory sessions) {
        this.sessions = sessions;
        this.opener = sessions;
    }

    /** Returns another session, without settings. */
    PlanningSession newSession() {
        return new PlanningSession(sessions);
    }

    /** Returns the quoted columns of a table's key, as a new session with these settings finds it; none without a key. */
    List<String> findKey(List<SqlTemplate> earlierSettings, String table) throws SQLException {
        try (PlanningSession own = newSession()) {
            own.applySettings(earlierSettings.stream()
                    .filter(setting ->
                            SessionSettings.assignedUserVariables(setting).isEmpty())
                    .toList());
            return UniqueKeyFinder.findColumns(own.connection(), Dialect.of(own.connection()), table);
        }
    }

    Connection connection() throws SQLException {
        if (connection == null) {
            opener = settings.applyTo(sessions);
            connection = opener.open();
            connection.setAutoCommit(true);
            opener.prepareTransaction(connection, JobConnectionFactory.TransactionPurpose.SEARCH);
        }
        return Objects.requireNonNull(connection);
    }

    /** Applies further {@code SET} and {@code COMMIT} statements, and returns the values of their user variables. */
    List<String> applySettings(List<SqlTemplate> statements) throws SQLException {
        if (statements.isEmpty()) {
            return List.of();
        }
        SessionSettings.EvaluationResult evaluated = settings.evaluateSetStatements(sessions, statements, null);
        settings = evaluated.settings();
        for (SqlTemplate statement : statements) {
            SessionSettings.assignedUserVariables(statement)
                    .forEach(variable -> assignedVariables.append(variable).append(' '));
        }
        close();
        return evaluated.values();
    }

    /**
     * Refuses a statement that does not fit the settings so far: one with a variable that is not set, or one whose
     * strings end elsewhere since the script has changed {@code sql_mode} or {@code standard_conforming_strings}.
     */
    void requireFitsSettings(SqlTemplate statement) throws SQLException {
        UserVariables.requireVariablesAreSet(connection(), statement, assignedVariables.toString());
        String text = statement.toString();
        if (!settings.equals(SessionSettings.NONE) && text.contains("\\") && !hasSameTokens(statement)) {
            throw new RefusedException(
                    Reason.UNSUPPORTED_SYNTAX,
                    "the script changes what a backslash in a string means, so freno may have split it wrongly. Set that"
                            + " for the account instead, or write the strings without a backslash");
        }
    }

    private boolean hasSameTokens(SqlTemplate statement) throws SQLException {
        SqlTokenizer current = SqlTokenizer.of(connection());
        try {
            return endsOf(current.tokenize(statement.toString())).equals(endsOf(statement.tokens));
        } catch (RefusedException unclosedQuote) {
            return false;
        }
    }

    private static List<Integer> endsOf(List<Token> tokens) {
        return tokens.stream().map(Token::end).toList();
    }

    @Override
    public void close() throws SQLException {
        if (connection != null) {
            opener.release(connection);
            connection = null;
        }
    }
}
