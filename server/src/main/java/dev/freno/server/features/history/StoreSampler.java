package dev.freno.server.features.history;

import dev.freno.core.check.Finding;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.features.history.StoreSeries.HostMetric;
import dev.freno.server.stores.report.StoreListener;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tracks a store's worst values between two history samples. The sampler listens to every change, because polling would
 * miss spikes shorter than a second. Thread-safe.
 */
final class StoreSampler implements StoreListener {
    private final StoreSpec spec;
    private final Map<HostMetric, Float> newest = new HashMap<>();
    /** The latest result of comparing each of the store's metrics with its threshold. */
    private List<Finding> present = List.of();

    private StoreSeries worst = StoreSeries.ofOneStep();

    StoreSampler(StoreSpec spec) {
        this.spec = spec;
    }

    @Override
    public synchronized void hostsChanged(Collection<InstanceKey> latest) {
        Set<InstanceKey> hosts = Set.copyOf(latest);
        newest.keySet().removeIf(known -> !hosts.contains(known.host()));
    }

    @Override
    public synchronized void accept(InstanceKey host, int metric, Reading reading) {
        HostMetric key = new HostMetric(host, spec.metrics().get(metric).name());
        if (reading instanceof Reading.Value measured) {
            float value = (float) measured.value();
            newest.put(key, value);
            worst.add(0, key, value);
        } else {
            newest.remove(key);
        }
    }

    @Override
    public synchronized void observe(List<Finding> findings) {
        present = findings;
        findings.forEach(finding -> worst.add(0, finding));
    }

    /**
     * Returns the store's worst metric and host values since the previous call, as one data point for the history.
     * Tracking for the next data point starts from the current values.
     */
    synchronized StoreSeries takeSample() {
        observe(present);
        StoreSeries taken = worst;
        worst = StoreSeries.ofOneStep();
        observe(present);
        newest.forEach((host, value) -> worst.add(0, host, value));
        return taken;
    }
}
