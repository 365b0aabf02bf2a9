package dev.freno.server.stores;

import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.Reading.Value;
import dev.freno.core.rules.Rules;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.core.time.Moment;
import dev.freno.server.config.SignalSettings;
import dev.freno.server.config.StoreConfig;
import dev.freno.server.events.Event;
import dev.freno.server.events.Events;
import dev.freno.server.stores.probe.HostChecks;
import dev.freno.server.stores.probe.ServerSession.Follower;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.stores.topology.Roles;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides which hosts each metric of a store is read from, and whether each host counts when a check is decided. A
 * "host" is a listed database server, the primary, a consumer of the primary's log such as a replication slot, or a
 * series of an external (Prometheus) metric. Guarded by the store's lock.
 */
final class CountedHosts {
    private final StoreConfig config;
    private final HostChecks checks;
    private final Supplier<Roles> roles;
    private final Predicate<InstanceKey> leads;
    private final Events events;
    private List<InstanceKey> listed = List.of();
    /** The listed servers by lower-case host name. A host name that several listed servers share is left out. */
    private Map<String, InstanceKey> alone = Map.of();

    private Rules rules = Rules.NONE;

    /**
     * The consumers (standbys and replication slots) that each primary has reported, by metric and then by primary,
     * because a store can have several clusters.
     */
    private final Map<String, Map<InstanceKey, Map<InstanceKey, Follower>>> consumersByPrimary = new HashMap<>();

    /**
     * For each metric, the names of its log consumers (such as replication slots) or Prometheus series, each with a
     * flag that is true if the consumer is abandoned and so no longer blocks jobs.
     */
    private final Map<String, Map<InstanceKey, Boolean>> others = new HashMap<>();

    /**
     * Creates the tracker of a store's hosts, with no hosts yet.
     *
     * @param roles supplies the present replication roles
     * @param leads tests whether a server is a primary, and so has no lag
     * @param events receives an event when a consumer is abandoned
     */
    CountedHosts(
            StoreConfig config, HostChecks checks, Supplier<Roles> roles, Predicate<InstanceKey> leads, Events events) {
        this.config = config;
        this.checks = checks;
        this.roles = roles;
        this.leads = leads;
        this.events = events;
    }

    List<InstanceKey> listed() {
        return listed;
    }

    void listedChanged(List<InstanceKey> latest) {
        listed = latest;
        alone = latest.stream().collect(Collectors.groupingBy(CountedHosts::hostName)).entrySet().stream()
                .filter(there -> there.getValue().size() == 1)
                .collect(Collectors.toUnmodifiableMap(
                        Map.Entry::getKey, there -> there.getValue().getFirst()));
    }

    private static String hostName(InstanceKey host) {
        return host.host().toLowerCase(Locale.ROOT);
    }

    /**
     * Forgets the standbys and replication slots that were reported before the primary changed. The series of external
     * metrics are kept.
     */
    void primariesChanged() {
        others.keySet().retainAll(config.signals().keySet());
        consumersByPrimary.clear();
    }

    /**
     * Records the consumers (standbys or replication slots) that one primary has reported, and returns the consumers of
     * all primaries. If two consumers have the same name, the worse reading counts.
     */
    Map<InstanceKey, Follower> followers(MetricSpec metric, InstanceKey primary, Map<InstanceKey, Follower> latest) {
        Map<InstanceKey, Map<InstanceKey, Follower>> byName =
                consumersByPrimary.computeIfAbsent(metric.name(), first -> new HashMap<>());
        byName.put(primary, latest);
        Map<InstanceKey, Follower> all = new HashMap<>();
        byName.values()
                .forEach(ofPrimary ->
                        ofPrimary.forEach((name, follower) -> all.merge(name, follower, CountedHosts::worse)));
        return all;
    }

    private static Follower worse(Follower one, Follower other) {
        return severity(one) >= severity(other) ? one : other;
    }

    private static double severity(Follower follower) {
        return follower.isAbandoned()
                ? Double.NEGATIVE_INFINITY
                : follower.reading() instanceof Value value ? value.value() : Double.POSITIVE_INFINITY;
    }

    Rules rules() {
        return rules;
    }

    void rulesChanged(Rules latest) {
        rules = latest;
    }

    /**
     * Replaces the log consumers (such as replication slots) or Prometheus series of a metric. Returns whether any of
     * them was added or removed, was abandoned, or is no longer abandoned.
     */
    boolean updateConsumers(MetricSpec metric, Map<InstanceKey, Follower> latest) {
        Map<InstanceKey, Boolean> byName = new HashMap<>();
        latest.forEach((name, follower) -> byName.put(name, follower.isAbandoned()));
        Map<InstanceKey, Boolean> before = others.getOrDefault(metric.name(), Map.of());
        others.put(metric.name(), byName);
        latest.forEach((name, follower) -> {
            boolean isNews = follower.isAbandoned() && !Boolean.TRUE.equals(before.get(name));
            if (isNews && follower.reading() instanceof Value value) {
                events.publish(new Event.HostAbandoned(config.spec().key(), name, String.valueOf(value.note())));
            }
        });
        return !byName.equals(before);
    }

    /**
     * Returns every host of the store: the listed servers, the standbys and replication slots that primaries report,
     * and the series of external metrics.
     */
    Set<InstanceKey> all() {
        Set<InstanceKey> all = new HashSet<>(listed);
        others.values().forEach(byName -> all.addAll(byName.keySet()));
        return all;
    }

    /**
     * Returns the hosts that a metric is read from. A metric that exists only on the primary, such as the WAL retained
     * by replication slots, includes the primary even if the store does not list that server.
     */
    Collection<InstanceKey> of(MetricSpec metric) {
        Set<InstanceKey> byName = others.getOrDefault(metric.name(), Map.of()).keySet();
        SignalSettings signal = config.signals().get(metric.name());
        if (signal != null) {
            return byName.isEmpty() ? List.of(signal.server()) : byName;
        }
        Set<InstanceKey> primaries = roles.get().primaries().keySet();
        if (!metric.ask().isPrimary() || primaries.isEmpty()) {
            return listed;
        }
        Set<InstanceKey> all = new HashSet<>(primaries);
        all.addAll(byName);
        return all;
    }

    /** Returns the servers that an operator has skipped, among the listed ones and their replication sources. */
    Set<InstanceKey> skipped(Moment now) {
        String store = config.spec().key().name();
        return rules.skipsHosts()
                ? Stream.concat(listed.stream(), roles.get().followed().stream())
                        .filter(host -> rules.isSkipped(host, store, now.epochMillis()))
                        .collect(Collectors.toUnmodifiableSet())
                : Set.of();
    }

    HostStatus status(MetricSpec metric, InstanceKey host, Moment now) {
        if (metric.ask().isPrimary() && isProbedAsPrimary(metric, host)) {
            // A metric that exists only on the primary always counts there. Skip rules and HTTP checks concern a host's
            // replication lag, so they do not apply.
            return HostStatus.COUNTED;
        }
        // Prometheus labels a server's series with another port, such as the exporter's, so match the series to a
        // listed server by host name alone.
        InstanceKey server = metric.ask() == Ask.ELSEWHERE ? alone.getOrDefault(hostName(host), host) : host;
        if (config.ignores(host) || config.ignores(server)) {
            return HostStatus.IGNORED;
        }
        boolean isPrimary = leads.test(host);
        if (isPrimary && metric.ask() == Ask.ALL && isByPosition(metric)) {
            return HostStatus.PRIMARY;
        }
        String store = config.spec().key().name();
        if (rules.isSkipped(host, store, now.epochMillis()) || rules.isSkipped(server, store, now.epochMillis())) {
            return HostStatus.SKIPPED;
        }
        if (isPrimary && metric.ask() == Ask.REPLICAS) {
            return HostStatus.PRIMARY;
        }
        Boolean isAbandoned = others.getOrDefault(metric.name(), Map.of()).get(host);
        if (metric.ask() == Ask.ELSEWHERE || isAbandoned != null) {
            return Boolean.TRUE.equals(isAbandoned) ? HostStatus.ABANDONED : HostStatus.COUNTED;
        }
        if (metric.ask().isPrimary()) {
            return HostStatus.JOINING;
        }
        return switch (checks.result(host)) {
            case NOT_FOUND -> HostStatus.HTTP_CHECK_404;
            case AWAITED -> HostStatus.JOINING;
            case PASSED, FAILED -> HostStatus.COUNTED;
        };
    }

    /**
     * Returns whether a server is probed for a metric that exists only on the primary. While no primary is known, a
     * store's only server is assumed to be the primary, and for replication slots and other log consumers every server
     * is a candidate.
     */
    private boolean isProbedAsPrimary(MetricSpec metric, InstanceKey host) {
        Roles present = roles.get();
        return present.isPrimary(host)
                || (present.primaries().isEmpty() && (metric.ask() == Ask.FOLLOWERS || isOnlyHost(host)));
    }

    private boolean isOnlyHost(InstanceKey host) {
        return listed.stream().filter(each -> !config.ignores(each)).toList().equals(List.of(host));
    }

    /**
     * Returns whether a metric is a replication lag that is computed from GTID sets or LSNs. The primary is left out of
     * such a metric: otherwise the primary's lag of 0 would allow writes while no replica has a value.
     */
    private boolean isByPosition(MetricSpec metric) {
        return ServerSettings.isByPosition(config, config.spec().metrics().indexOf(metric));
    }
}
