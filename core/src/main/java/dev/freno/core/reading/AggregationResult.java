package dev.freno.core.reading;

/**
 * The aggregate of a metric, with the time at which it must be recomputed. Immutable.
 *
 * @param aggregate the metric over all hosts
 * @param recomputeAtNanos the first time at which a reading turns stale, or a joining host must be counted. Until then the
 *     same readings give the same aggregate. {@link Long#MAX_VALUE} if that never happens
 * @param exact whether a full recomputation would give the same aggregate. If not, the lag trends here may be too
 *     pessimistic, but never too optimistic
 */
public record AggregationResult(MetricAggregate aggregate, long recomputeAtNanos, boolean exact) {
    /** Creates an exact result: the metric was recomputed from the readings of all hosts. */
    public AggregationResult(MetricAggregate aggregate, long recomputeAtNanos) {
        this(aggregate, recomputeAtNanos, true);
    }
}
