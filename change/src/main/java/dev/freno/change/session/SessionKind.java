package dev.freno.change.session;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;

/**
 * A kind of database, as far as a running job depends on it. The command chooses the kind once. What concerns a single
 * session is in the kind's subclass of {@link DatabaseSession}.
 */
public abstract sealed class SessionKind permits MySqlSessionKind, PostgreSqlSessionKind {
    /** Makes a session of a new connection, which is in auto-commit mode. */
    abstract DatabaseSession createSession(Connection connection, DatabaseSession.Settings settings)
            throws SQLException;

    /** Returns the nearest lock timeout that the server accepts. No server gets 0, which means "never" or "do not wait". */
    abstract Duration roundLockTimeout(Duration wanted);

    /** Whether an administrator's kill of the session would cause this error. */
    abstract boolean mayBeKill(SQLException error);

    /** Whether a kill looks like any lost connection, so that only the server's count of kills reveals it. */
    abstract boolean needsCountOfKills();

    abstract KilledSessionDetector.ServerState readServerState(Connection connection, LongSupplier clock)
            throws SQLException;

    public abstract boolean hasRowLevelSecurity();

    /** Whether each account sees the names of sessions, so that a count of active sessions can leave out all jobs. */
    public abstract boolean namesJobSessions();

    /** Returns the first schema of the session's search path; empty if the database has no search path. */
    public abstract String readCurrentSchema(Connection connection) throws SQLException;

    /** Prepares the side connection for examining and cancelling sessions. May leave a transaction open. */
    public abstract void reserveBackend(Connection side) throws SQLException;

    /** Returns the transactions for which a migration waits. Only for the watcher's thread, after {@link #reserveBackend}. */
    public abstract List<OpenTransaction> findBlockersOfMigrations(Connection side, List<OpenTransaction> transactions)
            throws SQLException;

    /** Returns a message if a commit of this account waits for a synchronous standby; otherwise empty. */
    public abstract String describeWaitingCommit(Connection side) throws SQLException;
}
