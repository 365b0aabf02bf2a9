package dev.freno.cli.change;

import dev.freno.change.ChangeJob;
import dev.freno.change.checkpoint.JobRegistry;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.Sql;
import dev.freno.cli.change.pace.WorkSignal;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link StatusExchange} a few times a second, whatever the job is doing, and usually without another login:
 *
 * <ul>
 *   <li>Between two steps, the job's thread uses the job's connection.
 *   <li>While the job waits, the poller's thread borrows that connection.
 *   <li>During a long statement, or while the job has no connection, the poller's thread opens a connection of its own.
 * </ul>
 *
 * <p>A failed exchange never fails the job. Only the job's thread may call this class.
 */
final class StatusPoller implements StopSwitch.WaitListener, AutoCloseable {
    private static final long INTERVAL_NANOS = Duration.ofMillis(400).toNanos();
    private static final long TICK_NANOS = Duration.ofMillis(100).toNanos();

    /** The poller logs in after this time without an exchange. Before the first job is planned, it waits three times as long. */
    private static final long OVERDUE_NANOS = Duration.ofSeconds(1).toNanos();

    private static final long OWN_CONNECTION_IDLE_NANOS = Duration.ofSeconds(10).toNanos();
    private static final long LONGEST_LOGIN_PAUSE_NANOS = Duration.ofSeconds(30).toNanos();

    /** The run's end is not reported if an exchange hangs for longer than this. */
    private static final long CLOSE_SECONDS = 2;

    /** MariaDB's process list shows only running statements, so a pausing job without {@code freno_jobs} runs this one. */
    private static final String STAY_VISIBLE_IN_MYSQL = "DO SLEEP(0.04)";

    private static final long VISIBLE_INTERVAL_NANOS = Duration.ofMillis(200).toNanos();

    private final RunContext run;
    private final StatusExchange exchange;
    private final KilledSessionDetector kills;

    /** Held during an exchange. Guards {@link #ownConnection} and the times below it. */
    private final ReentrantLock exchanging = new ReentrantLock();

    /** Held while the poller's thread uses the job's connection. Guards {@link #isLent}. */
    private final Object lending = new Object();

    private boolean isLent;
    private volatile @Nullable TransactionRunner jobSession;
    private volatile boolean isClosed;
    private boolean isFinished;

    private @Nullable Connection ownConnection;
    private long ownConnectionUsedNanos;
    private int loginsBeforeOwnConnection;
    private long exchangedNanos = System.nanoTime();
    private long visibleNanos = exchangedNanos;
    private long nextLoginNanos = exchangedNanos;
    private long loginPauseNanos = OVERDUE_NANOS;
    private volatile long dueNanos = exchangedNanos;

    StatusPoller(RunContext run, StatusExchange exchange) {
        this.run = run;
        this.exchange = exchange;
        this.kills = run.sessions().killedSessionDetector();
    }

    /** Stops the run at once if a stop request is in force, and otherwise starts polling. */
    void start(Connection idleSession) {
        try {
            exchange.readStopRequest(idleSession);
        } catch (SQLException failed) {
            // The job reports a problem of its own. The request is read again before the first chunk.
        }
        run.stop().setWaitListener(this);
        Thread.ofPlatform().daemon().name("freno-status").start(this::pollInBackground);
    }

    void onScriptChecked(JobList jobs) {
        exchange.onScriptChecked(jobs.describeChanges());
    }

    /** Makes the job's connection available, and has the next exchange take place before the job's first chunk. */
    void onJobReady(ChangeJob job, String placeInScript) {
        exchange.onJobReady(job.checkpointName(), placeInScript);
        jobSession = job.sessionBetweenSteps();
        dueNanos = System.nanoTime();
    }

    /** Stores the run's result, and ends the polling. */
    void reportFinishedRun() {
        isFinished = true;
        close();
    }

    private boolean isDue() {
        return !isClosed && System.nanoTime() - dueNanos >= 0;
    }

    @Override
    public void beforeWait() {
        if (isDue() && exchanging.tryLock()) {
            try {
                exchangeOnJobConnection();
            } finally {
                exchanging.unlock();
            }
        }
        TransactionRunner session = jobSession;
        if (session != null && session.hasOpenConnection()) {
            CancellableSession.findWorkSignal(session.connection()).ifPresent(WorkSignal::showWaiting);
        }
        synchronized (lending) {
            isLent = true;
        }
    }

    @Override
    public void afterWait() {
        synchronized (lending) {
            isLent = false;
        }
    }

    private void pollInBackground() {
        while (!isClosed) {
            LockSupport.parkNanos(TICK_NANOS);
            exchanging.lock();
            try {
                synchronized (lending) {
                    if (isLent && isDue()) {
                        exchangeOnJobConnection();
                    }
                    if (isLent && !run.isPostgres() && !exchange.hasTable()) {
                        appearInProcessList();
                    }
                }
                if (isOwnConnectionDue()) {
                    exchangeOnOwnConnection();
                } else if (isClosed
                        || System.nanoTime() - ownConnectionUsedNanos > OWN_CONNECTION_IDLE_NANOS
                        || run.sessions().countLoginAttempts() != loginsBeforeOwnConnection) {
                    closeOwnConnection();
                }
            } finally {
                exchanging.unlock();
            }
        }
    }

    private void exchangeOnJobConnection() {
        TransactionRunner session = jobSession;
        if (session == null || !session.hasOpenConnection() || run.stop().stopCause() != null) {
            return;
        }
        if (run.sessions().takeReconnectRequest()) {
            // Both connections may be on the former primary.
            session.disconnect();
            closeOwnConnection();
            return;
        }
        Connection connection = session.connection();
        dueNanos = System.nanoTime() + INTERVAL_NANOS;
        try {
            exchangeOn(connection);
            if (!run.isPostgres()) {
                kills.examineOnJobSession(connection);
                if (!connection.getAutoCommit()) {
                    connection.rollback();
                }
            }
        } catch (SQLException failed) {
            if (isBroken(connection)) {
                session.disconnect();
            }
        }
    }

    private void appearInProcessList() {
        TransactionRunner session = jobSession;
        if (isClosed
                || session == null
                || !session.hasOpenConnection()
                || System.nanoTime() - visibleNanos < VISIBLE_INTERVAL_NANOS) {
            return;
        }
        Connection connection = session.connection();
        try {
            JobRegistry.inTransaction(connection, open -> Sql.execute(open, STAY_VISIBLE_IN_MYSQL));
        } catch (SQLException failed) {
            if (isBroken(connection)) {
                session.disconnect();
            }
        }
        visibleNanos = System.nanoTime();
    }

    private static boolean isBroken(Connection connection) {
        try {
            return connection.isClosed();
        } catch (SQLException broken) {
            return true;
        }
    }

    private void exchangeOn(Connection connection) throws SQLException {
        exchange.readStopRequest(connection);
        exchange.writeStatusIfDue(connection);
        exchangedNanos = System.nanoTime();
    }

    private boolean isOwnConnectionDue() {
        long nowNanos = System.nanoTime();
        if (isClosed || run.stop().stopCause() != null || nowNanos - nextLoginNanos < 0) {
            return false;
        }
        long overdueNanos =
                ownConnection != null ? INTERVAL_NANOS + TICK_NANOS : OVERDUE_NANOS * (jobSession == null ? 3 : 1);
        return kills.hasUnexaminedLoss() || (exchange.hasTable() && nowNanos - exchangedNanos >= overdueNanos);
    }

    private void exchangeOnOwnConnection() {
        try {
            if (run.sessions().isReconnectRequested()) {
                closeOwnConnection();
            }
            Connection connection = openOwnConnection();
            if (kills.hasUnexaminedLoss()) {
                JobRegistry.inTransaction(connection, kills::examineServer);
            }
            exchangeOn(connection);
            loginPauseNanos = OVERDUE_NANOS;
        } catch (SQLException failed) {
            closeOwnConnection();
            nextLoginNanos = System.nanoTime() + loginPauseNanos;
            loginPauseNanos = Math.min(2 * loginPauseNanos, LONGEST_LOGIN_PAUSE_NANOS);
        }
    }

    private Connection openOwnConnection() throws SQLException {
        ownConnectionUsedNanos = System.nanoTime();
        Connection connection = ownConnection;
        if (connection == null) {
            loginsBeforeOwnConnection = run.sessions().countLoginAttempts();
            connection = run.sessions().logIn();
            ownConnection = connection;
            JobRegistry.limitLockWaits(connection);
        }
        return connection;
    }

    private void closeOwnConnection() {
        Connection connection = ownConnection;
        ownConnection = null;
        try {
            if (connection != null) {
                connection.close();
            }
        } catch (SQLException broken) {
            // The server ends the session of a broken connection by itself.
        }
    }

    /** Reports the run's end. Call it before the job's connection is closed, to save a login. A second call does nothing. */
    @Override
    public void close() {
        if (isClosed) {
            return;
        }
        isClosed = true;
        try {
            if (exchanging.tryLock(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                try {
                    reportEnd();
                } finally {
                    closeOwnConnection();
                    exchanging.unlock();
                }
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void reportEnd() {
        if (!exchange.needsLastStatus()) {
            return;
        }
        run.sessions().statementCanceller().stopCancelling();
        TransactionRunner session = jobSession;
        try {
            if (session != null
                    && session.hasOpenConnection()
                    && !run.sessions().isReconnectRequested()) {
                exchange.writeEnd(session.connection(), isFinished);
                return;
            }
        } catch (SQLException failed) {
            // A connection whose statement has been cancelled commits nothing more.
        }
        try {
            exchange.writeEnd(openOwnConnection(), isFinished);
        } catch (SQLException unreachable) {
            // "freno jobs" will show that the job has died.
        }
    }
}
