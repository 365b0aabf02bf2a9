package dev.freno.change.script;

import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.With;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.ErrorLocation;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Lets the server check a statement's syntax, names and privileges, without executing the statement. freno does that
 * for the user's own text before any rewrite, because a rewrite can turn a wrong statement into a valid one: in a
 * subquery, a misspelt column of a {@code WITH} query would bind to the outer table.
 */
final class ServerCheck {
    /** MySQL's error for a subquery on the table being changed. A job can still run such a statement, in two steps. */
    private static final int READS_TARGET_IN_MYSQL = 1093;

    private static final int SYNTAX_ERROR_IN_MYSQL = 1064;

    private ServerCheck() {}

    /** Throws the server's error if the server rejects the statement. {@code {chunk}} counts as {@code TRUE}. */
    static void requireValid(Connection connection, SqlTemplate statement) throws SQLException {
        try {
            explainOrPrepare(connection, statement);
        } catch (SQLException rejected) {
            if (rejected.getErrorCode() == SYNTAX_ERROR_IN_MYSQL && isChangeAfterWithOnMariaDb(connection, statement)) {
                requireValidWithQueries(connection, statement);
            } else if (rejected.getErrorCode() != READS_TARGET_IN_MYSQL) {
                throw rejected;
            }
        }
    }

    /** MariaDB lacks {@code WITH} before {@code DELETE} and {@code UPDATE}, but freno runs both, with subqueries. */
    private static boolean isChangeAfterWithOnMariaDb(Connection connection, SqlTemplate statement)
            throws SQLException {
        return statement.tokenEquals(0, "WITH")
                && statement.isKeyword(
                        statement.findKeyword(0, "SELECT", "INSERT", "DELETE", "UPDATE"), Set.of("DELETE", "UPDATE"))
                && Sql.queryString(connection, "SELECT @@version").contains("MariaDB");
    }

    /** Checks the {@code WITH} queries on their own. The rest of the statement is checked once they are inlined. */
    private static void requireValidWithQueries(Connection connection, SqlTemplate statement) throws SQLException {
        With with = Objects.requireNonNull(statement.tree().with());
        String uses = with.queries().stream()
                .map(query -> " SELECT 1 FROM " + query.name().text())
                .collect(Collectors.joining(" UNION ALL"));
        explainOrPrepare(connection, statement.of(with.text() + uses));
    }

    /** Checks a statement of a script as the user wrote it. */
    static void requireValid(Connection connection, ScriptText script, int statement) throws SQLException {
        try {
            requireValid(connection, script.written().get(statement));
        } catch (SQLException rejected) {
            throw addStatement(rejected, script, statement);
        }
    }

    /** Adds the statement and its line to a server's error, if the script has several statements. */
    static SQLException addStatement(SQLException rejected, ScriptText script, int statement) {
        return script.size() == 1
                ? rejected
                : new SQLException(
                        script.formatRefusal(
                                SqlFailure.of(rejected).message().strip() + "\nin this statement", statement),
                        rejected.getSQLState(),
                        rejected.getErrorCode(),
                        rejected);
    }

    private static void explainOrPrepare(Connection connection, SqlTemplate statement) throws SQLException {
        String sql = statement.replacePlaceholders(alias -> "TRUE");
        // On MySQL and MariaDB, EXPLAIN of a change runs constant subqueries with row locks. PREPARE locks no row.
        if (!statement.isPostgres() && statement.containsKeyword(Set.of("SELECT")) && isPrepared(connection, sql)) {
            return;
        }
        String explain = Dialect.of(connection).explainPrefix() + sql;
        try (BoundStatement check = BoundStatement.ofPlainText(connection, explain)) {
            // The server must judge the text, not the driver's translation of its braces.
            check.setEscapeProcessing(false);
            check.execute();
        } catch (SQLException rejected) {
            if (rejected.getErrorCode() != SqlFailure.NO_EXPLAIN_IN_MYSQL) {
                throw ErrorLocation.attachQuotation(rejected, explain);
            }
            // The account may use a view, but not see its plan. PREPARE resolves the names without that right.
            prepare(connection, sql);
        }
    }

    /** Returns false if the server rejects {@code PREPARE}: the statement is invalid, or of a kind that cannot be prepared. */
    private static boolean isPrepared(Connection connection, String sql) throws SQLException {
        try {
            prepare(connection, sql);
            return true;
        } catch (SQLException rejected) {
            if (SqlFailure.of(rejected).kind() != SqlFailure.Kind.FINAL) {
                throw rejected;
            }
            return false;
        }
    }

    private static void prepare(Connection connection, String sql) throws SQLException {
        Sql.execute(connection, "PREPARE freno_check FROM ?", sql);
        Sql.execute(connection, "DEALLOCATE PREPARE freno_check");
    }
}
