package dev.freno.client.change.script;

import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Query;
import dev.freno.client.change.sql.Query.Source;
import dev.freno.client.change.sql.Template;
import dev.freno.client.change.sql.UniqueKey;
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
final class CopiedTables {
    /** Maps the source table of each {@code INSERT … SELECT} in the script so far to its target table. */
    private final Map<String, String> archives = new HashMap<>();

    /**
     * The reason why a {@code DELETE} is refused, and a safe replacement that deletes only rows that have a copy. The
     * replacement is null if freno cannot generate one.
     */
    record Remedy(String cause, @Nullable String delete) {}

    /**
     * Checks the script's next statement, unless the statement is part of a move. Returns null if the statement cannot
     * delete rows without a copy.
     */
    @Nullable Remedy check(Connection connection, Template statement) throws SQLException {
        Dialect dialect = Dialect.of(connection);
        Query query = StatementSplitter.drivingQuery(statement);
        if (query == null || query.is("UPDATE")) {
            return null;
        }
        if (query.is("SELECT")) {
            String source = query.sources.get(0).table();
            // An INSERT … SELECT of a single column only collects keys for later statements, so it does not count as a
            // copy.
            boolean isCopy = !source.isEmpty()
                    && !statement.is(
                            query.verb + 2 * statement.name(query.verb + 1).size(), "FROM");
            if (isCopy) {
                archives.put(
                        dialect.quoted(connection, source),
                        statement.tables().get(0).table());
            }
            return null;
        }
        for (Source target : query.targets()) {
            String archive = archives.get(dialect.quoted(connection, target.table()));
            if (archive != null && !reads(connection, dialect, statement, archive)) {
                return new Remedy(
                        "an earlier statement copies rows of " + target.table() + " to " + archive
                                + ". As a job of its own, this DELETE would also delete rows that begin to match after"
                                + " the copy. Put it directly after the copy, with the same condition, or let it delete"
                                + " only rows that are in " + archive
                                + ". If the two are unrelated, run them as two commands",
                        onlyCopiedRows(connection, dialect, query, target, archive));
            }
        }
        return null;
    }

    private static boolean reads(Connection connection, Dialect dialect, Template statement, String table)
            throws SQLException {
        for (Template.Use use : statement.tables()) {
            if (dialect.quoted(connection, use.table()).equals(dialect.quoted(connection, table))) {
                return true;
            }
        }
        return false;
    }

    private static @Nullable String onlyCopiedRows(
            Connection connection, Dialect dialect, Query delete, Source target, String archive) throws SQLException {
        List<String> key = UniqueKey.columns(connection, dialect, target.table());
        if (key.isEmpty() || !dialect.columns(connection, archive).containsAll(key)) {
            return null;
        }
        return delete.withCondition(key.stream()
                .map(column -> "copied." + column + " = " + target.qualifier() + "." + column)
                .collect(Collectors.joining(" AND ", "EXISTS (SELECT 1 FROM " + archive + " copied WHERE ", ")")));
    }
}
