package dev.freno.server.features.live;

import dev.freno.core.check.StoreState;
import dev.freno.core.store.StoreKey;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Remembers when each dormant store was last rendered for the web page. Without it, one open page would make a node with
 * 1,600 stores build 1,600 reports each second, although few of those stores have been probed since. Not thread-safe.
 */
final class DormantStoreRenderings {
    /** A node with up to this many stores renders all of them each second, which costs little. */
    static final int FEW_STORES = 50;

    /** A report also depends on other things than the store's state, such as its host discovery and the stores that it requires. */
    static final Duration MAX_AGE = Duration.ofSeconds(5);

    private record Rendering(StoreState state, long atNanos) {}

    private final Map<StoreKey, Rendering> renderings = new HashMap<>();

    /**
     * Returns whether a store must be rendered now, and assumes that the caller then does so.
     *
     * @param isIdle whether the store is dormant, and has no apps to show
     */
    boolean isDue(StoreState state, boolean isIdle, int storeCount, long nowNanos) {
        StoreKey store = state.spec().key();
        if (!isIdle || storeCount <= FEW_STORES) {
            renderings.remove(store);
            return true;
        }
        Rendering last = renderings.get(store);
        if (last != null && last.state().equals(state) && nowNanos - last.atNanos() < MAX_AGE.toNanos()) {
            return false;
        }
        renderings.put(store, new Rendering(state, nowNanos));
        return true;
    }

    /** Forgets all other stores. */
    void retainStores(Set<StoreKey> stores) {
        renderings.keySet().retainAll(stores);
    }
}
