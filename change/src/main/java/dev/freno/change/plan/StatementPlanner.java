package dev.freno.change.plan;

import dev.freno.change.sql.Dialect;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.sql.SqlTemplate;
import dev.freno.change.sql.TableKey;
import dev.freno.change.syntax.Node;
import dev.freno.change.syntax.ParsedQuery;
import dev.freno.change.syntax.QueryBody;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.Span;
import dev.freno.change.syntax.SqlStatement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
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
        try {
            return planStatements(Planning.of(connection, dialect, key), statements, false);
        } catch (SQLException failure) {
            // Add advice to those errors of the server that have a known remedy.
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

    /** Plans statements whose chunked table is known; {@code isAdvice} is true for SQL that freno is about to suggest. */
    static ChangePlan planStatements(Planning planning, List<SqlTemplate> statements, boolean isAdvice)
            throws SQLException {
        List<ChunkedStatement> changes = new ArrayList<>();
        List<String> tables = new ArrayList<>();
        for (SqlTemplate statement : statements) {
            if (statement.tokenEquals(0, "SET")) {
                tables.add(planning.key().table());
            } else {
                changes.add(new StatementCheck(planning, isAdvice).check(statement));
                tables.add(findWrittenTable(planning, changes.get(changes.size() - 1)));
            }
        }
        if (changes.isEmpty()) {
            throw new RefusedException(Reason.MALFORMED_INPUT, "a job needs a statement");
        }
        refuseVolatileConditions(planning, changes);
        ChunkedStatement last = changes.get(changes.size() - 1);
        boolean changesChunkedTable = last.targets().size() == 1
                && last.limitedTables().size() == 1
                && last.isLimited(last.targets().get(0).table());
        SingleTableChange rows = changesChunkedTable ? SingleTableChange.of(last.scopes.sql, planning.key()) : null;
        if (rows != null && statements.size() == 1) {
            return ConditionPlanner.plan(planning, null, tables, rows);
        }
        ConditionPlanner.Copy copy = statements.size() == 2 ? findCopyOfMove(changes.get(0), last) : null;
        if (rows != null && copy != null) {
            return ConditionPlanner.plan(planning, copy, tables, rows);
        }

        JobEffects effects =
                new EffectsAnalyzer(planning.catalog(), planning.table(), changes, false).analyseStatements();
        KeyChangeCheck.refuseKeyChange(planning.table(), last, effects);
        new EffectsCheck(planning.catalog(), effects, changes).check();
        for (ChunkedStatement change : changes) {
            new DeferredChecks(planning).refuseCollisions(change, effects);
            new RowOrderCheck(planning, effects, change).check();
        }
        List<SqlTemplate> executed = new ArrayList<>();
        for (SqlTemplate statement : statements) {
            executed.add(rewriteToAvoidFullScans(statement));
        }
        boolean endsWithDelete = !last.targets().isEmpty()
                && last.targets().stream().allMatch(target -> target.statement() instanceof SqlStatement.Delete);
        return new ChangePlan(
                planning.key(),
                executed,
                tables,
                new JobKind.Statements(endsWithDelete, new ArchiveMoveCheck(planning).checkStatements(changes)),
                new RepeatAnalyzer(effects, planning.table().key()).ofStatements(changes),
                effects.readsOtherRows());
    }

    /** Returns the first statement as the copy of a move, if the second one deletes the same rows of a single table. */
    private static ConditionPlanner.@Nullable Copy findCopyOfMove(ChunkedStatement first, ChunkedStatement second) {
        if (!(first.scopes.root instanceof SqlStatement.Insert insert)
                || !SingleTableChange.selectsSameRows(insert, second.scopes.root)) {
            return null;
        }
        SqlTemplate sql = first.scopes.sql;
        QueryBody.Select select = Objects.requireNonNull(insert.source().select());
        Span where = Objects.requireNonNull(select.where()).span();
        String tail = sql.textOfTokenRange(where.end(), sql.tokens.size());
        return select.factors().size() == 1 && first.targets().isEmpty()
                ? new ConditionPlanner.Copy(
                        sql.textOfTokenRange(0, where.start() - 1), tail.isEmpty() ? "" : " " + tail, true)
                : null;
    }

    /** Refuses a job in which two conditions call a function such as {@code random()}, and so can select different rows. */
    private static void refuseVolatileConditions(Planning planning, List<ChunkedStatement> changes)
            throws SQLException {
        int volatileStatements = 0;
        for (ChunkedStatement change : changes.size() > 1 ? changes : List.<ChunkedStatement>of()) {
            boolean isVolatile = false;
            for (RowSelection query : change.scopes.root.descendants(RowSelection.class)) {
                List<Node> filters = new ArrayList<>(query.from());
                filters.addAll(query.where() == null ? List.of() : List.of(query.where()));
                for (Node filter : filters) {
                    ExpressionEffects calls =
                            ExpressionEffects.ofCalls(planning.catalog(), change.scopes.sql.of(filter.text()));
                    isVolatile |= calls.isRandom() || calls.readsClock();
                }
            }
            volatileStatements += isVolatile ? 1 : 0;
        }
        if (volatileStatements > 1) {
            throw new RefusedException(
                    Reason.UNKNOWN_EFFECTS,
                    "a volatile function, such as random() or a clock, can select other rows in the"
                            + " next statement. Write now() for the time. Otherwise, first mark the rows in a column");
        }
    }

    /** Returns the table whose rows the server counts for a statement; the chunked table if the statement changes several. */
    private static String findWrittenTable(Planning planning, ChunkedStatement statement) throws SQLException {
        List<ChunkedStatement.Target> targets = statement.targets();
        String table = statement.scopes.root instanceof SqlStatement.Insert insert
                ? insert.target().name().text()
                : targets.size() == 1
                        ? targets.get(0).table().name().text()
                        : planning.key().table();
        return planning.table().id().equals(planning.catalog().resolve(table))
                ? planning.key().table()
                : planning.dialect().quotedTableName(planning.connection(), table);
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
