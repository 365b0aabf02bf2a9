package dev.freno.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/**
 * Lets a job write only while freno allows it. Break the work into chunks that take a fraction of a second, and wait
 * for permission before each chunk:
 *
 * <pre>{@code
 * while (more) {
 *     try (var turn = throttler.awaitTurn()) {
 *         deleteChunk();
 *     }
 * }
 * }</pre>
 *
 * <p>Wait outside of transactions, because a waiting transaction keeps its locks. Threads may share a throttler or have
 * one each; in both cases, each thread is a worker that takes its own turns. A turn lasts until the thread closes it,
 * waits again, or calls {@link #endTurn}.
 *
 * <p>Immutable and thread-safe.
 */
public final class Throttler {
    private static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE / 4);

    private final Freno freno;
    private final String app;
    private final List<String> stores;
    private final Options options;
    private final List<StoreChecks> storeChecks;
    private final ChunkPacer pace = new ChunkPacer();
    private final ThreadLocal<Long> permittedNanos = new ThreadLocal<>();

    private record Options(boolean lowPriority, boolean paced, boolean selfPaced, Duration longestWait) {
        static final Options DEFAULT = new Options(false, true, false, FOREVER);
    }

    /** The callback that processes one chunk of items for {@link Throttler#forEachChunk}. */
    @FunctionalInterface
    public interface Chunk<T, E extends Exception> {
        void run(List<T> items) throws E;
    }

    /** The permission to write one chunk, for a try-with-resources statement. */
    public interface Turn extends AutoCloseable {
        /** Ends the turn, like {@link Throttler#endTurn}. A tight loop of short blocks shares one turn. */
        @Override
        void close();
    }

    Throttler(Freno freno, String app, List<String> stores) {
        this(freno, app, stores, Options.DEFAULT);
    }

    private Throttler(Freno freno, String app, List<String> stores, Options options) {
        if (stores.isEmpty()) {
            throw new IllegalArgumentException("a throttler needs a store, such as mysql/main1");
        }
        this.freno = freno;
        this.app = app;
        this.stores = stores;
        this.options = options;
        this.storeChecks = stores.stream()
                .map(store -> CheckRequest.forWrite(app, store, options.lowPriority()))
                .map(check -> options.selfPaced() ? check.asSelfPaced() : check)
                .distinct()
                .map(freno::getOrCreateChecks)
                .toList();
    }

    /** Returns a low-priority throttler, which is held back while normal-priority apps wait for the same store. */
    public Throttler withLowPriority() {
        return withOptions(new Options(true, options.paced(), options.selfPaced(), options.longestWait()));
    }

    /**
     * Returns a throttler that runs at full speed until freno refuses a check. By default, a job pauses between chunks
     * once a store reaches half its threshold. The pause grows to nine times the duration of a chunk, and lasts until
     * the load falls if the store is about to be throttled. Where freno gives turns, the turns set the pace, with or
     * without this option.
     */
    public Throttler withoutPace() {
        return withOptions(new Options(options.lowPriority(), false, options.selfPaced(), options.longestWait()));
    }

    /**
     * Returns a throttler that throws {@link NotPermittedException} if a permission takes longer than this. By default,
     * a job waits forever. A job that only lacks its turn by then writes without one.
     */
    public Throttler withLongestWait(Duration longestWait) {
        if (longestWait.isNegative() || longestWait.compareTo(FOREVER) > 0) {
            throw new IllegalArgumentException("the longest wait is negative or too long: " + longestWait);
        }
        return withOptions(new Options(options.lowPriority(), options.paced(), options.selfPaced(), longestWait));
    }

    /**
     * Returns a throttler for a job that watches the primary and pauses for the application by itself, as
     * {@code freno change} does. In a store without a capacity, a rise of the primary's sessions then leaves the job one
     * turn at a time.
     */
    public Throttler asSelfPaced() {
        return withOptions(new Options(options.lowPriority(), options.paced(), true, options.longestWait()));
    }

    private Throttler withOptions(Options other) {
        return new Throttler(freno, app, stores, other);
    }

    /**
     * Blocks until the app may write to all of its stores. The time since this thread's previous permission is taken as
     * the duration of the last chunk, from which the pause between chunks is computed.
     *
     * @throws InterruptedException if the thread is interrupted before or during the wait
     * @throws NotPermittedException if the maximum wait has expired, or if the store is not configured or the login is
     *     refused and no earlier check was accepted
     */
    public void awaitPermission() throws InterruptedException {
        Long permitted = permittedNanos.get();
        awaitPermission(permitted == null ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - permitted));
    }

    /**
     * Blocks until the app may write to all of its stores, for callers that time their chunks themselves.
     *
     * @param lastChunk the duration of the previous chunk, or zero before the first chunk
     */
    public void awaitPermission(Duration lastChunk) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        if (TurnBlock.isOpenOnCurrentThread() || !reuseTurns()) {
            awaitNewPermission(lastChunk);
        }
        permittedNanos.set(System.nanoTime());
    }

    /** Takes the thread's parked turns back, and returns whether they allow another chunk. A job may call this for each row. */
    private boolean reuseTurns() {
        for (StoreChecks checks : storeChecks) {
            Worker worker = checks.workerOfCurrentThread();
            if (!worker.unparkTurn().isDone() || !worker.mayReuseTurn()) {
                return false;
            }
        }
        return true;
    }

    private void awaitNewPermission(Duration lastChunk) throws InterruptedException {
        CompletableFuture<Void> permission = permissionForCurrentThread(lastChunk);
        try {
            permission.get();
        } catch (InterruptedException e) {
            if (!permission.cancel(true)) {
                endTurn();
            }
            throw e;
        } catch (ExecutionException e) {
            throw e.getCause() instanceof NotPermittedException refused
                    ? new NotPermittedException(refused.answer())
                    : new IllegalStateException("a defect of freno's client", e.getCause());
        }
    }

    /** Waits like {@link #awaitPermission()}, and returns a turn to close after the chunk. */
    public Turn awaitTurn() throws InterruptedException {
        TurnBlock block = new TurnBlock(workersOfCurrentThread());
        awaitPermission();
        return block.open();
    }

    /** Waits like {@link #awaitPermission(Duration)}, and returns a turn to close after the chunk. */
    public Turn awaitTurn(Duration lastChunk) throws InterruptedException {
        TurnBlock block = new TurnBlock(workersOfCurrentThread());
        awaitPermission(lastChunk);
        return block.open();
    }

    /**
     * Ends the current thread's turn, if it holds one, so that other workers need not wait for the turn to expire. Call
     * it after the last chunk, and before a long pause. Blocks for at most half a second, and never fails.
     */
    public void endTurn() {
        StoreWorker.endTurns(workersOfCurrentThread()).join();
    }

    private List<StoreWorker> workersOfCurrentThread() {
        List<StoreWorker> workers = new ArrayList<>(storeChecks.size());
        for (StoreChecks checks : storeChecks) {
            workers.add(new StoreWorker(checks, checks.workerOfCurrentThread()));
        }
        return workers;
    }

    /**
     * Returns a future that completes when the app may write, or fails with the {@link NotPermittedException} that
     * {@link #awaitPermission()} would throw. Cancel the future to stop waiting. Each pending future is a worker of its
     * own, whose turn ends with a later call of this method on any thread.
     *
     * @param lastChunk the duration of the previous chunk, or zero before the first chunk
     */
    public CompletableFuture<Void> permission(Duration lastChunk) {
        List<StoreWorker> workers = storeChecks.stream()
                .map(checks -> new StoreWorker(checks, checks.taskWorkers().borrowWorker()))
                .toList();
        return requestPermission(
                workers,
                List.of(),
                lastChunk,
                () -> workers.forEach(store -> store.checks().taskWorkers().returnWorker(store.worker())));
    }

    /**
     * Like {@link #permission}, for a thread that writes the chunk itself, but has other things to do while it waits.
     * The turn belongs to the current thread.
     */
    public CompletableFuture<Void> permissionForCurrentThread(Duration lastChunk) {
        List<StoreWorker> own = workersOfCurrentThread();
        return requestPermission(own, TurnBlock.findEnclosingWorkers(own), lastChunk, () -> {});
    }

    private CompletableFuture<Void> requestPermission(
            List<StoreWorker> own, List<StoreWorker> enclosing, Duration lastChunk, Runnable onPermitted) {
        List<StoreWorker> workers = new ArrayList<>(own);
        workers.addAll(enclosing);
        // All workers take their turns in the same order, so that two of them cannot block each other.
        workers.sort(Comparator.comparing(StoreWorker::store));
        WritePermissionFuture permission = new WritePermissionFuture(
                workers,
                freno.listeners(),
                options.paced() ? pace : null,
                lastChunk.toNanos(),
                options.longestWait().toNanos(),
                onPermitted);
        permission.start(enclosing);
        return permission;
    }

    /**
     * Processes items in chunks, and waits for permission to write before each chunk.
     *
     * @param items the items to process, which are read lazily
     * @param size the maximum number of items in a chunk
     * @param work processes one chunk
     */
    public <T, E extends Exception> void forEachChunk(Iterable<? extends T> items, int size, Chunk<T, E> work)
            throws InterruptedException, E {
        if (size < 1) {
            throw new IllegalArgumentException("the chunk size must be at least 1: " + size);
        }
        try {
            List<T> chunk = new ArrayList<>();
            for (T item : items) {
                chunk.add(item);
                if (chunk.size() == size) {
                    run(chunk, work);
                    chunk = new ArrayList<>();
                }
            }
            if (!chunk.isEmpty()) {
                run(chunk, work);
            }
        } finally {
            endTurn();
        }
    }

    private <T, E extends Exception> void run(List<T> chunk, Chunk<T, E> work) throws InterruptedException, E {
        awaitPermission();
        work.run(chunk);
    }

    /** Returns the names of the app and its stores, such as "archiver on mysql/main1". */
    @Override
    public String toString() {
        return app + " on " + String.join(", ", stores);
    }
}
