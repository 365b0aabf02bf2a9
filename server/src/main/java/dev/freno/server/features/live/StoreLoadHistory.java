package dev.freno.server.features.live;

import dev.freno.core.time.Moment;
import dev.freno.server.responses.StoreStatus.LoadHistory;
import dev.freno.server.stores.check.WriteRefusalPeriod;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The data for a store's chart on the web page: the highest load (metric value relative to its threshold) in each
 * five-second interval of the last 15 minutes. Not thread-safe.
 */
final class StoreLoadHistory {
    private static final long NANOS_PER_MILLI = 1_000_000;

    static final Duration STEP = Duration.ofSeconds(5);

    private static final int STEPS = (int) Duration.ofMinutes(15).dividedBy(STEP);

    /**
     * The store's highest load (value relative to threshold) in each completed five-second interval, oldest first. NaN
     * marks an interval in which the store's metric had no value.
     */
    private final float[] loads = new float[STEPS];

    private long step;
    private int completedSteps;
    private float worst = Float.NEGATIVE_INFINITY;
    private long refusesSinceNanos = WriteRefusalPeriod.NEVER;
    private long refusesSinceMillis;

    StoreLoadHistory(long nowMillis) {
        step = nowMillis / STEP.toMillis();
    }

    /**
     * Records the store's current load (metric value relative to its threshold) for the web page's chart.
     *
     * @param load NaN if the store has no value
     */
    void recordLoad(long nowMillis, float load) {
        long now = nowMillis / STEP.toMillis();
        // Complete each five-second interval of the chart that has ended since the last call. If the wall clock was set
        // back, no interval has ended, and the current one continues.
        for (long missing = Math.min(now - step, STEPS); missing > 0; missing--) {
            System.arraycopy(loads, 1, loads, 0, STEPS - 1);
            loads[STEPS - 1] = worst == Float.NEGATIVE_INFINITY ? Float.NaN : worst;
            completedSteps = Math.min(completedSteps + 1, STEPS);
            worst = Float.NEGATIVE_INFINITY;
        }
        step = now;
        // Math.max returns NaN if either argument is NaN, so one missing value marks the whole chart interval as
        // missing.
        worst = Math.max(worst, load);
    }

    /**
     * Returns the wall-clock time since which the store has refused writes, or null if it allows writes. The result
     * stays constant during one refusal, even if the clock is adjusted.
     */
    @Nullable Long writesRefusedSinceMillis(WriteRefusalPeriod refusal, Moment now) {
        long since = refusal.sinceNanos();
        if (since != refusesSinceNanos && since != WriteRefusalPeriod.NEVER) {
            refusesSinceMillis = now.epochMillis() - (now.nanos() - since) / NANOS_PER_MILLI;
        }
        refusesSinceNanos = since;
        return since == WriteRefusalPeriod.NEVER ? null : refusesSinceMillis;
    }

    /** Returns the index of the chart's current five-second interval, counted from the Unix epoch. */
    long currentIntervalIndex() {
        return step;
    }

    /** Returns the store's highest load in the last completed five-second interval, or NaN if there is no value. */
    double loadOfLastFullInterval() {
        return completedSteps == 0 ? Double.NaN : roundToTwoDecimals(loads[STEPS - 1]);
    }

    LoadHistory toLoadChartData() {
        List<@Nullable Double> completed = new ArrayList<>(completedSteps);
        for (int i = STEPS - completedSteps; i < STEPS; i++) {
            completed.add(Float.isNaN(loads[i]) ? null : roundToTwoDecimals(loads[i]));
        }
        return new LoadHistory(completed, step * STEP.toMillis());
    }

    private static double roundToTwoDecimals(float load) {
        return Math.rint(load * 100) / 100;
    }
}
