package dev.freno.server.features.metrics;

import dev.freno.core.rules.AppName;
import dev.freno.server.counters.MetricWriter;
import dev.freno.server.http.wire.NodeComponents;
import dev.freno.server.responses.AppWorkers;
import dev.freno.server.stores.check.LiveStore;
import dev.freno.server.stores.turn.TurnStatus;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Collects the Prometheus metrics of the workers that take turns. Stateless. */
final class TurnMetricsCollector {
    /** The most pairs of app and store with series. Beyond that, the alphabetically last stores and apps are omitted. */
    static final int MAX_PAIRS = 500;

    private TurnMetricsCollector() {}

    /** Each job id in a label would add time series. */
    private static Collection<AppWorkers> sumUpChangeJobs(List<AppWorkers> apps) {
        Map<String, AppWorkers> byLabel = new LinkedHashMap<>();
        for (AppWorkers app : apps) {
            String label = AppName.withoutJobId(app.app());
            AppWorkers sum = byLabel.getOrDefault(label, new AppWorkers(label, 0, 0, app.limit()));
            String limit = app.waiting() > sum.waiting() ? app.limit() : sum.limit();
            byLabel.put(
                    label, new AppWorkers(label, sum.running() + app.running(), sum.waiting() + app.waiting(), limit));
        }
        return byLabel.values();
    }

    static void addMetricsOfAllStores(MetricWriter metrics, NodeComponents node) {
        int pairsLeft = MAX_PAIRS;
        for (LiveStore store : node.stores().allStores()) {
            String name = store.key().toString();
            List<AppWorkers> apps = sumUpChangeJobs(node.listWorkers(store)).stream()
                    .limit(pairsLeft)
                    .toList();
            pairsLeft -= apps.size();
            Map<String, TurnStatus> windows = store
                    .turns()
                    .status(node.moments().now().nanos())
                    .stream()
                    .collect(Collectors.toMap(app -> AppName.withoutJobId(app.app()), app -> app, TurnStatus::plus));
            for (AppWorkers workers : apps) {
                metrics.addSample("freno_turn_workers", workers.running(), workers.app(), name, "running");
                metrics.addSample("freno_turn_workers", workers.waiting(), workers.app(), name, "waiting");
                metrics.addSample("freno_turn_limit", 1, workers.app(), name, workers.limit());
                TurnStatus turns = windows.get(workers.app());
                if (turns != null) {
                    metrics.addSample("freno_turn_window", turns.window(), workers.app(), name);
                    metrics.addSample("freno_turn_target_seconds", turns.targetSeconds(), workers.app(), name);
                }
            }
        }
    }
}
