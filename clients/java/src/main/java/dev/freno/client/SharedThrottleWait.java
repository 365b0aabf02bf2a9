package dev.freno.client;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Waits until an app may write to a store, on behalf of all of the app's threads, with one request at a time. A server
 * that supports the {@code wait} parameter holds the request until writes are allowed. A server without that support
 * refuses at once, so the request is repeated after a pause, measured from when it was sent. The request names the worker
 * that has waited longest, so the permission can be that worker's turn.
 *
 * <p>Thread-safe. The wait ends when the store allows writes, even if no turn is free, or
 * when no thread is waiting any more.
 */
final class SharedThrottleWait {
    private static final Logger LOG = System.getLogger(Freno.class.getPackageName());

    /**
     * How long a server may hold a request. If the server dies, the client notices after this time plus the timeout.
     */
    private static final Duration LONG_POLL = Duration.ofSeconds(5);

    private static final long FIRST_PAUSE_NANOS = Duration.ofMillis(250).toNanos();
    private static final long LONGEST_PAUSE_NANOS = Duration.ofSeconds(1).toNanos();

    /**
     * The maximum time for waking all waiting threads once freno allows writes. The threads are woken one after
     * another, normally {@link #GAP_NANOS} apart.
     */
    private static final long RELEASE_NANOS = Duration.ofSeconds(1).toNanos();

    private static final long GAP_NANOS = Duration.ofMillis(10).toNanos();
    private static final long LOG_AFTER_NANOS = Duration.ofSeconds(5).toNanos();

    private final CheckRequest checkRequest;
    private final CheckTransport transport;
    private final WaitStatistics waitStatistics;
    private final Predicate<Answer> isPermanentRefusal;
    private final long beganNanos = System.nanoTime();
    private final Map<CompletableFuture<Optional<Answer>>, CheckRequest> waiting = new LinkedHashMap<>();
    private boolean begun;
    private boolean over;
    private volatile @Nullable CompletableFuture<Answer> pendingRequest;
    private volatile long pauseNanos = FIRST_PAUSE_NANOS;
    private volatile String loggedReason = "";

    /** The host or rule that the app is waiting for, or empty if freno has not reported one. */
    private volatile String cause;

    /**
     * Creates a wait that no thread has joined yet.
     *
     * @param waitStatistics records the duration of this wait when it ends
     * @param cause the host or rule that the app is waiting for
     * @param isPermanentRefusal tests whether a refusal is permanent, which ends the wait
     */
    SharedThrottleWait(
            CheckRequest checkRequest,
            CheckTransport transport,
            WaitStatistics waitStatistics,
            String cause,
            Predicate<Answer> isPermanentRefusal) {
        this.checkRequest = checkRequest;
        this.transport = transport;
        this.waitStatistics = waitStatistics;
        this.cause = cause;
        this.isPermanentRefusal = isPermanentRefusal;
    }

    synchronized boolean hasEnded() {
        return over;
    }

    /**
     * Adds the calling thread to the shared wait. When the wait ends, one thread receives the permission; the other
     * threads receive an empty result one after another, and must check again.
     */
    CompletableFuture<Optional<Answer>> joinWait(CheckRequest ownRequest) {
        CompletableFuture<Optional<Answer>> waiter = new CompletableFuture<>();
        if (!addWaiter(waiter, ownRequest)) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        var unused = waiter.whenComplete((answer, failure) -> {
            if (waiter.isCancelled()) {
                removeCancelledWaiters();
            }
        });
        return waiter;
    }

    private boolean addWaiter(CompletableFuture<Optional<Answer>> waiter, CheckRequest ownRequest) {
        boolean first;
        synchronized (this) {
            if (over) {
                return false;
            }
            waiting.put(waiter, ownRequest);
            first = !begun;
            begun = true;
        }
        if (first) {
            sendLongPoll();
        }
        return true;
    }

    private void removeCancelledWaiters() {
        synchronized (this) {
            waiting.keySet().removeIf(CompletableFuture::isDone);
            if (!over && waiting.isEmpty()) {
                over = true;
                waitStatistics.recordWait(beganNanos, System.nanoTime(), cause);
            }
        }
        cancelRequestIfWaitEnded();
    }

    private void cancelRequestIfWaitEnded() {
        CompletableFuture<Answer> request = pendingRequest;
        if (request != null && hasEnded()) {
            request.cancel(true);
        }
    }

    private synchronized Optional<CheckRequest> requestOfFirstWaiter() {
        return waiting.values().stream().findFirst();
    }

    private void sendLongPoll() {
        Optional<CheckRequest> next = requestOfFirstWaiter();
        if (next.isEmpty()) {
            return;
        }
        try {
            long sentNanos = System.nanoTime();
            CompletableFuture<Answer> request = transport.sendCheck(next.get(), LONG_POLL);
            pendingRequest = request;
            cancelRequestIfWaitEnded();
            var unused = request.thenAccept(answer -> onAnswer(answer, sentNanos))
                    .exceptionally(failure -> {
                        onRequestFailed(failure);
                        return null;
                    });
        } catch (Throwable failure) {
            onRequestFailed(failure);
        }
    }

    /**
     * Handles a request that failed because of a bug or lack of memory, by releasing the waiting threads to check
     * again. If the wait is already over, the failure is only the request's cancellation.
     */
    private void onRequestFailed(Throwable failure) {
        if (!hasEnded()) {
            releaseWaiters(Optional.empty());
            LOG.log(Level.WARNING, checkRequest.app() + " retries: a request to freno failed", failure);
        }
    }

    private void onAnswer(Answer answer, long sentNanos) {
        if (answer.isTurn() && !requestOfFirstWaiter().equals(Optional.of(answer.checkRequest()))) {
            // The worker that the request has named has stopped waiting.
            var unused = transport.sendNotice(
                    checkRequest.toEndTurnOf(answer.checkRequest().worker()));
            releaseWaiters(Optional.empty());
        } else if (answer.isWritable() || answer.lacksTurn()) {
            releaseWaiters(Optional.of(answer));
        } else if (isPermanentRefusal.test(answer)) {
            releaseWaiters(Optional.empty());
        } else {
            cause = answer.refusalCause();
            logRefusal(answer);
            scheduleRetry(sentNanos);
        }
    }

    private void scheduleRetry(long sentNanos) {
        long pause = ThreadLocalRandom.current().nextLong(pauseNanos / 2, pauseNanos);
        pauseNanos = Math.min(2 * pauseNanos, LONGEST_PAUSE_NANOS);
        long rest = sentNanos + pause - System.nanoTime();
        delayedExecutor(rest).execute(this::sendLongPoll);
    }

    private static Executor delayedExecutor(long nanos) {
        return CompletableFuture.delayedExecutor(Math.max(0, nanos), TimeUnit.NANOSECONDS);
    }

    private void releaseWaiters(Optional<Answer> answer) {
        List<CompletableFuture<Optional<Answer>>> waiters;
        synchronized (this) {
            if (!over) {
                waitStatistics.recordWait(beganNanos, System.nanoTime(), cause);
            }
            over = true;
            waiters = List.copyOf(waiting.keySet());
            waiting.clear();
        }
        logEndOfWait(System.nanoTime());
        long gap = Math.min(GAP_NANOS, RELEASE_NANOS / Math.max(1, waiters.size()));
        for (int i = 1; i < waiters.size(); i++) {
            CompletableFuture<Optional<Answer>> waiter = waiters.get(i);
            delayedExecutor(i * gap).execute(() -> waiter.complete(Optional.empty()));
        }
        if (!waiters.isEmpty()) {
            waiters.get(0).complete(answer);
        }
    }

    /** Logs why a job is blocked, once the wait exceeds five seconds, and again whenever the reason changes. */
    private void logRefusal(Answer answer) {
        if (System.nanoTime() - beganNanos > LOG_AFTER_NANOS && !answer.reason().equals(loggedReason)) {
            loggedReason = answer.reason();
            LOG.log(Level.INFO, answer.toString());
        }
    }

    /** Logs the end of a wait whose start was logged. Otherwise logs an hourly summary if many short waits add up. */
    private void logEndOfWait(long nowNanos) {
        boolean isSummaryDue = waitStatistics.isSummaryDue(nowNanos);
        if (!loggedReason.isEmpty()) {
            LOG.log(
                    Level.INFO,
                    "{0} resumes on {1}, after {2} s. It was held {3}",
                    checkRequest.app(),
                    checkRequest.store(),
                    elapsedSeconds(),
                    waitStatistics.summarize(nowNanos));
        } else if (isSummaryDue) {
            LOG.log(
                    Level.INFO,
                    "{0} was held at {1} {2}",
                    checkRequest.app(),
                    checkRequest.store(),
                    waitStatistics.summarize(nowNanos));
        }
    }

    private long elapsedSeconds() {
        return Duration.ofNanos(System.nanoTime() - beganNanos).toSeconds();
    }
}
