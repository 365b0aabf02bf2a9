package dev.freno.server.stores.check;

import dev.freno.core.check.StoreState;
import dev.freno.core.check.Verdict;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The stores that this node serves at present, found by name at the cost of a volatile read and two hash look-ups. Thread-safe.
 * Who needs several of them at one instant takes {@link #all} once.
 */
public final class Stores {
    private final Set<String> types;
    private volatile Index index;
    private volatile SharedHealth shared = (store, nowNanos) -> true;

    /** What others than this node think of its stores. Asked by each check: quick, and on any thread. */
    @FunctionalInterface
    public interface SharedHealth {
        boolean isHealthy(StoreKey store, long nowNanos);
    }

    private record Index(
            Map<String, Map<String, LiveStore>> byType,
            Map<String, String> fallbacks,
            List<LiveStore> all,
            List<StoreState> unread) {
        static Index of(Collection<LiveStore> stores, Collection<StoreSpec> coming) {
            Map<String, Map<String, LiveStore>> byType = new HashMap<>();
            stores.forEach(store -> byType.computeIfAbsent(store.key().type(), type -> new HashMap<>())
                    .put(store.key().name(), store));
            byType.replaceAll((type, named) -> Map.copyOf(named));
            Map<String, String> fallbacks = new HashMap<>();
            stores.stream()
                    .filter(store -> store.state().spec().policy().fallback())
                    .forEach(store ->
                            fallbacks.put(store.key().type(), store.key().name()));
            return new Index(
                    Map.copyOf(byType),
                    Map.copyOf(fallbacks),
                    stores.stream().sorted(Comparator.comparing(LiveStore::key)).toList(),
                    coming.stream().map(StoreState::notCollected).toList());
        }
    }

    /**
     * Holds these stores.
     *
     * @param types every type that can be asked for, also those of which no store is configured
     */
    public Stores(Set<String> types, Collection<LiveStore> stores) {
        this.types = Stream.concat(
                        types.stream(), stores.stream().map(store -> store.key().type()))
                .collect(Collectors.toUnmodifiableSet());
        this.index = Index.of(stores, List.of());
    }

    /** Holds exactly these stores from now on, for all readers at once. */
    public void replace(Collection<LiveStore> stores) {
        replace(stores, List.of());
    }

    /**
     * Replaces all stores at once.
     *
     * @param coming the stores that are configured, and will be served once their hosts have been probed
     */
    public void replace(Collection<LiveStore> stores, Collection<StoreSpec> coming) {
        index = Index.of(stores, coming);
    }

    /** From now on a store takes writes only while these, too, find it healthy. */
    public void respect(SharedHealth others) {
        shared = others;
    }

    boolean isHealthyElsewhere(StoreKey store, long nowNanos) {
        return shared.isHealthy(store, nowNanos);
    }

    /** Those of a store and the ones that it requires that other leaders find unhealthy. */
    public Set<StoreKey> unhealthyElsewhere(LiveStore store, long nowNanos) {
        return Stream.concat(Stream.of(store.key()), required(store).keySet().stream())
                .filter(key -> !isHealthyElsewhere(key, nowNanos))
                .collect(Collectors.toUnmodifiableSet());
    }

    public boolean knowsType(String type) {
        return types.contains(type) || index.byType().containsKey(type);
    }

    /** The store of this name, null if it is not served. */
    public @Nullable LiveStore find(String type, String name) {
        Map<String, LiveStore> named = index.byType().get(type);
        return named == null ? null : named.get(name);
    }

    /** The store of this key, null if it is not served. */
    public @Nullable LiveStore find(StoreKey store) {
        return find(store.type(), store.name());
    }

    /** The newest state of a store. Of one that is configured and not served yet, nothing is known; null for any other. */
    @Nullable StoreState state(String type, String name) {
        StoreState unread = index.unread().stream()
                .filter(state -> state.spec().key().type().equals(type)
                        && state.spec().key().name().equals(name))
                .findFirst()
                .orElse(null);
        LiveStore served = find(type, name); // perhaps only since the line before
        return served == null ? unread : served.state();
    }

    /** The name of the store that answers for those of its type that are not configured; null for none. */
    @Nullable String fallback(String type) {
        return index.fallbacks().get(type);
    }

    /** Every store, in the order of keys. */
    public List<LiveStore> all() {
        return index.all();
    }

    /** What a check would find of a store and of those that it requires, without leadership and rules. */
    public Verdict.Measured verdict(LiveStore store, Moment now) {
        return Checker.verdict(store.state(), requiredStates(store), unhealthyElsewhere(store, now.nanos()), now);
    }

    /** Since when a store, or one that it requires, refuses writes. */
    public Refusal refusal(LiveStore store) {
        return required(store).values().stream().map(LiveStore::refusal).reduce(store.refusal(), Refusal::or);
    }

    /** The newest states of the stores that a store requires. */
    public Map<StoreKey, StoreState> requiredStates(LiveStore store) {
        return required(store).entrySet().stream()
                .collect(Collectors.toUnmodifiableMap(
                        Map.Entry::getKey, other -> other.getValue().state()));
    }

    /**
     * The stores that a store requires, however deep, as far as they are served: after a reload one may be missing for a moment. Costs
     * nothing where none is required.
     */
    public Map<StoreKey, LiveStore> required(LiveStore store) {
        List<StoreKey> own = store.state().spec().policy().required();
        if (own.isEmpty()) {
            return Map.of();
        }
        Map<StoreKey, LiveStore> found = new HashMap<>();
        Deque<StoreKey> next = new ArrayDeque<>(own);
        while (!next.isEmpty()) {
            LiveStore other = find(next.pop());
            if (other != null && found.putIfAbsent(other.key(), other) == null) {
                next.addAll(other.state().spec().policy().required());
            }
        }
        return found;
    }
}
