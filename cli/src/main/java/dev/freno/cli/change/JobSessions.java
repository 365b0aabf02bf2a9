package dev.freno.cli.change;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.client.change.sql.Sessions;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Opens the connections of a run, and gives each transaction limits that protect the application: a lock timeout, a
 * statement timeout, and a timeout for idle transactions.
 *
 * <p>After the server has ended a slow chunk, the next chunk gets twice the time, since it may have to read past
 * millions of deleted rows. The limit shrinks again when chunks succeed.
 *
 * <p>For the job's thread. Other threads may use it for counts.
 */
final class JobSessions implements Sessions, AutoCloseable {
    private static final int MOST_DOUBLINGS = 7;

    /** After this many successful chunks, the statement timeout is halved. */
    private static final int CHUNKS_PER_HALVING = 100;

    private static final Duration SEARCH_TIMEOUT = Duration.ofHours(1);

    /** A count only improves the forecast, and its snapshot delays vacuum and purge. */
    private static final Duration COUNT_TIMEOUT = Duration.ofMinutes(1);

    /** Added to the statement timeout for the socket, because a commit can wait for a synchronous replica. */
    private static final Duration NETWORK_TIMEOUT = Duration.ofMinutes(2);

    /** Releases the locks of a job that was suspended in a chunk, or whose machine is gone. */
    private static final Duration IDLE_TRANSACTION_TIMEOUT = Duration.ofSeconds(10);

    /** MySQL only has a timeout for idle sessions. A job that is held for longer connects again. */
    private static final Duration MYSQL_IDLE_SESSION_TIMEOUT = Duration.ofMinutes(2);

    /**
     * Makes PostgreSQL 14 and later end a statement within a second of {@code kill -9}. Older versions lack the setting,
     * and servers on Windows refuse it, so it is only set on platforms that are known to have it.
     */
    private static final String CHECK_CLIENT_CONNECTION =
            "CASE WHEN current_setting('client_connection_check_interval', true) = '0' AND version() LIKE '%linux%'"
                    + " THEN set_config('client_connection_check_interval', '1000', true) END";

    private final Database database;
    private final Change.Pace pace;
    private final StatementCanceller canceller;
    private @Nullable StatementLimit statementLimit;

    /** The limits that were last set on the job's own session. On MySQL and MariaDB they outlive the transaction. */
    private @Nullable SessionLimits sessionLimits;

    private int doublings;
    private int successfulChunks;

    private record SessionLimits(Connection connection, Duration statementTimeout) {}

    /** Prepares the job's sessions without connecting. {@code warnings} receives complete sentences, on any thread. */
    JobSessions(Database database, Change.Pace pace, Consumer<String> warnings) {
        this.database = database;
        this.pace = pace;
        this.canceller = new StatementCanceller(database, warnings);
    }

    @Override
    public Connection open() throws SQLException {
        return canceller.connect();
    }

    @Override
    public void begin(Connection connection, Purpose purpose) throws SQLException {
        Duration statementTimeout =
                switch (purpose) {
                    case CHANGE -> pace.statement().multipliedBy(1L << doublings);
                    case SEARCH -> SEARCH_TIMEOUT;
                    case COUNT -> COUNT_TIMEOUT;
                };
        Duration withLockWait = statementTimeout.plus(pace.lock());
        SessionLimits limits = new SessionLimits(connection, statementTimeout);
        Map<String, String> postgresIdentity = Map.of();
        if (database.url().kind() == DatabaseUrl.Kind.POSTGRESQL) {
            postgresIdentity = limitPostgres(connection, withLockWait);
        } else if (!limits.equals(sessionLimits)) {
            limitMySql(connection, statementTimeout);
            if (purpose != Purpose.COUNT) {
                sessionLimits = limits;
                killSlowStatements(connection, withLockWait);
            }
        }
        connection.setNetworkTimeout(
                Runnable::run,
                Math.toIntExact(NETWORK_TIMEOUT.plus(withLockWait).toMillis()));
        CancellableSession session = CancellableSession.behind(connection);
        if (session != null) {
            session.began(purpose, postgresIdentity);
        }
    }

    /**
     * The settings end with the transaction, because a pooler gives the session to another application afterwards.
     * {@code extra_float_digits} keeps a role's setting from rounding keys, which are read as text.
     */
    private Map<String, String> limitPostgres(Connection connection, Duration statementTimeout) throws SQLException {
        return Sql.rows(
                        connection,
                        "SELECT set_config('lock_timeout', ?, true), set_config('statement_timeout', ?, true),"
                                + " set_config('idle_in_transaction_session_timeout', ?, true),"
                                + " set_config('extra_float_digits', '3', true), " + CHECK_CLIENT_CONNECTION + ", "
                                + CancellableSession.POSTGRES_IDENTITY,
                        Long.toString(Math.max(1, pace.lock().toMillis())),
                        Long.toString(statementTimeout.toMillis()),
                        Long.toString(IDLE_TRANSACTION_TIMEOUT.toMillis()))
                .getFirst();
    }

    private void limitMySql(Connection connection, Duration statementTimeout) throws SQLException {
        // In whole seconds, and MariaDB would take 0 for "do not wait".
        long lockSeconds = Math.max(1, pace.lock().plusMillis(999).toSeconds());
        String lockTimeouts = "SET innodb_lock_wait_timeout = " + lockSeconds + ", lock_wait_timeout = " + lockSeconds;
        if (Database.isMariaDb(connection)) {
            // Versions before 10.3 skip the executable comment.
            Sql.execute(
                    connection,
                    lockTimeouts + ", max_statement_time = " + (lockSeconds + statementTimeout.toMillis() / 1e3)
                            + " /*M!100300 , idle_transaction_timeout = " + IDLE_TRANSACTION_TIMEOUT.toSeconds()
                            + " */");
        } else {
            Sql.execute(
                    connection,
                    lockTimeouts + ", wait_timeout = " + MYSQL_IDLE_SESSION_TIMEOUT.toSeconds()
                            + ", max_execution_time = " + statementTimeout.toMillis());
        }
    }

    private void killSlowStatements(Connection connection, Duration timeout) throws SQLException {
        if (!Database.isMariaDb(connection)) {
            statementLimit = statementLimit == null ? new StatementLimit(database) : statementLimit;
            statementLimit.watch(connection, timeout);
        }
    }

    /** A sentence that says why the job may have found no rows in the table, such as row level security. */
    Optional<String> hiddenRows(String table) {
        if (database.url().kind() != DatabaseUrl.Kind.POSTGRESQL) {
            return Optional.empty();
        }
        try (Connection connection = database.connect()) {
            return Optional.of(database.hiddenRows(connection, table)).filter(why -> !why.isEmpty());
        } catch (SQLException unknown) {
            return Optional.empty(); // a missing hint is no reason to report a finished job as failed
        }
    }

    StatementCanceller canceller() {
        return canceller;
    }

    void succeeded() {
        if (doublings > 0 && ++successfulChunks % CHUNKS_PER_HALVING == 0) {
            doublings--;
        }
    }

    void failed(SqlFailure failure) {
        if (failure.kind() == SqlFailure.Kind.SLOW && doublings < MOST_DOUBLINGS) {
            doublings++;
        }
    }

    @Override
    public void close() {
        canceller.jobIsOver();
        if (statementLimit != null) {
            statementLimit.close();
        }
    }
}
