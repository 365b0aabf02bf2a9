package dev.freno.change.script;

import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.FromItem;
import dev.freno.change.syntax.RowChange;
import dev.freno.change.syntax.RowSelection;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.UniqueKeyFinder;
import dev.freno.change.task.ChangeTask;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Enforces {@code --at-most} by counting the matching rows. Each count stops as soon as it exceeds the limit. */
final class RowLimit {
    private RowLimit() {}

    /** Returns whether any statement of a task matches more rows than the limit, summed over its target tables. */
    static boolean isExceeded(ChangeTask task, JobConnectionFactory sessions, long limit) throws SQLException {
        try (Connection connection = sessions.open()) {
            connection.setAutoCommit(false);
            sessions.prepareTransaction(connection, JobConnectionFactory.TransactionPurpose.SEARCH);
            boolean isExceeded = false;
            for (List<String> selects : buildMatchingRowQueries(connection, task)) {
                long rows = 0;
                for (String select : selects) {
                    String limited = select + " LIMIT " + Math.max(limit, limit + 1);
                    rows += Long.parseLong(
                            Sql.queryString(connection, "SELECT COUNT(*) FROM (" + limited + ") AS found"));
                }
                isExceeded |= rows > limit;
            }
            connection.rollback();
            return isExceeded;
        }
    }

    /** Builds the queries that select the matching rows: for each statement, one query per target table. */
    private static List<List<String>> buildMatchingRowQueries(Connection connection, ChangeTask task)
            throws SQLException {
        Dialect dialect = Dialect.of(connection);
        List<List<String>> selects = new ArrayList<>();
        for (SqlTemplate change : task.parse(connection).changes()) {
            selects.add(buildMatchingRowQueries(
                    connection, dialect, change.of(change.replacePlaceholders(alias -> "TRUE"))));
        }
        return selects;
    }

    private static List<String> buildMatchingRowQueries(Connection connection, Dialect dialect, SqlTemplate statement)
            throws SQLException {
        RowSelection query = ChunkedStatementRewriter.findMainQuery(CteInliner.inline(statement));
        if (query == null
                || query.span().source().tokenEquals(query.whereClause().end(), "UNION")
                || (query instanceof RowChange change && change.changedItems().isEmpty())) {
            throw new RefusedException(
                    Reason.UNSUPPORTED_SYNTAX,
                    "--at-most cannot count the rows of this:\n  " + ScriptText.abbreviate(statement.toString()),
                    List.of());
        }
        String rows = " FROM " + query.fromText() + (query.where() != null ? " WHERE " + query.whereText() : "");
        if (!(query instanceof RowChange change) || query.fromItems().size() == 1) {
            return List.of("SELECT 1 AS one" + rows);
        }
        List<String> selects = new ArrayList<>();
        for (FromItem target : change.changedItems()) {
            List<String> key = UniqueKeyFinder.findColumns(connection, dialect, target.table()).stream()
                    .map(column -> target.qualifier() + "." + column)
                    .toList();
            selects.add(
                    key.isEmpty()
                            ? "SELECT 1 AS one" + rows
                            : "SELECT " + String.join(", ", key) + rows + " GROUP BY " + String.join(", ", key)
                                    + " HAVING COUNT(" + key.get(0) + ") > 0");
        }
        return selects;
    }
}
