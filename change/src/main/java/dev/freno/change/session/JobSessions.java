package dev.freno.change.session;

import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlCall;
import dev.freno.change.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Opens the {@link DatabaseSession}s of one run of {@code freno change}, and lists them for the watcher. Keeps one idle
 * session, so that the login, the planning and the first job of a command share a connection.
 *
 * <p>Only the job's thread opens and releases sessions. The methods that only read are thread-safe.
 */
public final class JobSessions implements JobConnectionFactory, AutoCloseable {
    private final SqlCall<Connection> login;
    private final SessionKind kind;
    private final Timeouts timeouts;
    private final KilledSessionDetector kills;
    private final DatabaseSession.Settings settings;
    private final List<DatabaseSession> sessions = new CopyOnWriteArrayList<>();
    private final AtomicInteger reconnectRequests = new AtomicInteger();
    private final AtomicInteger loginAttempts = new AtomicInteger();
    private final AtomicLong committedChunks = new AtomicLong();
    private @Nullable DatabaseSession idle;
    private Runnable closeSpareConnection = () -> {};
    private boolean replacesKilledSessions;

    /**
     * Prepares the sessions without connecting.
     *
     * @param jobComment an SQL comment that begins each statement; can be empty
     * @param statementTimeout the timeout for a chunk's statement, without lock waits
     * @param clock a monotonic clock in nanoseconds
     */
    public JobSessions(
            SqlCall<Connection> login,
            SessionKind kind,
            String jobComment,
            Duration statementTimeout,
            Duration lockTimeout,
            LongSupplier clock) {
        this.login = login;
        this.kind = kind;
        this.timeouts = new Timeouts(statementTimeout, kind.roundLockTimeout(lockTimeout));
        this.kills = new KilledSessionDetector(kind, clock);
        this.settings = new DatabaseSession.Settings(jobComment, clock, kills::onFailure);
    }

    @Override
    public DatabaseSession open() throws SQLException {
        DatabaseSession reusable = idle;
        idle = null;
        if (reusable != null && !reusable.mayBeOnFormerPrimary() && isAlive(reusable)) {
            return reusable;
        }
        Sql.closeQuietly(reusable);
        loginAttempts.incrementAndGet();
        int requestsBeforeLogin = reconnectRequests.get();
        DatabaseSession session = createSession(logInOrMakeRoom());
        if (reconnectRequests.get() != requestsBeforeLogin) {
            session.recordSwitchover();
        }
        return session;
    }

    private Connection logInOrMakeRoom() throws SQLException {
        try {
            return logIn();
        } catch (SQLException refused) {
            if (SqlFailure.of(refused).isConnectionLimit()) {
                closeSpareConnection.run();
            }
            throw refused;
        }
    }

    /** Sets what closes a spare connection when {@link #open} meets a connection limit, so that the caller's retry succeeds. */
    public void whenConnectionsRunOut(Runnable action) {
        closeSpareConnection = action;
    }

    /** Sets whether {@link #open} works after an administrator has ended a session. By default, that stops the run. */
    public void setReplacesKilledSessions(boolean replaces) {
        replacesKilledSessions = replaces;
    }

    /** Runs a query, because {@link Connection#isValid} would hide the error from the {@link KilledSessionDetector}. */
    private static boolean isAlive(DatabaseSession session) {
        try {
            session.executeBriefly("SELECT 1");
            return true;
        } catch (SQLException lost) {
            return false;
        }
    }

    /** Opens a plain connection, without timeouts, whose statements are never cancelled. Thread-safe. */
    public Connection logIn() throws SQLException {
        try {
            return login.run();
        } catch (SQLException failed) {
            kills.onLoginFailure(failed);
            throw failed;
        }
    }

    /** @throws SQLException also if this session would replace one that an administrator has ended */
    private DatabaseSession createSession(Connection opened) throws SQLException {
        try {
            DatabaseSession session = kind.createSession(opened, settings);
            if (!replacesKilledSessions && kills.examineServer(opened)) {
                throw new SQLTransientConnectionException("an administrator has ended the job's session");
            }
            sessions.removeIf(DatabaseSession::hasEnded);
            sessions.add(session);
            return session;
        } catch (SQLException failed) {
            Sql.closeQuietly(opened);
            throw failed;
        }
    }

    /** Lets the next {@link #open} return a connection that the command has opened before, and has only read from. */
    public void adopt(Connection connection) throws SQLException {
        release(createSession(connection));
    }

    /** Keeps a session for the next {@link #open}. One that is broken, or is within a transaction, is closed instead. */
    @Override
    public void release(Connection connection) {
        try {
            DatabaseSession session = DatabaseSession.of(connection);
            session.showWaiting();
            if (session.getAutoCommit()) {
                // Ends the purpose of the last statements, so that a stop does not cancel the idle session as a search.
                session.setAutoCommit(true);
                Sql.closeQuietly(idle);
                idle = session;
                return;
            }
        } catch (SQLException broken) {
            // The next user opens a new connection.
        }
        Sql.closeQuietly(connection);
    }

    @Override
    public void prepareTransaction(Connection connection, TransactionPurpose purpose) throws SQLException {
        DatabaseSession session = DatabaseSession.of(connection);
        if (purpose.isChunk()) {
            session.failIfOnFormerPrimary();
        }
        session.prepareTransaction(purpose, timeouts.forPurpose(purpose));
    }

    @Override
    public Duration lockTimeout() {
        return timeouts.lockTimeout();
    }

    @Override
    public void allowMoreTime() {
        timeouts.allowMoreTime();
    }

    @Override
    public void onChunkCommitted() {
        timeouts.onChunkCommitted();
        committedChunks.incrementAndGet();
    }

    /** Makes all further chunks of the open sessions fail, so that the job logs in again. Thread-safe. */
    public void reconnectBeforeNextChunk() {
        reconnectRequests.incrementAndGet();
        sessions.forEach(DatabaseSession::recordSwitchover);
    }

    public List<DatabaseSession> findOpenSessions() {
        return sessions.stream().filter(session -> !session.hasEnded()).toList();
    }

    /** Returns the transactions that hold locks, in any of the sessions. */
    public List<OpenTransaction> findOpenTransactions() {
        return sessions.stream()
                .map(DatabaseSession::openTransaction)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Counts the working sessions of all jobs except one. Without named locks, only those of this run are known. */
    public int countWorkersBeside(DatabaseSession own) {
        long ofThisRun = findOpenTransactions().stream()
                .filter(transaction -> !transaction.session().equals(own))
                .count();
        return Math.max((int) ofThisRun, own.countOtherWorkers());
    }

    public int countLoginAttempts() {
        return loginAttempts.get();
    }

    public int countReconnectRequests() {
        return reconnectRequests.get();
    }

    public long countCommittedChunks() {
        return committedChunks.get();
    }

    public SessionKind kind() {
        return kind;
    }

    public KilledSessionDetector killedSessionDetector() {
        return kills;
    }

    @Override
    public void close() {
        Sql.closeQuietly(idle);
        idle = null;
    }
}
