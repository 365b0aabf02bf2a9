package dev.freno.cli.change;

import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import dev.freno.client.change.sql.Sessions.Purpose;
import dev.freno.client.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Ends the statements of a run on the server. A database goes on with a query after its client has gone, so closing the
 * connection is not enough.
 *
 * <p>Thread-safe.
 */
final class StatementCanceller {
    /** A cancellation that arrives between two statements has no effect, so it is repeated. */
    private static final Duration REPEAT = Duration.ofMillis(50);

    /** If cancelling has not worked by then, the connection is closed: the account may be at its connection limit. */
    private static final Duration GIVE_UP = Duration.ofSeconds(10);

    private final Database database;
    private final Consumer<String> warnings;
    private final List<CancellableSession> sessions = new CopyOnWriteArrayList<>();
    private volatile boolean isJobOver;

    StatementCanceller(Database database, Consumer<String> warnings) {
        this.database = database;
        this.warnings = warnings;
    }

    /** Opens a connection whose statements can be cancelled. */
    Connection connect() throws SQLException {
        CancellableSession session =
                CancellableSession.of(database.connect(), database.url().kind() == DatabaseUrl.Kind.POSTGRESQL);
        sessions.removeIf(CancellableSession::isClosed);
        sessions.add(session);
        return session.proxy();
    }

    /**
     * Cancels statements in the background until {@link #jobIsOver}: searches and counts at once, and all others after a
     * grace period. So a chunk of the usual duration is completed, which matters to tables that cannot roll back.
     */
    void stopJob(Duration gracePeriod) {
        long graceEndNanos = System.nanoTime() + gracePeriod.toNanos();
        Predicate<CancellableSession> isDue = session -> {
            Purpose purpose = session.purpose();
            return !isJobOver
                    && (purpose == Purpose.SEARCH || purpose == Purpose.COUNT || System.nanoTime() > graceEndNanos);
        };
        Thread.ofVirtual().name("freno-cancel").start(() -> {
            try {
                while (!isJobOver) {
                    cancel(isDue);
                    Thread.sleep(REPEAT);
                }
            } catch (InterruptedException exiting) {
                // Only the end of the process interrupts this thread.
            }
        });
    }

    /** Ends {@link #stopJob}, so that the checkpoints of finished jobs can still be marked as reported. */
    void jobIsOver() {
        isJobOver = true;
    }

    /** Cancels the counts that run beside a job, and returns when they have ended. */
    void cancelCounts() {
        try {
            cancel(session -> session.purpose() == Purpose.COUNT);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private List<CancellableSession> openSessions(Predicate<CancellableSession> isDue) {
        return sessions.stream()
                .filter(session -> !session.isClosed() && isDue.test(session))
                .toList();
    }

    private void cancel(Predicate<CancellableSession> isDue) throws InterruptedException {
        long giveUpNanos = System.nanoTime() + GIVE_UP.toNanos();
        while (!openSessions(isDue).isEmpty()) {
            if (System.nanoTime() > giveUpNanos) {
                abandon(openSessions(isDue));
                return;
            }
            try (Connection other = database.connect()) {
                other.setNetworkTimeout(Runnable::run, Math.toIntExact(GIVE_UP.toMillis()));
                other.setAutoCommit(false);
                while (!openSessions(isDue).isEmpty() && System.nanoTime() <= giveUpNanos) {
                    // Obtain a backend from the pooler first: while cancel() runs, the job cannot release its own
                    // backend.
                    Sql.text(other, "SELECT 1");
                    for (CancellableSession session : openSessions(isDue)) {
                        session.cancel(other);
                    }
                    other.rollback();
                    Thread.sleep(REPEAT);
                }
            } catch (SQLException failure) {
                Thread.sleep(Duration.ofSeconds(1));
            }
        }
    }

    private void abandon(List<CancellableSession> stuck) {
        for (CancellableSession session : stuck) {
            if (session.abandon()) {
                warnings.accept("Warning: freno could not cancel a statement, and has closed its connection."
                        + " The statement may still be running on the server.");
            }
        }
    }
}
