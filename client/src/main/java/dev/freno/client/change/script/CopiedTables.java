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
 * Finds a script that copies rows in one job and deletes them in another. Hours can pass between the two, and a row
 * that begins to match in that time would be deleted without a copy. Confined to a thread.
 */
final class CopiedTables {
    /** For each table that a statement has copied from, the table that it has copied to. */
    private final Map<String, String> archives = new HashMap<>();

    /** Why a {@code DELETE} is refused, and one that deletes only rows with a copy; null if freno finds none. */
    record Remedy(String cause, @Nullable String delete) {}

    /** Takes the next statement of the script that is no part of a move. Returns null if it loses no rows. */
    @Nullable Remedy check(Connection connection, Template statement) throws SQLException {
        Dialect dialect = Dialect.of(connection);
        Query query = StatementSplitter.drivingQuery(statement);
        if (query == null || query.is("UPDATE")) {
            return null;
        }
        if (query.is("SELECT")) {
            String source = query.sources.get(0).table();
            // A statement that only collects keys, for the statements after it, is no copy.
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
