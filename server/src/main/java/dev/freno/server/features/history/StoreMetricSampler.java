package dev.freno.server.features.history;

import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.TimeSource;
import dev.freno.server.features.history.StoreTimeSeries.HostMetric;
import dev.freno.server.stores.report.StoreListener;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Tracks a store's worst values between two history samples. The sampler listens to every change, because polling would
 * miss spikes shorter than a second. Thread-safe.
 */
final class StoreMetricSampler implements StoreListener {
    private final StoreSpec spec;
    private final TimeSource moments;
    private final Map<HostMetric, Float> latestHostValues = new HashMap<>();
    /** The latest result of comparing each of the store's metrics with its threshold. */
    private List<MetricCheckResult> currentFindings = List.of();

    private StoreTimeSeries worst = StoreTimeSeries.createForSingleSample();

    private long refusingNanos;
    private long countedUntilNanos;

    StoreMetricSampler(StoreSpec spec, TimeSource moments) {
        this.spec = spec;
        this.moments = moments;
    }

    @Override
    public synchronized void hostsChanged(Collection<InstanceKey> latest) {
        Set<InstanceKey> hosts = Set.copyOf(latest);
        latestHostValues.keySet().removeIf(hostMetric -> !hosts.contains(hostMetric.host()));
    }

    @Override
    public synchronized void onReading(InstanceKey host, int metric, MetricReading reading) {
        HostMetric key = new HostMetric(host, spec.metrics().get(metric).name());
        if (reading instanceof MetricReading.Value measured) {
            float value = (float) measured.value();
            latestHostValues.put(key, value);
            worst.addDataPoint(0, key, value);
        } else {
            latestHostValues.remove(key);
        }
    }

    @Override
    public synchronized void onMetricResults(List<MetricCheckResult> findings) {
        long nowNanos = moments.now().nanos();
        refusingNanos += refusesWrites() ? nowNanos - countedUntilNanos : 0;
        countedUntilNanos = nowNanos;
        currentFindings = findings;
        findings.forEach(finding -> worst.addDataPoint(0, finding));
    }

    /**
     * Returns the store's worst metric and host values since the previous call, as one data point for the history.
     * Tracking for the next data point starts from the current values.
     *
     * @param isLeader only the leader records the length of refusals, because a query adds up the times of all nodes
     */
    synchronized StoreTimeSeries takeSample(boolean isLeader) {
        onMetricResults(currentFindings);
        StoreTimeSeries taken = worst;
        if (isLeader) {
            taken.waits().addRefusingMillis(0, Math.ceilDiv(refusingNanos, TimeUnit.MILLISECONDS.toNanos(1)));
        }
        refusingNanos = 0;
        worst = StoreTimeSeries.createForSingleSample();
        onMetricResults(currentFindings);
        latestHostValues.forEach((host, value) -> worst.addDataPoint(0, host, value));
        return taken;
    }

    private boolean refusesWrites() {
        for (int i = 0; i < currentFindings.size(); i++) {
            if (StoreTimeSeries.isThrottlingState(currentFindings.get(i))
                    && !spec.metrics().get(i).watchOnly()) {
                return true;
            }
        }
        return false;
    }
}
