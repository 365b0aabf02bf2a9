package dev.freno.change.session;

import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Shows other jobs that a session on MySQL or MariaDB works for a job, by holding one of a few named locks. Each account can
 * test these locks, whereas the process list hides other accounts, and shows a trigger's statement in place of the job's.
 * No session ever waits for such a lock. Not thread-safe.
 */
public final class WorkSignal {
    /** Further sessions of jobs count as the application's. */
    private static final int LOCKS = 16;

    private static final String TAKE_FREE_LOCK =
            "SELECT CASE " + forEachLock("WHEN GET_LOCK(?, 0) THEN ?", " ") + " ELSE '' END";
    private static final String COUNT_OTHER_HOLDERS =
            "SELECT " + forEachLock("COALESCE(IS_USED_LOCK(?) <> CONNECTION_ID(), 0)", " + ");

    private final Connection connection;
    private String heldLock = "";
    private boolean isSupported = true;

    public WorkSignal(Connection connection) {
        this.connection = connection;
    }

    private static String forEachLock(String template, String separator) {
        return IntStream.rangeClosed(1, LOCKS)
                .mapToObj(number -> template.replace("?", "'freno at work " + number + "'"))
                .collect(Collectors.joining(separator));
    }

    public void showWorking() {
        if (heldLock.isEmpty()) {
            heldLock = queryIfSupported(TAKE_FREE_LOCK);
        }
    }

    public void showWaiting() {
        if (!heldLock.isEmpty()) {
            queryIfSupported("SELECT RELEASE_LOCK(?)", heldLock);
            heldLock = "";
        }
    }

    /** Returns how many other sessions work for jobs. Each of them is running a statement, or is about to. */
    public int countOtherWorkers() {
        String holders = queryIfSupported(COUNT_OTHER_HOLDERS);
        return holders.isEmpty() ? 0 : Integer.parseInt(holders);
    }

    /** Returns nothing after an error. Galera can refuse named locks, and the job's next statement reports a lost connection. */
    private String queryIfSupported(String sql, Object... values) {
        try {
            return isSupported ? Sql.queryString(connection, sql, values) : "";
        } catch (SQLException failed) {
            isSupported = SqlFailure.of(failed).kind() != SqlFailure.Kind.FINAL;
            return "";
        }
    }
}
