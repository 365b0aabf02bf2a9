package dev.freno.server.net;

import java.sql.SQLException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A session in {@code SHOW PROCESSLIST} of MySQL or MariaDB. {@code NULL} is an empty string. Without the privilege
 * {@code PROCESS}, the list has only the sessions of the reader's own account.
 *
 * <p>The tables are worse sources. {@code information_schema.processlist} copies the whole text of each statement, and on
 * MySQL 9.6 fails while any of them contains an emoji or raw bytes. {@code performance_schema.processlist} can be empty,
 * and shows a session that waits for its client as executing. Both are queries without an index for the slow query log.
 *
 * @param seconds for how long the command has run. MySQL subtracts whole seconds, so 1 can be much less than a second
 * @param statement the first 100 characters of the running statement
 */
public record ProcessListRow(
        String id,
        String user,
        String host,
        String database,
        String command,
        long seconds,
        String state,
        String statement) {
    static final String QUERY = "show processlist";

    /**
     * Replaces {@link #QUERY} if its result lacks the reader's own session. With {@code performance_schema_show_processlist},
     * MySQL omits the threads for which that schema has no room, and all threads if the schema is off.
     */
    static final String FALLBACK_QUERY =
            "select id, user, host, db, command, time, state, left(info, 100) as info from information_schema.processlist";

    /** Returns a cell of one row by the lower-case name of its column. */
    @FunctionalInterface
    interface Cells {
        @Nullable String read(String column) throws SQLException;

        default String readText(String column) throws SQLException {
            return Objects.requireNonNullElse(read(column), "");
        }
    }

    static ProcessListRow of(Cells cells) throws SQLException {
        return new ProcessListRow(
                cells.readText("id"),
                cells.readText("user"),
                cells.readText("host"),
                cells.readText("db"),
                cells.readText("command"),
                parseSeconds(cells.readText("time")),
                cells.readText("state"),
                cells.readText("info"));
    }

    private static long parseSeconds(String time) {
        try {
            return time.isEmpty() ? 0 : Long.parseLong(time);
        } catch (NumberFormatException wrappedAround) {
            return 0;
        }
    }

    /** Returns whether the session runs {@link #QUERY}, possibly after a comment. */
    boolean readsProcessList() {
        return statement.endsWith(QUERY);
    }

    /** Returns whether the session sends the binary log to a replica or to another program. */
    public boolean isBinlogDump() {
        return command.startsWith("Binlog Dump");
    }

    /** Returns whether the session is in {@code SLEEP()}. */
    public boolean isInSleepFunction() {
        return state.equals("User sleep");
    }

    /** Returns whether the session waits in {@code GET_LOCK()}. */
    public boolean waitsForNamedLock() {
        return state.equals("User lock");
    }

    /** Returns whether the session waits for a table, metadata or named lock. The list does not show waits for row locks. */
    public boolean waitsForLock() {
        return waitsForNamedLock() || (state.startsWith("Waiting for") && state.endsWith("lock"));
    }
}
