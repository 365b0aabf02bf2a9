package dev.freno.cli.change;

import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.cli.change.pace.WorkSignal;
import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Opens the database connections of a run, and gives each transaction limits that protect the application: a lock
 * timeout, a statement timeout, and a timeout for idle transactions. A {@link TableLockWatcher} ends any long
 * transaction on these connections for which a migration waits.
 *
 * <p>After a chunk has hit the statement timeout, the next chunk gets twice the time, since it may have to read past
 * millions of deleted rows. The timeout shrinks again when chunks succeed.
 *
 * <p>Only the job's thread may use this class, except that other threads may use it to count rows.
 */
final class JobSessions implements JobConnectionFactory, AutoCloseable {
    private static final int MOST_DOUBLINGS = 7;

    /** A statement timeout that was raised for slow chunks is halved again after this many successful chunks. */
    private static final int CHUNKS_PER_HALVING = 100;

    private static final Duration SEARCH_TIMEOUT = Duration.ofHours(1);

    /**
     * The timeout for counting the matching rows. It is short, because the count only improves the progress display,
     * and its snapshot delays VACUUM and InnoDB's purge.
     */
    private static final Duration COUNT_TIMEOUT = Duration.ofMinutes(1);

    /**
     * The socket timeout exceeds the statement timeout by this time, because a commit can wait for a synchronous
     * replica.
     */
    private static final Duration NETWORK_TIMEOUT = Duration.ofMinutes(2);

    /** The server ends a transaction that is idle for this long, so that a suspended or lost job releases its locks. */
    private static final Duration IDLE_TRANSACTION_TIMEOUT = Duration.ofSeconds(10);

    /**
     * The {@code wait_timeout} on MySQL, which has no timeout for idle transactions. A job that waits longer for its
     * replicas reconnects.
     */
    private static final Duration MYSQL_IDLE_SESSION_TIMEOUT = Duration.ofMinutes(2);

    /** MySQL ends a lock wait up to this long after the lock timeout. The statement timeout must not come first. */
    private static final Duration MYSQL_LOCK_CHECK_INTERVAL = Duration.ofSeconds(1);

    /**
     * Sets {@code client_connection_check_interval}, so that PostgreSQL 14 and later end a statement within a second
     * after freno is killed. Older versions lack the setting, and servers on Windows reject it, so it is only set on
     * Linux.
     */
    private static final String CHECK_CLIENT_CONNECTION =
            "CASE WHEN current_setting('client_connection_check_interval', true) = '0' AND version() LIKE '%linux%'"
                    + " THEN set_config('client_connection_check_interval', '1000', true) END";

    private final Database database;
    private final ChangeSettings.TimingOptions pace;
    private final StatementCanceller canceller;
    private final TableLockWatcher tableLocks;
    private final KilledSessionDetector kills;
    private @Nullable SlowStatementKiller statementLimit;

    /** The timeouts that were last set on the job's connection. MySQL and MariaDB keep them across transactions. */
    private @Nullable SessionLimits sessionLimits;

    private final SpareConnection spare = new SpareConnection();
    private final AtomicBoolean isReconnectDue = new AtomicBoolean();
    private final AtomicInteger loginAttempts = new AtomicInteger();

    private int doublings;
    private int successfulChunks;

    private record SessionLimits(Connection connection, Duration statementTimeout, boolean hasLockTimeout) {}

    /** Prepares the job's sessions without connecting. {@code warnings} receives complete sentences, on any thread. */
    JobSessions(Database database, ChangeSettings.TimingOptions pace, Consumer<String> warnings) {
        this.database = database;
        this.pace = pace;
        this.canceller = new StatementCanceller(database, warnings);
        this.kills = new KilledSessionDetector(database.url().kind() == DatabaseUrl.DatabaseProduct.POSTGRESQL);
        this.tableLocks = new TableLockWatcher(
                database, canceller::findOpenTransactions, loginAttempts::get, pace.statementTimeout(), warnings);
    }

    @Override
    public Connection open() throws SQLException {
        Connection reusable = spare.take();
        if (reusable != null) {
            return reusable;
        }
        loginAttempts.incrementAndGet();
        return watchNewConnection(logIn());
    }

    /**
     * Returns how often the job has tried to log in. When this number rises, the watchers close their idle connections, because
     * the account or its pool may have no other connection left. Thread-safe.
     */
    int countLoginAttempts() {
        return loginAttempts.get();
    }

    /** Opens a connection without timeouts, whose statements are never cancelled. Thread-safe. */
    Connection logIn() throws SQLException {
        try {
            return database.connect();
        } catch (SQLException failed) {
            kills.onLoginFailure(failed);
            throw failed;
        }
    }

    /** @throws SQLException also if this connection would replace one that an administrator has ended */
    private Connection watchNewConnection(Connection opened) throws SQLException {
        Connection connection = canceller.makeCancellable(opened);
        try {
            if (kills.examineServer(opened)) {
                throw new SQLTransientConnectionException("an administrator has ended the job's session");
            }
        } catch (SQLException failed) {
            connection.close();
            throw failed;
        }
        CancellableSession session = Objects.requireNonNull(CancellableSession.fromProxiedConnection(connection));
        session.reportFailuresTo(kills::onFailure);
        session.beginStatementsWith(database.url().sessionComment());
        return connection;
    }

    /** Lets the next {@link #open} return a connection that the command has opened before, and has only read from. */
    void adopt(Connection connection) throws SQLException {
        release(watchNewConnection(connection));
    }

    @Override
    public void release(Connection connection) {
        CancellableSession.findWorkSignal(connection).ifPresent(WorkSignal::showWaiting);
        spare.keep(connection);
    }

    @Override
    public void prepareTransaction(Connection connection, TransactionPurpose purpose) throws SQLException {
        boolean writes =
                purpose == TransactionPurpose.CHANGE || purpose == TransactionPurpose.CHANGE_WITHOUT_LOCK_TIMEOUT;
        if (writes && takeReconnectRequest()) {
            throw new SQLTransientConnectionException("the session may be on the former primary");
        }
        Duration statementTimeout =
                switch (purpose) {
                    case CHANGE, CHANGE_WITHOUT_LOCK_TIMEOUT ->
                        pace.statementTimeout().multipliedBy(1L << doublings);
                    case SEARCH -> SEARCH_TIMEOUT;
                    case COUNT -> COUNT_TIMEOUT;
                };
        Duration withLockWait = statementTimeout.plus(lockTimeout());
        boolean hasLockTimeout = purpose != TransactionPurpose.CHANGE_WITHOUT_LOCK_TIMEOUT;
        SessionLimits limits = new SessionLimits(connection, statementTimeout, hasLockTimeout);
        Map<String, String> postgresIdentity = Map.of();
        if (database.url().kind() == DatabaseUrl.DatabaseProduct.POSTGRESQL) {
            postgresIdentity = setPostgresTimeouts(connection, withLockWait, hasLockTimeout);
        } else if (!limits.equals(sessionLimits)) {
            setMySqlTimeouts(connection, withLockWait, hasLockTimeout);
            if (purpose != TransactionPurpose.COUNT) {
                sessionLimits = limits;
                killSlowStatements(connection, withLockWait);
            }
        }
        connection.setNetworkTimeout(
                Runnable::run,
                Math.toIntExact(NETWORK_TIMEOUT.plus(withLockWait).toMillis()));
        CancellableSession.findWorkSignal(connection).ifPresent(WorkSignal::showWorking);
        CancellableSession session = CancellableSession.fromProxiedConnection(connection);
        if (session != null) {
            session.onTransactionBegun(purpose, postgresIdentity);
        }
    }

    /**
     * Sets PostgreSQL's timeouts for the current transaction only, because a pooler gives the session to another
     * application afterwards. Behind a pooler, this is also the only place that names the session. Also sets
     * {@code extra_float_digits}, so that a role's setting cannot round
     * floating-point keys, which freno reads as text. Returns the row that identifies the backend.
     */
    private Map<String, String> setPostgresTimeouts(
            Connection connection, Duration statementTimeout, boolean hasLockTimeout) throws SQLException {
        return Sql.queryRows(
                        connection,
                        "SELECT set_config('lock_timeout', ?, true), set_config('statement_timeout', ?, true),"
                                + " set_config('idle_in_transaction_session_timeout', ?, true),"
                                + " set_config('application_name', ?, true),"
                                + " set_config('extra_float_digits', '3', true), " + CHECK_CLIENT_CONNECTION + ", "
                                + ServerSession.PostgreSql.IDENTITY,
                        Long.toString(hasLockTimeout ? lockTimeout().toMillis() : 0),
                        Long.toString(statementTimeout.toMillis()),
                        Long.toString(IDLE_TRANSACTION_TIMEOUT.toMillis()),
                        database.url().effectiveApplicationName())
                .getFirst();
    }

    private void setMySqlTimeouts(Connection connection, Duration statementTimeout, boolean hasLockTimeout)
            throws SQLException {
        long waitSeconds = (hasLockTimeout ? lockTimeout() : SEARCH_TIMEOUT).toSeconds();
        String lockTimeouts = "SET innodb_lock_wait_timeout = " + waitSeconds + ", lock_wait_timeout = " + waitSeconds;
        if (Database.isMariaDb(connection)) {
            // MariaDB before 10.3 lacks idle_transaction_timeout, so a versioned SQL comment sets it.
            Sql.execute(
                    connection,
                    lockTimeouts + ", max_statement_time = " + statementTimeout.toMillis() / 1e3
                            + " /*M!100300 , idle_transaction_timeout = " + IDLE_TRANSACTION_TIMEOUT.toSeconds()
                            + " */");
        } else {
            Sql.execute(
                    connection,
                    lockTimeouts + ", wait_timeout = " + MYSQL_IDLE_SESSION_TIMEOUT.toSeconds()
                            + ", max_execution_time = "
                            + statementTimeout.plus(MYSQL_LOCK_CHECK_INTERVAL).toMillis());
        }
    }

    /** MySQL's lock timeouts take whole seconds. Neither server gets 0, which means "never" or "do not wait". */
    @Override
    public Duration lockTimeout() {
        return database.url().kind() == DatabaseUrl.DatabaseProduct.POSTGRESQL
                ? Duration.ofMillis(Math.max(1, pace.lockTimeout().toMillis()))
                : Duration.ofSeconds(
                        Math.max(1, pace.lockTimeout().plusMillis(999).toSeconds()));
    }

    private void killSlowStatements(Connection connection, Duration timeout) throws SQLException {
        if (!Database.isMariaDb(connection)) {
            statementLimit = statementLimit == null ? new SlowStatementKiller(database) : statementLimit;
            statementLimit.watchConnection(connection, timeout);
        }
    }

    /** Returns a hint for the user if PostgreSQL's row level security may have hidden the table's rows from the job. */
    Optional<String> rowSecurityHint(String table) {
        if (database.url().kind() != DatabaseUrl.DatabaseProduct.POSTGRESQL) {
            return Optional.empty();
        }
        try (Connection connection = database.connect()) {
            return Optional.of(database.rowSecurityHint(connection, table)).filter(why -> !why.isEmpty());
        } catch (SQLException unknown) {
            // If the query about row level security fails, omit the hint, and do not fail the finished job.
            return Optional.empty();
        }
    }

    /** Makes the next chunk fail as if its connection were lost, so that the job logs in again. Thread-safe. */
    void reconnectBeforeNextChunk() {
        isReconnectDue.set(true);
    }

    boolean isReconnectRequested() {
        return isReconnectDue.get();
    }

    /** Returns whether {@link #reconnectBeforeNextChunk} has been called. If so, the caller must disconnect the job. */
    boolean takeReconnectRequest() {
        return isReconnectDue.getAndSet(false);
    }

    KilledSessionDetector killedSessionDetector() {
        return kills;
    }

    StatementCanceller statementCanceller() {
        return canceller;
    }

    void onChunkSucceeded() {
        tableLocks.onChunkSucceeded();
        if (doublings > 0 && ++successfulChunks % CHUNKS_PER_HALVING == 0) {
            doublings--;
        }
    }

    void onChunkFailed(SqlFailure failure) {
        if (failure.kind() == SqlFailure.Kind.SLOW && doublings < MOST_DOUBLINGS) {
            doublings++;
        }
    }

    @Override
    public void close() {
        spare.close();
        canceller.stopCancelling();
        tableLocks.close();
        if (statementLimit != null) {
            statementLimit.close();
        }
    }
}
