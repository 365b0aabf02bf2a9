package dev.freno.client;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The turns of one try-with-resources statement. A wait inside that statement also covers the statement's stores. */
final class TurnBlock implements Throttler.Turn {
    /** The workers of each thread's open blocks, by store. Another thread may close a block. */
    private static final ThreadLocal<Map<String, StoreWorker>> OPEN_STORES =
            ThreadLocal.withInitial(ConcurrentHashMap::new);

    private final Map<String, StoreWorker> openStores = OPEN_STORES.get();
    private final List<String> addedStores = new ArrayList<>();
    private final List<StoreWorker> workers;
    private final boolean isLoop;
    private final long beganNanos = System.nanoTime();

    /** Call it before the wait, which does not count as a gap between two blocks. */
    TurnBlock(List<StoreWorker> workers) {
        this.workers = workers;
        this.isLoop = workers.get(0).worker().isInTightLoop();
    }

    /** Returns the workers of the current thread's open blocks, except for those on the same stores as {@code own}. */
    static List<StoreWorker> findEnclosingWorkers(List<StoreWorker> own) {
        return OPEN_STORES.get().values().stream()
                .filter(open -> own.stream().noneMatch(worker -> worker.store().equals(open.store())))
                .toList();
    }

    static boolean isOpenOnCurrentThread() {
        return !OPEN_STORES.get().isEmpty();
    }

    TurnBlock open() {
        for (StoreWorker worker : workers) {
            if (openStores.putIfAbsent(worker.store(), worker) == null) {
                addedStores.add(worker.store());
            }
        }
        return this;
    }

    /**
     * Ends the block's turns. In a tight loop of short blocks, the thread keeps ("parks") the turns for its next
     * block instead, which saves a request for each row. A timer ends a parked turn if no block follows.
     */
    @Override
    public void close() {
        addedStores.forEach(openStores::remove);
        addedStores.clear();
        if (isLoop && mayParkTurns()) {
            workers.forEach(
                    store -> store.worker().parkTurn(() -> store.checks().endTurn(store.worker())));
        } else {
            StoreWorker.endTurns(workers).join();
        }
        workers.get(0).worker().recordBlockEnd();
    }

    private boolean mayParkTurns() {
        for (StoreWorker store : workers) {
            if (!store.worker().mayParkTurn(beganNanos)) {
                return false;
            }
        }
        return true;
    }
}
