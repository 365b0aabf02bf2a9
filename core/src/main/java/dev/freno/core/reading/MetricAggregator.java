package dev.freno.core.reading;

import dev.freno.core.reading.MetricReading.Failure;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.HostIgnoreRules;
import dev.freno.core.store.InstanceKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Combines the readings of one metric on all hosts of a store into one value, normally the highest.
 *
 * <ol>
 *   <li>Skipped and ignored hosts are left out. So is a new host during its grace period, and for one freshness
 *       deadline while it has no reading.
 *   <li>A stale value counts as a failure, and so does a first reading that is overdue.
 *   <li>Up to {@link HostIgnoreRules#hosts()} failed hosts are tolerated, and connection failures are not counted if
 *       {@link HostIgnoreRules#connectFailures()} is set. With more failures, the aggregate is a failure.
 *   <li>The rest of that allowance drops the highest values above {@link HostIgnoreRules#threshold()}, but never the last
 *       value.
 *   <li>The highest remaining value is the result. Without any value, the result is "not collected" if a host is
 *       joining, and "no hosts" otherwise.
 * </ol>
 *
 * <p>The result does not depend on the order of the hosts. Lowering one host's value can raise the result, because a
 * value below the ignore threshold is no longer dropped, but only up to that threshold. The cost is O(hosts), or
 * O(hosts · log hosts) if hosts may be ignored. Most new readings need only {@link #updateIncrementally}, which is O(1).
 */
public final class MetricAggregator {
    /**
     * A safety margin for a metric's combined value that leaves out a newly added host. The combined value should be
     * recomputed when that host starts to count, but stays valid this much longer in case the freno process stalls.
     */
    private static final long OVERDUE_NANOS = 100_000_000;

    private static final Comparator<HostValue> WORST_FIRST = (one, other) -> one == other
            ? 0
            : isWorseValue(
                            one.value().value(),
                            one.reading().host(),
                            other.value().value(),
                            other.reading().host())
                    ? -1
                    : 1;

    private final HostIgnoreRules ignore;
    private final long freshnessNanos;
    private final long nowNanos;
    /**
     * The values of all hosts that count for the metric. Filled only if {@code IgnoreHostsCount} is above 0, because
     * only then must the values be sorted to drop the highest.
     */
    private final List<HostValue> values;

    private @Nullable Value worst;
    private @Nullable InstanceKey worstHost;
    private @Nullable LagTrend oldest;
    private @Nullable LagTrend rising;
    private boolean mayJump;
    private @Nullable InstanceKey lowerBoundHost;
    private @Nullable InstanceKey lowestFailed;
    private @Nullable Failure lowestFailure;
    /**
     * The hosts whose probe has failed. Each counts against {@code IgnoreHostsCount}, the number of bad hosts that the
     * store tolerates.
     */
    private final List<InstanceKey> failed = new ArrayList<>(0);

    private final List<InstanceKey> unreachable = new ArrayList<>(0);
    /**
     * The number of hosts with the highest values that {@code IgnoreHostsCount} excludes from the result. These hosts
     * come first in {@link #values}.
     */
    private int droppedCount;

    private boolean anyJoining;
    private long recomputeAtNanos = Long.MAX_VALUE;
    private long staleAfterNanos = Long.MAX_VALUE;

    private record HostValue(HostReading reading, Value value) {}

    private MetricAggregator(HostIgnoreRules ignore, long freshnessNanos, long nowNanos, int hosts) {
        this.ignore = ignore;
        this.freshnessNanos = freshnessNanos;
        this.nowNanos = nowNanos;
        this.values = new ArrayList<>(ignore.hosts() > 0 ? hosts : 0);
    }

    /**
     * Computes the aggregate of a metric from the readings of all hosts.
     *
     * @param hosts the latest reading of each host, in any order
     * @param ignore how many failed or lagging hosts are tolerated
     * @param freshnessNanos the age above which a value is stale
     * @param nowNanos the current time, in monotonic nanoseconds
     */
    public static AggregationResult aggregate(
            Collection<HostReading> hosts, HostIgnoreRules ignore, long freshnessNanos, long nowNanos) {
        MetricAggregator aggregator = new MetricAggregator(ignore, freshnessNanos, nowNanos, hosts.size());
        for (HostReading host : hosts) {
            aggregator.addHost(host);
        }
        return new AggregationResult(aggregator.buildAggregate(), aggregator.recomputeAtNanos);
    }

    /**
     * Returns the hosts that would refuse writes, by a failure or a high value, if the ignore rules did not exclude
     * them from the {@link #aggregate}.
     *
     * @param threshold the metric's threshold
     */
    public static Set<InstanceKey> findIgnoredHosts(
            Collection<HostReading> hosts,
            HostIgnoreRules ignore,
            double threshold,
            long freshnessNanos,
            long nowNanos) {
        if (ignore.equals(HostIgnoreRules.NONE)) {
            return Set.of();
        }
        MetricAggregator aggregator = new MetricAggregator(ignore, freshnessNanos, nowNanos, hosts.size());
        hosts.forEach(aggregator::addHost);
        Set<InstanceKey> ignored = new HashSet<>(aggregator.unreachable);
        if (!(aggregator.buildAggregate() instanceof MetricAggregate.Failed)) {
            ignored.addAll(aggregator.failed);
            aggregator.values.subList(0, aggregator.droppedCount).stream()
                    .filter(worst -> worst.value().value() > threshold)
                    .forEach(worst -> ignored.add(worst.reading().host()));
        }
        return ignored;
    }

    /**
     * Updates an aggregate after one host has a new reading, without reading the other hosts. That is possible if a
     * fresh value replaces a fresh value, and either becomes the new result or does not affect the result.
     *
     * <p>The updated aggregate keeps its expiry time, which may be earlier than {@link #aggregate} would compute, but
     * never later. A full recomputation is scheduled within an eighth of the freshness deadline, and at the latest a
     * quarter of that deadline before the expiry (or at {@code nextRecomputeNanos}, if that is later).
     *
     * <p>If the host with the worst lag trend improves, only a full recomputation can find the new worst host. Until
     * then the old, worse trend is kept, and the aggregation is not {@linkplain AggregationResult#exact exact}.
     *
     * @param previous the previous aggregation of the same hosts
     * @param before the host with its previous reading
     * @param after the host with its new reading
     * @param nextRecomputeNanos the earliest time for a full recomputation that is not urgent
     * @return null if a full recomputation is needed now
     */
    public static @Nullable AggregationResult updateIncrementally(
            AggregationResult previous,
            HostReading before,
            HostReading after,
            HostIgnoreRules ignore,
            long freshnessNanos,
            long nextRecomputeNanos,
            long nowNanos) {
        Value old = freshValueOfIncludedHost(before, freshnessNanos, nowNanos);
        Value latest = freshValueOfIncludedHost(after, freshnessNanos, nowNanos);
        if (!(previous.aggregate() instanceof MetricAggregate.HighestValue highest)
                || nowNanos >= previous.recomputeAtNanos()
                || old == null
                || latest == null
                || latest.atNanos() < old.atNanos()
                || latest.isLowerBound() != old.isLowerBound()
                || (before.trend() == null) != (after.trend() == null)) {
            return null;
        }
        InstanceKey host = after.host();
        long recomputeAtNanos = Math.min(
                previous.recomputeAtNanos(),
                Math.min(
                        nowNanos + freshnessNanos / 8,
                        Math.max(nextRecomputeNanos, highest.staleAfterNanos() - freshnessNanos / 4)));
        if (recomputeAtNanos <= nowNanos) {
            return null;
        }
        if (isWorseValue(highest.value(), highest.host(), old.value(), host)
                && isWorseValue(highest.value(), highest.host(), latest.value(), host)) {
            return after.trend() == null && recomputeAtNanos == previous.recomputeAtNanos()
                    ? previous
                    : withLagTrend(previous, recomputeAtNanos, highest, after.trend());
        }
        if (ignore.hosts() > 0 || isWorseValue(highest.value(), highest.host(), latest.value(), host)) {
            return null;
        }
        return withLagTrend(
                previous,
                recomputeAtNanos,
                new MetricAggregate.HighestValue(
                        latest.value(),
                        host,
                        latest.atNanos(),
                        highest.staleAfterNanos(),
                        highest.oldest(),
                        highest.rising(),
                        highest.mayJump(),
                        highest.lowerBoundHost()),
                after.trend());
    }

    /**
     * Updates a metric's combined value with one host's new lag trend. The combined value tracks two hosts: the one
     * that may lag most by now, and the one whose growing lag is most likely to exceed the threshold.
     */
    private static AggregationResult withLagTrend(
            AggregationResult previous,
            long recomputeAtNanos,
            MetricAggregate.HighestValue highest,
            @Nullable LagTrend latest) {
        LagTrend oldest = highest.oldest();
        LagTrend rising = highest.rising();
        if (latest == null || oldest == null) {
            return new AggregationResult(highest, recomputeAtNanos, previous.exact());
        }
        boolean isOldest = latest.mayLagMoreThan(oldest);
        boolean isSteepest = latest.isGrowing() && (rising == null || latest.hasHigherLoadThan(rising));
        boolean exact = previous.exact()
                && (isOldest || !oldest.host().equals(latest.host()))
                && (isSteepest || rising == null || !rising.host().equals(latest.host()));
        return isOldest || isSteepest
                ? new AggregationResult(
                        new MetricAggregate.HighestValue(
                                highest.value(),
                                highest.host(),
                                highest.atNanos(),
                                highest.staleAfterNanos(),
                                isOldest ? latest : oldest,
                                isSteepest ? latest : rising,
                                highest.mayJump(),
                                highest.lowerBoundHost()),
                        recomputeAtNanos,
                        exact)
                : new AggregationResult(highest, recomputeAtNanos, exact);
    }

    /** Returns the value that a host contributes to the aggregate, or null if the host is left out, failed or stale. */
    private static @Nullable Value freshValueOfIncludedHost(HostReading host, long freshnessNanos, long nowNanos) {
        return host.status() == HostStatus.COUNTED
                        && nowNanos > host.newHostExcludedUntilNanos(freshnessNanos)
                        && host.reading() instanceof Value value
                        && nowNanos <= value.atNanos() + freshnessNanos
                ? value
                : null;
    }

    /** Returns whether the first value is worse than the second: it is higher, or equal and its host sorts first. */
    private static boolean isWorseValue(double value, InstanceKey host, double other, InstanceKey otherHost) {
        return value != other ? value > other : host.compareTo(otherHost) < 0;
    }

    private void addHost(HostReading host) {
        switch (host.status()) {
            case COUNTED -> addHostUnlessInGracePeriod(host);
            case JOINING -> anyJoining = true;
            case SKIPPED, IGNORED, HTTP_CHECK_404, PRIMARY, ABANDONED -> {}
        }
    }

    private void addHostUnlessInGracePeriod(HostReading host) {
        long leftOutUntil = host.newHostExcludedUntilNanos(freshnessNanos);
        if (nowNanos <= leftOutUntil) {
            anyJoining = true;
            recomputeAtNanos = Math.min(recomputeAtNanos, leftOutUntil + 1);
            staleAfterNanos = Math.min(staleAfterNanos, leftOutUntil + OVERDUE_NANOS);
        } else {
            addReading(host);
        }
    }

    private void addReading(HostReading host) {
        switch (host.reading()) {
            case Value value -> addValue(host, value);
            case Failure failure -> addFailure(host.host(), failure);
            case null ->
                addFailure(host.host(), new Failure(ProbeFailureKind.TIMEOUT, "no first reading", host.sinceNanos()));
        }
    }

    private void addValue(HostReading host, Value value) {
        long lastGood = value.atNanos() + freshnessNanos;
        if (nowNanos > lastGood) {
            addFailure(host.host(), new Failure(ProbeFailureKind.STALE, "last value is too old", value.atNanos()));
            return;
        }
        if (ignore.hosts() > 0) {
            values.add(new HostValue(host, value));
        } else {
            includeInMaximum(host, value);
        }
        staleAfterNanos = Math.min(staleAfterNanos, lastGood);
        recomputeAtNanos = Math.min(recomputeAtNanos, lastGood + 1);
    }

    /** Updates the highest value and the worst lag trends found so far with the value of one more host. */
    private void includeInMaximum(HostReading reading, Value value) {
        InstanceKey host = reading.host();
        if (worst == null || worstHost == null || isWorseValue(value.value(), host, worst.value(), worstHost)) {
            worst = value;
            worstHost = host;
        }
        if (value.isLowerBound() && (lowerBoundHost == null || host.compareTo(lowerBoundHost) < 0)) {
            lowerBoundHost = host;
        }
        LagTrend trend = reading.trend();
        mayJump |= trend == null;
        if (trend != null && (oldest == null || trend.mayLagMoreThan(oldest))) {
            oldest = trend;
        }
        if (trend != null && trend.isGrowing() && (rising == null || trend.hasHigherLoadThan(rising))) {
            rising = trend;
        }
    }

    private void addFailure(InstanceKey host, Failure failure) {
        if (ignore.connectFailures() && failure.kind() == ProbeFailureKind.CONNECT) {
            unreachable.add(host);
            return;
        }
        failed.add(host);
        if (lowestFailed == null || host.compareTo(lowestFailed) < 0) {
            lowestFailed = host;
            lowestFailure = failure;
        }
    }

    private MetricAggregate buildAggregate() {
        if (failed.size() > ignore.hosts() && lowestFailed != null && lowestFailure != null) {
            return new MetricAggregate.Failed(lowestFailed, lowestFailure);
        }
        dropWorstHostsAndIncludeRest(ignore.hosts() - failed.size());
        return worst == null || worstHost == null
                ? anyJoining ? MetricAggregate.NOT_COLLECTED : MetricAggregate.NO_HOSTS
                : new MetricAggregate.HighestValue(
                        worst.value(),
                        worstHost,
                        worst.atNanos(),
                        staleAfterNanos,
                        oldest,
                        rising,
                        mayJump,
                        lowerBoundHost);
    }

    private void dropWorstHostsAndIncludeRest(int allowance) {
        if (allowance > 0) {
            values.sort(WORST_FIRST);
            while (droppedCount < allowance
                    && droppedCount < values.size() - 1
                    && mayIgnoreValue(values.get(droppedCount))) {
                droppedCount++;
            }
        }
        values.subList(droppedCount, values.size())
                .forEach(counted -> includeInMaximum(counted.reading(), counted.value()));
    }

    private boolean mayIgnoreValue(HostValue candidate) {
        return ignore.threshold() <= 0 || candidate.value().value() > ignore.threshold();
    }
}
