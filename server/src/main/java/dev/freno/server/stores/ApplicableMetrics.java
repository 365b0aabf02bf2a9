package dev.freno.server.stores;

import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.stores.probe.ServerSettings;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Decides with which of its metrics each store runs. {@code freno serve --database} limits the running threads of a
 * MySQL primary only while no replica slows jobs down. A store with replicas runs without that metric, so that its
 * checks and probes do not pay for it. Guarded by the lock of {@link RunningStores}.
 */
final class ApplicableMetrics {
    private final Set<StoreKey> storesWithReplicas = new HashSet<>();
    private List<StoreConfig> configured = List.of();
    private volatile Set<StoreKey> dependentOnReplicas = Set.of();

    void setConfiguredStores(List<StoreConfig> stores) {
        configured = List.copyOf(stores);
        dependentOnReplicas = stores.stream()
                .filter(store -> !removeMetricsForPrimaryWithoutReplicas(store).equals(store))
                .map(store -> store.spec().key())
                .collect(Collectors.toUnmodifiableSet());
        storesWithReplicas.retainAll(dependentOnReplicas);
    }

    List<StoreConfig> configuredStores() {
        return configured;
    }

    /** Returns the stores whose metrics depend on whether they have replicas. Needs no lock. */
    Set<StoreKey> storesDependentOnReplicas() {
        return dependentOnReplicas;
    }

    /** Records whether a store has replicas that count, and returns whether that has changed. */
    boolean recordReplicas(StoreKey store, boolean hasReplicas) {
        return hasReplicas ? storesWithReplicas.add(store) : storesWithReplicas.remove(store);
    }

    /** Returns a store's configuration with the metrics that apply at present. */
    StoreConfig withApplicableMetrics(StoreConfig store) {
        return storesWithReplicas.contains(store.spec().key()) ? removeMetricsForPrimaryWithoutReplicas(store) : store;
    }

    /** The first metric always stays, because read checks and the field {@code Value} of an answer refer to it. */
    private static StoreConfig removeMetricsForPrimaryWithoutReplicas(StoreConfig store) {
        StoreSpec spec = store.spec();
        ServerSettings settings = ServerSettings.of(store);
        List<MetricSpec> metrics = new ArrayList<>(spec.metrics());
        for (int metric = store.databaseMetrics().size() - 1; metric > 0; metric--) {
            if (settings.appliesOnlyWithoutReplicas(metric)) {
                settings = settings.withoutMetric(metric);
                metrics.remove(metric);
            }
        }
        return new StoreConfig(
                new StoreSpec(spec.key(), metrics, spec.ignoreRules(), spec.joinGraceNanos(), spec.policy()),
                settings,
                store.probe(),
                store.source(),
                store.ignoredHosts(),
                store.httpCheck(),
                store.httpMetrics(),
                store.features());
    }
}
