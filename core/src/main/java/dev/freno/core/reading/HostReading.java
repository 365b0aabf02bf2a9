package dev.freno.core.reading;

import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import org.jspecify.annotations.Nullable;

/**
 * The state of one metric on one host: its latest reading, and whether the host is counted.
 *
 * @param status the host's status for all of its metrics. The host may still be joining for this metric; see
 *     {@link #status(long, long)}
 * @param sinceNanos when the host joined the store, in monotonic nanoseconds
 * @param reading the latest reading; null if there is none yet
 * @param graceUntilNanos the end of the grace period, in which a new host is not counted for this metric;
 *     {@link #NO_GRACE} if the host was given none, or has already been within the threshold
 * @param trend how the host's lag is developing; null if the metric is not an age, or if there is no current value
 */
public record HostReading(
        InstanceKey host,
        HostStatus status,
        long sinceNanos,
        @Nullable MetricReading reading,
        long graceUntilNanos,
        @Nullable LagTrend trend) {
    /** The value of {@code graceUntilNanos} for a host that has no grace period. It is earlier than any real time. */
    public static final long NO_GRACE = Long.MIN_VALUE;

    /** Creates the state of a host that has no grace period. */
    public HostReading(InstanceKey host, HostStatus status, long sinceNanos, @Nullable MetricReading reading) {
        this(host, status, sinceNanos, reading, NO_GRACE, null);
    }

    /**
     * Returns a copy of this host's state with a new probe result. A newly added host starts to count for checks as
     * soon as one value is within the threshold. A failed probe discards the host's lag trend.
     */
    public HostReading withReading(MetricReading latest, MetricSpec metric) {
        Value value = latest instanceof Value read ? read : null;
        boolean within = value != null && value.value() <= metric.threshold();
        return new HostReading(
                host,
                status,
                sinceNanos,
                latest,
                within ? NO_GRACE : graceUntilNanos,
                value != null && metric.isTimeLagMetric() && !value.mayJump()
                        ? LagTrend.startOrUpdate(trend, host, value, metric.threshold())
                        : null);
    }

    public HostReading withStatus(HostStatus other) {
        return other == status ? this : new HostReading(host, other, sinceNanos, reading, graceUntilNanos, trend);
    }

    public HostReading withGracePeriodEnd(long lastNanos) {
        return new HostReading(host, status, sinceNanos, reading, lastNanos, trend);
    }

    /**
     * Returns the host's status for this metric at the given time. Only a host that is {@link HostStatus#COUNTED} is
     * included in the aggregate.
     *
     * @param freshnessNanos the metric's freshness deadline
     */
    public HostStatus status(long freshnessNanos, long nowNanos) {
        return newHostExclusionReason(freshnessNanos, nowNanos) == null ? status : HostStatus.JOINING;
    }

    /** Returns why a new host is not yet counted for this metric, or null if the host is not joining. */
    public @Nullable NewHostExclusionReason newHostExclusionReason(MetricSpec metric, long nowNanos) {
        return status == HostStatus.JOINING && metric.probeTarget().isReadFromPrimary()
                ? NewHostExclusionReason.PRIMARY
                : newHostExclusionReason(metric.freshnessNanos(), nowNanos);
    }

    /**
     * Returns why a new host is not yet counted, or null if the host is not joining.
     *
     * @param freshnessNanos the metric's freshness deadline
     */
    public @Nullable NewHostExclusionReason newHostExclusionReason(long freshnessNanos, long nowNanos) {
        return switch (status) {
            case JOINING -> NewHostExclusionReason.FIRST_HTTP_CHECK;
            case COUNTED -> {
                boolean isExcluded = nowNanos <= newHostExcludedUntilNanos(freshnessNanos);
                yield !isExcluded
                        ? null
                        : reading == null ? NewHostExclusionReason.FIRST_READING : NewHostExclusionReason.GRACE;
            }
            case SKIPPED, IGNORED, HTTP_CHECK_404, PRIMARY, ABANDONED -> null;
        };
    }

    /**
     * Returns the time until which a newly added host does not affect checks. That is the end of the host's grace
     * period, extended to the deadline for its first probe result if there is no result yet.
     */
    long newHostExcludedUntilNanos(long freshnessNanos) {
        return reading == null ? Math.max(graceUntilNanos, sinceNanos + freshnessNanos) : graceUntilNanos;
    }
}
