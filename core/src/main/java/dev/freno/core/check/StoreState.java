package dev.freno.core.check;

import dev.freno.core.backlog.Backlog;
import dev.freno.core.reading.MetricAggregate;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreSpec;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An immutable snapshot of a store's aggregated metrics, as of the latest change of any reading.
 *
 * @param aggregates one aggregate for each of the store's metrics, in the configured order
 * @param readOnlyPrimary the primary if it is read-only; null if it is writable or is not monitored
 * @param recovering whether the store has refused writes, and has not yet been healthy for its recovery period
 * @param backlogs for the name of each lag metric, the fullest backlog of its replicas; empty while none is measured
 */
public record StoreState(
        StoreSpec spec,
        List<MetricAggregate> aggregates,
        @Nullable InstanceKey readOnlyPrimary,
        boolean recovering,
        Map<String, Backlog> backlogs,
        SessionCount sessions) {
    /** Creates the state of a store whose primary's sessions have not been counted. */
    public StoreState(
            StoreSpec spec,
            List<MetricAggregate> aggregates,
            @Nullable InstanceKey readOnlyPrimary,
            boolean recovering,
            Map<String, Backlog> backlogs) {
        this(spec, aggregates, readOnlyPrimary, recovering, backlogs, SessionCount.PENDING);
    }

    public StoreState(StoreSpec spec, List<MetricAggregate> aggregates, @Nullable InstanceKey readOnlyPrimary) {
        this(spec, aggregates, readOnlyPrimary, false, Map.of());
    }

    /** Creates the state of a store whose primary is not known to be read-only. */
    public StoreState(StoreSpec spec, List<MetricAggregate> aggregates) {
        this(spec, aggregates, null);
    }

    public StoreState {
        aggregates = List.copyOf(aggregates);
        backlogs = Map.copyOf(backlogs);
        if (aggregates.size() != spec.metrics().size()) {
            throw new IllegalArgumentException(spec.key() + " has "
                    + spec.metrics().size() + " metrics, not " + aggregates.size() + " aggregates");
        }
    }

    /**
     * Returns the earliest time at which a lag that is now within its threshold could have exceeded it, assuming that
     * the replica has applied nothing since its probe. Returns {@link Long#MAX_VALUE} if there is no such lag.
     */
    public long mayExceedThresholdAtNanos() {
        long first = Long.MAX_VALUE;
        for (int i = 0; i < aggregates.size(); i++) {
            double threshold = spec.metrics().get(i).threshold();
            if (!spec.metrics().get(i).watchOnly()
                    && aggregates.get(i) instanceof MetricAggregate.HighestValue collected
                    && collected.oldest() != null
                    && collected.value() <= threshold) {
                first = Math.min(first, collected.oldest().withinThresholdUntilNanos(threshold) + 1);
            }
        }
        return first;
    }

    /**
     * Returns whether the last readings prove, without a new probe, that every metric that can refuse a check is still
     * within its threshold. For example, a lag of 0.2 s measured 0.5 s ago is at most 0.7 s now. The result is false if
     * any counted value can grow faster than the clock, as {@code Seconds_Behind_Source} can.
     *
     * @param threshold replaces the threshold of the first metric; null for a write check
     */
    public boolean isProvenWithinThresholds(@Nullable Double threshold, long nowNanos) {
        for (int i = 0; i < aggregates.size(); i++) {
            MetricSpec metric = spec.metrics().get(i);
            Double requestedThreshold = i == 0 ? threshold : null;
            boolean canRefuse = requestedThreshold != null || !metric.watchOnly();
            if (canRefuse
                    && !isWithinThreshold(
                            requestedThreshold == null ? metric.threshold() : requestedThreshold,
                            aggregates.get(i),
                            nowNanos)) {
                return false;
            }
        }
        return true;
    }

    private static boolean isWithinThreshold(double threshold, MetricAggregate aggregate, long nowNanos) {
        return aggregate instanceof MetricAggregate.HighestValue collected
                && nowNanos <= collected.staleAfterNanos()
                && !collected.mayJump()
                && collected.lowerBoundHost() == null
                && collected.oldest() != null
                && collected.oldest().maxPossibleLag(nowNanos) <= threshold;
    }

    public StoreState withRecoveringFromOverload(boolean latest) {
        return latest == recovering
                ? this
                : new StoreState(spec, aggregates, readOnlyPrimary, latest, backlogs, sessions);
    }

    public StoreState withBacklogs(Map<String, Backlog> latest) {
        return new StoreState(spec, aggregates, readOnlyPrimary, recovering, latest, sessions);
    }

    public StoreState withSessions(SessionCount latest) {
        return new StoreState(spec, aggregates, readOnlyPrimary, recovering, backlogs, latest);
    }

    /** Returns why the store's capacity holds a write; null if the primary has room, or the store has no capacity. */
    public @Nullable MetricCheckResult findCapacityRefusal(boolean isLowPriority, long nowNanos) {
        int capacity = spec.policy().turns().capacity();
        return capacity == 0 ? null : sessions.findRefusal(capacity, isLowPriority, nowNanos);
    }

    /** Returns the state of a store that has no readings yet. */
    public static StoreState withoutReadings(StoreSpec spec) {
        return new StoreState(
                spec,
                spec.metrics().stream()
                        .map(metric -> MetricAggregate.NOT_COLLECTED)
                        .toList());
    }
}
