package dev.freno.server.features.history;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.MetricCheckResult;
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

    private final MetricSpec metric;
    private final double threshold;
    private final StoreSpec.@Nullable RecoveryPeriod recovery;
    private boolean isRecovering;
    private long healthyMillis;
    private long pacedMillis;
    private double lowestThreshold = Double.POSITIVE_INFINITY;
    private final String firstMetric;
    private double highestThreshold = Double.NEGATIVE_INFINITY;
    private double latestThreshold = Double.NaN;

    /** How the simulated threshold would have changed the checks of one time step. */
    enum SimulatedCheckOutcome {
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
    record SimulatedStep(
            SimulatedCheckOutcome effect, @Nullable InstanceKey host) {
        static final SimulatedStep AS_IT_WAS = new SimulatedStep(SimulatedCheckOutcome.AS_IT_WAS, null);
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
    boolean hasMetricHistory() {
        return !Double.isNaN(latestThreshold);
    }

    /**
     * Returns the threshold that was really configured at the end of the replayed history, or null if the metric has no
     * history or is only monitored.
     */
    @Nullable Double lastRecordedThreshold() {
        return metric.watchOnly() || !hasMetricHistory() ? null : latestThreshold;
    }

    /**
     * Returns whether the simulated threshold is at least as strict as every threshold in the replayed history, so that
     * it can only cause more throttling. Always true for a metric that is only monitored, and so never throttled
     * anything.
     */
    public boolean isAtLeastAsStrictAsRecorded() {
        return metric.watchOnly() || threshold <= lowestThreshold;
    }

    /** Returns whether the simulated threshold equals the recorded threshold throughout the replayed range. */
    public boolean isThresholdUnchanged() {
        return !metric.watchOnly()
                && equalsSimulatedThreshold(lowestThreshold)
                && equalsSimulatedThreshold(highestThreshold);
    }

    /**
     * Compares a recorded threshold with the simulated one at {@code float} precision, as the history stores floats.
     */
    private boolean equalsSimulatedThreshold(double recorded) {
        return (float) recorded == (float) threshold;
    }

    /** Returns the time that was left as recorded, because freno itself set the lag by pacing a job. */
    long pacedMillis() {
        return pacedMillis;
    }

    /** Applies the simulated threshold to the next time step. */
    SimulatedStep simulateTimeStep(StoreTimeSeries store, int step, long stepMillis) {
        @Nullable MetricCheckResult[] findings = store.seriesByMetric().get(metric.name());
        MetricCheckResult finding = findings == null ? null : findings[step];
        if (finding == null) {
            return SimulatedStep.AS_IT_WAS;
        }
        latestThreshold = finding.threshold();
        lowestThreshold = Math.min(lowestThreshold, latestThreshold);
        highestThreshold = Math.max(highestThreshold, latestThreshold);
        if (!finding.reason().hasMeasuredValue()) {
            return SimulatedStep.AS_IT_WAS;
        }
        // With half the threshold, freno would have kept half the lag, so the recorded lag predicts no refusal.
        if ("s".equals(metric.unit()) && !metric.watchOnly() && store.waits().isPacedByReplica(step)) {
            pacedMillis += stepMillis;
            return SimulatedStep.AS_IT_WAS;
        }
        boolean isHigh = equalsSimulatedThreshold(latestThreshold)
                ? isThresholdExceeded(finding.reason())
                : finding.value() > threshold;
        MetricCheckResult other = store.worstMetricState(step, metric.name());
        boolean isHighElsewhere = other != null && isThresholdExceeded(other.reason());
        boolean refused = !metric.watchOnly()
                && (isThresholdExceeded(finding.reason()) || finding.reason() == CheckReason.RECOVERING);
        boolean recovers =
                simulateRecoveryPeriod(mainMetricValueAt(store, step), isHigh || isHighElsewhere, stepMillis);
        boolean refuses = isHigh || recovers;
        // Keep the recorded check results of this time step if the simulated and the real threshold both allow writes,
        // or both refuse them. If both refuse but the simulated threshold is lower, count all of the step's checks as
        // refused.
        boolean isNothingNew =
                metric.watchOnly() ? !refuses : refuses == refused && (!refuses || threshold >= latestThreshold);
        if (isNothingNew || (equalsSimulatedThreshold(latestThreshold) && !metric.watchOnly())) {
            return SimulatedStep.AS_IT_WAS;
        }
        return refuses
                ? new SimulatedStep(SimulatedCheckOutcome.REFUSED, finding.host())
                : isHighElsewhere ? SimulatedStep.AS_IT_WAS : new SimulatedStep(SimulatedCheckOutcome.ALLOWED, null);
    }

    /**
     * Returns the recorded value of the store's first metric in a time step, or NaN if there is none. After an
     * overload, this metric decides when the store allows writes again.
     */
    private double mainMetricValueAt(StoreTimeSeries store, int step) {
        @Nullable MetricCheckResult[] findings = store.seriesByMetric().get(firstMetric);
        MetricCheckResult finding = findings == null ? null : findings[step];
        return finding == null || !finding.reason().hasMeasuredValue() ? Double.NaN : finding.value();
    }

    private static boolean isThresholdExceeded(CheckReason reason) {
        return reason == CheckReason.THRESHOLD_EXCEEDED || reason == CheckReason.THRESHOLD_AHEAD;
    }

    /**
     * Simulates the store's recovery period: after an excessive value, writes stay refused until the value has been low
     * for the configured time.
     */
    private boolean simulateRecoveryPeriod(double value, boolean isHigh, long stepMillis) {
        if (recovery == null) {
            return false;
        }
        if (isHigh) {
            isRecovering = true;
        }
        healthyMillis = isHigh || value > recovery.threshold() ? 0 : healthyMillis + stepMillis;
        isRecovering &= healthyMillis * 1_000_000 < recovery.nanos();
        return isRecovering;
    }
}
