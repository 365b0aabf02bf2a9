package dev.freno.client.change.script;

import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.ParsedQuery;
import dev.freno.client.change.sql.ParsedQuery.FromItem;
import dev.freno.client.change.sql.SqlTemplate;
import dev.freno.client.change.sql.UniqueKeyFinder;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Detects a script that copies rows in one job and deletes them in a later job. Hours can pass between the two jobs,
 * and a row that begins to match during that time would be deleted without a copy. Not thread-safe.
 */
final class CopyBeforeDeleteCheck {
    /** Maps the source table of each {@code INSERT … SELECT} in the script so far to its target table. */
    private final Map<String, String> archives = new HashMap<>();

    /**
     * The reason why a {@code DELETE} is refused, and a safe replacement that deletes only rows that have a copy. The
     * replacement is null if freno cannot generate one.
     */
    record UnsafeDelete(String cause, @Nullable String delete) {}

    /**
     * Checks the script's next statement, unless the statement is part of a move. Returns null if the statement cannot
     * delete rows without a copy.
     */
    @Nullable UnsafeDelete checkStatement(Connection connection, SqlTemplate statement) throws SQLException {
        Dialect dialect = Dialect.of(connection);
        ParsedQuery query = ChunkedStatementRewriter.findMainQuery(statement);
        if (query == null || query.startsWithKeyword("UPDATE")) {
            return null;
        }
        if (query.startsWithKeyword("SELECT")) {
            String source = query.sources.get(0).table();
            // An INSERT … SELECT of a single column only collects keys for later statements, so it does not count as a
            // copy.
            boolean isCopy = !source.isEmpty()
                    && !statement.tokenEquals(
                            query.verb
                                    + 2
                                            * statement
                                                    .qualifiedNameAt(query.verb + 1)
                                                    .size(),
                            "FROM");
            if (isCopy) {
                archives.put(
                        dialect.quotedTableName(connection, source),
                        statement.tableReferences().get(0).table());
            }
            return null;
        }
        for (FromItem target : query.changedTables()) {
            String archive = archives.get(dialect.quotedTableName(connection, target.table()));
            if (archive != null && !readsTable(connection, dialect, statement, archive)) {
                return new UnsafeDelete(
                        "an earlier statement copies rows of " + target.table() + " to " + archive
                                + ". As a job of its own, this DELETE would also delete rows that begin to match after"
                                + " the copy. Put it directly after the copy, with the same condition, or let it delete"
                                + " only rows that are in " + archive
                                + ". If the two are unrelated, run them as two commands",
                        restrictToCopiedRows(connection, dialect, query, target, archive));
            }
        }
        return null;
    }

    private static boolean readsTable(Connection connection, Dialect dialect, SqlTemplate statement, String table)
            throws SQLException {
        for (SqlTemplate.TableReference use : statement.tableReferences()) {
            if (dialect.quotedTableName(connection, use.table()).equals(dialect.quotedTableName(connection, table))) {
                return true;
            }
        }
        return false;
    }

    private static @Nullable String restrictToCopiedRows(
            Connection connection, Dialect dialect, ParsedQuery delete, FromItem target, String archive)
            throws SQLException {
        List<String> key = UniqueKeyFinder.findColumns(connection, dialect, target.table());
        if (key.isEmpty() || !dialect.writableColumns(connection, archive).containsAll(key)) {
            return null;
        }
        return delete.withCondition(key.stream()
                .map(column -> "copied." + column + " = " + target.qualifier() + "." + column)
                .collect(Collectors.joining(" AND ", "EXISTS (SELECT 1 FROM " + archive + " copied WHERE ", ")")));
    }
}
