package dev.freno.server.stores.mysql;

import dev.freno.change.sql.MySqlSessionList;
import dev.freno.change.sql.ProcessListRow;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.net.MySqlConnection;
import dev.freno.server.net.MySqlFailure;
import dev.freno.server.net.QueryResult;
import dev.freno.server.net.ReplicationThreads;
import dev.freno.server.stores.probe.ProbeResult.ActiveSessions;
import dev.freno.server.stores.probe.ProbeResult.SessionResult;
import dev.freno.server.stores.probe.ProbeResult.UncountedSessions;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Defines the active sessions of a MySQL or MariaDB primary, and counts them for the service and for the metric
 * {@code busy}. A session is active if it works, or waits for something that the server owns. One instance for each
 * connection, because a global privilege takes effect at the login.
 */
final class MySqlSessionCounter {
    /** Binlog dump threads and daemons have other commands. MySQL's appliers have the command Query. */
    private static final Set<String> COMMANDS = Set.of("Query", "Execute", "Bulk_execute", "Prepare", "Fetch");

    private static final String USER_OF_APPLIERS = "system user";

    /** The states of MariaDB and of MySQL while a session reads from or writes to its socket. */
    private static final Set<String> NETWORK_STATES =
            Set.of("Writing to net", "Reading from net", "Sending to client", "Receiving from client");

    private static final int PARKED_SECONDS = 5;
    private static final Pattern WRITE = Pattern.compile("(update|insert|delete) ", Pattern.CASE_INSENSITIVE);
    private static final Pattern PROBE =
            Pattern.compile("^show |^select .*@@|information_schema\\.", Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

    /** Fails without {@code PROCESS}, whereas the process list would silently omit the sessions of other accounts. */
    private static final String NEEDS_PROCESS_PRIVILEGE = "select count(*) from information_schema.innodb_cmp";

    private static final String RUNNING_THREADS =
            "show global status where variable_name in ('Threads_running', 'Slaves_running')";

    private static final String ROW_LOCK_WAITS = "show global status like 'Innodb_row_lock_current_waits'";

    /**
     * Fails without {@code PROCESS}, too. Never poll this table: InnoDB refreshes it only after 100 ms without a read, so it
     * would stay out of date for all users of the server.
     */
    private static final String WAITING_TRANSACTIONS =
            "select count(*) from information_schema.innodb_trx where trx_state = 'LOCK WAIT'";

    private final MySqlConnection connection;
    private @Nullable Boolean seesAllSessions;
    private @Nullable Integer permanentThreads;

    /** By how much {@link #ROW_LOCK_WAITS} is too high, as MySQL can miss the end of a wait; null before the first probe. */
    private @Nullable Integer surplusLockWaits;

    MySqlSessionCounter(MySqlConnection connection) {
        this.connection = connection;
    }

    /** Counts the active sessions. Without a complete process list, counts the running threads, which can be more. */
    SessionResult countSessions() throws SQLException {
        if (seesAllSessions == null) {
            seesAllSessions = hasProcessPrivilege();
        }
        if (seesAllSessions) {
            try {
                MySqlSessionList.Listing active = listActiveSessions();
                return new ActiveSessions(active.sessions().size(), false, active.rowCount());
            } catch (SQLException failed) {
                rethrowUnlessRejected(failed);
            }
        }
        return countRunningThreads();
    }

    /** Runs the query of the coarse count, for which the server computes all its status variables. */
    QueryResult runCpuQuery() throws SQLException {
        return connection.query(RUNNING_THREADS);
    }

    /** Counts the active sessions that do not wait for a lock. Fails without {@code PROCESS}. */
    int countBusySessions() throws SQLException {
        long sessions = listActiveSessions().sessions().stream()
                .filter(session -> !session.waitsForLock())
                .count();
        return (int) Math.max(0, sessions - countRowLockWaits());
    }

    private MySqlSessionList.Listing listActiveSessions() throws SQLException {
        String ownUser = connection.readUserName();
        return connection.readProcessList(
                MySqlSessionList.Scope.NOT_IDLE,
                session -> runsStatement(session)
                        && !isProbe(session, ownUser)
                        && !isSleeping(session)
                        && !isParked(session)
                        && !waitsForItsClient(session));
    }

    private static boolean runsStatement(ProcessListRow session) {
        return COMMANDS.contains(session.command()) && !session.user().equals(USER_OF_APPLIERS);
    }

    /** Other stores and nodes probe the same server. The account alone does not identify them: a job may share it. */
    private static boolean isProbe(ProcessListRow session, String ownUser) {
        return session.user().equals(ownUser)
                && (session.statement().isEmpty()
                        || PROBE.matcher(session.statement()).find());
    }

    /** A queue's consumer polls with {@code SLEEP()}. A statement that writes sleeps with its locks, and counts. */
    private static boolean isSleeping(ProcessListRow session) {
        return session.isInSleepFunction()
                && !WRITE.matcher(session.statement()).find();
    }

    /** A spare scheduler waits in {@code GET_LOCK()} for days, but a request does not. */
    private static boolean isParked(ProcessListRow session) {
        return session.waitsForNamedLock() && session.seconds() >= PARKED_SECONDS;
    }

    /**
     * A session that streams rows to a slow client is blocked on its socket. In the statement's first second, the session
     * still counts, because a thread that waits for a CPU core while it sends a result has the same state.
     */
    private static boolean waitsForItsClient(ProcessListRow session) {
        return NETWORK_STATES.contains(session.state()) && session.seconds() >= 1;
    }

    private int countRowLockWaits() throws SQLException {
        int lockWaits = queryCount(ROW_LOCK_WAITS);
        int surplus = surplusLockWaits == null
                ? Math.max(0, lockWaits - countWaitingTransactions())
                : Math.min(surplusLockWaits, lockWaits);
        surplusLockWaits = surplus;
        return lockWaits - surplus;
    }

    /**
     * MySQL 9.6 cannot show {@code innodb_trx} while a transaction's statement contains an emoji or raw bytes. The result is
     * then 0, so the present waits count as work until they end.
     */
    private int countWaitingTransactions() throws SQLException {
        try {
            return queryCount(WAITING_TRANSACTIONS);
        } catch (SQLException failed) {
            if (!MySqlSessionList.isCausedByStatementText(failed)) {
                throw failed;
            }
            return 0;
        }
    }

    private SessionResult countRunningThreads() throws SQLException {
        Map<String, String> status = connection.query(RUNNING_THREADS).valuesByName();
        String threads = status.getOrDefault("threads_running", "");
        if (!threads.matches("\\d{1,9}")) {
            return new UncountedSessions("the answer is not a number");
        }
        int channels = parseCount(status.getOrDefault("slaves_running", ""));
        int replicationThreads = ReplicationThreads.count(channels, this::queryCount);
        return new ActiveSessions(
                Math.max(0, Integer.parseInt(threads) - countPermanentThreads() - replicationThreads), true);
    }

    /** {@code Threads_running} includes the session that reads it, and the event scheduler. */
    private int countPermanentThreads() throws SQLException {
        if (permanentThreads == null) {
            String scheduler = connection.queryValue("show global variables like 'event_scheduler'");
            permanentThreads = scheduler.equals("ON") ? 2 : 1;
        }
        return permanentThreads;
    }

    private boolean hasProcessPrivilege() throws SQLException {
        try {
            // The table has a row for each size of compressed pages.
            return queryCount(NEEDS_PROCESS_PRIVILEGE) > 0;
        } catch (SQLException failed) {
            rethrowUnlessRejected(failed);
            return false;
        }
    }

    private void rethrowUnlessRejected(SQLException failed) throws SQLException {
        if (connection.isClosed() || MySqlFailure.of(failed).kind() == ProbeFailureKind.TIMEOUT) {
            throw failed;
        }
    }

    private int queryCount(String sql) throws SQLException {
        return parseCount(connection.queryValue(sql));
    }

    /** {@link #ROW_LOCK_WAITS} is not updated atomically, and can wrap around below 0. */
    private static int parseCount(String count) {
        return count.matches("\\d{1,6}") ? Integer.parseInt(count) : 0;
    }
}
