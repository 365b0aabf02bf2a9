package dev.freno.client.change.script;

import dev.freno.client.change.plan.Task;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.Query.Source;
import dev.freno.client.change.sql.Sessions;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.Template;
import dev.freno.client.change.sql.UniqueKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Enforces {@code --at-most} by counting the matching rows. Each count stops as soon as it exceeds the limit. */
final class RowLimit {
    private RowLimit() {}

    /** Returns whether any statement of a task matches more rows than the limit, summed over its target tables. */
    static boolean isExceeded(Task task, Sessions sessions, long limit) throws SQLException {
        try (Connection connection = sessions.open()) {
            connection.setAutoCommit(false);
            sessions.begin(connection, Sessions.Purpose.SEARCH);
            boolean isExceeded = false;
            for (List<String> selects : selects(connection, task)) {
                long rows = 0;
                for (String select : selects) {
                    String limited = select + " LIMIT " + Math.max(limit, limit + 1);
                    rows += Long.parseLong(Sql.text(connection, "SELECT COUNT(*) FROM (" + limited + ") AS found"));
                }
                isExceeded |= rows > limit;
            }
            connection.rollback();
            return isExceeded;
        }
    }

    /** Builds the queries that select the matching rows: for each statement, one query per target table. */
    private static List<List<String>> selects(Connection connection, Task task) throws SQLException {
        Dialect dialect = Dialect.of(connection);
        if (!(task instanceof Task.Statements)) {
            String table = task instanceof Task.Update update ? update.table() : ((Task.Delete) task).table();
            String where = task instanceof Task.Update update ? update.where() : ((Task.Delete) task).where();
            return List.of(List.of("SELECT 1 AS one FROM " + dialect.quoted(connection, table) + " WHERE ("
                    + Template.condition(connection, where) + ")"));
        }
        List<List<String>> selects = new ArrayList<>();
        for (String text : task.text()) {
            for (Template part : Template.of(connection, text).parts()) {
                if (Guards.changesRows(part)) {
                    selects.add(selects(connection, dialect, part.of(part.with(alias -> "TRUE"))));
                }
            }
        }
        return selects;
    }

    private static List<String> selects(Connection connection, Dialect dialect, Template statement)
            throws SQLException {
        Query query = StatementSplitter.drivingQuery(WithQueries.inline(statement));
        if (query == null
                || query.sql.is(query.tail, "UNION")
                || (!query.is("SELECT") && query.targets().isEmpty())) {
            throw new Refusal(Statements.cause("--at-most cannot count the rows of this", statement), List.of());
        }
        String rows = " FROM " + query.from() + (query.hasWhere() ? " WHERE " + query.condition() : "");
        if (query.is("SELECT") || query.sources.size() == 1) {
            return List.of("SELECT 1 AS one" + rows);
        }
        List<String> selects = new ArrayList<>();
        for (Source target : query.targets()) {
            List<String> key = UniqueKey.columns(connection, dialect, target.table()).stream()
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
