package dev.freno.server.features.history;

import dev.freno.core.check.Finding;
import dev.freno.core.check.Reason;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreSpec;
import org.jspecify.annotations.Nullable;

/**
 * Replays a store's history with a different threshold for one metric. Other metrics, probe failures and rules stay as
 * recorded. In steps where both thresholds give the same decision, the recorded checks keep their outcome. Used by one
 * thread, which passes the time steps in order.
 */
public final class ThresholdSimulation {
    /**
     * When the simulation estimates how fast the lag was growing, growth below this value is ignored as a rounding
     * error of the stored history.
     */
    private static final double LEAST_GROWTH = 0.01;

    private final MetricSpec metric;
    private final double threshold;
    private final StoreSpec.@Nullable Recovery recovery;
    private boolean isRecovering;
    private long goodMillis;
    private double lowest = Double.POSITIVE_INFINITY;
    private final String firstMetric;
    private double highest = Double.NEGATIVE_INFINITY;
    private double latest = Double.NaN;

    /** How the simulated threshold would have changed the checks of one time step. */
    enum CheckEffect {
        AS_IT_WAS,
        /** With the simulated threshold, all checks would have been refused, except those of exempt apps. */
        REFUSED,
        /** With the simulated threshold, no check would have been refused because a metric was too high. */
        ALLOWED
    }

    /**
     * How the simulated threshold would have changed the checks of one time step, and which host would have exceeded
     * that threshold.
     */
    record StepOutcome(CheckEffect effect, @Nullable InstanceKey host) {
        static final StepOutcome AS_IT_WAS = new StepOutcome(CheckEffect.AS_IT_WAS, null);
    }

    /**
     * Prepares to replay one metric of a store against a different threshold, using the store's current configuration.
     */
    public ThresholdSimulation(MetricSpec metric, double threshold, StoreSpec store) {
        this.metric = metric;
        this.threshold = threshold;
        this.recovery = store.policy().recovery();
        this.firstMetric = store.metrics().getFirst().name();
    }

    /** Returns the hypothetical threshold against which the history is replayed. */
    public double threshold() {
        return threshold;
    }

    /** Returns whether the replayed history had any data for the metric. */
    boolean isKnown() {
        return !Double.isNaN(latest);
    }

    /**
     * Returns the threshold that was really configured at the end of the replayed history, or null if the metric has no
     * history or is only monitored.
     */
    @Nullable Double inForce() {
        return metric.watch() || !isKnown() ? null : latest;
    }

    /**
     * Returns whether the simulated threshold is at least as strict as every threshold in the replayed history, so that
     * it can only cause more throttling. Always true for a metric that is only monitored, and so never throttled
     * anything.
     */
    public boolean onlyAddsThrottling() {
        return metric.watch() || threshold <= lowest;
    }

    /** Returns whether the simulated threshold equals the recorded threshold throughout the replayed range. */
    public boolean isInForce() {
        return !metric.watch() && equalsSimulatedThreshold(lowest) && equalsSimulatedThreshold(highest);
    }

    /**
     * Compares a recorded threshold with the simulated one at {@code float} precision, as the history stores floats.
     */
    private boolean equalsSimulatedThreshold(double recorded) {
        return (float) recorded == (float) threshold;
    }

    /** Applies the simulated threshold to the next time step. */
    StepOutcome simulateStep(StoreSeries store, int step, long stepMillis) {
        @Nullable Finding[] findings = store.metrics().get(metric.name());
        Finding found = findings == null ? null : findings[step];
        if (found == null) {
            return StepOutcome.AS_IT_WAS;
        }
        latest = found.threshold();
        lowest = Math.min(lowest, latest);
        highest = Math.max(highest, latest);
        if (!found.reason().hasValue()) {
            return StepOutcome.AS_IT_WAS;
        }
        boolean isHigh = equalsSimulatedThreshold(latest) ? isHigh(found.reason()) : exceedsSimulatedThreshold(found);
        Finding other = store.worstFinding(step, metric.name());
        boolean isHighElsewhere = other != null && isHigh(other.reason());
        boolean refused = !metric.watch() && (isHigh(found.reason()) || found.reason() == Reason.RECOVERING);
        boolean recovers = advanceRecovery(firstMetricValue(store, step), isHigh || isHighElsewhere, stepMillis);
        boolean refuses = isHigh || recovers;
        // The simulated threshold changes nothing if it leads to the recorded decision. The exception is a lower
        // threshold in a time step that already had refusals: it would have refused more of that step's checks.
        boolean isNothingNew = metric.watch() ? !refuses : refuses == refused && (!refuses || threshold >= latest);
        if (isNothingNew || (equalsSimulatedThreshold(latest) && !metric.watch())) {
            return StepOutcome.AS_IT_WAS;
        }
        return refuses
                ? new StepOutcome(CheckEffect.REFUSED, found.host())
                : isHighElsewhere ? StepOutcome.AS_IT_WAS : new StepOutcome(CheckEffect.ALLOWED, null);
    }

    /**
     * Returns the recorded value of the store's first metric in a time step, or NaN if there is none. After an
     * overload, this metric decides when the store allows writes again.
     */
    private double firstMetricValue(StoreSeries store, int step) {
        @Nullable Finding[] findings = store.metrics().get(firstMetric);
        Finding found = findings == null ? null : findings[step];
        return found == null || !found.reason().hasValue() ? Double.NaN : found.value();
    }

    private static boolean isHigh(Reason reason) {
        return reason == Reason.THRESHOLD_EXCEEDED || reason == Reason.THRESHOLD_AHEAD;
    }

    private boolean exceedsSimulatedThreshold(Finding found) {
        if (found.value() > threshold) {
            return true;
        }
        double growth = found.load() - (found.value() == 0 ? 0 : found.value() / found.threshold());
        return (metric.foresight() || found.reason() == Reason.THRESHOLD_AHEAD)
                && growth > LEAST_GROWTH
                && found.value() / threshold + growth > 1;
    }

    /**
     * Simulates the store's recovery period: after an excessive value, writes stay refused until the value has been low
     * for the configured time.
     */
    private boolean advanceRecovery(double value, boolean isHigh, long stepMillis) {
        if (recovery == null) {
            return false;
        }
        if (isHigh) {
            isRecovering = true;
        }
        goodMillis = isHigh || value > recovery.threshold() ? 0 : goodMillis + stepMillis;
        isRecovering &= goodMillis * 1_000_000 < recovery.nanos();
        return isRecovering;
    }
}
