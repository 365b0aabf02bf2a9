package dev.freno.core.reading;

import dev.freno.core.store.InstanceKey;
import org.jspecify.annotations.Nullable;

/** The combined result of one metric over all hosts of a store: the worst value, or the reason why there is none. */
public sealed interface MetricAggregate {
    MetricAggregate NOT_COLLECTED = new NotCollected();

    MetricAggregate NO_HOSTS = new NoHosts();

    /**
     * The highest value of a metric among the hosts that are not ignored.
     *
     * @param value finite, 0 or more
     * @param atNanos when the query for this value was sent
     * @param staleAfterNanos the last time at which this aggregate is valid. Afterwards one of its readings is stale,
     *     or a joining host that was left out should be counted
     * @param oldest the trend of the host that may lag most by now; null if the metric is not an age
     * @param rising the trend with the highest load among the hosts whose lag is growing; null if no lag is growing
     * @param mayJump whether a counted value can grow faster than the clock, because it is not an age or the server
     *     computes it itself
     * @param lowerBoundHost the first counted host, in the order of names, whose value is only a lower bound; null if
     *     there is none
     */
    record HighestValue(
            double value,
            InstanceKey host,
            long atNanos,
            long staleAfterNanos,
            @Nullable LagTrend oldest,
            @Nullable LagTrend rising,
            boolean mayJump,
            @Nullable InstanceKey lowerBoundHost)
            implements MetricAggregate {
        /**
         * Creates the combined value of a metric that is not a time-based lag, such as {@code Threads_running}, so that
         * no growth is tracked.
         */
        public HighestValue(double value, InstanceKey host, long atNanos, long staleAfterNanos) {
            this(value, host, atNanos, staleAfterNanos, null, null, true, null);
        }
    }

    /**
     * The result for a metric if the probes of more hosts have failed than the store's ignore rules tolerate.
     *
     * @param host the first failed host, in the order of names
     * @param failure the host's failure; for {@link ProbeFailureKind#STALE}, its time is that of the outdated value
     */
    record Failed(InstanceKey host, MetricReading.Failure failure) implements MetricAggregate {}

    /** The metric has no value yet, because the only hosts that could supply one were just added to the store. */
    record NotCollected() implements MetricAggregate {}

    /** The aggregate of a metric if the store has no hosts, or all of its hosts are left out. */
    record NoHosts() implements MetricAggregate {}
}
