package dev.freno.cli.change;

import dev.freno.cli.change.status.StopCause;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Passes a stop request, such as Ctrl-C or the time limit, to the thread that runs the job.
 *
 * <p>The job's thread is interrupted only while it is inside {@link #runInterruptibly}. An interrupt at any other time could
 * close the socket in the middle of a commit, and leave the outcome of that chunk unknown. Statements that are running
 * are ended on the server instead, by {@link StatementCanceller}.
 *
 * <p>Thread-safe.
 */
final class StopSwitch {

    /** A blocking action that is safe to interrupt, because no SQL statement of the job runs meanwhile. */
    interface BlockingAction {
        void run() throws SQLException, InterruptedException;
    }

    /** Is called on the job's thread around each {@link BlockingAction}, during which the job's connection is idle. */
    interface WaitListener {
        void beforeWait();

        void afterWait();
    }

    private volatile @Nullable WaitListener waitListener;
    private final CompletableFuture<StopCause> cause = new CompletableFuture<>();
    private @Nullable Thread waitingThread;
    private @Nullable String outsideMessage;

    /** Asks the run to stop, and returns without waiting. If several stops are requested, the first cause is kept. */
    synchronized void requestStop(StopCause why) {
        cause.complete(why);
        if (waitingThread != null) {
            waitingThread.interrupt();
        }
    }

    /** Asks the run to stop for a cause outside of this process, and to end with the given error message. */
    synchronized void requestStopFromOutside(StopCause why, String message) {
        if (!cause.isDone()) {
            outsideMessage = message;
            requestStop(why);
        }
    }

    /** Returns the message of {@link #requestStopFromOutside}; null if the run has not been stopped in that way. */
    synchronized @Nullable String outsideMessage() {
        return outsideMessage;
    }

    /** Returns why the stop was requested; null if no stop was requested. */
    @Nullable StopCause stopCause() {
        return cause.isDone() ? cause.join() : null;
    }

    /**
     * Registers an action to run when a stop is requested, or runs the action now if a stop was already requested. The
     * action must not block.
     */
    void onStopRequested(Runnable action) {
        var _ = cause.thenRun(action);
    }

    /**
     * Runs a blocking action, such as a sleep, and interrupts the action if a stop is requested.
     *
     * @throws InterruptedException if the stop was requested before or during the wait
     */
    void runInterruptibly(BlockingAction wait) throws SQLException, InterruptedException {
        WaitListener listener = waitListener;
        if (listener == null) {
            runUntilStopped(wait);
            return;
        }
        listener.beforeWait();
        try {
            runUntilStopped(wait);
        } finally {
            listener.afterWait();
        }
        throwIfStopRequested();
    }

    void setWaitListener(WaitListener listener) {
        waitListener = listener;
    }

    private void runUntilStopped(BlockingAction wait) throws SQLException, InterruptedException {
        synchronized (this) {
            throwIfStopRequested();
            waitingThread = Thread.currentThread();
        }
        try {
            wait.run();
        } finally {
            synchronized (this) {
                waitingThread = null;
                if (cause.isDone()) {
                    // Clear the thread's interrupt flag, in case the stop request came just after the action ended.
                    var _ = Thread.interrupted();
                }
            }
        }
        throwIfStopRequested();
    }

    void throwIfStopRequested() throws InterruptedException {
        if (cause.isDone()) {
            throw new InterruptedException("the run was stopped");
        }
    }
}
