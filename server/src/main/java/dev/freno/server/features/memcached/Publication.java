package dev.freno.server.features.memcached;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.CheckRequest.Origin;
import dev.freno.core.check.StoreState;
import dev.freno.core.reading.Aggregate.Collected;
import dev.freno.core.rules.AppName;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.Stores;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What memcached may say of a store at one instant.
 *
 * <p>memcached forgets an entry within {@link #LIFETIME} by itself, but not sooner. So a value is written only while it has
 * that long to go until freno would call it stale: then the entry is true to its end, even if this process is killed or
 * frozen right after writing it.
 *
 * @param value that of the store's first metric; nothing else keeps apps from writing
 * @param atNanos when the query for it was sent
 * @param isLate whether it may turn stale within {@link #LIFETIME}
 */
record Publication(double value, long atNanos, boolean isLate) {
    /** The longest that an entry lives: the expiry that it is given, memcached's smallest. */
    static final Duration LIFETIME = Duration.ofSeconds(1);

    /**
     * What readers may see of a store; null if freno does not know the value, or if checks are refused for anything else than this value: by
     * another metric, a required store, a recovery, or another leader of the share domain.
     */
    static @Nullable Publication of(LiveStore store, Stores stores, Checker checker, Moment now) {
        StoreState state = store.state();
        if (!(state.aggregates().getFirst() instanceof Collected first)
                || state.readOnlyPrimary() != null
                || !checker.isFine(check(state.spec(), first.value()), store, now)
                || !stores.required(store).values().stream().allMatch(other -> checker.isFine(other, now))) {
            return null;
        }
        // Readers see this value only, so the entry must not outlive any other that counts.
        long until = Math.min(first.staleAfterNanos(), freshUntilNanos(state));
        for (LiveStore other : stores.required(store).values()) {
            until = Math.min(until, freshUntilNanos(other.state()));
        }
        long left = until - now.nanos();
        return left < 0 ? null : new Publication(first.value(), first.atNanos(), left < LIFETIME.toNanos());
    }

    /**
     * A value above the threshold shows readers that they have to wait. Those with a higher threshold of their own need all else to be fine. This
     * is then a read check, which finds nothing wrong with required stores that are read-only or recover.
     */
    private static CheckRequest check(StoreSpec store, double value) {
        boolean isHigh = value > store.metrics().getFirst().threshold();
        return new CheckRequest(
                AppName.SELF_CHECK,
                store.key().type(),
                store.key().name(),
                isHigh ? Double.MAX_VALUE : null,
                false,
                false,
                Origin.CLIENT);
    }

    private static long freshUntilNanos(StoreState state) {
        long until = Long.MAX_VALUE;
        for (int i = 0; i < state.aggregates().size(); i++) {
            if (!state.spec().metrics().get(i).watch() && state.aggregates().get(i) instanceof Collected found) {
                until = Math.min(until, found.staleAfterNanos());
            }
        }
        return until;
    }
}
