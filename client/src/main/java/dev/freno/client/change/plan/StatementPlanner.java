package dev.freno.client.change.plan;

import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.Template;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Turns statements that contain {@code {chunk}} into a {@link ChangePlan}. */
final class StatementPlanner {
    private static final String AMBIGUOUS = "42702";
    private static final int AMBIGUOUS_IN_MYSQL = 1052;

    private StatementPlanner() {}

    /**
     * Checks the statements of a task, and builds their plan.
     *
     * @throws IllegalArgumentException if the statements would have another result in chunks
     */
    static ChangePlan plan(Connection connection, Dialect dialect, Task.Statements task) throws SQLException {
        List<Template> statements = new ArrayList<>();
        for (String text : task.text()) {
            statements.addAll(Template.of(connection, text).parts());
        }
        if (statements.isEmpty()) {
            throw new IllegalArgumentException("a job needs a statement");
        }
        for (Template statement : statements) {
            if (statement.is(0, "SET") && !isChunkSetting(statement)) {
                throw StatementCheck.refusal(
                        statement, "a job cannot execute this. Write the value into the statement that uses it");
            }
        }
        Template last = statements.get(statements.size() - 1);
        TableKey key =
                TableKey.of(connection, dialect, task.table() == null ? StatementCheck.changed(last) : task.table());
        RowChange rows = check(connection, dialect, key, statements);
        List<String> tables = new ArrayList<>();
        for (Template statement : statements) {
            if (statement.is(0, "SET")) {
                tables.add(key.table());
                continue;
            }
            int into = statement.find(0, "INTO") + 1;
            String written = into > statement.tokens.size()
                    ? changedOrDriver(statement, key)
                    : statement.text(into, into + 2 * statement.name(into).size() - 1);
            tables.add(dialect.quoted(connection, written));
        }
        boolean deletes = statements.stream().anyMatch(statement -> statement.has(Set.of("DELETE")));
        if (deletes && !tables.get(0).equals(key.table())) {
            ChangePlan.checkCopies(connection, dialect, key.table());
        }
        List<String> copies = new ArrayList<>();
        if (statements.size() == 2 && RowChange.isMove(statements.get(0), last)) {
            Template copy = statements.get(0);
            copies.add(copy.text(0, copy.find(0, "WHERE")));
            rows = RowChange.of(last, key);
        }
        if (rows != null) {
            return ChangePlan.of(connection, dialect, key, copies, tables, rows);
        }
        List<Template> executed = new ArrayList<>();
        for (Template statement : statements) {
            executed.add(withoutFullScans(connection, dialect, statement, key));
        }
        return new ChangePlan(key, executed, tables, null);
    }

    /** Runs the {@link StatementCheck}, and adds advice to the server's errors that have a known remedy. */
    private static @Nullable RowChange check(
            Connection connection, Dialect dialect, TableKey key, List<Template> statements) throws SQLException {
        try {
            return new StatementCheck(connection, dialect, key).check(statements);
        } catch (SQLException wrong) {
            if (wrong.getErrorCode() == SqlFailure.NO_EXPLAIN_IN_MYSQL) {
                throw new IllegalArgumentException(
                        "the account may not see the query plan of a view, by which freno checks the statement."
                                + " Run first: GRANT SHOW VIEW ON `"
                                + connection.getCatalog().replace("`", "``") + "`.* TO " + dialect.account(connection),
                        wrong);
            }
            throw AMBIGUOUS.equals(wrong.getSQLState()) || wrong.getErrorCode() == AMBIGUOUS_IN_MYSQL
                    ? new SQLException(
                            wrong.getMessage() + ". If it is in the key of " + key.table()
                                    + ", write o.{chunk}, with the table's alias",
                            AMBIGUOUS,
                            wrong)
                    : wrong;
        }
    }

    /** Returns the table that a statement changes, or the chunked table if the statement changes several. */
    private static String changedOrDriver(Template statement, TableKey key) {
        return statement.changed().size() > 1 ? key.table() : StatementCheck.changed(statement);
    }

    /** Rewrites two kinds of statements for which the database would read a whole table in each chunk. */
    private static Template withoutFullScans(Connection connection, Dialect dialect, Template statement, TableKey key) {
        Joins joins = Joins.of(connection, dialect, statement, key);
        if (joins != null) {
            return joins.withGroupsOfChunk();
        }
        if (statement.isPostgres() || !statement.is(0, "DELETE") || !statement.is(1, "FROM")) {
            return statement;
        }
        // MariaDB before 11.1 turns IN (SELECT …) into a join only in the syntax for several tables.
        Query delete = new Query(statement, 0);
        Query.Source target = delete.sources.get(0);
        boolean isSimple =
                delete.sources.size() == 1 && target.isBare() && target.alias().isEmpty() && delete.tail == delete.end;
        return isSimple ? statement.of(statement.replace(1, 1, target.table())) : statement;
    }

    /** Whether a statement is a PostgreSQL {@code SET LOCAL} that changes neither the search path nor the role. */
    private static boolean isChunkSetting(Template set) {
        return set.syntax.isPostgres
                && set.is(1, "LOCAL")
                && !set.has(Set.of("SEARCH_PATH", "SCHEMA", "ROLE", "AUTHORIZATION"));
    }
}
