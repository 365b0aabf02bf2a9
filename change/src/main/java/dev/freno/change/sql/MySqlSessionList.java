package dev.freno.change.sql;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads the sessions of MySQL and MariaDB with {@code SHOW PROCESSLIST}, for jobs and for nodes. Without the privilege
 * {@code PROCESS}, the list has only the sessions of the reader's own account.
 *
 * <p>That statement cannot filter, so it transfers a row for each idle connection. But the tables are worse sources.
 * {@code information_schema.processlist} copies the whole text of each statement, and on MySQL 9.6 fails while any of them
 * contains an emoji or raw bytes. {@code performance_schema.processlist} can be empty, and shows a session that waits for its
 * client as executing. Both are queries without an index for the slow query log.
 */
public final class MySqlSessionList {
    public static final String QUERY = "show processlist";

    /**
     * Replaces {@link #QUERY} if its result lacks the reader's own session. With {@code performance_schema_show_processlist},
     * MySQL omits the threads for which that schema has no room, and all threads if the schema is off.
     */
    private static final String FALLBACK_QUERY =
            "select id, user, host, db, command, time, state, left(info, 100) as info from information_schema.processlist";

    /** The error of MySQL 9.6 for a table that would show a statement with an emoji or raw bytes. */
    private static final int CANNOT_CONVERT_STRING = 3854;

    /** Returns a cell of the current row by the lower-case name of its column. */
    @FunctionalInterface
    public interface Cells {
        @Nullable String read(String column) throws SQLException;

        default String readText(String column) throws SQLException {
            return Objects.requireNonNullElse(read(column), "");
        }
    }

    @FunctionalInterface
    public interface RowVisitor {
        void visit(Cells row) throws SQLException;
    }

    /** Runs a query, and passes on one row after the other, so that a long list need not be in memory at once. */
    @FunctionalInterface
    public interface RowSource {
        void visitRows(String sql, RowVisitor visitor) throws SQLException;
    }

    /** Runs a query, and returns each row as a map by lower-case column name. */
    @FunctionalInterface
    public interface RowQuery {
        List<Map<String, String>> readRows(String sql) throws SQLException;
    }

    /** Which sessions a caller needs. An idle session is cheaper to skip than to filter. */
    public enum Scope {
        ALL,
        NOT_IDLE
    }

    /**
     * The sessions that have passed a filter.
     *
     * @param rowCount the number of all sessions that the server has listed
     */
    public record Listing(List<ProcessListRow> sessions, int rowCount) {}

    private MySqlSessionList() {}

    /** Returns all sessions. */
    public static List<ProcessListRow> readSessions(RowQuery query) throws SQLException {
        RowSource source = (sql, visitor) -> {
            for (Map<String, String> row : query.readRows(sql)) {
                visitor.visit(row::get);
            }
        };
        return readSessions(source, Scope.ALL, session -> true).sessions();
    }

    /** Returns the sessions that pass a filter. Fails instead of taking an incomplete list for an idle server. */
    public static Listing readSessions(RowSource source, Scope scope, Predicate<ProcessListRow> filter)
            throws SQLException {
        Collector rows = new Collector(scope, filter);
        source.visitRows(QUERY, rows);
        if (!rows.hasOwnSession) {
            rows = new Collector(scope, filter);
            source.visitRows(FALLBACK_QUERY, rows);
        }
        return new Listing(rows.sessions, rows.rowCount);
    }

    private static final class Collector implements RowVisitor {
        private final Scope scope;
        private final Predicate<ProcessListRow> filter;
        private final List<ProcessListRow> sessions = new ArrayList<>();
        private int rowCount;
        private boolean hasOwnSession;

        Collector(Scope scope, Predicate<ProcessListRow> filter) {
            this.scope = scope;
            this.filter = filter;
        }

        @Override
        public void visit(Cells row) throws SQLException {
            rowCount++;
            if (scope == Scope.NOT_IDLE && ProcessListRow.IDLE_COMMAND.equals(row.read("command"))) {
                return;
            }
            ProcessListRow session = ProcessListRow.of(row);
            // A job's statements begin with a comment.
            hasOwnSession |= session.statement().endsWith(QUERY);
            if (filter.test(session)) {
                sessions.add(session);
            }
        }
    }

    /**
     * Returns whether a table with the statements of sessions has failed because of one statement's text. That also happens
     * to {@code innodb_trx}, which has no substitute.
     */
    public static boolean isCausedByStatementText(SQLException error) {
        return error.getErrorCode() == CANNOT_CONVERT_STRING;
    }

    /** A row of {@code innodb_trx} by lower-case column name, and the session of that transaction. */
    public record Transaction(Map<String, String> columns, ProcessListRow session) {}

    /** Finds the session of each transaction by the column {@code id}, and leaves out transactions without a session. */
    public static List<Transaction> joinSessions(
            List<Map<String, String>> transactions, List<ProcessListRow> sessions) {
        Map<String, ProcessListRow> sessionsById = new HashMap<>();
        sessions.forEach(session -> sessionsById.put(session.id(), session));
        List<Transaction> joined = new ArrayList<>();
        for (Map<String, String> columns : transactions) {
            ProcessListRow session = sessionsById.get(columns.getOrDefault("id", ""));
            if (session != null) {
                joined.add(new Transaction(columns, session));
            }
        }
        return joined;
    }
}
