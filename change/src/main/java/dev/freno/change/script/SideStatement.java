package dev.freno.change.script;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.plan.effects.ExpressionEffects;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A statement beside the jobs of a script that cannot harm: a query, {@code ANALYZE}, or {@code VACUUM} without
 * {@code FULL}.
 *
 * <p>Immutable.
 *
 * @param quotation the statement's line and beginning, for the log
 * @param settings the {@code SET} and {@code COMMIT} statements between the previous job and this statement
 */
public record SideStatement(SqlTemplate sql, boolean isQuery, String quotation, List<SqlTemplate> settings) {
    private static final int MAX_ROWS = 20;
    private static final int MAX_VALUE_LENGTH = 80;
    private static final int MAX_LINE_LENGTH = 300;

    /** Functions that only report a size or the state of the server, although PostgreSQL declares them volatile. */
    private static final Set<String> REPORTING_FUNCTIONS = Set.of(
            "PG_DATABASE_SIZE",
            "PG_INDEXES_SIZE",
            "PG_RELATION_SIZE",
            "PG_TABLE_SIZE",
            "PG_TOTAL_RELATION_SIZE",
            "PG_CURRENT_WAL_LSN",
            "PG_IS_IN_RECOVERY");

    /**
     * Refuses a query that calls a function with possible side effects. A read-only transaction prevents writes, but not
     * {@code pg_terminate_backend()}, and the jobs would not see the effect of {@code set_config()}.
     */
    static void requireOnlyReads(Connection connection, SqlTemplate query) throws SQLException {
        String withoutReports = IntStream.range(0, query.tokens.size())
                .filter(i -> !query.isKeyword(i, REPORTING_FUNCTIONS))
                .mapToObj(i -> query.textOfTokenRange(i, i + 1)
                        + (i + 1 < query.tokens.size()
                                        && query.tokens.get(i).end()
                                                == query.tokens.get(i + 1).start()
                                ? ""
                                : " "))
                .collect(Collectors.joining());
        Catalog catalog = Catalog.of(connection, Dialect.of(connection));
        if (!ExpressionEffects.of(catalog, query.of(withoutReports)).isFreeOfSideEffects()) {
            throw new RefusedException(
                    Reason.UNKNOWN_EFFECTS,
                    "freno runs a query only if it certainly changes nothing, but this one uses a function or view that"
                            + " may. If it changes a setting, write SET in its place. "
                            + StatementKind.describeHowToRunInPlace(query));
        }
    }

    /**
     * Executes this statement, and passes the lines of its result to the log.
     *
     * @param withSettings opens connections on which the script's settings are applied
     * @param plain opens connections without them
     */
    void execute(JobConnectionFactory withSettings, JobConnectionFactory plain, Consumer<String> log)
            throws SQLException {
        if (sql.isPostgres() && !isQuery) {
            // On PostgreSQL, settings need a transaction, but VACUUM cannot run in one.
            String qualified = qualifyTables(withSettings);
            try (Connection connection = plain.open()) {
                plain.prepareTransaction(connection, JobConnectionFactory.TransactionPurpose.SEARCH);
                executeAndLog(connection, qualified, log);
            }
            return;
        }
        try (Connection connection = withSettings.open()) {
            connection.setAutoCommit(!isQuery);
            withSettings.prepareTransaction(
                    connection,
                    isQuery
                            ? JobConnectionFactory.TransactionPurpose.COUNT
                            : JobConnectionFactory.TransactionPurpose.SEARCH);
            if (isQuery) {
                beginReadOnly(connection);
            }
            executeAndLog(connection, sql.toString(), log);
            if (isQuery) {
                connection.rollback();
            }
        }
    }

    private void beginReadOnly(Connection connection) throws SQLException {
        if (sql.isPostgres()) {
            SessionSettings.execute(connection, "SET TRANSACTION READ ONLY");
        } else {
            SessionSettings.execute(connection, "SET sql_select_limit = " + (MAX_ROWS + 1));
            SessionSettings.execute(connection, "START TRANSACTION READ ONLY");
        }
    }

    /** Returns the statement with the schema before each table, as the script's {@code search_path} finds it. */
    private String qualifyTables(JobConnectionFactory withSettings) throws SQLException {
        List<Span> tables = Objects.requireNonNull(MaintenanceSyntax.findTables(sql));
        SqlTemplate qualified = sql;
        try (Connection connection = withSettings.open()) {
            for (int i = tables.size() - 1; i >= 0; i--) {
                Span table = tables.get(i);
                String name = Sql.queryString(
                        connection,
                        "SELECT relnamespace::regnamespace || '.' || quote_ident(relname) FROM pg_catalog.pg_class"
                                + " WHERE oid = ?::text::regclass",
                        table.text());
                qualified = sql.of(qualified.replaceTokens(table.start(), table.end(), name));
            }
        }
        return qualified.toString();
    }

    private void executeAndLog(Connection connection, String text, Consumer<String> log) throws SQLException {
        try (BoundStatement statement = BoundStatement.ofPlainText(connection, text)) {
            statement.setMaxRows(MAX_ROWS + 1);
            statement.setFetchSize(MAX_ROWS + 1);
            if (statement.execute()) {
                logRows(statement, log);
            }
            // PostgreSQL only warns if the account may not vacuum a table.
            SQLWarning warning = statement.getWarnings();
            for (int i = 0; warning != null && i < MAX_ROWS; i++, warning = warning.getNextWarning()) {
                log.accept("  " + shorten(String.valueOf(warning.getMessage()), MAX_LINE_LENGTH));
            }
        }
    }

    private void logRows(BoundStatement statement, Consumer<String> log) throws SQLException {
        ResultSet rows = statement.getResultSet();
        ResultSetMetaData columns = rows.getMetaData();
        List<String> values = new ArrayList<>();
        for (int i = 1; i <= columns.getColumnCount(); i++) {
            values.add(shorten(columns.getColumnLabel(i), MAX_VALUE_LENGTH));
        }
        log.accept(formatRow(values));
        int count = 0;
        for (; statement.fetchRow(rows); count++) {
            if (count == MAX_ROWS) {
                log.accept("  (only the first " + MAX_ROWS + " rows are shown)");
                return;
            }
            for (int i = 0; i < values.size(); i++) {
                values.set(i, sql.syntax.literals().format(rows, i + 1, MAX_VALUE_LENGTH));
            }
            log.accept(formatRow(values));
        }
        if (count == 0) {
            log.accept("  (no rows)");
        }
    }

    /** Omits the last columns of a wide row, so that no literal is cut. */
    private static String formatRow(List<String> values) {
        StringJoiner row = new StringJoiner(" | ", "  ", "");
        for (String value : values) {
            if (row.length() > MAX_LINE_LENGTH) {
                return row.add("…").toString();
            }
            row.add(value);
        }
        return row.toString();
    }

    /** Also replaces control characters, so that a name or a warning cannot forge a line of the log. */
    private static String shorten(String text, int length) {
        return (text.length() > length ? text.substring(0, length) + "…" : text)
                .replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", " ");
    }
}
