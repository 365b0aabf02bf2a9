package dev.freno.cli.change;

import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The request to end a run early.
 *
 * <p>The job's thread is interrupted only while it is inside {@link #interruptibly}. An interrupt at any other time could
 * close the socket in the middle of a commit, and leave the outcome of that chunk unknown. Statements that are running
 * are ended on the server instead, by {@link StatementCanceller}.
 *
 * <p>Thread-safe.
 */
final class StopSwitch {
    /** Why a run ended before all its rows were changed. */
    enum Cause {
        /** The time limit of {@code --until} or {@code --run-time} was reached. */
        DEADLINE,
        /** The user pressed Ctrl-C, or the process received SIGTERM. */
        SIGNAL,
        /** A replica joined that this run does not watch. */
        NEW_REPLICA,
        /** The job reached its end, but had to keep rows. */
        KEPT_ROWS,
        /** The job was refused, or failed. */
        ERROR
    }

    /** A wait during which no statement of the job is running. */
    interface Wait {
        void run() throws SQLException, InterruptedException;
    }

    private final CompletableFuture<Cause> cause = new CompletableFuture<>();
    private @Nullable Thread waitingThread;

    /** Requests the stop, and returns at once. Only the first cause counts. */
    synchronized void request(Cause why) {
        cause.complete(why);
        if (waitingThread != null) {
            waitingThread.interrupt();
        }
    }

    /** Returns why the stop was requested; null if no stop was requested. */
    @Nullable Cause cause() {
        return cause.isDone() ? cause.join() : null;
    }

    /** Runs an action that does not block when the stop is requested, or now if it already was. */
    void whenRequested(Runnable action) {
        var _ = cause.thenRun(action);
    }

    /**
     * Waits until the wait is over or the stop is requested.
     *
     * @throws InterruptedException if the stop was requested before or during the wait
     */
    void interruptibly(Wait wait) throws SQLException, InterruptedException {
        synchronized (this) {
            throwIfRequested();
            waitingThread = Thread.currentThread();
        }
        try {
            wait.run();
        } finally {
            synchronized (this) {
                waitingThread = null;
                if (cause.isDone()) {
                    var _ = Thread.interrupted(); // the interrupt may have arrived after the wait had ended
                }
            }
        }
        throwIfRequested();
    }

    void throwIfRequested() throws InterruptedException {
        if (cause.isDone()) {
            throw new InterruptedException("the run was stopped");
        }
    }
}
