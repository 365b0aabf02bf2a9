package dev.freno.server.stores.report;

import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.store.InstanceKey;
import java.util.Collection;
import java.util.List;

/**
 * Receives the readings of one store's hosts, and the findings that checks derive from them. Called with the store's
 * lock held, so it must be quick and never block.
 */
public interface StoreListener {
    /** Receives the store's complete new set of hosts. */
    void hostsChanged(Collection<InstanceKey> latest);

    /** Receives a host's new reading of a metric. */
    void onReading(InstanceKey host, int metric, MetricReading reading);

    /**
     * Receives each metric's current finding (its value, threshold and verdict), as a check of the store would see it.
     */
    void onMetricResults(List<MetricCheckResult> findings);

    /** Returns a listener that forwards each call to all given listeners. */
    static StoreListener combine(List<StoreListener> listeners) {
        return new StoreListener() {
            @Override
            public void hostsChanged(Collection<InstanceKey> latest) {
                listeners.forEach(listener -> listener.hostsChanged(latest));
            }

            @Override
            public void onReading(InstanceKey host, int metric, MetricReading reading) {
                listeners.forEach(listener -> listener.onReading(host, metric, reading));
            }

            @Override
            public void onMetricResults(List<MetricCheckResult> findings) {
                listeners.forEach(listener -> listener.onMetricResults(findings));
            }
        };
    }
}
