package dev.freno.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A worker, and the checks of one of the stores that the worker writes to. */
record StoreWorker(StoreChecks checks, Worker worker) {
    String store() {
        return checks.store();
    }

    /** Ends the turns that these workers hold. The future completes soon, and never fails. */
    static CompletableFuture<Void> endTurns(List<StoreWorker> stores) {
        return CompletableFuture.allOf(
                stores.stream().map(store -> store.checks.endTurn(store.worker)).toArray(CompletableFuture<?>[]::new));
    }
}
