package dev.freno.change.watch;

import dev.freno.change.session.DatabaseSession;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.JobSessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Cancels the statements of a stopped job, and counts that are no longer needed. Closing the connection is not enough,
 * because the server continues a query after its client has disconnected.
 *
 * <p>Any thread may call the public methods. The watcher's thread does the cancelling.
 */
public final class StatementCanceller {
    /**
     * If a statement cannot be cancelled within this time, its connection is closed. Cancelling needs the side connection,
     * which fails if the account is at its connection limit.
     */
    private static final Duration GIVE_UP = Duration.ofSeconds(10);

    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofSeconds(1);

    /** The sessions that a stop cancels. */
    private enum Scope {
        ALL,
        WITH_OPEN_TRANSACTION,
        NONE
    }

    private final JobSessions sessions;
    private final LongSupplier clock;
    private final Consumer<String> warnings;
    private final Runnable wakeWatcher;
    private volatile Scope scope = Scope.ALL;

    /** When a stop begins to cancel chunks, too; null until the job is stopped. */
    private volatile @Nullable Long graceEndNanos;

    /** Is incomplete while the counts are to be cancelled. */
    private volatile CompletableFuture<Boolean> countsEnded = CompletableFuture.completedFuture(true);

    private boolean isCancelling;
    private long giveUpNanos;
    private long nextAttemptNanos;

    StatementCanceller(JobSessions sessions, LongSupplier clock, Consumer<String> warnings, Runnable wakeWatcher) {
        this.sessions = sessions;
        this.clock = clock;
        this.warnings = warnings;
        this.wakeWatcher = wakeWatcher;
    }

    /**
     * Cancels the job's statements in the background until {@link #stopCancelling} is called: searches for keys and row
     * counts at once, and all other statements after a grace period. The grace period lets a normal chunk finish, which
     * matters for tables that cannot roll back, such as MyISAM tables.
     */
    public void startCancelling(Duration gracePeriod) {
        graceEndNanos = clock.getAsLong() + gracePeriod.toNanos();
        wakeWatcher.run();
    }

    /** Stops cancelling statements, so that the checkpoints of finished jobs can still be updated after Ctrl-C. */
    public void stopCancelling() {
        scope = Scope.NONE;
    }

    /**
     * Undoes {@link #stopCancelling}, for the statements after the last job. That job's idle session is spared, because it
     * must still commit.
     */
    public void allowCancellingOfOpenTransactions() {
        scope = Scope.WITH_OPEN_TRANSACTION;
    }

    /** Cancels the background queries that count matching rows, and returns when those queries have ended. */
    public void cancelCountQueries() {
        if (sessions.findOpenSessions().stream().anyMatch(StatementCanceller::isCounting)) {
            countsEnded = new CompletableFuture<>();
            wakeWatcher.run();
            // The watcher gives up earlier, unless another of its duties hangs.
            countsEnded
                    .completeOnTimeout(false, 3 * GIVE_UP.toSeconds(), TimeUnit.SECONDS)
                    .join();
        }
    }

    private static boolean isCounting(DatabaseSession session) {
        return session.transactionPurpose() == TransactionPurpose.COUNT;
    }

    /** Whether the last tick has found a statement to cancel. */
    boolean isCancelling() {
        return isCancelling;
    }

    boolean hasDueStatements(long nowNanos) {
        return !findDueSessions(nowNanos).isEmpty();
    }

    void cancelDueStatements(SideConnection side, long nowNanos) throws SQLException {
        CompletableFuture<Boolean> counts = countsEnded;
        List<DatabaseSession> due = findDueSessions(nowNanos);
        if (due.isEmpty() && isCancelling) {
            // The job's next login may need this connection's place in the account's limit.
            side.close();
        } else if (!isCancelling) {
            giveUpNanos = nowNanos + GIVE_UP.toNanos();
            nextAttemptNanos = nowNanos;
        }
        isCancelling = !due.isEmpty();
        if (due.stream().noneMatch(StatementCanceller::isCounting)) {
            counts.complete(true);
        }
        if (nowNanos - giveUpNanos > 0) {
            due.forEach(this::abortConnection);
        } else if (isCancelling && nowNanos - nextAttemptNanos >= 0) {
            sendCancellations(side, nowNanos);
        }
    }

    private void sendCancellations(SideConnection side, long nowNanos) throws SQLException {
        try {
            Connection connection = side.reserveBackend(Duration.ofNanos(giveUpNanos - nowNanos));
            // The job may have finished during the login, and then its session must still commit.
            for (DatabaseSession session : findDueSessions(nowNanos)) {
                session.cancel(connection);
                if (!session.canBeCancelled() && session.openTransaction() != null) {
                    abortConnection(session);
                }
            }
            side.releaseBackend();
        } catch (SQLException failed) {
            nextAttemptNanos = nowNanos + PAUSE_AFTER_FAILURE.toNanos();
            throw failed;
        }
    }

    private List<DatabaseSession> findDueSessions(long nowNanos) {
        return sessions.findOpenSessions().stream()
                .filter(session -> !session.isEndingTransaction())
                .filter(session -> isDueForStop(session, nowNanos) || (isCounting(session) && !countsEnded.isDone()))
                .toList();
    }

    private boolean isDueForStop(DatabaseSession session, long nowNanos) {
        Long graceEnd = graceEndNanos;
        boolean isInScope =
                switch (scope) {
                    case ALL -> true;
                    case WITH_OPEN_TRANSACTION -> session.openTransaction() != null;
                    case NONE -> false;
                };
        TransactionPurpose purpose = session.transactionPurpose();
        return graceEnd != null && isInScope && ((purpose != null && !purpose.isChunk()) || nowNanos - graceEnd >= 0);
    }

    private void abortConnection(DatabaseSession stuck) {
        if (stuck.abortConnection()) {
            warnings.accept("Warning: freno could not cancel a statement, and has closed its connection."
                    + " The statement may still be running on the server.");
        }
    }
}
