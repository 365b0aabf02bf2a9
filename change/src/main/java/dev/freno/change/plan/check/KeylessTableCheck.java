package dev.freno.change.plan.check;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.TableId;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.JobKind;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.Index;
import dev.freno.change.table.PostgreSqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;

/**
 * Refuses the jobs that are unsafe on a table without a unique key. Allowed are a delete or a move whose condition does
 * not depend on the job's own changes, an {@code INSERT … SELECT} along an index, and on PostgreSQL an update with a
 * {@code RepeatSafety.DoneMark}.
 */
final class KeylessTableCheck {
    /** On MySQL, a table with up to this many rows needs no index: scanning it once for each chunk is acceptable. */
    private static final int MAX_ROWS_WITHOUT_INDEX = 100_000;

    /**
     * The maximum number of rows per index value for moving rows out of a MySQL table without a unique key. Each chunk
     * rereads all rows that share its index value, so more duplicates would make the job slow.
     */
    private static final int MAX_ROWS_PER_INDEX_VALUE = 10_000;

    private static final String ADD_KEY_ADVICE = "Add a primary key, or a unique key whose columns are NOT NULL";

    private static final String MARK_ROWS_ADVICE =
            "An update needs no key if its rows stop matching, and its new values"
                    + " do not read the assigned columns, as in SET unit = 'ms' WHERE unit IS NULL";

    private final Connection connection;
    private final Dialect dialect;
    private final ChangePlan plan;
    private final String table;

    KeylessTableCheck(Connection connection, Dialect dialect, ChangePlan plan) {
        this.connection = connection;
        this.dialect = dialect;
        this.plan = plan;
        this.table = plan.key().table();
    }

    /**
     * Checks that the job can run safely on a table without a unique key.
     *
     * @throws RefusedException if the job is unsafe; the message names the key or index that would make it
     *     possible
     */
    void check() throws SQLException {
        if (Catalog.of(connection, dialect).resolveExisting(table).kind() == TableId.Kind.VIEW) {
            throw new RefusedException(
                    Reason.NO_USABLE_KEY,
                    table.replace("`", "") + " is a view, which has no key. Name the table whose rows are to change");
        }
        List<Index> indexes = Index.readAll(connection, dialect, table).stream()
                .filter(index -> !index.paginationColumns().isEmpty())
                .toList();
        ChangePlan.ChangeWithWhereClause matching = plan.matching();
        boolean isPostgres = dialect instanceof PostgreSqlDialect;
        boolean updates = matching == null
                ? plan.statements().stream().allMatch(statement -> statement.tokenEquals(0, "UPDATE"))
                : !matching.deletesRows();
        if (updates && (!isPostgres || plan.repeatSafety().doneMark() == null)) {
            throw refusalException(
                    "freno could not tell which rows it has updated",
                    isPostgres ? ADD_KEY_ADVICE + ". " + MARK_ROWS_ADVICE : ADD_KEY_ADVICE);
        }
        if (matching == null) {
            checkInsertSelect(indexes);
            return;
        }
        if (!plan.reasonToCollectKeysFirst().isEmpty()) {
            throw refusalException(
                    "freno cannot list the rows that match, which is needed because " + plan.reasonToCollectKeysFirst(),
                    ADD_KEY_ADVICE);
        }
        if (matching.analysis().readsOwnTable() || matching.analysis().isNondeterministic()) {
            String cause =
                    matching.analysis().isNondeterministic() ? "is not deterministic" : "reads the table a second time";
            throw refusalException(
                    "freno cannot list the rows that match, which is needed because the condition " + cause,
                    ADD_KEY_ADVICE);
        }
        if (plan.kind() instanceof JobKind.Move move
                && !move.foreignKeys().cascades().isEmpty()) {
            throw refusalException("freno cannot make sure that a moved row has no children", ADD_KEY_ADVICE);
        }
        if (!isPostgres) {
            checkDeleteAllowsLimit();
            checkHasUsableIndex(indexes, matching);
        }
    }

    private void checkInsertSelect(List<Index> indexes) {
        SqlTemplate first = plan.statements().get(0);
        boolean isCopy = plan.statements().size() == 1
                && first.splitStatements().size() == 1
                && first.tree().changedTables().isEmpty()
                && first.chunkPlaceholderIndexes().stream()
                        .allMatch(chunk -> first.tokens.get(chunk).group() < 0)
                && first.containsKeyword(Set.of("INSERT", "REPLACE"));
        if (!isCopy) {
            throw refusalException(
                    "freno can only run a DELETE of its rows, a move, or one INSERT … SELECT with {chunk} in its"
                            + " outermost query",
                    ADD_KEY_ADVICE);
        }
        if (indexes.isEmpty()) {
            throw refusalException(
                    "a copy must read it in index order, and it has no index that is suitable for range scans",
                    "Create an index on columns that no session updates");
        }
    }

    /**
     * Refuses MySQL's multi-table {@code DELETE} syntax, which does not allow the {@code LIMIT} that each chunk needs.
     */
    private void checkDeleteAllowsLimit() {
        SqlTemplate delete = plan.statements().get(plan.statements().size() - 1);
        int from = delete.findKeyword(0, "FROM");
        boolean namesTargets = from > 1 && !delete.isKeyword(from - 1, Set.of("LOW_PRIORITY", "QUICK", "IGNORE"));
        if (namesTargets || delete.findKeyword(0, "USING") < delete.tokens.size()) {
            throw refusalException(
                    "freno must add a LIMIT, which this form of DELETE does not allow",
                    "Begin the statement with DELETE FROM " + table.replace("`", "") + " WHERE");
        }
    }

    private void checkHasUsableIndex(List<Index> indexes, ChangePlan.ChangeWithWhereClause matching)
            throws SQLException {
        boolean isMove = plan.kind() instanceof JobKind.Move;
        long values =
                indexes.stream().mapToLong(Index::estimatedDistinctValues).max().orElse(0);
        if (isMove
                ? dialect.estimatedRows(connection, table) / Math.max(1, values) <= MAX_ROWS_PER_INDEX_VALUE
                : !indexes.isEmpty()) {
            return;
        }
        String matchingRows = "SELECT * FROM " + matching.from() + " WHERE (" + matching.where() + ")";
        if (Sql.countRowsUpToLimit(connection, table, Condition.TRUE, MAX_ROWS_WITHOUT_INDEX + 1L)
                        > MAX_ROWS_WITHOUT_INDEX
                && (isMove || dialect.explainIndexAccess(connection, table, matching.alias(), matchingRows) == null)) {
            throw refusalException(
                    "freno needs an index to split it into chunks, and finds none that is selective enough",
                    "Create an index, preferably on the columns of the condition");
        }
    }

    private IllegalArgumentException refusalException(String consequence, String advice) {
        return new RefusedException(
                Reason.NO_USABLE_KEY,
                table.replace("`", "") + " has no primary key, so " + consequence + ". " + advice);
    }
}
