package dev.freno.change.sql;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads the sessions of MySQL and MariaDB with {@code SHOW PROCESSLIST}. On MySQL 9.6,
 * {@code information_schema.processlist} fails while any session's statement contains an emoji or raw bytes.
 */
public final class MySqlSessionList {
    private static final String QUERY = "SHOW PROCESSLIST";
    private static final String FALLBACK_QUERY =
            "SELECT id, user, host, db, command, time, state, LEFT(info, 100) AS info FROM information_schema.processlist";
    private static final int CANNOT_CONVERT_STRING = 3854;

    /** Runs a query, and returns each row as a map by lower-case column name. */
    @FunctionalInterface
    public interface RowQuery {
        List<Map<String, String>> readRows(String sql) throws SQLException;
    }

    private MySqlSessionList() {}

    /**
     * Returns the columns {@code id, user, host, db, command, time, state}, and 100 characters of {@code info}. Reads the
     * table only if the list lacks the reader's own session, as with {@code performance_schema_show_processlist} while that
     * schema is off.
     */
    public static List<Map<String, String>> readSessions(RowQuery query) throws SQLException {
        List<Map<String, String>> sessions = query.readRows(QUERY);
        boolean hasOwnSession =
                sessions.stream().anyMatch(row -> row.getOrDefault("info", "").endsWith(QUERY));
        return hasOwnSession ? sessions : query.readRows(FALLBACK_QUERY);
    }

    /**
     * Returns whether a table with the statements of sessions has failed because of one statement's text. That also happens
     * to {@code innodb_trx}, which has no substitute.
     */
    public static boolean isCausedByStatementText(SQLException error) {
        return error.getErrorCode() == CANNOT_CONVERT_STRING;
    }

    /** Adds the columns of the session with the same {@code id} to each row, and leaves out rows without a session. */
    public static List<Map<String, String>> joinSessions(
            List<Map<String, String>> rows, List<Map<String, String>> sessions) {
        Map<String, Map<String, String>> sessionsById = new HashMap<>();
        sessions.forEach(session -> sessionsById.put(session.getOrDefault("id", ""), session));
        List<Map<String, String>> joinedRows = new ArrayList<>();
        for (Map<String, String> row : rows) {
            Map<String, String> session = sessionsById.get(row.getOrDefault("id", ""));
            if (session != null) {
                Map<String, String> joined = new HashMap<>(session);
                joined.putAll(row);
                joinedRows.add(joined);
            }
        }
        return joinedRows;
    }
}
