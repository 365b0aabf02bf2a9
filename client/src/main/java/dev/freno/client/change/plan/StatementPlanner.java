package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.ParsedQuery;
import dev.freno.client.change.sql.RefusedException;
import dev.freno.client.change.sql.RefusedException.Reason;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.client.change.sql.SqlTemplate;
import dev.freno.client.change.sql.TableKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Turns statements that contain {@code {chunk}} into a {@link ChangePlan}. */
final class StatementPlanner {
    private static final String AMBIGUOUS_COLUMN_STATE = "42702";
    private static final int MYSQL_AMBIGUOUS_COLUMN = 1052;

    private StatementPlanner() {}

    /**
     * Checks the statements of a task, and builds their plan.
     *
     * @throws RefusedException if the statements would have another result in chunks
     */
    static ChangePlan plan(Connection connection, Dialect dialect, ChangeTask.Statements task) throws SQLException {
        List<SqlTemplate> statements = new ArrayList<>();
        for (String text : task.text()) {
            statements.addAll(SqlTemplate.of(connection, text).splitStatements());
        }
        if (statements.isEmpty()) {
            throw new RefusedException(Reason.MALFORMED_INPUT, "a job needs a statement");
        }
        for (SqlTemplate statement : statements) {
            if (statement.tokenEquals(0, "SET") && !isHarmlessSetLocal(statement)) {
                throw StatementCheck.refusal(
                        Reason.UNSUPPORTED_STATEMENT,
                        statement,
                        "a job cannot execute this. Write the value into the statement that uses it");
            }
        }
        SqlTemplate last = statements.get(statements.size() - 1);
        TableKey key = TableKey.of(
                connection, dialect, task.table() == null ? StatementCheck.changedTable(last) : task.table());
        SingleTableChange rows = check(connection, dialect, key, statements);
        List<String> tables = new ArrayList<>();
        for (SqlTemplate statement : statements) {
            if (statement.tokenEquals(0, "SET")) {
                tables.add(key.table());
                continue;
            }
            int into = statement.findKeyword(0, "INTO") + 1;
            String written = into > statement.tokens.size()
                    ? mainTargetTable(statement, key)
                    : statement.textOfTokenRange(
                            into, into + 2 * statement.qualifiedNameAt(into).size() - 1);
            tables.add(dialect.quotedTableName(connection, written));
        }
        boolean deletes = statements.stream().anyMatch(statement -> statement.containsKeyword(Set.of("DELETE")));
        if (deletes && !tables.get(0).equals(key.table())) {
            ChangePlan.refuseUnsafeArchiveMove(connection, dialect, key.table());
        }
        List<String> copies = new ArrayList<>();
        if (statements.size() == 2 && SingleTableChange.isCopyThenDelete(statements.get(0), last)) {
            SqlTemplate copy = statements.get(0);
            copies.add(copy.textOfTokenRange(0, copy.findKeyword(0, "WHERE")));
            rows = SingleTableChange.of(last, key);
        }
        if (rows != null) {
            return ChangePlan.of(connection, dialect, key, copies, tables, rows);
        }
        List<SqlTemplate> executed = new ArrayList<>();
        for (SqlTemplate statement : statements) {
            executed.add(rewriteToAvoidFullScans(statement));
        }
        return new ChangePlan(key, executed, tables, null);
    }

    /** Runs the {@link StatementCheck}, and adds advice to the server's errors that have a known remedy. */
    private static @Nullable SingleTableChange check(
            Connection connection, Dialect dialect, TableKey key, List<SqlTemplate> statements) throws SQLException {
        try {
            return new StatementCheck(connection, dialect, key).check(statements);
        } catch (SQLException failure) {
            if (failure.getErrorCode() == SqlFailure.NO_EXPLAIN_IN_MYSQL) {
                throw new RefusedException(
                        Reason.MISSING_PRIVILEGE,
                        "the account may not see the query plan of a view, by which freno checks the statement."
                                + " Run first: GRANT SHOW VIEW ON `"
                                + connection.getCatalog().replace("`", "``") + "`.* TO "
                                + dialect.currentAccount(connection),
                        failure);
            }
            throw AMBIGUOUS_COLUMN_STATE.equals(failure.getSQLState())
                            || failure.getErrorCode() == MYSQL_AMBIGUOUS_COLUMN
                    ? new SQLException(
                            failure.getMessage() + ". If it is in the key of " + key.table()
                                    + ", write o.{chunk}, with the table's alias",
                            AMBIGUOUS_COLUMN_STATE,
                            failure)
                    : failure;
        }
    }

    /** Returns the table that a statement changes, or the chunked table if the statement changes several. */
    private static String mainTargetTable(SqlTemplate statement, TableKey key) {
        return statement.changedTables().size() > 1 ? key.table() : StatementCheck.changedTable(statement);
    }

    /** Converts a MySQL or MariaDB {@code DELETE} to the multi-table syntax, so that a chunk avoids a table scan. */
    private static SqlTemplate rewriteToAvoidFullScans(SqlTemplate statement) {
        if (statement.isPostgres() || !statement.tokenEquals(0, "DELETE") || !statement.tokenEquals(1, "FROM")) {
            return statement;
        }
        // Rewrite DELETE FROM t as DELETE t FROM t. MariaDB before 11.1 optimizes IN (SELECT …) into a join only in
        // that multi-table syntax.
        ParsedQuery delete = new ParsedQuery(statement, 0);
        ParsedQuery.FromItem target = delete.sources.get(0);
        boolean isSimple =
                delete.sources.size() == 1 && target.isBare() && target.alias().isEmpty() && delete.tail == delete.end;
        return isSimple ? statement.of(statement.replaceTokens(1, 1, target.table())) : statement;
    }

    /** Whether a statement is a PostgreSQL {@code SET LOCAL} that changes neither the search path nor the role. */
    private static boolean isHarmlessSetLocal(SqlTemplate set) {
        return set.syntax.isPostgres
                && set.tokenEquals(1, "LOCAL")
                && !set.containsKeyword(Set.of("SEARCH_PATH", "SCHEMA", "ROLE", "AUTHORIZATION"));
    }
}
