package dev.freno.core.turn;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.DoubleUnaryOperator;

/** A job's workers, and their habits. The duration, the size and the cost of a chunk vary independently. */
final class SimulatedApp {
    enum Gate {
        /** A turn lasts until its worker asks again. */
        WAIT,
        /** A worker reports the end of its turn at the commit. */
        BLOCK,
        /** A plain check that waits in the node. */
        PLAIN,
        /** As the original's Ruby gem: a plain check, and a sleep after a refusal. */
        GEM,
        /** As gh-ost: a timer polls, and a writer that is held looks at the last answer four times a second. */
        GHOST,
        /** The application, which does not ask. */
        NONE
    }

    interface ChunkSizes {
        double bytesOf(double time, int chunk);
    }

    /** What a worker needs between two chunks, even if it computes nothing. */
    private static final double LOOP_TIME = 0.001;

    AppTurns turns = new AppTurns(false);
    Gate gate = Gate.WAIT;
    boolean hasNewWorkerForEachChunk;

    /** If positive, a worker is a forked process that exits after this many chunks, without ending a turn that it has kept. */
    int chunksOfProcess;
    /** The threads of a pool beyond those that have a chunk. The next chunk goes to the thread that has idled longest. */
    int idleThreads;
    /** If positive, the job hands out this many chunks, and waits for all of them before the next batch. */
    int batchSize;
    /** The time from the end of a batch to the start of the next one. */
    double pauseAfterBatch;
    /** Whether a worker starts further chunks during the reuse time of its turn, as freno's clients do. */
    boolean reusesTurns;
    /** For how long a worker reads or computes between its permission and its chunk. */
    double prepareTime;
    /** For how long a worker computes after its chunk. */
    double computeTime;

    double start;
    /** The workers exit at this time, without ending their turns. */
    double end = Double.POSITIVE_INFINITY;
    /** By time: for how long a worker pauses after its chunk. */
    DoubleUnaryOperator pause = _ -> 0;
    /** By time: the length of a chunk, as a multiple of the app's chunk time. */
    DoubleUnaryOperator chunkFactor = _ -> 1;
    /** By default, a chunk is logged as a statement, whose size shows nothing of its cost. */
    ChunkSizes sizes = (_, _) -> 250;

    /** For how long a client like the gem sleeps after a refusal. */
    double restAfterRefusal = 0.5;

    double appliedWork;
    double timeWorked;
    double timeWaited;
    int chunks;

    private final SimulatedStore store;
    private final SimulatedTime time;
    private final int workers;
    private final double chunkTime;
    private final Deque<String> pool = new ArrayDeque<>();
    private final Map<String, Double> askedAt = new HashMap<>();
    private final Map<String, Integer> chunksOfLoop = new HashMap<>();
    private int handedOut;
    private int awaitingBatch;
    private boolean wasLastPollAllowed;

    SimulatedApp(SimulatedStore store, int workers, double chunkTime) {
        this.store = store;
        this.time = store.time;
        this.workers = workers;
        this.chunkTime = chunkTime;
    }

    void startWorkers() {
        for (int i = 0; i < workers + idleThreads; i++) {
            pool.add(store.newWorkerId());
        }
        for (int i = 0; i < workers; i++) {
            time.after(time.random.nextDouble(0.02), this::handOutChunk);
        }
        if (gate == Gate.GHOST) {
            time.repeat(
                    0.1,
                    () -> store.sendPlainCheck(isAllowed -> time.after(0.05, () -> wasLastPollAllowed = isAllowed)));
        }
    }

    private void handOutChunk() {
        if (batchSize == 0 || handedOut++ < batchSize) {
            ask(pool.remove());
        } else if (++awaitingBatch == workers) {
            handedOut = 0;
            awaitingBatch = 0;
            for (int i = 0; i < workers; i++) {
                time.after(pauseAfterBatch, this::handOutChunk);
            }
        }
    }

    private void ask(String worker) {
        if (time.now >= end) {
            return;
        }
        askedAt.putIfAbsent(worker, time.now);
        switch (gate) {
            case WAIT, BLOCK, PLAIN -> store.enqueue(this, worker);
            case GEM -> store.sendPlainCheck(isAllowed -> workOrRetry(worker, isAllowed, restAfterRefusal));
            case GHOST -> workOrRetry(worker, wasLastPollAllowed, 0.25);
            case NONE -> work(worker, 0);
        }
    }

    private void workOrRetry(String worker, boolean isAllowed, double retryAfter) {
        if (isAllowed) {
            work(worker, 0);
        } else {
            time.after(retryAfter, () -> ask(worker));
        }
    }

    void work(String worker, double reuseTime) {
        double beganAt = askedAt.remove(worker);
        timeWaited += time.now - beganAt;
        double reusableUntil = time.now + (reusesTurns ? reuseTime : 0);
        if (prepareTime == 0) {
            runChunk(worker, beganAt, reusableUntil);
        } else {
            time.after(store.vary(prepareTime), () -> runChunk(worker, beganAt, reusableUntil));
        }
    }

    private void runChunk(String worker, double beganAt, double reusableUntil) {
        double duration = chunkTime * chunkFactor.applyAsDouble(time.now);
        timeWorked += duration + computeTime + LOOP_TIME;
        store.write(this, duration, sizes.bytesOf(time.now, chunks++), () -> {
            double pauseTime = pause.applyAsDouble(time.now);
            // From the second block of a tight loop on, a client ends its turn with its next request, unless the block
            // or its wait was slow.
            boolean mayLoop = reusesTurns && computeTime + pauseTime == 0 && idleThreads + batchSize == 0;
            int placeInLoop = chunksOfLoop.merge(worker, mayLoop ? 1 : 0, (before, one) -> mayLoop ? before + one : 0);
            boolean keepsTurn = placeInLoop > 1 && time.now - beganAt < 0.2;
            boolean exits = chunksOfProcess > 0 && placeInLoop == chunksOfProcess;
            if (gate == Gate.BLOCK && time.now + pauseTime >= reusableUntil && !keepsTurn) {
                store.reportDone(worker);
            }
            time.after(time.jitter(computeTime + LOOP_TIME, 0.2) + pauseTime, () -> {
                if (time.now < reusableUntil && !exits) {
                    runChunk(worker, time.now, reusableUntil);
                } else {
                    pool.add(hasNewWorkerForEachChunk || exits ? store.newWorkerId() : worker);
                    handOutChunk();
                }
            });
        });
    }
}
