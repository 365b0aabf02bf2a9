package dev.freno.change.watch;

import dev.freno.change.session.JobSessions;
import dev.freno.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The watcher's connection, which is opened on demand. Only the watcher's thread may use it. */
public final class SideConnection {
    /** Limits each query, because the watcher has one thread: while a query hangs, no waiting migration is noticed. */
    public static final Duration NETWORK_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration LONGEST_IDLE_TIME = Duration.ofSeconds(10);

    private final JobSessions sessions;
    private @Nullable Connection connection;
    private int loginAttemptsAtLogin;
    private int reconnectRequestsAtLogin;
    private boolean isUsedInThisTick;
    private long usedNanos;

    SideConnection(JobSessions sessions) {
        this.sessions = sessions;
    }

    /** Returns the connection in auto-commit mode. The caller must leave no transaction open. */
    public Connection get() throws SQLException {
        releaseBackend();
        return logInIfNeeded();
    }

    public boolean isOpen() {
        return connection != null;
    }

    /**
     * Returns the connection for examining and cancelling sessions. A pooler has assigned a backend to it by then, which
     * stays reserved until {@link #releaseBackend}. While a session is being cancelled, the job cannot return its own
     * backend to the pool, so waiting for a free one only then could hang.
     */
    Connection reserveBackend(Duration timeout) throws SQLException {
        Connection open = logInIfNeeded();
        open.setNetworkTimeout(Runnable::run, Math.toIntExact(Math.max(1, timeout.toMillis())));
        sessions.kind().reserveBackend(open);
        return open;
    }

    void releaseBackend() throws SQLException {
        if (connection != null && !connection.getAutoCommit()) {
            connection.rollback();
            connection.setAutoCommit(true);
        }
    }

    private Connection logInIfNeeded() throws SQLException {
        isUsedInThisTick = true;
        Connection open = connection;
        if (open == null) {
            loginAttemptsAtLogin = sessions.countLoginAttempts();
            reconnectRequestsAtLogin = sessions.countReconnectRequests();
            open = sessions.logIn();
            connection = open;
            open.setNetworkTimeout(Runnable::run, Math.toIntExact(NETWORK_TIMEOUT.toMillis()));
        }
        return open;
    }

    /** Closes a connection that was opened before a switchover, and so may be on the former primary. */
    public void closeIfOnFormerPrimary() {
        if (sessions.countReconnectRequests() != reconnectRequestsAtLogin) {
            close();
        }
    }

    /** Ends a tick. An idle connection is closed at once if the job logs in, because the account may have no other left. */
    void closeIfIdle(long nowNanos) {
        if (isUsedInThisTick) {
            isUsedInThisTick = false;
            usedNanos = nowNanos;
        } else if (nowNanos - usedNanos > LONGEST_IDLE_TIME.toNanos()
                || sessions.countLoginAttempts() != loginAttemptsAtLogin) {
            close();
        }
    }

    void close() {
        Sql.closeQuietly(connection);
        connection = null;
    }
}
