package dev.freno.server.features.memcached;

import dev.freno.core.check.CheckRequest;
import dev.freno.core.check.CheckRequest.CheckOrigin;
import dev.freno.core.check.StoreState;
import dev.freno.core.reading.MetricAggregate.HighestValue;
import dev.freno.core.rules.AppName;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.StoreRegistry;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A store's value as it may be published to memcached at one instant.
 *
 * <p>A memcached entry can live for up to {@link #LIFETIME}, and no shorter expiry exists. So a value is written only
 * if it stays fresh for at least that long. The entry is then valid until it expires, even if this process is killed or
 * frozen right after the write.
 *
 * @param value the value of the store's first metric, or the higher lag of PostgreSQL standbys
 * @param atNanos when the probe that measured the value was sent
 * @param isAlmostStale whether the value may become stale within {@link #LIFETIME}
 */
record MemcacheMetricValue(double value, long atNanos, boolean isAlmostStale) {
    /** The expiry time of published entries, which is the shortest that memcached supports. */
    static final Duration LIFETIME = Duration.ofSeconds(1);

    /**
     * Returns the value to publish in memcached for a store, usually the replication lag. Returns null if there is no
     * fresh value. Also returns null if the value would mislead clients because freno refuses writes for a different
     * reason: another metric is too high, a store that this store depends on is unhealthy, the store is recovering from
     * an overload, apps are paused, or another freno group reports the store as unhealthy.
     */
    static @Nullable MemcacheMetricValue of(LiveStore store, StoreRegistry stores, Checker checker, Moment now) {
        StoreState state = store.state();
        HighestValue published = findValueToPublish(state);
        if (published == null
                || state.readOnlyPrimary() != null
                || checker.isPaused(AppName.ALL, store.key(), now)
                || !checker.isStoreHealthy(buildCheckBeforePublishing(state.spec(), published.value()), store, now)
                || !stores.requiredStores(store).values().stream()
                        .allMatch(other -> checker.isStoreHealthy(other, now))) {
            return null;
        }
        // Memcached clients see only the store's first metric. So the entry must also expire before any other metric
        // that can refuse writes becomes stale.
        long until = Math.min(published.staleAfterNanos(), freshUntilNanos(state));
        for (LiveStore other : stores.requiredStores(store).values()) {
            until = Math.min(until, freshUntilNanos(other.state()));
        }
        long left = until - now.nanos();
        return left < 0
                ? null
                : new MemcacheMetricValue(published.value(), published.atNanos(), left < LIFETIME.toNanos());
    }

    /** If a PostgreSQL store lists only the primary, its first metric is always 0, and another one has the lag. */
    private static @Nullable HighestValue findValueToPublish(StoreState state) {
        if (!(state.aggregates().getFirst() instanceof HighestValue first)) {
            return null;
        }
        HighestValue highest = first;
        for (int i = 1; i < state.aggregates().size(); i++) {
            MetricSpec metric = state.spec().metrics().get(i);
            if (metric.isStandbyLag()
                    && !metric.watchOnly()
                    && state.aggregates().get(i) instanceof HighestValue standbys
                    && standbys.value() > highest.value()) {
                highest = standbys;
            }
        }
        return highest;
    }

    /**
     * Builds the internal check that must pass before a store's value, usually the lag, is published to memcached. A
     * lag above the threshold is published too, so that clients wait. But a client may compare the lag with a higher
     * threshold of its own, so the store's other metrics must be healthy. In that case the check works like
     * {@code /check-read} with an unlimited threshold, and so also passes if a store that this store depends on is
     * read-only or recovering from an overload.
     */
    private static CheckRequest buildCheckBeforePublishing(StoreSpec store, double value) {
        boolean isHigh = value > store.metrics().getFirst().threshold();
        return new CheckRequest(
                AppName.SELF_CHECK,
                store.key().type(),
                store.key().name(),
                isHigh ? Double.MAX_VALUE : null,
                false,
                false,
                CheckOrigin.CLIENT);
    }

    private static long freshUntilNanos(StoreState state) {
        long until = Long.MAX_VALUE;
        for (int i = 0; i < state.aggregates().size(); i++) {
            if (!state.spec().metrics().get(i).watchOnly() && state.aggregates().get(i) instanceof HighestValue found) {
                until = Math.min(until, found.staleAfterNanos());
            }
        }
        return until;
    }
}
