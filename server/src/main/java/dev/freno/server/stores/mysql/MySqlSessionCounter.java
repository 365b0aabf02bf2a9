package dev.freno.server.stores.mysql;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.stores.probe.ProbeResult.ActiveSessions;
import dev.freno.server.stores.probe.ProbeResult.SessionResult;
import dev.freno.server.stores.probe.ProbeResult.UncountedSessions;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Counts the sessions of a MySQL or MariaDB primary that are at work, or that wait for a lock. One instance for each
 * connection, because a global privilege takes effect at the login.
 */
final class MySqlSessionCounter {
    /** A queue's consumer polls with {@code SLEEP()}. A statement that writes sleeps with its locks, and counts. */
    private static final String IS_SLEEPING = """
            state = 'User sleep'
              and info not like '%update %' and info not like '%insert %' and info not like '%delete %'""";

    /** A spare scheduler waits in {@code GET_LOCK()} for days, but a request does not. */
    private static final String IS_PARKED = "state = 'User lock' and time >= 5";

    /** Other stores and nodes probe the same server. The account alone does not identify them: a job may share it. */
    private static final String IS_PROBE = """
            user = substring_index(user(), '@', 1)
              and (info is null or info like 'show %' or info like 'select %@@%' or info like '%information_schema.%')""";

    /** Binlog dump threads and daemons have other commands. MySQL's appliers have the command Query. */
    private static final String PROCESS_LIST = """
            select count(*) from information_schema.processlist
            where command in ('Query', 'Execute', 'Bulk_execute', 'Prepare', 'Fetch') and user <> 'system user'
              and id <> connection_id() and ((%s) or (%s) or (%s)) is not true
            """.formatted(IS_SLEEPING, IS_PARKED, IS_PROBE);

    /**
     * Fails without {@code PROCESS}, whereas the process list would silently omit the sessions of other accounts. Returns 0
     * if the server would write each read of the process list to its slow query log.
     */
    private static final String MAY_USE_PROCESS_LIST = """
            select count(*) from information_schema.innodb_cmp
            where not (@@global.slow_query_log and @@global.log_queries_not_using_indexes)""";

    private static final String THREADS_RUNNING = "show global status like 'Threads_running'";

    private final MySqlConnection connection;
    private @Nullable Boolean usesProcessList;
    private @Nullable Integer permanentThreads;

    MySqlSessionCounter(MySqlConnection connection) {
        this.connection = connection;
    }

    SessionResult countSessions() throws SQLException {
        if (usesProcessList == null) {
            usesProcessList = mayUseProcessList();
        }
        String count = connection.queryValue(usesProcessList ? PROCESS_LIST : THREADS_RUNNING);
        if (!count.matches("\\d{1,9}")) {
            return new UncountedSessions("the answer is not a number");
        }
        return usesProcessList
                ? new ActiveSessions(Integer.parseInt(count), false)
                : new ActiveSessions(Math.max(0, Integer.parseInt(count) - countPermanentThreads()), true);
    }

    private boolean mayUseProcessList() throws SQLException {
        try {
            // The table has a row for each size of compressed pages.
            return connection.queryValue(MAY_USE_PROCESS_LIST).matches("[1-9]\\d*");
        } catch (SQLException rejected) {
            if (connection.isClosed() || MySqlFailure.of(rejected).kind() == ProbeFailureKind.TIMEOUT) {
                throw rejected;
            }
            return false;
        }
    }

    /** {@code Threads_running} includes the session that reads it, and the event scheduler. */
    private int countPermanentThreads() throws SQLException {
        if (permanentThreads == null) {
            String scheduler = connection.queryValue("show global variables like 'event_scheduler'");
            permanentThreads = scheduler.equals("ON") ? 2 : 1;
        }
        return permanentThreads;
    }
}
