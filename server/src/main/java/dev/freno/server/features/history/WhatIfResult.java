package dev.freno.server.features.history;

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
 * @param bound how reliable the simulated times are
 * @param isKnown whether the history has any data for the metric
 * @param inForce the last recorded threshold; null if the metric has no history or is watch-only
 */
public record WhatIfResult(
        List<AppComparison> apps,
        Reliability bound,
        boolean isKnown,
        @Nullable Double inForce) {

    /** How reliable the throttled times are that were computed by replaying the history with another threshold. */
    public enum Reliability {
        /**
         * The simulated threshold is stricter than the real one, so the simulated throttled times are an upper bound:
         * throttled apps would have written less, and caused less lag than was recorded.
         */
        UPPER("That is an upper bound: apps that are held write less, and cause less lag."),
        /**
         * The simulated threshold is looser than the real one was at some time, so the simulated throttled times may be
         * too low: apps would have written more, and caused more lag than was recorded.
         */
        NONE("That is no upper bound: apps that are not held write more, and cause lag that nobody has seen."),
        /** The simulated threshold equals the real one, so the simulated throttled times are exact. */
        EXACT("That is the threshold that was in force.");

        private final String text;

        Reliability(String text) {
            this.text = text;
        }

        /** Returns a sentence that explains to the user how reliable the simulated times are. */
        public String text() {
            return text;
        }
    }

    /**
     * How long one app was really throttled, and how long it would have been throttled with the simulated threshold.
     *
     * @param was null if the app was not throttled
     * @param wouldBe null if the app would not have been throttled
     */
    public record AppComparison(
            String name,
            @Nullable ThrottledApp was,
            @Nullable ThrottledApp wouldBe) {
        private long millis() {
            return wouldBe == null ? 0 : wouldBe.millis();
        }

        /** Compares the app's simulated and recorded throttled time in one sentence, without the final period. */
        public String text() {
            long before = was == null ? 0 : was.millis();
            if (wouldBe == null) {
                return name + " would not have been held, and was for " + HistorySummary.formatDuration(before);
            }
            String time = HistorySummary.formatDuration(millis());
            boolean isSame = before > 0 && time.equals(HistorySummary.formatDuration(before));
            String cause = wouldBe.describeCause("because of ");
            return name + " would have been held for " + time
                    + (isSame
                            ? ", as it was"
                            : before == 0 ? ", and was not" : " instead of " + HistorySummary.formatDuration(before))
                    + wouldBe.describeLongestWait() + (cause.isEmpty() ? "" : ", " + cause);
        }
    }

    /**
     * Builds the result of a threshold simulation, which compares for each app the real with the simulated throttled
     * time.
     */
    public static WhatIfResult of(List<ThrottledApp> was, List<ThrottledApp> wouldBe, ThresholdSimulation simulation) {
        Map<String, ThrottledApp> before = new HashMap<>();
        was.forEach(app -> before.put(app.app(), app));
        List<AppComparison> apps = new ArrayList<>();
        wouldBe.forEach(app -> apps.add(new AppComparison(app.app(), before.remove(app.app()), app)));
        before.values().forEach(app -> apps.add(new AppComparison(app.app(), app, null)));
        apps.sort(Comparator.comparingLong(AppComparison::millis).reversed().thenComparing(AppComparison::name));
        Reliability bound = simulation.isInForce()
                ? Reliability.EXACT
                : simulation.onlyAddsThrottling() ? Reliability.UPPER : Reliability.NONE;
        return new WhatIfResult(apps, bound, simulation.isKnown(), simulation.inForce());
    }

    /**
     * Summarizes the result of the threshold simulation in a few sentences.
     *
     * @param maxApps maximum number of apps to name
     */
    public String text(String store, int maxApps) {
        if (!isKnown) {
            return "Nothing is known of " + store + " in this time.";
        }
        if (apps.isEmpty()) {
            return "No app would have been held on " + store + ", and none was.";
        }
        Stream<String> named = apps.stream().limit(maxApps).map(app -> app.text() + ".");
        Stream<String> more = apps.size() > maxApps
                ? Stream.of(apps.size() - maxApps + " more were or would have been held.")
                : Stream.of();
        return String.join(
                " ",
                Stream.of(named, more, Stream.of(bound.text()))
                        .flatMap(text -> text)
                        .toList());
    }
}
