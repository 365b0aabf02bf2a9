package dev.freno.change.cost;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.ChangePlan.ChangeWithWhereClause;
import dev.freno.change.plan.planner.NotInRewriter;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.syntax.QueryBody.Select;
import dev.freno.change.syntax.SqlStatement;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.syntax.TableSource.Table;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.PostgreSqlDialect;
import dev.freno.change.table.TableKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The SQL for the chunks of one job: the statements and the condition of its plan, in the cheapest form that freno
 * knows. A form that the server does not accept, for example because the account may read only some columns, is not used.
 *
 * <p>Immutable.
 */
public final class ChunkSql {
    /**
     * Makes PostgreSQL choose the plan that reads the fewest rows. With the default costs, a chunk of 2,000 rows is
     * joined by scanning a table of 500,000, which is good for one statement, but not for hundreds of chunks. The inflated
     * costs would also start JIT compilation and parallel workers. No plan is forbidden, so a join without an index
     * still gets a hash join.
     */
    private static final String PREFER_INDEX_LOOKUPS =
            "SET LOCAL cpu_tuple_cost = 1; SET LOCAL cpu_index_tuple_cost = 0.5;"
                    + " SET LOCAL random_page_cost = 1; SET LOCAL jit = off; SET LOCAL max_parallel_workers_per_gather = 0";

    /** With the default costs, PostgreSQL also scans a table for a list of about a hundredth of its keys. */
    private static final int LONG_KEY_LIST = 500;

    private final TableKey key;
    private final String alias;
    private final boolean joinsOnPostgres;
    private final List<SqlTemplate> statements;

    /** The limited form of each of the plan's conditions that has one. */
    private final Map<String, SqlTemplate> limitedConditions = new HashMap<>();

    private final List<String> groupColumns = new ArrayList<>();

    /** Reads the catalog, and lets the server check the limited forms. Must be called within a transaction. */
    public ChunkSql(Connection connection, Dialect dialect, ChangePlan plan) throws SQLException {
        ChangeWithWhereClause matching = plan.matching();
        this.key = plan.key();
        this.alias = matching == null ? "" : matching.alias();
        boolean joins = plan.job().changes().stream().anyMatch(ChunkSql::readsSeveralTables);
        this.joinsOnPostgres = joins && dialect instanceof PostgreSqlDialect;
        TableDefinitions tables = new TableDefinitions(connection, dialect);
        if (!joins || !key.isUnique()) {
            this.statements = plan.statements();
        } else if (matching == null) {
            this.statements = limitStatements(tables, plan.statements());
        } else {
            this.statements = limitCondition(tables, plan, matching);
        }
    }

    static boolean readsSeveralTables(SqlTemplate statement) {
        if (statement.tokenEquals(0, "SET")) {
            return false;
        }
        SqlStatement parsed = statement.tree();
        return parsed.descendants(Table.class).size() > (parsed instanceof SqlStatement.Insert ? 2 : 1);
    }

    private List<SqlTemplate> limitStatements(TableDefinitions tables, List<SqlTemplate> planned) throws SQLException {
        List<SqlTemplate> limited = new ArrayList<>();
        for (SqlTemplate statement : planned) {
            List<TableLimit> limits = readsSeveralTables(statement) ? findLimits(tables, statement) : List.of();
            SqlTemplate form = limits.isEmpty() ? null : TableLimit.applyAll(statement, limits, key);
            limited.add(form != null && isAccepted(tables, form) ? form : statement);
        }
        return limited;
    }

    /** Limits the plan's condition, and returns the statements with that condition. */
    private List<SqlTemplate> limitCondition(TableDefinitions tables, ChangePlan plan, ChangeWithWhereClause matching)
            throws SQLException {
        SqlTemplate first = plan.statements().get(0);
        String stable = matching.analysis().stableCondition();
        if (!matching.analysis().isUnaffectedByOwnWrites()) {
            limit(tables, first.of(stable), stable, matching);
        }
        SqlTemplate condition = limit(tables, first.of(matching.condition()), matching.where(), matching);
        if (condition == null) {
            return plan.statements();
        }
        List<SqlTemplate> limited = new ArrayList<>();
        for (SqlTemplate withoutCondition : matching.statementsWithoutCondition()) {
            int chunk = withoutCondition.tokens.size() - 1;
            SqlTemplate statement = first.of(withoutCondition.replaceTokens(chunk, chunk, "(" + condition + ") AND"));
            if (!isAccepted(tables, statement)) {
                return plan.statements();
            }
            limited.add(statement);
        }
        return limited;
    }

    /** Registers the limited form of a condition under the text that callers use for it; null if there is no such form. */
    private @Nullable SqlTemplate limit(
            TableDefinitions tables, SqlTemplate condition, String text, ChangeWithWhereClause matching)
            throws SQLException {
        SqlTemplate select = selectFromChunk(condition, matching);
        List<TableLimit> limits = findLimits(tables, select);
        if (limits.isEmpty() && tables.isPostgres && !matching.analysis().isNondeterministic()) {
            // NOT IN depends on each NULL of its subquery. As NOT EXISTS, it has a separate test for NULL.
            select = selectFromChunk(condition.of(NotInRewriter.rewriteCondition(condition)), matching);
            limits = findLimits(tables, select);
        }
        if (limits.isEmpty()) {
            return null;
        }
        SqlTemplate form = TableLimit.applyAll(select, limits, key);
        int open = form.findKeyword(0, "WHERE") + 1;
        SqlTemplate inParentheses = form.of(form.textOfTokenRange(open + 1, form.findClosingParenthesis(open)));
        SqlTemplate limited = matching.analysis().isNondeterministic()
                ? inParentheses
                : form.of(NotInRewriter.rewriteCondition(inParentheses));
        if (!isAccepted(tables, selectFromChunk(limited, matching))) {
            return null;
        }
        limitedConditions.put(text, limited);
        groupColumns.clear();
        limits.stream()
                .filter(limit -> limit instanceof TableLimit.SameValues && limit.query() instanceof Select)
                .limit(1)
                .flatMap(limit -> ((TableLimit.SameValues) limit).values().stream())
                .map(TableLimit.Value::chunkColumn)
                .filter(Objects::nonNull)
                .forEach(column -> groupColumns.add((alias.isEmpty() ? key.table() + "." : alias) + column.quoted()));
        return limited;
    }

    static SqlTemplate selectFromChunk(SqlTemplate condition, ChangeWithWhereClause matching) {
        return condition.of("SELECT 1 FROM " + matching.from() + " WHERE (" + condition + ") AND " + matching.alias()
                + SqlTemplate.CHUNK);
    }

    private List<TableLimit> findLimits(TableDefinitions tables, SqlTemplate statement) throws SQLException {
        ChunkedQuery chunk = ChunkedQuery.find(tables, key, statement);
        return chunk == null ? List.of() : SubqueryLimiter.findLimits(chunk);
    }

    private static boolean isAccepted(TableDefinitions tables, SqlTemplate statement) throws SQLException {
        Savepoint before = tables.connection.setSavepoint();
        try {
            Sql.execute(
                    tables.connection,
                    tables.dialect.explainPrefix() + statement.replacePlaceholders(prefix -> "FALSE"));
            return true;
        } catch (SQLException refused) {
            // MySQL reports many permanent errors with the general SQLSTATE HY000. A lost connection fails the
            // rollback.
            SqlFailure.Kind kind = SqlFailure.of(refused).kind();
            if (kind == SqlFailure.Kind.BUSY || kind == SqlFailure.Kind.SLOW) {
                throw refused;
            }
            tables.connection.rollback(before);
            return false;
        }
    }

    /** Returns the statements to execute for each chunk. They can contain further {@code {chunk}} placeholders. */
    public List<SqlTemplate> statements() {
        return statements;
    }

    /** Builds the condition that a row belongs to a chunk, and matches the plan's condition or a part of it. */
    public Condition matchingRowsOfChunk(String condition, ChunkRows rows) {
        SqlTemplate limited = limitedConditions.get(condition);
        List<Sql.Parameter> values = new ArrayList<>();
        String sql = limited == null
                ? condition
                : limited.replacePlaceholders(prefix -> {
                    Condition inner = key.of(prefix).chunkCondition(rows);
                    values.addAll(inner.values());
                    return inner.sql();
                });
        return new Condition("(" + sql + ")", values).and(key.of(alias).chunkCondition(rows));
    }

    /**
     * Returns the columns of the job's table by which the condition groups rows; empty if it has no limited groups. In
     * the order of these columns, each chunk touches only a few groups, however large they are.
     */
    public List<String> groupColumns() {
        return List.copyOf(groupColumns);
    }

    /** Adjusts the server's query planner for the rest of a chunk's transaction. */
    public void prepareTransaction(Connection connection) throws SQLException {
        if (joinsOnPostgres) {
            Sql.execute(connection, PREFER_INDEX_LOOKUPS);
        }
    }

    /** Like {@link #prepareTransaction(Connection)}, for a transaction that changes these rows. */
    public void prepareTransaction(Connection connection, ChunkRows rows) throws SQLException {
        boolean hasLongList =
                rows instanceof ChunkRows.ByKeys listed && listed.keys().size() >= LONG_KEY_LIST;
        if (joinsOnPostgres || (hasLongList && statements.get(0).isPostgres())) {
            Sql.execute(connection, PREFER_INDEX_LOOKUPS);
        }
    }
}
