package dev.freno.change.session;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes a session that an administrator has ended from a lost connection, a restart and a failover, by comparing the
 * server before and after the loss.
 *
 * <p>PostgreSQL reports {@code admin_shutdown} for {@code pg_terminate_backend}, but also for a shutdown. MySQL and MariaDB
 * mostly just close the socket, so there the evidence is that the status variable {@code Com_kill} has risen since the
 * session last worked. Switchover tools kill sessions, too, but make the server read-only first.
 *
 * <p>Thread-safe.
 */
public final class KilledSessionDetector {

    /** {@code Uptime} has whole seconds, and takes some time to arrive. */
    private static final Duration UPTIME_TOLERANCE = Duration.ofSeconds(3);

    private final SessionKind kind;
    private final LongSupplier clock;
    private final CompletableFuture<Boolean> killed = new CompletableFuture<>();
    private @Nullable ServerState lastState;

    /** The server's state before a session was lost; null if no loss remains to be examined. */
    private @Nullable ServerState stateBeforeLoss;

    /**
     * @param identity differs after a failover, and on PostgreSQL also after a restart
     * @param startedNanos when a MySQL server was started, by the run's clock
     */
    record ServerState(String identity, boolean isReadOnly, long startedNanos, long kills) {}

    KilledSessionDetector(SessionKind kind, LongSupplier clock) {
        this.kind = kind;
        this.clock = clock;
    }

    /** Registers an action that runs once a session is known to have been killed. The action must not block. */
    public void whenKilled(Runnable action) {
        var unused = killed.thenRun(action);
    }

    /** Receives each error of the job's sessions. */
    synchronized void onFailure(SQLException failure) {
        if (stateBeforeLoss == null && mayBeKill(failure)) {
            stateBeforeLoss = lastState;
        }
    }

    private boolean mayBeKill(SQLException failure) {
        for (Throwable cause : failure) {
            if (cause instanceof SQLException error && kind.mayBeKill(error)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Receives each error of a login. If a MySQL server cannot be reached, the outage explains the lost session, and {@code
     * Com_kill} may rise for other sessions until the outage ends. An error with a code, such as "Too many connections", comes
     * from the server, and so is no outage.
     */
    synchronized void onLoginFailure(SQLException failure) {
        if (kind.needsCountOfKills() && stateBeforeLoss != null && failure.getErrorCode() <= 0 && mayBeKill(failure)) {
            stateBeforeLoss = null;
            lastState = null;
        }
    }

    public synchronized boolean hasUnexaminedLoss() {
        return stateBeforeLoss != null;
    }

    /**
     * Reads the server's state, and examines the last loss of a session, if there was one.
     *
     * @return whether an administrator has ended a session of this run
     */
    public boolean examineServer(Connection connection) throws SQLException {
        return compareWithStateBeforeLoss(kind.readServerState(connection, clock), false);
    }

    /** Like {@link #examineServer}, on the session that runs the job's chunks. That session has survived all kills so far. */
    public void examineOnJobSession(Connection connection) throws SQLException {
        if (kind.needsCountOfKills()) {
            compareWithStateBeforeLoss(kind.readServerState(connection, clock), true);
        }
    }

    private synchronized boolean compareWithStateBeforeLoss(ServerState now, boolean isJobSession) {
        ServerState before = stateBeforeLoss;
        stateBeforeLoss = null;
        // Another session may see the kill of the job's session before the job does.
        if (isJobSession
                || before != null
                || lastState == null
                || !lastState.identity().equals(now.identity())) {
            lastState = now;
        }
        boolean isKilled = before != null
                && before.identity().equals(now.identity())
                && !now.isReadOnly()
                && now.startedNanos() - before.startedNanos() < UPTIME_TOLERANCE.toNanos()
                && (!kind.needsCountOfKills() || now.kills() > before.kills());
        if (isKilled) {
            killed.complete(true);
        }
        return killed.isDone();
    }
}
