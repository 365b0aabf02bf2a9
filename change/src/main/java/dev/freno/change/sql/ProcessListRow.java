package dev.freno.change.sql;

import java.sql.SQLException;

/**
 * A session in {@code SHOW PROCESSLIST} of MySQL or MariaDB. {@code NULL} is an empty string.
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
    static final String IDLE_COMMAND = "Sleep";

    static ProcessListRow of(MySqlSessionList.Cells cells) throws SQLException {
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

    /** Returns whether the session waits for its client's next command. */
    public boolean isIdle() {
        return command.equals(IDLE_COMMAND);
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
