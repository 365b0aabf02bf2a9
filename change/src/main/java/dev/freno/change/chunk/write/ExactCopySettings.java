package dev.freno.change.chunk.write;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps MySQL and MariaDB from changing values while a move copies its columns one to one. With the usual
 * {@code sql_mode}, the {@code AUTO_INCREMENT} key 0 is replaced by a new number. And with {@code NO_ZERO_DATE}, MySQL
 * converts a {@code TIMESTAMP} to local time and back, which shifts it in the hour that occurs twice in autumn. The
 * session's time zone stays as it is, because the condition, triggers and defaults depend on it.
 *
 * <p>Not thread-safe.
 */
final class ExactCopySettings {
    /** The modes that make the server convert and validate each date that it copies. {@code TRADITIONAL} implies both. */
    private static final Set<String> CONVERTING_MODES = Set.of("NO_ZERO_DATE", "NO_ZERO_IN_DATE", "TRADITIONAL");

    private final ChangePlan plan;
    private final boolean isNeeded;

    /** The {@code TIMESTAMP} columns that MySQL converts in any mode; null until the first chunk. */
    private @Nullable List<String> convertedColumns;

    ExactCopySettings(Dialect dialect, ChangePlan plan) {
        this.plan = plan;
        this.isNeeded = dialect.mayAdjustInsertedValues()
                && copiesColumnsUnchanged(plan.statements().get(0));
    }

    /** Returns whether an {@code INSERT} selects {@code *} or only columns. In {@code SELECT 0, a}, 0 asks for a new key. */
    private static boolean copiesColumnsUnchanged(SqlTemplate copy) {
        int select = copy.findKeyword(0, "SELECT");
        return IntStream.range(select + 1, copy.findKeyword(select, "FROM"))
                .allMatch(i -> copy.tokenEquals(i, ",")
                        || copy.tokenEquals(i, ".")
                        || copy.tokenEquals(i, "*")
                        || (!copy.qualifiedNameAt(i).isEmpty()
                                && !copy.tokens.get(i).isLiteral()));
    }

    /**
     * Runs a move's statements, and then restores the session's {@code sql_mode}, because a pool reuses the session.
     *
     * @param chosen the {@code FROM} and {@code WHERE} clauses of a query for the rows that are moved
     */
    <T> T runWithSettings(Connection connection, Condition chosen, TransactionRunner.TransactionBody<T> move)
            throws SQLException {
        if (!isNeeded) {
            return move.run(connection);
        }
        requireUnambiguousTimes(connection, chosen);
        String usual = Sql.queryString(connection, "SELECT @@session.sql_mode");
        String exact = Stream.concat(Stream.of(usual.split(",")), Stream.of("NO_AUTO_VALUE_ON_ZERO"))
                .filter(mode -> !mode.isEmpty() && !CONVERTING_MODES.contains(mode))
                .collect(Collectors.joining(","));
        Sql.execute(connection, "SET SESSION sql_mode = ?", exact);
        SessionRestorer restorer = () -> Sql.execute(connection, "SET SESSION sql_mode = ?", usual);
        try (restorer) {
            return move.run(connection);
        }
    }

    private interface SessionRestorer extends AutoCloseable {
        @Override
        void close() throws SQLException;
    }

    /** Fails if a row has a time in the repeated hour, and the archive stores that column with another precision. */
    private void requireUnambiguousTimes(Connection connection, Condition chosen) throws SQLException {
        if (convertedColumns == null) {
            convertedColumns = findConvertedColumns(connection);
        }
        for (String column : convertedColumns) {
            String select = "SELECT 1 FROM " + chosen.sql() + " AND UNIX_TIMESTAMP(" + column
                    + ") <> UNIX_TIMESTAMP(CAST(" + column + " AS DATETIME(6))) LIMIT 1";
            if (!Sql.queryString(connection, select, chosen.values().toArray()).isEmpty()) {
                throw new JobStoppedException(
                        "rolled back, because MySQL would shift a value of " + column.replace("`", "")
                                + " that lies in the hour when daylight saving time ends. Give that column of "
                                + plan.tables().get(0).replace("`", "") + " the type of the original first");
            }
        }
    }

    private List<String> findConvertedColumns(Connection connection) throws SQLException {
        if (connection.getMetaData().getDatabaseProductVersion().contains("MariaDB")) {
            return List.of();
        }
        Map<String, String> archiveTypes =
                readTimestampTypes(connection, plan.tables().get(0));
        return readTimestampTypes(connection, plan.key().table()).entrySet().stream()
                .filter(column -> !archiveTypes
                        .getOrDefault(column.getKey(), column.getValue())
                        .equals(column.getValue()))
                .map(column -> "`" + column.getKey().replace("`", "``") + "`")
                .toList();
    }

    private static Map<String, String> readTimestampTypes(Connection connection, String table) throws SQLException {
        Map<String, String> types = new LinkedHashMap<>();
        for (Map<String, String> column :
                Sql.queryRows(connection, "SHOW COLUMNS FROM " + table + " WHERE Type LIKE 'timestamp%'")) {
            types.put(column.getOrDefault("field", "").toLowerCase(Locale.ROOT), column.getOrDefault("type", ""));
        }
        return types;
    }
}
