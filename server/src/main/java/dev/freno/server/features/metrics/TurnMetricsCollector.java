package dev.freno.server.features.metrics;

import dev.freno.server.counters.MetricWriter;
import dev.freno.server.http.wire.NodeComponents;
import dev.freno.server.responses.AppWorkers;
import dev.freno.server.stores.check.LiveStore;
import java.util.List;

/** Collects the Prometheus metrics of the workers that take turns. Stateless. */
final class TurnMetricsCollector {
    /** The most pairs of app and store with series. Beyond that, the alphabetically last stores and apps are omitted. */
    static final int MAX_PAIRS = 500;

    private TurnMetricsCollector() {}

    static void addMetricsOfAllStores(MetricWriter metrics, NodeComponents node) {
        int pairsLeft = MAX_PAIRS;
        for (LiveStore store : node.stores().allStores()) {
            String name = store.key().toString();
            List<AppWorkers> apps =
                    node.listWorkers(store).stream().limit(pairsLeft).toList();
            pairsLeft -= apps.size();
            for (AppWorkers workers : apps) {
                metrics.addSample("freno_turn_workers", workers.running(), workers.app(), name, "running");
                metrics.addSample("freno_turn_workers", workers.waiting(), workers.app(), name, "waiting");
                metrics.addSample("freno_turn_limit", 1, workers.app(), name, workers.limit());
            }
        }
    }
}
