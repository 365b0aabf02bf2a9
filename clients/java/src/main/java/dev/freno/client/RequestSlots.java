package dev.freno.client;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Limits the requests that are in flight at once, because each needs a socket, and a job can have thousands of virtual
 * threads. Further callers wait in the order of their arrival, without blocking a thread.
 *
 * <p>Thread-safe.
 */
@SuppressWarnings("CollectionUndefinedEquality") // the waiters are compared by identity
final class RequestSlots {
    static final int MAX_REQUESTS = 32;

    private final Set<CompletableFuture<Boolean>> waiters = new LinkedHashSet<>();
    private int taken;

    /**
     * Returns a future that completes with true when the caller has a slot, which the caller must then release. To stop
     * waiting, cancel the future, or complete it with false.
     */
    synchronized CompletableFuture<Boolean> acquireSlot() {
        if (taken < MAX_REQUESTS) {
            taken++;
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<Boolean> waiter = new CompletableFuture<>();
        waiters.add(waiter);
        var unused = waiter.whenComplete((hasSlot, failure) -> removeWaiter(waiter));
        return waiter;
    }

    void releaseSlot() {
        CompletableFuture<Boolean> next = takeWaiterOrFreeSlot();
        if (next != null) {
            // During an outage, requests fail at once. Serving all waiters on this thread would overflow its stack.
            next.defaultExecutor().execute(() -> {
                if (!next.complete(true)) {
                    releaseSlot();
                }
            });
        }
    }

    private synchronized void removeWaiter(CompletableFuture<Boolean> waiter) {
        waiters.remove(waiter);
    }

    private synchronized @Nullable CompletableFuture<Boolean> takeWaiterOrFreeSlot() {
        if (waiters.isEmpty()) {
            taken--;
            return null;
        }
        CompletableFuture<Boolean> first = waiters.iterator().next();
        waiters.remove(first);
        return first;
    }
}
