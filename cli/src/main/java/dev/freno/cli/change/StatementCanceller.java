package dev.freno.cli.change;

import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.sql.Sql;
import dev.freno.cli.login.Database;
import dev.freno.cli.login.DatabaseUrl;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Cancels the running statements of {@code freno change} on the database server. Closing the connection is not enough,
 * because the server continues a query after its client has disconnected.
 *
 * <p>Thread-safe.
 */
final class StatementCanceller {
    /**
     * The interval at which a cancellation is repeated, because one that arrives between two statements has no effect.
     */
    private static final Duration REPEAT = Duration.ofMillis(50);

    /**
     * If a statement cannot be cancelled within this time, its connection is closed. Cancelling needs a second
     * connection, which fails if the account is at its connection limit.
     */
    private static final Duration GIVE_UP = Duration.ofSeconds(10);

    private final Database database;
    private final Consumer<String> warnings;
    private final List<CancellableSession> sessions = new CopyOnWriteArrayList<>();
    private volatile boolean isJobOver;
    private volatile boolean sparesIdleSessions;

    StatementCanceller(Database database, Consumer<String> warnings) {
        this.database = database;
        this.warnings = warnings;
    }

    /** Wraps a new connection, so that its statements can be cancelled. */
    Connection makeCancellable(Connection connection) throws SQLException {
        CancellableSession session =
                CancellableSession.of(connection, database.url().kind() == DatabaseUrl.DatabaseProduct.POSTGRESQL);
        sessions.removeIf(CancellableSession::isClosed);
        sessions.add(session);
        return session.proxyConnection();
    }

    /** Returns the transactions that hold locks on any of the connections. */
    List<CancellableSession.OpenTransaction> findOpenTransactions() {
        return sessions.stream()
                .map(CancellableSession::openTransaction)
                .filter(Objects::nonNull)
                .toList();
    }

    /**
     * Cancels the job's statements in the background until {@link #stopCancelling} is called: searches for keys and row
     * counts at once, and all other statements after a grace period. The grace period lets a normal chunk finish, which
     * matters for tables that cannot roll back, such as MyISAM tables.
     */
    void startCancelling(Duration gracePeriod) {
        long graceEndNanos = System.nanoTime() + gracePeriod.toNanos();
        Predicate<CancellableSession> isDue = session -> {
            TransactionPurpose purpose = session.transactionPurpose();
            return !isJobOver
                    && !(sparesIdleSessions && session.openTransaction() == null)
                    && (purpose == TransactionPurpose.SEARCH
                            || purpose == TransactionPurpose.COUNT
                            || System.nanoTime() > graceEndNanos);
        };
        Thread.ofVirtual().name("freno-cancel").start(() -> {
            try {
                while (!isJobOver) {
                    cancel(isDue);
                    Thread.sleep(REPEAT);
                }
            } catch (InterruptedException exiting) {
                // The cancelling thread is only interrupted when the process exits, so there is nothing to clean up.
            }
        });
    }

    /** Stops cancelling statements, so that the checkpoints of finished jobs can still be updated after Ctrl-C. */
    void stopCancelling() {
        isJobOver = true;
    }

    /**
     * Undoes {@link #stopCancelling}, for the statements after the last job. That job's idle session is spared, because it
     * must still commit.
     */
    void allowCancellingOfOpenTransactions() {
        sparesIdleSessions = true;
        isJobOver = false;
    }

    /** Cancels the background queries that count matching rows, and returns when those queries have ended. */
    void cancelCountQueries() {
        try {
            cancel(session -> session.transactionPurpose() == TransactionPurpose.COUNT);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private List<CancellableSession> findOpenSessions(Predicate<CancellableSession> isDue) {
        return sessions.stream()
                .filter(session -> !session.isClosed() && isDue.test(session))
                .toList();
    }

    private void cancel(Predicate<CancellableSession> isDue) throws InterruptedException {
        long giveUpNanos = System.nanoTime() + GIVE_UP.toNanos();
        while (!findOpenSessions(isDue).isEmpty()) {
            if (System.nanoTime() > giveUpNanos) {
                abortConnections(findOpenSessions(isDue));
                return;
            }
            try (Connection other = database.connect()) {
                other.setNetworkTimeout(Runnable::run, Math.toIntExact(GIVE_UP.toMillis()));
                other.setAutoCommit(false);
                while (!findOpenSessions(isDue).isEmpty() && System.nanoTime() <= giveUpNanos) {
                    // Run a trivial query first, so that PgBouncer assigns a server connection for cancelling. During
                    // cancel(), the job cannot return its own server connection to the pool, so waiting for a free one
                    // then could hang.
                    Sql.queryString(other, "SELECT 1");
                    for (CancellableSession session : findOpenSessions(isDue)) {
                        session.cancel(other);
                        if (!session.canBeCancelled() && session.openTransaction() != null) {
                            abortConnections(List.of(session));
                        }
                    }
                    other.rollback();
                    Thread.sleep(REPEAT);
                }
            } catch (SQLException failure) {
                Thread.sleep(Duration.ofSeconds(1));
            }
        }
    }

    private void abortConnections(List<CancellableSession> stuck) {
        for (CancellableSession session : stuck) {
            if (session.abortConnection()) {
                warnings.accept("Warning: freno could not cancel a statement, and has closed its connection."
                        + " The statement may still be running on the server.");
            }
        }
    }
}
