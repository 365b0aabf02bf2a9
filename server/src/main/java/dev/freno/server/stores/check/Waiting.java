package dev.freno.server.stores.check;

import dev.freno.core.store.StoreKey;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Counts, by store and app, the checks that were sent with a {@code wait} parameter and are not answered yet. There are
 * at most {@link WaitingChecks#MAX}.
 *
 * <p>Thread-safe; never blocks.
 */
public final class Waiting {
    private final Map<StoreAndApp, Integer> places = new ConcurrentHashMap<>();
    private volatile Runnable changeListener = () -> {};

    private record StoreAndApp(StoreKey store, String app) {}

    /** An app, and the number of its checks that are waiting for a store. */
    public record App(String name, int checks) {}

    void began(StoreKey store, String app) {
        places.merge(new StoreAndApp(store, app), 1, Integer::sum);
    }

    void ended(StoreKey store, String app) {
        places.computeIfPresent(new StoreAndApp(store, app), (place, checks) -> checks == 1 ? null : checks - 1);
    }

    /** Returns the number of waiting checks over all stores. */
    public int count() {
        return places.values().stream().mapToInt(Integer::intValue).sum();
    }

    /** Returns the apps that wait for a store, those with the most waiting checks first. */
    public List<App> apps(StoreKey store) {
        return places.entrySet().stream()
                .filter(place -> place.getKey().store().equals(store))
                .map(place -> new App(place.getKey().app(), place.getValue()))
                .sorted(Comparator.comparingInt(App::checks).reversed().thenComparing(App::name))
                .toList();
    }

    /** Causes all waiting checks to be decided again soon. Called when the rules or the leadership have changed. */
    public void changed() {
        changeListener.run();
    }

    void onChange(Runnable listener) {
        changeListener = listener;
    }
}
