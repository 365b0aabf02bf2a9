package dev.freno.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The future permission to write one chunk. The future completes when each store has given a turn, or allows writes
 * without turns and the pause that its load requires has passed. Cancel the future to stop waiting.
 */
final class WritePermissionFuture extends CompletableFuture<Void> {
    /** The longest pause before the stores are checked again, because their load may change during the pause. */
    private static final long LONGEST_REST_NANOS = Duration.ofMillis(50).toNanos();

    /** The first request for a turn is short, so that the listeners learn soon if the store refuses writes. */
    private static final Duration FIRST_TURN_WAIT = Duration.ofSeconds(1);

    private static final Duration TURN_WAIT = Duration.ofSeconds(3);

    /** Prevents a busy loop if a node answers {@code NO_TURN} without waiting. */
    private static final long BETWEEN_TURN_REQUESTS_NANOS =
            Duration.ofMillis(50).toNanos();

    /** A turn that arrives sooner than this is not reported as a wait: the request itself takes some time. */
    private static final long REPORTED_TURN_WAIT_NANOS = Duration.ofMillis(10).toNanos();

    /** If another store delays the worker for longer than this, a plain check must confirm a turn. */
    private static final long FRESH_TURN_NANOS = Duration.ofMillis(50).toNanos();

    private final List<StoreWorker> stores;

    /** When the worker got each turn that it holds for this chunk. */
    private final Map<StoreWorker, Long> turnNanos = new ConcurrentHashMap<>();

    private final ThrottleListeners listeners;
    private final @Nullable ChunkPacer pace;
    private final long chunkNanos;
    private final long longestWaitNanos;
    private final long askedNanos = System.nanoTime();
    /** The time at which the job's pause between two chunks began. Reset while a store is overloaded (load above 1). */
    private volatile long restingNanos = askedNanos;

    private volatile @Nullable CompletableFuture<?> pendingWait;
    private volatile @Nullable Answer waitReason;
    private volatile boolean hasRequestedTurn;
    private volatile long nextTurnRequestNanos = askedNanos;

    /**
     * Puts borrowed worker ids back into their pool. Runs before this future completes, so that a callback which asks
     * for the next permission reuses those ids, and thereby ends their turns.
     */
    private final Runnable onPermitted;

    /**
     * Creates a pending permission to write. No check is sent until {@link #start} is called.
     *
     * @param pace computes the pause when a store is near its threshold, or null for no pauses
     * @param chunkNanos the duration of the previous chunk
     */
    WritePermissionFuture(
            List<StoreWorker> stores,
            ThrottleListeners listeners,
            @Nullable ChunkPacer pace,
            long chunkNanos,
            long longestWaitNanos,
            Runnable onPermitted) {
        this.pace = pace;
        this.stores = stores;
        this.onPermitted = onPermitted;
        this.listeners = listeners;
        this.chunkNanos = chunkNanos;
        this.longestWaitNanos = longestWaitNanos;
    }

    /**
     * Checks all stores, repeatedly if necessary, until all of them allow the write.
     *
     * @param enclosing the workers of enclosing blocks, whose turns continue if possible
     */
    void start(List<StoreWorker> enclosing) {
        CompletableFuture<Void> unparked = CompletableFuture.allOf(
                stores.stream().map(store -> store.worker().unparkTurn()).toArray(CompletableFuture<?>[]::new));
        if (stores.stream().allMatch(store -> store.worker().mayReuseTurn())) {
            onAllowed(null);
            return;
        }
        enclosing.stream()
                .filter(store -> store.worker().holdsTurn())
                .forEach(store -> turnNanos.put(store, store.worker().grantedNanos()));
        runWhenCompleted(unparked, ended -> checkStores());
    }

    private void checkStores() {
        checkStores(0, null);
    }

    /** Checks the stores from this index on. {@code busiest} has the highest load of the earlier stores without turns. */
    private void checkStores(int index, @Nullable Answer busiest) {
        if (isDone()) {
            return;
        }
        if (index == stores.size()) {
            onAllowed(busiest);
            return;
        }
        StoreWorker store = stores.get(index);
        Long grantedNanos = turnNanos.get(store);
        if (grantedNanos != null && System.nanoTime() - grantedNanos < FRESH_TURN_NANOS) {
            checkStores(index + 1, busiest);
            return;
        }
        List<StoreWorker> laterStores = stores.subList(index + 1, stores.size());
        boolean mayWaitForTurn = grantedNanos == null && store.checks().givesTurns() && remainingWaitNanos() > 0;
        if (mayWaitForTurn
                && laterStores.stream().anyMatch(later -> later.worker().holdsTurn())) {
            // Two workers would block each other if one kept a turn on the second store while it waits for the first.
            laterStores.forEach(turnNanos::remove);
            runWhenCompleted(StoreWorker.endTurns(laterStores), ended -> checkStores(index, busiest));
            return;
        }
        // The lack of a turn alone must not fail a job, so a plain check decides when the longest wait is over.
        boolean isPlain = grantedNanos != null || remainingWaitNanos() <= 0;
        runWhenCompleted(isPlain ? store.checks().checkPlainly() : requestTurn(store), answer -> {
            store.checks().recordAnswer(answer);
            if (answer.concernsOneWorker()) {
                onTurnAnswer(store, answer);
            } else if (!answer.isWritable()) {
                onRefused(store, answer);
            } else {
                boolean setsPace = grantedNanos == null && (busiest == null || answer.load() > busiest.load());
                checkStores(index + 1, setsPace ? answer : busiest);
            }
        });
    }

    private long remainingWaitNanos() {
        return askedNanos + longestWaitNanos - System.nanoTime();
    }

    private CompletableFuture<Answer> requestTurn(StoreWorker store) {
        if (!store.checks().givesTurns()) {
            return store.checks().shareRequest(store.worker());
        }
        return cancelWithPermission(
                store.checks().requestTurn(store.worker(), remainingWaitNanos(), this::beginTurnRequest));
    }

    /** Records that a request for a turn is being sent, and returns how long the node may hold that request. */
    private Duration beginTurnRequest() {
        long leftMillis = Math.max(0, TimeUnit.NANOSECONDS.toMillis(remainingWaitNanos())) + 1;
        long waitMillis = Math.min(leftMillis, (hasRequestedTurn ? TURN_WAIT : FIRST_TURN_WAIT).toMillis());
        hasRequestedTurn = true;
        nextTurnRequestNanos = System.nanoTime() + BETWEEN_TURN_REQUESTS_NANOS;
        return Duration.ofMillis(waitMillis);
    }

    private <T> CompletableFuture<T> cancelWithPermission(CompletableFuture<T> waiting) {
        pendingWait = waiting;
        if (isDone()) {
            waiting.cancel(false);
        }
        return waiting;
    }

    /** Handles this worker's turn, another worker's turn, or {@code NO_TURN}. */
    private void onTurnAnswer(StoreWorker store, Answer answer) {
        long now = System.nanoTime();
        if (!answer.isTurn()
                || !answer.checkRequest().worker().equals(store.worker().id())) {
            checkStoresAfter(Math.min(nextTurnRequestNanos - now, remainingWaitNanos()));
            return;
        }
        store.worker().recordTurn(answer);
        turnNanos.put(store, now);
        if (waitReason == null && hasRequestedTurn && now - askedNanos > REPORTED_TURN_WAIT_NANOS) {
            waitReason = answer;
        }
        if (isDone()) {
            var unused = store.checks().endTurn(store.worker());
        } else if (stores.size() == 1) {
            onAllowed(null);
        } else {
            checkStores();
        }
    }

    private CompletableFuture<Void> endUnusedTurns() {
        turnNanos.clear();
        return StoreWorker.endTurns(stores);
    }

    private void checkStoresAfter(long nanos) {
        CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS).execute(this::checkStores);
    }

    private <T> void runWhenCompleted(CompletableFuture<T> source, Consumer<T> next) {
        var unused = source.thenAccept(next).exceptionally(defect -> {
            completeExceptionally(defect);
            return null;
        });
    }

    private void onRefused(StoreWorker store, Answer answer) {
        waitReason = answer;
        // A refusal can last for hours, during which the turns on the other stores would hold back other workers.
        runWhenCompleted(endUnusedTurns(), ended -> awaitEndOfRefusal(store, answer));
    }

    private void awaitEndOfRefusal(StoreWorker store, Answer answer) {
        long leftNanos = remainingWaitNanos();
        if (leftNanos <= 0 || store.checks().isPermanentRefusal(answer)) {
            completeExceptionally(new NotPermittedException(answer));
            return;
        }
        if (pace != null && answer.load() > 1) {
            pace.recordOverload();
        }
        CompletableFuture<Optional<Answer>> waiting =
                cancelWithPermission(store.checks().awaitWritable(store.worker()));
        CompletableFuture<Optional<Answer>> limited = waiting.copy().orTimeout(leftNanos, TimeUnit.NANOSECONDS);
        runWhenCompleted(limited.exceptionally(late -> Optional.empty()), permission -> {
            waiting.cancel(false);
            if (pace != null && answer.load() > 1) {
                pace.recordOverloadEnd();
                restingNanos = System.nanoTime();
            }
            permission.ifPresent(store.checks()::recordAnswer);
            if (permission.isPresent() && permission.get().concernsOneWorker()) {
                onTurnAnswer(store, permission.get());
            } else if (permission.isPresent() && stores.size() == 1) {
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
            checkStoresAfter(Math.min(left, LONGEST_REST_NANOS));
            return;
        }
        Answer reason = waitReason;
        if (reason != null) {
            listeners.waited(Duration.ofNanos(System.nanoTime() - askedNanos), reason);
        }
        onPermitted.run();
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
        if (cancelled) {
            var unused = endUnusedTurns();
        }
        return cancelled;
    }

    private void cancelPendingWait() {
        CompletableFuture<?> waiting = pendingWait;
        if (waiting != null) {
            waiting.cancel(false);
        }
    }
}
