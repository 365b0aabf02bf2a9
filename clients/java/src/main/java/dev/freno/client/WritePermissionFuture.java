package dev.freno.client;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The future permission to write one chunk. The future completes when all stores allow writes and the pause that their
 * load requires has passed. Cancel the future to stop waiting.
 */
final class WritePermissionFuture extends CompletableFuture<Void> {
    /** The longest pause before the stores are checked again, because their load may change during the pause. */
    private static final long LONGEST_REST_NANOS = Duration.ofMillis(50).toNanos();

    private final List<CoalescedCheck> sharedChecks;
    private final ThrottleListeners listeners;
    private final @Nullable ChunkPacer pace;
    private final long chunkNanos;
    private final long longestWaitNanos;
    private final long askedNanos = System.nanoTime();
    /** The time at which the job's pause between two chunks began. Reset while a store is overloaded (load above 1). */
    private volatile long restingNanos = askedNanos;

    private volatile @Nullable CompletableFuture<?> pendingWait;
    private volatile @Nullable Answer waitReason;

    /**
     * Creates a pending permission to write. No check is sent until {@link #checkStores()} is called.
     *
     * @param pace computes the pause when a store is near its threshold, or null for no pauses
     * @param chunkNanos the duration of the previous chunk
     */
    WritePermissionFuture(
            List<CoalescedCheck> sharedChecks,
            ThrottleListeners listeners,
            @Nullable ChunkPacer pace,
            long chunkNanos,
            long longestWaitNanos) {
        this.pace = pace;
        this.sharedChecks = sharedChecks;
        this.listeners = listeners;
        this.chunkNanos = chunkNanos;
        this.longestWaitNanos = longestWaitNanos;
    }

    /** Checks all stores, repeatedly if necessary, until all of them allow the write. */
    void checkStores() {
        checkStores(0, null);
    }

    private void checkStores(int index, @Nullable Answer busiest) {
        if (isDone()) {
            return;
        }
        if (index == sharedChecks.size()) {
            onAllowed(busiest);
            return;
        }
        CoalescedCheck sharedCheck = sharedChecks.get(index);
        runWhenCompleted(sharedCheck.currentAnswer(), answer -> {
            if (answer.isWritable()) {
                checkStores(index + 1, busiest == null || answer.load() > busiest.load() ? answer : busiest);
            } else {
                onRefused(sharedCheck, answer);
            }
        });
    }

    private <T> void runWhenCompleted(CompletableFuture<T> source, Consumer<T> next) {
        var unused = source.thenAccept(next).exceptionally(defect -> {
            completeExceptionally(defect);
            return null;
        });
    }

    private void onRefused(CoalescedCheck sharedCheck, Answer answer) {
        waitReason = answer;
        long leftNanos = askedNanos + longestWaitNanos - System.nanoTime();
        if (leftNanos <= 0 || sharedCheck.isPermanentRefusal(answer)) {
            completeExceptionally(new NotPermittedException(answer));
            return;
        }
        if (pace != null && answer.load() > 1) {
            pace.recordOverload();
        }
        CompletableFuture<Optional<Answer>> waiting = sharedCheck.awaitWritable();
        pendingWait = waiting;
        if (isDone()) {
            waiting.cancel(false);
        }
        CompletableFuture<Optional<Answer>> limited = waiting.copy().orTimeout(leftNanos, TimeUnit.NANOSECONDS);
        runWhenCompleted(limited.exceptionally(late -> Optional.empty()), permission -> {
            waiting.cancel(false);
            if (pace != null && answer.load() > 1) {
                pace.recordOverloadEnd();
                restingNanos = System.nanoTime();
            }
            if (permission.isPresent() && sharedChecks.size() == 1) {
                onAllowed(permission.get());
            } else {
                checkStores();
            }
        });
    }

    private void onAllowed(@Nullable Answer busiest) {
        long left = pace == null || busiest == null ? 0 : remainingPauseNanos(pace, busiest.load());
        if (left > 0) {
            waitReason = waitReason == null ? busiest : waitReason;
            CompletableFuture.delayedExecutor(Math.min(left, LONGEST_REST_NANOS), TimeUnit.NANOSECONDS)
                    .execute(this::checkStores);
            return;
        }
        Answer reason = waitReason;
        if (reason != null) {
            listeners.waited(Duration.ofNanos(System.nanoTime() - askedNanos), reason);
        }
        complete(null);
    }

    /** Returns the remaining pause before the next chunk, limited by the maximum wait. */
    private long remainingPauseNanos(ChunkPacer pace, double load) {
        long now = System.nanoTime();
        if (load > 1) {
            pace.recordOverload();
            restingNanos = now;
        }
        long rest = pace.pauseNanos(chunkNanos, load) - (now - restingNanos);
        return Math.min(rest, longestWaitNanos - (now - askedNanos));
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
        boolean cancelled = super.cancel(mayInterruptIfRunning);
        cancelPendingWait();
        return cancelled;
    }

    private void cancelPendingWait() {
        CompletableFuture<?> waiting = pendingWait;
        if (waiting != null) {
            waiting.cancel(false);
        }
    }
}
