package dev.freno.server.stores.check;

import dev.freno.core.store.StoreKey;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Who waits at present, by store and app: checks that were asked with a {@code wait} and are not answered yet. There are {@link
 * WaitingChecks#MAX} at most.
 *
 * <p>Thread-safe; never blocks.
 */
public final class Waiting {
    private final Map<Place, Integer> places = new ConcurrentHashMap<>();
    private volatile Runnable told = () -> {};

    private record Place(StoreKey store, String app) {}

    /** An app that waits for a store. */
    public record App(String name, int checks) {}

    void began(StoreKey store, String app) {
        places.merge(new Place(store, app), 1, Integer::sum);
    }

    void ended(StoreKey store, String app) {
        places.computeIfPresent(new Place(store, app), (place, checks) -> checks == 1 ? null : checks - 1);
    }

    /** How many checks wait. */
    public int count() {
        return places.values().stream().mapToInt(Integer::intValue).sum();
    }

    /** Who waits for a store, those with most checks first. */
    public List<App> apps(StoreKey store) {
        return places.entrySet().stream()
                .filter(place -> place.getKey().store().equals(store))
                .map(place -> new App(place.getKey().app(), place.getValue()))
                .sorted(Comparator.comparingInt(App::checks).reversed().thenComparing(App::name))
                .toList();
    }

    /** Rules or leadership have changed: those who wait are decided again soon. */
    public void changed() {
        told.run();
    }

    void onChange(Runnable listener) {
        told = listener;
    }
}
