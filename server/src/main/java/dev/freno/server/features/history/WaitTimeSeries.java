package dev.freno.server.features.history;

import dev.freno.server.counters.WaitCause;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The measured waits of the apps on one store, by time step. Not thread-safe. */
final class WaitTimeSeries {
    private final int steps;
    private final BooleanSupplier reserveSeries;
    private final Map<String, Map<WaitCause, Series>> apps = new LinkedHashMap<>();

    /** The steps in which a leader has measured waits. Leaders before 1.6 have only counted checks. */
    private final BitSet measuredSteps = new BitSet();

    /** For how long the store has refused writes in each step; null while that time is 0 in all steps. */
    private int @Nullable [] refusingMillis;

    /** The waiting time for one cause in each step, and the worst value of the cause's metric. */
    static final class Series {
        final int[] millis;
        final float[] worst;

        private Series(int steps) {
            millis = new int[steps];
            worst = new float[steps];
        }
    }

    /** @param reserveSeries returns false if the limit of series is reached, so that a new series must be dropped */
    WaitTimeSeries(int steps, BooleanSupplier reserveSeries) {
        this.steps = steps;
        this.reserveSeries = reserveSeries;
    }

    int stepCount() {
        return steps;
    }

    Map<String, Map<WaitCause, Series>> seriesByApp() {
        return Collections.unmodifiableMap(apps);
    }

    void markAsMeasured(int step) {
        measuredSteps.set(step);
    }

    boolean isMeasured(int step) {
        return measuredSteps.get(step);
    }

    /** While no node leads, only the apps that wait are measured. */
    boolean isMeasuredForApp(int step, String app) {
        return isMeasured(step)
                || apps.getOrDefault(app, Map.of()).values().stream().anyMatch(series -> series.millis[step] > 0);
    }

    boolean hasMeasuredSteps() {
        return !measuredSteps.isEmpty();
    }

    boolean isPacedByReplica(int step) {
        return apps.values().stream()
                .flatMap(causes -> causes.entrySet().stream())
                .anyMatch(wait -> wait.getKey().kind().isPacingByReplica() && wait.getValue().millis[step] > 0);
    }

    boolean hasRefusingTimes() {
        return refusingMillis != null;
    }

    /** Returns for how long the store has refused writes in a step. Leaders before 1.7 have always recorded 0. */
    int refusingMillis(int step) {
        return refusingMillis == null ? 0 : refusingMillis[step];
    }

    void addRefusingMillis(int step, long millis) {
        if (millis > 0) {
            if (refusingMillis == null) {
                refusingMillis = new int[steps];
            }
            refusingMillis[step] = Math.clamp(refusingMillis[step] + millis, 0, Integer.MAX_VALUE);
        }
    }

    void addWait(int step, String app, WaitCause cause, long millis, double value) {
        Series series = apps.getOrDefault(app, Map.of()).get(cause);
        if (series == null && reserveSeries.getAsBoolean()) {
            series = new Series(steps);
            apps.computeIfAbsent(app, _ -> new LinkedHashMap<>()).put(cause, series);
        }
        if (series != null) {
            series.millis[step] = Math.clamp(series.millis[step] + millis, 0, Integer.MAX_VALUE);
            series.worst[step] = (float) Math.max(series.worst[step], Math.min(value, StoreTimeSeries.MAX_VALUE));
        }
    }

    /** Adds the step {@code from} of other series, spread evenly over {@code count} steps of these series. */
    void mergeStep(int first, int count, WaitTimeSeries other, int from) {
        if (other.isMeasured(from)) {
            measuredSteps.set(first, first + count);
        }
        for (int i = 0; i < count; i++) {
            addRefusingMillis(first + i, Math.ceilDiv(other.refusingMillis(from), count));
        }
        other.apps.forEach((app, causes) -> causes.forEach((cause, series) -> {
            long millis = series.millis[from];
            for (int i = 0; millis > 0 && i < count; i++) {
                addWait(first + i, app, cause, millis * (i + 1) / count - millis * i / count, series.worst[from]);
            }
        }));
    }

    /** Shares the series of one app with {@code target}, which has the same steps. */
    void shareApp(String app, WaitTimeSeries target) {
        target.measuredSteps.or(measuredSteps);
        Map<WaitCause, Series> causes = apps.get(app);
        if (causes != null) {
            target.apps.put(app, causes);
        }
    }
}
