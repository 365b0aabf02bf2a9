package dev.freno.server.features.history;

import dev.freno.server.events.DurationText;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Compares how long apps were throttled on a store with how long they would have been throttled with another threshold.
 *
 * <p>Immutable.
 *
 * @param apps the apps that were or would have been throttled, ordered by simulated time, longest first
 * @param reliability how reliable the simulated times are
 * @param hasMetricHistory whether the history has any data for the metric
 * @param lastRecordedThreshold the last recorded threshold; null if the metric has no history or is watch-only
 * @param pacedMillis the time for which there is no prediction, because freno itself set the lag
 */
public record ThresholdSimulationResult(
        List<AppThrottlingComparison> apps,
        EstimateReliability reliability,
        boolean hasMetricHistory,
        @Nullable Double lastRecordedThreshold,
        long pacedMillis) {

    /** How reliable the throttled times are that were computed by replaying the history with another threshold. */
    public enum EstimateReliability {
        /**
         * The simulated threshold is stricter than the real one, so the simulated throttled times are an upper bound:
         * throttled apps would have written less, and caused less lag than was recorded.
         */
        UPPER("These times are an upper bound: throttled apps would have written less,"
                + " and caused less lag than was recorded."),
        /**
         * The simulated threshold is looser than the real one was at some time, so the simulated throttled times may be
         * too low: apps would have written more, and caused more lag than was recorded.
         */
        NONE("These times may be too low: with a looser threshold, apps would have written more,"
                + " and caused more lag than was recorded."),
        /** The simulated threshold equals the real one, so the simulated throttled times are exact. */
        EXACT("That is the threshold that was in force.");

        private final String text;

        EstimateReliability(String text) {
            this.text = text;
        }

        /** Returns a sentence that explains to the user how reliable the simulated times are. */
        public String describe() {
            return text;
        }
    }

    /**
     * How long one app was really throttled, and how long it would have been throttled with the simulated threshold.
     *
     * @param recorded null if the app was not throttled
     * @param simulated null if the app would not have been throttled
     */
    public record AppThrottlingComparison(
            String name,
            @Nullable AppThrottlingStats recorded,
            @Nullable AppThrottlingStats simulated) {
        private long simulatedThrottledMillis() {
            return simulated == null ? 0 : simulated.millis();
        }

        /** Compares the app's simulated and recorded throttled time in one sentence, without the final period. */
        public String describe() {
            long before = recorded == null ? 0 : recorded.millis();
            if (simulated == null) {
                return name + " would not have been held, but was held for " + DurationText.formatNonZero(before);
            }
            String time = DurationText.formatNonZero(simulatedThrottledMillis());
            boolean isSame = before > 0 && time.equals(DurationText.formatNonZero(before));
            String cause = simulated.describeCause("because of ");
            return name + " would have been held for " + time
                    + (isSame
                            ? ", as it was"
                            : before == 0 ? ", and was not" : " instead of " + DurationText.formatNonZero(before))
                    + simulated.describeLongestWait() + (cause.isEmpty() ? "" : ", " + cause);
        }
    }

    /**
     * Builds the result of a threshold simulation, which compares for each app the real with the simulated throttled
     * time.
     */
    public static ThresholdSimulationResult of(
            List<AppThrottlingStats> recorded, List<AppThrottlingStats> simulated, ThresholdSimulation simulation) {
        Map<String, AppThrottlingStats> before = new HashMap<>();
        recorded.forEach(app -> before.put(app.app(), app));
        List<AppThrottlingComparison> apps = new ArrayList<>();
        simulated.forEach(app -> apps.add(new AppThrottlingComparison(app.app(), before.remove(app.app()), app)));
        before.values().forEach(app -> apps.add(new AppThrottlingComparison(app.app(), app, null)));
        apps.sort(Comparator.comparingLong(AppThrottlingComparison::simulatedThrottledMillis)
                .reversed()
                .thenComparing(AppThrottlingComparison::name));
        EstimateReliability reliability = simulation.isThresholdUnchanged()
                ? EstimateReliability.EXACT
                : simulation.isAtLeastAsStrictAsRecorded() ? EstimateReliability.UPPER : EstimateReliability.NONE;
        return new ThresholdSimulationResult(
                apps,
                reliability,
                simulation.hasMetricHistory(),
                simulation.lastRecordedThreshold(),
                simulation.pacedMillis());
    }

    /**
     * Summarizes the result of the threshold simulation in a few sentences.
     *
     * @param maxApps maximum number of apps to name
     */
    public String describe(String store, int maxApps) {
        if (!hasMetricHistory) {
            return "Nothing is known of " + store + " in this time.";
        }
        if (apps.isEmpty()) {
            return omitsPacedTime()
                    ? describePacedTime() + " At other times, no app would have been held on " + store + "."
                    : "No app would have been held on " + store + ", and none was.";
        }
        Stream<String> named = apps.stream().limit(maxApps).map(app -> app.describe() + ".");
        Stream<String> more = apps.size() > maxApps
                ? Stream.of(apps.size() - maxApps + " more were or would have been held.")
                : Stream.of();
        return String.join(
                " ",
                Stream.of(named, more, Stream.of(describeReliability()))
                        .flatMap(text -> text)
                        .toList());
    }

    String describeReliability() {
        return reliability.describe() + (omitsPacedTime() ? " " + describePacedTime() : "");
    }

    private boolean omitsPacedTime() {
        return pacedMillis > 0 && reliability != EstimateReliability.EXACT;
    }

    private String describePacedTime() {
        return "freno cannot predict the " + DurationText.formatNonZero(pacedMillis)
                + " in which it paced jobs by turns or by the backlog. The lag then follows the threshold,"
                + " so a lower threshold usually slows such jobs instead of holding them.";
    }
}
