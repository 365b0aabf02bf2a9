package dev.freno.server.stores.check;

import dev.freno.core.reading.Aggregate;
import dev.freno.core.reading.Aggregation;
import dev.freno.core.reading.Aggregator;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.IgnoreRules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.core.store.StoreSpec;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The readings of one metric on the hosts of one store, and their aggregate. Guarded by the store's lock.
 *
 * <p>Until the inventory is known for the first time the aggregate is "not collected yet", since no host proves
 * nothing before somebody has said which hosts there are. The same until each of these first hosts has a reading, or had the time for
 * one: the one that is behind may be the last to answer. Hosts that join later are left out until then.
 */
final class MetricState {
    /** To be exact for its own sake may take some hundredths of the time: a look at one of thousands of hosts takes up to 100 ns. */
    private static final long LOOK_NANOS_PER_HOST = 4_000;

    /** Of more hosts, one that fails must not make each reading of the others dearer. */
    private static final int FEW = 100;

    private final MetricSpec metric;
    private final IgnoreRules ignore;
    private final JoinGrace grace;
    private final Map<InstanceKey, HostReading> hosts = new HashMap<>();
    /** When all hosts were last looked at. */
    private long lookedNanos;

    private boolean inventoryKnown;
    private boolean hasBegun;
    /** Whether hosts count that {@linkplain #mayStandIn stand in} for others. */
    private boolean isStoodIn;

    private Aggregation aggregation = new Aggregation(Aggregate.NOT_COLLECTED, Long.MAX_VALUE);
    /** When all hosts may be looked at again only to be exact. */
    private long nextLookNanos = Long.MIN_VALUE;

    MetricState(MetricSpec metric, StoreSpec store) {
        this.metric = metric;
        this.ignore = store.ignore(metric);
        this.grace = new JoinGrace(metric.ask().isOfHosts() ? store.joinGraceNanos() : 0, metric.threshold());
    }

    MetricSpec spec() {
        return metric;
    }

    Aggregate aggregate() {
        return aggregation.aggregate();
    }

    List<HostReading> hosts() {
        return (isStoodIn ? withStandIns() : hosts.values())
                .stream().sorted(Comparator.comparing(HostReading::host)).toList();
    }

    /**
     * Whether a host that is left out counts after all while no other one has a value. A primary is behind nobody, which says something
     * only if nobody else can be behind. And a host that is skipped or ignored because of its lag may be the only one of which another
     * program knows a metric.
     */
    private boolean mayStandIn(HostReading host) {
        return switch (host.status()) {
            case PRIMARY -> metric.ask() == Ask.ALL;
            case IGNORED, SKIPPED -> metric.ask() == Ask.ELSEWHERE;
            case HTTP_CHECK_404, ABANDONED, JOINING, COUNTED -> false;
        };
    }

    private List<HostReading> withStandIns() {
        return hosts.values().stream()
                .map(host -> mayStandIn(host) ? host.withStatus(HostStatus.COUNTED) : host)
                .toList();
    }

    void hostsChanged(
            Collection<InstanceKey> latest, BiFunction<MetricSpec, InstanceKey, HostStatus> statuses, long nowNanos) {
        inventoryKnown = true;
        boolean areFirst = hosts.isEmpty();
        Set<InstanceKey> kept = Set.copyOf(latest);
        hosts.values().removeIf(known -> leaves(known, kept, nowNanos));
        hasBegun &= !hosts.isEmpty();
        for (InstanceKey host : latest) {
            hosts.computeIfAbsent(
                    host,
                    added -> grace.join(
                            new HostReading(added, statuses.apply(metric, added), nowNanos, null), !areFirst));
        }
        aggregate(nowNanos);
    }

    private boolean leaves(HostReading known, Set<InstanceKey> kept, long nowNanos) {
        boolean leaves = !kept.contains(known.host());
        if (leaves) {
            grace.leave(known, nowNanos);
        }
        return leaves;
    }

    void statusesChanged(BiFunction<MetricSpec, InstanceKey, HostStatus> statuses, long nowNanos) {
        hosts.replaceAll((host, reading) -> withStatus(reading, statuses.apply(metric, host), nowNanos));
        aggregate(nowNanos);
    }

    /** A host that was left out, and is not new, must not count as well only because nothing is known of it yet. */
    private HostReading withStatus(HostReading host, HostStatus latest, long nowNanos) {
        boolean isBack = hasBegun
                && host.reading() == null
                && latest == HostStatus.COUNTED
                && host.status() != HostStatus.COUNTED
                && host.status() != HostStatus.JOINING;
        HostReading after = host.withStatus(latest);
        return isBack
                ? after.withReading(new Reading.Failure(FailureKind.TIMEOUT, "no first reading", nowNanos), metric)
                : after;
    }

    /** A new reading; whether the aggregate may be another one than before. */
    boolean accept(InstanceKey host, Reading reading, long nowNanos) {
        HostReading before = hosts.get(host);
        if (before == null) {
            return review(nowNanos);
        }
        HostReading after = before.withReading(reading, metric);
        hosts.put(host, after);
        Aggregate was = aggregate();
        Aggregation advanced = Aggregator.advance(
                aggregation, before, after, ignore, metric.freshnessNanos(), nextLookNanos, nowNanos);
        boolean mayLook = nowNanos >= nextLookNanos;
        if (advanced == null && !mayLook && hosts.size() > FEW && !(was instanceof Aggregate.Collected)) {
            // It refuses, and does so for a moment longer.
            aggregation = new Aggregation(was, aggregation.reviewAtNanos(), false);
        } else if (advanced == null || (!advanced.exact() && mayLook)) {
            aggregate(nowNanos);
        } else {
            aggregation = advanced;
            grace.observe(aggregate());
        }
        return !aggregate().equals(was);
    }

    /** Looks at all hosts now if that was put off; whether it was. */
    boolean catchUp(long nowNanos) {
        if (aggregation.exact()) {
            return false;
        }
        aggregate(nowNanos);
        return true;
    }

    boolean hasValue(InstanceKey host) {
        HostReading known = hosts.get(host);
        return known != null && known.reading() instanceof Reading.Value;
    }

    /** Whether each host that counts, or will, has a value or a failure of this instant or later. */
    boolean isReadSince(long nanos) {
        return hosts.values().stream()
                .filter(host -> host.status() == HostStatus.COUNTED || mayStandIn(host))
                .allMatch(host -> switch (host.reading()) {
                    case Reading.Value value -> value.atNanos() >= nanos;
                    case Reading.Failure failure -> failure.atNanos() >= nanos;
                    case null -> false;
                });
    }

    /** Whether the hosts are known, and of each whether it counts, and if so a value or a failure. */
    boolean isRead() {
        return inventoryKnown
                && hosts.values().stream().allMatch(host -> switch (host.status()) {
                    case IGNORED, SKIPPED, HTTP_CHECK_404, PRIMARY, ABANDONED ->
                        !mayStandIn(host) || host.reading() != null;
                    case JOINING -> false;
                    case COUNTED -> host.reading() != null;
                });
    }

    /** Whether one of the first hosts may still turn out to be behind. */
    private boolean isAwaited(HostReading host, long nowNanos) {
        return host.status() == HostStatus.JOINING
                || (host.status() == HostStatus.COUNTED
                        && host.reading() == null
                        && nowNanos <= host.sinceNanos() + metric.freshnessNanos());
    }

    /** Aggregates anew if time alone has changed the outcome; whether it had to. */
    boolean review(long nowNanos) {
        if (nowNanos < reviewAtNanos()) {
            return false;
        }
        aggregate(nowNanos);
        return true;
    }

    /** From when on {@link #review} has something to do if there is no news. */
    long reviewAtNanos() {
        return aggregation.exact() ? aggregation.reviewAtNanos() : Math.min(aggregation.reviewAtNanos(), nextLookNanos);
    }

    /**
     * Goes on with what is known from before a reload: a host that was there has not newly appeared, whatever has become of the metrics, and
     * keeps the rest of its grace. One that the reload has added gets one.
     *
     * @param before all metrics of the store then
     */
    void succeed(List<MetricState> before) {
        List<MetricState> same = before.stream()
                .filter(other -> other.metric.name().equals(metric.name()))
                .toList();
        (same.isEmpty() ? before : same).forEach(other -> grace.succeed(other.grace));
        boolean hadHosts = before.stream().anyMatch(other -> !other.hosts.isEmpty());
        hosts.replaceAll((host, reading) -> {
            HostReading known = known(host, before);
            boolean isWithin = reading.reading() instanceof Reading.Value value && value.value() <= metric.threshold();
            return isWithin ? reading : known == null ? grace.join(reading, hadHosts) : grace.resume(reading, known);
        });
        aggregate(lookedNanos);
    }

    /** What is known of a host for the metric of this name, else for the one for which its grace is the longest. */
    private @Nullable HostReading known(InstanceKey host, List<MetricState> metrics) {
        HostReading longest = null;
        for (MetricState other : metrics) {
            HostReading known = other.hosts.get(host);
            if (known != null && other.metric.name().equals(metric.name())) {
                return known;
            }
            if (known != null && (longest == null || known.graceUntilNanos() > longest.graceUntilNanos())) {
                longest = known;
            }
        }
        return longest;
    }

    private void aggregate(long nowNanos) {
        lookedNanos = nowNanos;
        if (inventoryKnown) {
            aggregation = Aggregator.aggregate(hosts.values(), ignore, metric.freshnessNanos(), nowNanos);
            boolean hasNone = aggregation.aggregate() instanceof Aggregate.NoHosts
                    || aggregation.aggregate() instanceof Aggregate.NotCollected;
            isStoodIn = hasNone && hosts.values().stream().anyMatch(this::mayStandIn);
            if (isStoodIn) {
                aggregation = Aggregator.aggregate(withStandIns(), ignore, metric.freshnessNanos(), nowNanos);
            }
            if (!hasBegun && !hosts.isEmpty()) {
                hasBegun = hosts.values().stream().noneMatch(host -> isAwaited(host, nowNanos));
                aggregation =
                        hasBegun ? aggregation : new Aggregation(Aggregate.NOT_COLLECTED, aggregation.reviewAtNanos());
            }
            nextLookNanos = nowNanos + LOOK_NANOS_PER_HOST * hosts.size();
            grace.observe(aggregation.aggregate());
        }
    }

    /**
     * Which hosts of a store get a grace, for one metric: those that appear after the metric was healthy, that is, its
     * aggregate within its threshold, for the first time on this node. Guarded by the store's lock.
     *
     * <p>A host that was away for less than {@link #ABSENCE} has not newly appeared: it goes on with what is left of its grace,
     * or with none. Else an inventory that flickers would keep a host that is behind out for ever.
     */
    static final class JoinGrace {
        static final Duration ABSENCE = Duration.ofMinutes(1);

        /** How many hosts that left are remembered; past it, those that left first are forgotten. */
        static final int MAX_REMEMBERED = 10_000;

        private final long graceNanos;
        private final double threshold;
        /** In the order in which they left. */
        private final Map<InstanceKey, Left> left = new LinkedHashMap<>();

        private boolean wasHealthy;

        private record Left(long graceUntilNanos, long atNanos) {}

        public JoinGrace(long graceNanos, double threshold) {
            this.graceNanos = graceNanos;
            this.threshold = threshold;
        }

        /** Takes note of an aggregate that is fresh now. */
        public void observe(Aggregate aggregate) {
            wasHealthy |= aggregate instanceof Aggregate.Collected collected && collected.value() <= threshold;
        }

        /**
         * A host as it joins.
         *
         * @param isNew whether others were there before it: the first hosts are what the store is, and not new to it
         */
        public HostReading join(HostReading joining, boolean isNew) {
            long now = joining.sinceNanos();
            Left before = left.remove(joining.host());
            if (before != null && now - before.atNanos <= ABSENCE.toNanos()) {
                return joining.withGraceUntil(before.graceUntilNanos);
            }
            return isNew && wasHealthy && graceNanos > 0 ? joining.withGraceUntil(now + graceNanos) : joining;
        }

        /** Goes on with what another one knows of the hosts that are gone, and of the health of the store. */
        void succeed(JoinGrace before) {
            wasHealthy |= before.wasHealthy;
            before.left.forEach(left::putIfAbsent);
        }

        /** A host with what is left of the grace that it had before a reload, which may have been longer than it is now. */
        HostReading resume(HostReading host, HostReading before) {
            return host.withGraceUntil(
                    graceNanos == 0
                            ? HostReading.NO_GRACE
                            : Math.min(before.graceUntilNanos(), host.sinceNanos() + graceNanos));
        }

        /** A host leaves. */
        public void leave(HostReading leaving, long nowNanos) {
            if (graceNanos > 0) {
                left.put(leaving.host(), new Left(leaving.graceUntilNanos(), nowNanos));
                forget(nowNanos);
            }
        }

        private void forget(long nowNanos) {
            Iterator<Left> eldest = left.values().iterator();
            while (eldest.hasNext()
                    && (eldest.next().atNanos + ABSENCE.toNanos() < nowNanos || left.size() > MAX_REMEMBERED)) {
                eldest.remove();
            }
        }

        public int remembered() {
            return left.size();
        }
    }
}
