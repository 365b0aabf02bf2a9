package dev.freno.server.features.history;

import dev.freno.core.check.Finding;
import dev.freno.core.check.Reason;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.counters.CheckAnswer;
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
public final class ThrottledTimeTally {
    /** Maximum number of apps tracked for one store; further apps are ignored. */
    static final int MAX_APPS = 2_000;

    private final long fromMillis;
    private final long toMillis;
    private final @Nullable ThresholdSimulation simulation;
    private final Map<String, AppTotals> apps = new HashMap<>();
    private long knownFrom = Long.MAX_VALUE;
    private long refusedMillis;
    private long silentMillis;

    /** The running totals of one app's checks and throttled time. */
    private static final class AppTotals {
        ThrottledTime time = ThrottledTime.NONE;
        long allowed;
        final Map<Reason, Long> refused = new EnumMap<>(Reason.class);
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
    public ThrottledTimeTally(long fromMillis, long toMillis, @Nullable ThresholdSimulation simulation) {
        this.fromMillis = fromMillis;
        this.toMillis = toMillis;
        this.simulation = simulation;
    }

    /** Adds the next chronological part of the store's history to each app's throttled time. */
    public void add(TimeSteps steps, StoreSeries store) {
        store.apps().keySet().stream()
                .filter(app -> apps.size() < MAX_APPS)
                .forEach(app -> apps.computeIfAbsent(app, added -> new AppTotals()));
        for (int i = 0; i < steps.count(); i++) {
            long millis = Math.min(steps.startOf(i + 1), toMillis) - Math.max(steps.startOf(i), fromMillis);
            if (millis > 0) {
                add(store, i, Math.max(steps.startOf(i), fromMillis), millis);
            }
        }
    }

    private void add(StoreSeries store, int step, long atMillis, long millis) {
        ThresholdSimulation.StepOutcome simulated = simulation == null
                ? ThresholdSimulation.StepOutcome.AS_IT_WAS
                : simulation.simulateStep(store, step, millis);
        Finding worst = store.worstFinding(step);
        if (worst != null) {
            knownFrom = Math.min(knownFrom, atMillis);
            refusedMillis += StoreSeries.refusesWrites(worst) ? millis : 0;
            silentMillis += StoreSeries.refusesWrites(worst) && !worst.reason().hasValue() ? millis : 0;
        }
        InstanceKey ofStore = worst != null && StoreSeries.refusesWrites(worst) ? worst.host() : null;
        InstanceKey host = simulated.host() == null ? ofStore : simulated.host();
        apps.forEach((name, app) -> add(app, store.apps().getOrDefault(name, Map.of()), step, millis, simulated, host));
    }

    private static void add(
            AppTotals app,
            Map<Reason, int[]> checks,
            int step,
            long millis,
            ThresholdSimulation.StepOutcome simulated,
            @Nullable InstanceKey host) {
        long refused = 0;
        long allowed = 0;
        boolean isByStore = false;
        for (Map.Entry<Reason, int[]> counted : checks.entrySet()) {
            int count = counted.getValue()[step];
            if (count > 0) {
                Reason reason = simulatedReason(counted.getKey(), simulated.effect());
                CheckAnswer answer = CheckAnswer.of(reason);
                if (answer == CheckAnswer.ALLOWED) {
                    allowed += count;
                } else {
                    refused += count;
                    isByStore |= answer == CheckAnswer.REFUSED_BY_STORE;
                    app.refused.merge(reason, (long) count, Long::sum);
                }
            }
        }
        app.allowed += allowed;
        if (refused > 0) {
            app.isByRule = !isByStore;
            app.host = isByStore ? host : null;
        }
        ThrottledTime before = app.time;
        app.time = before.after(millis, refused, allowed);
        long held = app.time.millis() - before.millis();
        if (app.isByRule) {
            app.byRuleMillis += held;
        } else if (held > 0 && app.host != null) {
            app.hosts.merge(app.host, held, Long::sum);
        }
    }

    private static Reason simulatedReason(Reason reason, ThresholdSimulation.CheckEffect effect) {
        return switch (effect) {
            case AS_IT_WAS -> reason;
            case REFUSED -> reason == Reason.OK ? Reason.THRESHOLD_EXCEEDED : reason;
            case ALLOWED ->
                switch (reason) {
                    case THRESHOLD_EXCEEDED, THRESHOLD_AHEAD, RECOVERING, LOW_PRIORITY -> Reason.OK;
                    default -> reason;
                };
        };
    }

    /** Returns the time of the store's first recorded state in epoch milliseconds, or null if nothing was recorded. */
    public @Nullable Long knownFrom() {
        return knownFrom == Long.MAX_VALUE ? null : knownFrom;
    }

    /** Returns the total time during which the store refused writes. */
    long refusedMillis() {
        return refusedMillis;
    }

    /** Returns the time during which the store refused writes because a metric had no value. */
    long silentMillis() {
        return silentMillis;
    }

    /** Returns the apps that were throttled, ordered by throttled time, longest first. */
    public List<ThrottledApp> throttledApps() {
        return apps.entrySet().stream()
                .map(app -> summarize(app.getKey(), app.getValue()))
                .filter(app -> app.refused() > 0)
                .sorted(Comparator.comparingLong(ThrottledApp::millis)
                        .thenComparingLong(ThrottledApp::refused)
                        .reversed()
                        .thenComparing(ThrottledApp::app))
                .toList();
    }

    /** Returns the statistics of one app, or null if the app was never throttled. */
    public @Nullable ThrottledApp of(String name) {
        AppTotals app = apps.get(name);
        ThrottledApp held = app == null ? null : summarize(name, app);
        return held == null || held.refused() == 0 ? null : held;
    }

    private static ThrottledApp summarize(String name, AppTotals app) {
        List<InstanceKey> longestFirst = app.hosts.entrySet().stream()
                .sorted(Map.Entry.<InstanceKey, Long>comparingByValue()
                        .reversed()
                        .thenComparing(Map.Entry.comparingByKey()))
                .limit(ThrottledApp.MAX_HOSTS)
                .map(Map.Entry::getKey)
                .toList();
        long refused = app.refused.values().stream().mapToLong(Long::longValue).sum();
        return new ThrottledApp(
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
