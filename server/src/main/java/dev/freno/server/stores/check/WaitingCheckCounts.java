package dev.freno.server.stores.check;

import dev.freno.core.store.StoreKey;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Counts, by store and app, the checks that were sent with a {@code wait} parameter and are not answered yet. There are
 * at most {@link WaitingChecks#MAX_WAITING}.
 *
 * <p>Thread-safe; never blocks.
 */
public final class WaitingCheckCounts {
    private final Map<StoreAndApp, Integer> counts = new ConcurrentHashMap<>();
    private volatile Runnable changeListener = () -> {};

    private record StoreAndApp(StoreKey store, String app) {}

    /** An app, and the number of its checks that are waiting for a store. */
    public record WaitingApp(String name, int checks) {}

    void recordWaitStart(StoreKey store, String app) {
        counts.merge(new StoreAndApp(store, app), 1, Integer::sum);
    }

    void recordWaitEnd(StoreKey store, String app) {
        counts.computeIfPresent(new StoreAndApp(store, app), (entry, checks) -> checks == 1 ? null : checks - 1);
    }

    /** Returns the number of waiting checks over all stores. */
    public int count() {
        return counts.values().stream().mapToInt(Integer::intValue).sum();
    }

    /** Returns the apps that wait for a store, those with the most waiting checks first. */
    public List<WaitingApp> waitingApps(StoreKey store) {
        return counts.entrySet().stream()
                .filter(entry -> entry.getKey().store().equals(store))
                .map(entry -> new WaitingApp(entry.getKey().app(), entry.getValue()))
                .sorted(Comparator.comparingInt(WaitingApp::checks).reversed().thenComparing(WaitingApp::name))
                .toList();
    }

    /** Causes all waiting checks to be decided again soon. Called when the rules or the leadership have changed. */
    public void reevaluateWaitingChecks() {
        changeListener.run();
    }

    void setReevaluationListener(Runnable listener) {
        changeListener = listener;
    }
}
