package dev.freno.server.stores;

import dev.freno.core.backlog.Backlog;
import dev.freno.core.backlog.BacklogEstimator;
import dev.freno.core.position.ReplicationPosition;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.check.OnDemandProbing.WriteDemand;
import dev.freno.server.stores.probe.ProbeRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Measures the backlog of each replica of a store while jobs ask, and publishes it for checks. A replica's lag shows up
 * to which instant it has applied the primary's writes, so one method serves GTIDs, binlog coordinates, LSNs and
 * heartbeats. Guarded by the store's lock.
 */
final class BacklogMonitor {
    private final List<MetricSpec> metrics;
    private final LiveStore live;
    private final WrittenBytesSampler sampler;
    private final Map<Replica, BacklogEstimator> estimators = new HashMap<>();

    /** A standby can appear in two lag metrics, each with its own threshold. */
    private record Replica(int metric, InstanceKey host) {}

    BacklogMonitor(StoreConfig config, LiveStore live) {
        this.metrics = config.spec().metrics();
        this.live = live;
        this.sampler = new WrittenBytesSampler(config);
    }

    ProbeRequest nextProbe(long nowNanos) {
        return estimators.isEmpty() ? ProbeRequest.NONE : sampler.nextProbe(nowNanos);
    }

    void recordConnection(InstanceKey server) {
        sampler.forgetCountOf(server);
    }

    void recordPrimaryPosition(@Nullable ReplicationPosition position, long nowNanos) {
        sampler.recordPosition(position, nowNanos);
    }

    void recordWrittenBytes(InstanceKey primary, OptionalLong count, long askedNanos, long nowNanos) {
        long bytes = sampler.recordCount(primary, count, askedNanos, nowNanos);
        if (bytes > 0) {
            estimators.values().forEach(estimator -> estimator.recordWrite((double) bytes, toSeconds(askedNanos)));
            live.onDemandProbing().probeFrequently(nowNanos);
            publishBacklogs(nowNanos);
        }
    }

    /** Records a replica's reading. Only an exact lag shows which writes the replica lacks. */
    void recordReading(InstanceKey host, int metric, MetricReading reading, long nowNanos) {
        MetricSpec spec = metrics.get(metric);
        if (!spec.isTimeLagMetric() || spec.watchOnly() || spec.threshold() == 0) {
            return;
        }
        if (reading instanceof MetricReading.Value lag && !lag.mayJump() && !lag.isLowerBound()) {
            estimators
                    .computeIfAbsent(new Replica(metric, host), _ -> new BacklogEstimator(host, spec.threshold()))
                    .recordProgress(toSeconds(nowNanos) - lag.value(), toSeconds(nowNanos));
        } else {
            forgetReplica(host, metric);
        }
    }

    void forgetReplica(InstanceKey host, int metric) {
        estimators.remove(new Replica(metric, host));
    }

    void forgetRemovedHosts() {
        estimators.keySet().removeIf(replica -> !live.hasMetricValue(replica.host, replica.metric));
    }

    /**
     * Follows the requests of jobs, and returns whether the next count is now due sooner than planned.
     *
     * @param hasOnePrimary whether freno is connected to the one server whose writes the replicas apply
     */
    boolean runTimer(boolean hasOnePrimary, long nowNanos) {
        long plannedNanos = nextProbe(nowNanos).atNanos();
        boolean lacksBytes = !hasOnePrimary || sampler.isRejected();
        WriteDemand demand = live.onDemandProbing().takeWriteDemand();
        if (demand != WriteDemand.NONE) {
            sampler.recordDemand(demand == WriteDemand.TURN, nowNanos);
            if (lacksBytes && !estimators.isEmpty() && (!hasOnePrimary || sampler.takeSignOfWrites())) {
                live.onDemandProbing().probeFrequently(nowNanos); // Foresight then needs the trend of the lag
            }
        }
        live.setLacksByteCounts(lacksBytes && !estimators.isEmpty());
        if (lacksBytes || !sampler.hasDemand(nowNanos)) {
            live.setBacklogs(Map.of());
        } else {
            publishBacklogs(nowNanos);
        }
        return nextProbe(nowNanos).atNanos() < plannedNanos;
    }

    private void publishBacklogs(long nowNanos) {
        Map<String, List<Backlog>> byMetric = new HashMap<>();
        estimators.forEach((replica, estimator) -> {
            if (live.countsInChecks(replica.host, replica.metric, nowNanos)) {
                byMetric.computeIfAbsent(metrics.get(replica.metric).name(), _ -> new ArrayList<>())
                        .add(estimator.estimate(toSeconds(nowNanos)));
            }
        });
        live.setBacklogs(byMetric);
    }

    private static double toSeconds(long nanos) {
        return nanos / 1e9;
    }
}
