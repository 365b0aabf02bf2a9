package dev.freno.change.run;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.With;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;

/**
 * Counts the rows that a chunk deletes or updates in {@code WITH} queries, for {@link RowRateLimit}. For
 * {@code WITH gone AS (DELETE …) INSERT … GROUP BY day}, PostgreSQL reports only the few inserted rows, so this class
 * reads the server's counters for the transaction.
 *
 * <p>Not thread-safe.
 */
final class WithQueryRowCounter {
    private final List<String> tables;

    /** The counters can include earlier transactions of the session. Empty if {@code track_counts} is off. */
    private String countBeforeChunk = "";

    WithQueryRowCounter(ChangePlan plan) {
        this.tables = plan.job().changes().stream()
                .flatMap(statement -> statement.tree().descendants(With.Cte.class).stream())
                .flatMap(query -> query.body().changedTables().stream())
                .map(table -> table.name().text())
                .toList();
    }

    void beginChunk(Connection connection) throws SQLException {
        countBeforeChunk = readCounters(connection);
    }

    /** Must be called in the transaction of {@link #beginChunk}. Without counters, each row of the chunk counts. */
    long countChangedRows(Connection connection, long rowsOfChunk) throws SQLException {
        String count = readCounters(connection);
        return count.isEmpty() || countBeforeChunk.isEmpty()
                ? rowsOfChunk
                : Long.parseLong(count) - Long.parseLong(countBeforeChunk);
    }

    private String readCounters(Connection connection) throws SQLException {
        if (tables.isEmpty()) {
            return "0";
        }
        String placeholders = String.join(", ", Collections.nCopies(tables.size(), "CAST(? AS text)"));
        String query = """
                WITH RECURSIVE part (id) AS (
                    SELECT CAST(to_regclass(name) AS oid) FROM unnest(ARRAY[%s]) name
                    UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id)
                SELECT coalesce(sum(pg_stat_get_xact_tuples_updated(id) + pg_stat_get_xact_tuples_deleted(id)), 0)
                FROM part HAVING current_setting('track_counts') = 'on'""".formatted(placeholders);
        return Sql.queryString(connection, query, tables.toArray());
    }
}
