package dev.freno.server.features.history;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.counters.CheckResultCategory;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Sums up how long each app was throttled on one store. The history is added in chronological batches, so that only one
 * batch has to be in memory. Not thread-safe.
 */
public final class ThrottledTimeAccumulator {
    /** Maximum number of apps tracked for one store; further apps are ignored. */
    static final int MAX_APPS = 2_000;

    private final long fromMillis;
    private final long toMillis;
    private final @Nullable ThresholdSimulation simulation;
    private final Map<String, AppThrottlingTotals> apps = new HashMap<>();
    private long firstRecordMillis = Long.MAX_VALUE;
    private long refusedMillis;
    private long missingValueMillis;

    /** The running totals of one app's checks and throttled time. */
    private static final class AppThrottlingTotals {
        ThrottledTimeEstimate time = ThrottledTimeEstimate.NONE;
        long allowed;
        final Map<CheckReason, Long> refused = new EnumMap<>(CheckReason.class);
        final Map<InstanceKey, Long> hosts = new HashMap<>();

        /**
         * Whether the app's latest refused check was refused by a rule, rather than because of lag or another metric.
         */
        boolean isByRule;

        @Nullable InstanceKey host;

        long byRuleMillis;
    }

    /**
     * Creates an accumulator that sums up how long each app was throttled within a time range.
     *
     * @param fromMillis start of the counted range; earlier steps in a batch are ignored
     * @param simulation another threshold to simulate, or null to count what really happened
     */
    public ThrottledTimeAccumulator(long fromMillis, long toMillis, @Nullable ThresholdSimulation simulation) {
        this.fromMillis = fromMillis;
        this.toMillis = toMillis;
        this.simulation = simulation;
    }

    /** Adds the next chronological part of the store's history to each app's throttled time. */
    public void addHistory(TimeAxis steps, StoreTimeSeries store) {
        store.checkCountsByApp().keySet().stream()
                .filter(app -> apps.size() < MAX_APPS)
                .forEach(app -> apps.computeIfAbsent(app, added -> new AppThrottlingTotals()));
        for (int i = 0; i < steps.count(); i++) {
            long millis =
                    Math.min(steps.stepStartMillis(i + 1), toMillis) - Math.max(steps.stepStartMillis(i), fromMillis);
            if (millis > 0) {
                addHistory(store, i, Math.max(steps.stepStartMillis(i), fromMillis), millis);
            }
        }
    }

    private void addHistory(StoreTimeSeries store, int step, long atMillis, long millis) {
        ThresholdSimulation.SimulatedStep simulated = simulation == null
                ? ThresholdSimulation.SimulatedStep.AS_IT_WAS
                : simulation.simulateTimeStep(store, step, millis);
        MetricCheckResult worst = store.worstMetricState(step);
        if (worst != null) {
            firstRecordMillis = Math.min(firstRecordMillis, atMillis);
            refusedMillis += StoreTimeSeries.isThrottlingState(worst) ? millis : 0;
            missingValueMillis +=
                    StoreTimeSeries.isThrottlingState(worst) && !worst.reason().hasMeasuredValue() ? millis : 0;
        }
        InstanceKey ofStore = worst != null && StoreTimeSeries.isThrottlingState(worst) ? worst.host() : null;
        InstanceKey host = simulated.host() == null ? ofStore : simulated.host();
        apps.forEach((name, app) ->
                addHistory(app, store.checkCountsByApp().getOrDefault(name, Map.of()), step, millis, simulated, host));
    }

    private static void addHistory(
            AppThrottlingTotals app,
            Map<CheckReason, int[]> checks,
            int step,
            long millis,
            ThresholdSimulation.SimulatedStep simulated,
            @Nullable InstanceKey host) {
        long refused = 0;
        long allowed = 0;
        boolean isByStore = false;
        for (Map.Entry<CheckReason, int[]> counted : checks.entrySet()) {
            int count = counted.getValue()[step];
            if (count > 0) {
                CheckReason reason = simulatedCheckResult(counted.getKey(), simulated.effect());
                CheckResultCategory answer = CheckResultCategory.of(reason);
                if (answer == CheckResultCategory.ALLOWED) {
                    allowed += count;
                } else {
                    refused += count;
                    isByStore |= answer == CheckResultCategory.REFUSED_BY_STORE;
                    app.refused.merge(reason, (long) count, Long::sum);
                }
            }
        }
        app.allowed += allowed;
        if (refused > 0) {
            app.isByRule = !isByStore;
            app.host = isByStore ? host : null;
        }
        ThrottledTimeEstimate before = app.time;
        app.time = before.addTimeStep(millis, refused, allowed);
        long held = app.time.millis() - before.millis();
        if (app.isByRule) {
            app.byRuleMillis += held;
        } else if (held > 0 && app.host != null) {
            app.hosts.merge(app.host, held, Long::sum);
        }
    }

    private static CheckReason simulatedCheckResult(
            CheckReason reason, ThresholdSimulation.SimulatedCheckOutcome effect) {
        return switch (effect) {
            case AS_IT_WAS -> reason;
            case REFUSED -> reason == CheckReason.OK ? CheckReason.THRESHOLD_EXCEEDED : reason;
            case ALLOWED ->
                switch (reason) {
                    case THRESHOLD_EXCEEDED, THRESHOLD_AHEAD, RECOVERING, LOW_PRIORITY -> CheckReason.OK;
                    default -> reason;
                };
        };
    }

    /** Returns the time of the store's first recorded state in epoch milliseconds, or null if nothing was recorded. */
    public @Nullable Long firstSampleTimeMillis() {
        return firstRecordMillis == Long.MAX_VALUE ? null : firstRecordMillis;
    }

    /** Returns the total time during which the store refused writes. */
    long writesRefusedMillis() {
        return refusedMillis;
    }

    /** Returns the time during which the store refused writes because a metric had no value. */
    long millisWithoutMetricValue() {
        return missingValueMillis;
    }

    /** Returns the apps that were throttled, ordered by throttled time, longest first. */
    public List<AppThrottlingStats> throttledApps() {
        return apps.entrySet().stream()
                .map(app -> toAppStats(app.getKey(), app.getValue()))
                .filter(app -> app.refused() > 0)
                .sorted(Comparator.comparingLong(AppThrottlingStats::millis)
                        .thenComparingLong(AppThrottlingStats::refused)
                        .reversed()
                        .thenComparing(AppThrottlingStats::app))
                .toList();
    }

    /** Returns the statistics of one app, or null if the app was never throttled. */
    public @Nullable AppThrottlingStats statsOfApp(String name) {
        AppThrottlingTotals app = apps.get(name);
        AppThrottlingStats held = app == null ? null : toAppStats(name, app);
        return held == null || held.refused() == 0 ? null : held;
    }

    private static AppThrottlingStats toAppStats(String name, AppThrottlingTotals app) {
        List<InstanceKey> longestFirst = app.hosts.entrySet().stream()
                .sorted(Map.Entry.<InstanceKey, Long>comparingByValue()
                        .reversed()
                        .thenComparing(Map.Entry.comparingByKey()))
                .limit(AppThrottlingStats.MAX_HOSTS)
                .map(Map.Entry::getKey)
                .toList();
        long refused = app.refused.values().stream().mapToLong(Long::longValue).sum();
        return new AppThrottlingStats(
                name,
                refused,
                app.allowed,
                app.refused,
                longestFirst,
                app.time.millis(),
                app.time.longestMillis(),
                app.byRuleMillis);
    }
}
