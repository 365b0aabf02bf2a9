package dev.freno.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** A thread or an asynchronous task, and its latest turn on one store. Thread-safe. */
final class Worker {
    /** Makes the ids unique, because process ids and thread ids repeat across hosts and containers. */
    private static final String PROCESS_TOKEN =
            Long.toHexString(ThreadLocalRandom.current().nextLong());

    /** Blocks of work that follow each other this closely are a loop over rows. */
    private static final long BETWEEN_ROWS_NANOS = Duration.ofMillis(5).toNanos();

    /**
     * In a loop, the next request ends a turn, but the process may exit first. If one pass of the loop takes
     * this long, an extra request costs little, so the client ends an expired turn at once.
     */
    private static final long LONG_BLOCK_NANOS = Duration.ofMillis(200).toNanos();

    private static final AtomicLong LAST_NUMBER = new AtomicLong();
    private static final ThreadLocal<String> THREAD_ID = ThreadLocal.withInitial(Worker::newId);

    private static final Executor IDLE_TIMER =
            CompletableFuture.delayedExecutor(2 * BETWEEN_ROWS_NANOS, TimeUnit.NANOSECONDS);

    private final String id;
    private final AtomicBoolean holdsTurn = new AtomicBoolean();
    private volatile long reusableUntilNanos;
    private volatile long blockEndNanos = System.nanoTime() - BETWEEN_ROWS_NANOS;
    private volatile long grantedNanos;
    private boolean isParked;
    private boolean hasIdleTimer;
    private CompletableFuture<?> parkedTurnEnd = CompletableFuture.completedFuture(true);

    private Worker(String id) {
        this.id = id;
    }

    /** Creates a worker with the current thread's id, which is the same for all apps and stores. */
    static Worker forCurrentThread() {
        return new Worker(THREAD_ID.get());
    }

    static Worker forTask() {
        return new Worker(newId());
    }

    private static String newId() {
        return PROCESS_TOKEN + "-" + LAST_NUMBER.incrementAndGet();
    }

    String id() {
        return id;
    }

    void recordTurn(Answer turn) {
        grantedNanos = System.nanoTime();
        reusableUntilNanos = grantedNanos + turn.turnReuseNanos();
        holdsTurn.set(true);
    }

    /** Returns whether the worker may write another chunk without a request. */
    boolean mayReuseTurn() {
        return holdsTurn.get() && System.nanoTime() - reusableUntilNanos < 0;
    }

    /** Returns whether a tight loop may keep the turn after a block that ends now. */
    boolean mayParkTurn(long blockBeganNanos) {
        return mayReuseTurn() || (holdsTurn.get() && System.nanoTime() - blockBeganNanos < LONG_BLOCK_NANOS);
    }

    boolean holdsTurn() {
        return holdsTurn.get();
    }

    long grantedNanos() {
        return grantedNanos;
    }

    /** Keeps the turn for the next block of a tight loop, and ends the turn if no such block follows. */
    synchronized void parkTurn(Supplier<CompletableFuture<?>> endTurn) {
        isParked = true;
        recordBlockEnd();
        if (!hasIdleTimer) {
            hasIdleTimer = true;
            IDLE_TIMER.execute(() -> endTurnIfIdle(endTurn));
        }
    }

    private synchronized void endTurnIfIdle(Supplier<CompletableFuture<?>> endTurn) {
        hasIdleTimer = isParked && isInTightLoop();
        if (hasIdleTimer) {
            IDLE_TIMER.execute(() -> endTurnIfIdle(endTurn));
        } else if (isParked) {
            parkedTurnEnd = endTurn.get();
        }
    }

    /** Takes a parked turn back. If that turn is being ended, the next request must wait for the returned future. */
    synchronized CompletableFuture<?> unparkTurn() {
        isParked = false;
        return parkedTurnEnd;
    }

    void stopReusingTurn() {
        reusableUntilNanos = System.nanoTime();
    }

    /** Forgets the worker's turn, and returns whether the worker held one. */
    boolean releaseTurn() {
        return holdsTurn.getAndSet(false);
    }

    void recordBlockEnd() {
        blockEndNanos = System.nanoTime();
    }

    /** Returns whether a block that begins now continues a tight loop, such as one with a block for each row. */
    boolean isInTightLoop() {
        return System.nanoTime() - blockEndNanos < BETWEEN_ROWS_NANOS;
    }
}
