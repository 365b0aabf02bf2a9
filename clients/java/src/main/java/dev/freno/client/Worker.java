package dev.freno.client;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** A thread or an asynchronous task, and its latest turn on one store. Thread-safe. */
final class Worker {
    /** Makes the ids unique, because process ids and thread ids repeat across hosts and containers. */
    private static final String PROCESS_TOKEN =
            Long.toHexString(ThreadLocalRandom.current().nextLong());

    /** Blocks of work that follow each other this closely are a loop over rows. */
    private static final long BETWEEN_ROWS_NANOS = Duration.ofMillis(5).toNanos();

    private static final AtomicLong LAST_NUMBER = new AtomicLong();
    private static final ThreadLocal<String> THREAD_ID = ThreadLocal.withInitial(Worker::newId);

    private final String id;
    private final AtomicBoolean holdsTurn = new AtomicBoolean();
    private volatile long reusableUntilNanos;
    private volatile long blockEndNanos = System.nanoTime() - BETWEEN_ROWS_NANOS;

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
        reusableUntilNanos = System.nanoTime() + turn.turnReuseNanos();
        holdsTurn.set(true);
    }

    /** Returns whether the worker may write another chunk without a request. */
    boolean mayReuseTurn() {
        return holdsTurn.get() && System.nanoTime() - reusableUntilNanos < 0;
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
