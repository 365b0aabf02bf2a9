package dev.freno.server.stores.report;

import dev.freno.core.check.Finding;
import dev.freno.core.check.StoreState;
import dev.freno.core.check.Verdict;
import dev.freno.core.reading.Aggregate;
import dev.freno.core.reading.Aggregator;
import dev.freno.core.reading.Cause;
import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.Reading;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.StoreKey;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.time.Moment;
import dev.freno.server.sources.StoreInventory.InventoryState;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.Refusal;
import dev.freno.server.stores.topology.Diagnosis;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * All that a node knows of one store at one instant.
 *
 * @param hosts for each metric of the store, in their order, what is known of each host, in the order of hosts
 * @param notes what features know of it
 * @param required the stores that it requires, however deep
 * @param unhealthyElsewhere those of these stores that another leader of the share domain finds unhealthy
 * @param failingSinceNanos for each metric the hosts that give no value, and since when, monotonic nanoseconds
 * @param refusal since when it refuses writes, or a store that it requires does
 * @param unwatched which primary feeds servers that the store does not list, as a sentence; null for none
 * @param diagnosis the replication situation; null if no metric of the store depends on the roles of its servers
 * @param replicationSources the servers that the hosts replicate from, which the store need not list
 */
public record StoreReport(
        StoreState state,
        List<List<HostReading>> hosts,
        boolean dormant,
        InventoryState inventory,
        List<StoreNote> notes,
        Map<StoreKey, StoreState> required,
        Set<StoreKey> unhealthyElsewhere,
        List<Map<InstanceKey, Long>> failingSinceNanos,
        Refusal refusal,
        @Nullable String unwatched,
        @Nullable Diagnosis diagnosis,
        Set<InstanceKey> replicationSources) {
    private static final long NEVER_STALE = Long.MAX_VALUE / 2;

    public StoreReport {
        hosts = List.copyOf(hosts);
        notes = List.copyOf(notes);
        failingSinceNanos = List.copyOf(failingSinceNanos);
        required = Map.copyOf(required);
        unhealthyElsewhere = Set.copyOf(unhealthyElsewhere);
    }

    /** Of a store that takes writes, and whose hosts all give values. */
    public StoreReport(
            StoreState state,
            List<List<HostReading>> hosts,
            boolean dormant,
            InventoryState inventory,
            List<StoreNote> notes,
            Map<StoreKey, StoreState> required) {
        this(
                state,
                hosts,
                dormant,
                inventory,
                notes,
                required,
                Set.of(),
                List.of(),
                Refusal.NONE,
                null,
                null,
                Set.of());
    }

    /** Returns this report with the replication situation of the store. */
    public StoreReport withTopology(@Nullable Diagnosis situation, Set<InstanceKey> sources) {
        return new StoreReport(
                state,
                hosts,
                dormant,
                inventory,
                notes,
                required,
                unhealthyElsewhere,
                failingSinceNanos,
                refusal,
                unwatched,
                situation,
                sources);
    }

    public StoreReport with(List<StoreNote> latest) {
        return new StoreReport(
                state,
                hosts,
                dormant,
                inventory,
                latest,
                required,
                unhealthyElsewhere,
                failingSinceNanos,
                refusal,
                unwatched,
                diagnosis,
                replicationSources);
    }

    /**
     * Returns this report with the states of the stores that this store requires.
     *
     * @param theirs since when any of the required stores has refused writes
     */
    public StoreReport requiring(Map<StoreKey, StoreState> others, Refusal theirs, Set<StoreKey> unhealthy) {
        return new StoreReport(
                state,
                hosts,
                dormant,
                inventory,
                notes,
                others,
                unhealthy,
                failingSinceNanos,
                refusal.or(theirs),
                unwatched,
                diagnosis,
                replicationSources);
    }

    /** The same, but the values of a dormant store never turn stale: they are old only because no client asks. */
    public StoreReport lastKnown(Moment now) {
        if (!dormant) {
            return this;
        }
        StoreSpec spec = state.spec();
        List<Aggregate> aggregates = new ArrayList<>();
        for (MetricSpec metric : spec.metrics()) {
            List<HostReading> known = hosts.get(aggregates.size());
            Aggregate latest = Aggregator.aggregate(known, spec.ignore(metric), NEVER_STALE, now.nanos())
                    .aggregate();
            // Without its trends, which tell how far hosts may be behind by now.
            aggregates.add(
                    latest instanceof Aggregate.Collected found
                            ? new Aggregate.Collected(
                                    found.value(), found.host(), found.atNanos(), found.staleAfterNanos())
                            : latest);
        }
        return new StoreReport(
                new StoreState(spec, aggregates, state.readOnlyPrimary(), state.recovering()),
                hosts,
                true,
                inventory,
                notes,
                required,
                unhealthyElsewhere,
                failingSinceNanos,
                refusal,
                unwatched,
                diagnosis,
                replicationSources);
    }

    /** What a check would find now, without leadership and rules. */
    public Verdict.Measured verdict(Moment now) {
        return Checker.verdict(state, required, unhealthyElsewhere, now);
    }

    /**
     * What is known of each host for a metric, for people: those whose failure or high value is allowed are ignored.
     */
    public List<HostReading> hosts(MetricSpec metric, Moment now) {
        List<HostReading> known = hosts.get(state.spec().metrics().indexOf(metric));
        long freshness = dormant ? NEVER_STALE : metric.freshnessNanos();
        Set<InstanceKey> ignored =
                Aggregator.ignored(known, state.spec().ignore(metric), metric.threshold(), freshness, now.nanos());
        return ignored.isEmpty()
                ? known
                : known.stream()
                        .map(host -> ignored.contains(host.host()) ? host.withStatus(HostStatus.IGNORED) : host)
                        .toList();
    }

    /** What is known of a host for a metric; null where it has none. */
    public @Nullable HostReading host(MetricSpec metric, @Nullable InstanceKey host) {
        return hosts.get(state.spec().metrics().indexOf(metric)).stream()
                .filter(known -> known.host().equals(host))
                .findFirst()
                .orElse(null);
    }

    /** What is wrong with the host that a metric is judged by, if that is known for certain; else null. */
    public @Nullable Cause cause(Finding finding) {
        return state.spec().metrics().stream()
                .filter(metric -> metric.name().equals(finding.metric()))
                .map(metric -> host(metric, finding.host()))
                .filter(Objects::nonNull)
                .map(HostReading::reading)
                .filter(Objects::nonNull)
                .findFirst()
                .map(Reading::cause)
                .orElse(null);
    }

    /** Since when a host has given no value for a metric, monotonic nanoseconds; null if it gives one. */
    public @Nullable Long failsSinceNanos(MetricSpec metric, InstanceKey host) {
        int place = state.spec().metrics().indexOf(metric);
        return place < failingSinceNanos.size() ? failingSinceNanos.get(place).get(host) : null;
    }
}
