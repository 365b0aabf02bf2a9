package dev.freno.server.stores.schedule;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.events.DurationText;
import java.time.Duration;

/**
 * By how much a node's probe threads wake up late. A thread waits for nothing but a CPU then, so a slow or distant
 * database server never adds to this delay.
 *
 * @param peakNanos the highest delay of the last few seconds, which can have made a healthy store refuse writes
 * @param typicalNanos the median delay of the last few seconds, which a single pause of the process does not raise
 * @param recurringForNanos for how long the probes have been late at least every few seconds; 0 if they are not late
 */
public record ProbeDelay(long peakNanos, long typicalNanos, long recurringForNanos) {
    public static final ProbeDelay NONE = new ProbeDelay(0, 0, 0);

    /** From this delay on, reports say that the node lacks CPU. */
    static final long LATE_NANOS = Duration.ofMillis(100).toNanos();

    /** The proof of a low lag needs a probe of the primary and one of the replica, and each waits for a CPU repeatedly. */
    private static final int DELAYS_PER_PROOF = 6;

    private static final double NANOS_PER_SECOND = 1e9;

    /** Returns whether the probes have been late for most of the last few seconds. */
    public boolean isLasting() {
        return typicalNanos >= LATE_NANOS;
    }

    /** Returns whether a refusal of this duration can be the node's: delays cannot explain one that began before them. */
    public boolean mayHaveCausedRefusalOf(long durationNanos) {
        return isLasting()
                || durationNanos < recurringForNanos + ProbeDelayMeter.PERIODS * ProbeBudget.UPDATE_INTERVAL.toNanos();
    }

    /** Returns whether probes have just been so late that a healthy server can seem not to answer. */
    public boolean explainsTimeouts() {
        return peakNanos >= LATE_NANOS;
    }

    /** Returns whether a lag above its threshold may consist of nothing but this delay. */
    public boolean explainsLag(MetricSpec metric, double seconds) {
        return explainsTimeouts()
                && metric.isTimeLagMetric()
                && seconds <= metric.threshold() + DELAYS_PER_PROOF * peakNanos / NANOS_PER_SECOND;
    }

    /** Returns whether this delay is enough to explain why a metric of a store refuses writes. */
    public boolean explainsRefusal(StoreSpec store, MetricCheckResult finding) {
        if (finding.reason() == CheckReason.THRESHOLD_EXCEEDED) {
            return store.metrics().stream()
                    .anyMatch(metric -> metric.name().equals(finding.metric()) && explainsLag(metric, finding.value()));
        }
        return explainsTimeouts()
                && (finding.failure() == ProbeFailureKind.STALE || finding.failure() == ProbeFailureKind.TIMEOUT);
    }

    public ReadingExplanation toExplanation() {
        return new ReadingExplanation(
                "the freno node lacks CPU, and its probes are up to "
                        + DurationText.formatInOneUnit(Duration.ofNanos(peakNanos)) + " late",
                KnownProblem.NODE_LACKS_CPU);
    }
}
