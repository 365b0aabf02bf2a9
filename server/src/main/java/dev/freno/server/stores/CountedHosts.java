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
 * Decides which hosts each metric of a store has, and whether each host counts in checks. The hosts are the listed
 * servers, the primary, consumers such as replication slots, and the series of external metrics. Guarded by the store's
 * lock.
 */
final class CountedHosts {
    private final StoreConfig config;
    private final HostChecks checks;
    private final Supplier<Roles> roles;
    private final Predicate<InstanceKey> leads;
    private final Events events;
    private List<InstanceKey> listed = List.of();
    /** The listed servers whose host has no other listed server, by the name of that host in lower case. */
    private Map<String, InstanceKey> alone = Map.of();

    private Rules rules = Rules.NONE;

    /**
     * The consumers (standbys and replication slots) that each primary has reported, by metric and then by primary,
     * because a store can have several clusters.
     */
    private final Map<String, Map<InstanceKey, Map<InstanceKey, Follower>>> consumersByPrimary = new HashMap<>();

    /** For each metric, the consumers and external series that have a value, and whether each one is abandoned. */
    private final Map<String, Map<InstanceKey, Boolean>> others = new HashMap<>();

    /**
     * Creates the hosts of a store, which are empty at first.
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

    /** Forgets the consumers that the previous primaries reported. The series of external metrics are kept. */
    void primariesChanged() {
        others.keySet().retainAll(config.signals().keySet());
        consumersByPrimary.clear();
    }

    /**
     * Records the consumers that one primary has reported, and returns the consumers of all primaries. If two consumers
     * have the same name, the worse reading counts.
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
     * Replaces the consumers or external series of a metric, and returns whether the set of names or an abandoned flag
     * has changed.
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

    /** Returns the listed servers, and the consumers and external series of all metrics. */
    Set<InstanceKey> all() {
        Set<InstanceKey> all = new HashSet<>(listed);
        others.values().forEach(byName -> all.addAll(byName.keySet()));
        return all;
    }

    /**
     * Returns the hosts of a metric. A metric of the primary is read there even if the store does not list the primary.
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
            // This metric exists only on the primary. Skip rules and HTTP checks concern a host's lag, so they do not
            // apply.
            return HostStatus.COUNTED;
        }
        // Prometheus names a server with another port, such as the exporter's, so the server is matched by host name.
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
     * Returns whether a server is probed for a metric of the primary. While no primary is known, any server may turn
     * out to be the one that reports consumers, and a store's only server counts as the primary.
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
     * Returns whether a metric is a lag computed from replication positions. The primary is left out of such a metric,
     * so that its lag of 0 cannot stand in for replicas that have no value.
     */
    private boolean isByPosition(MetricSpec metric) {
        return ServerSettings.isByPosition(config, config.spec().metrics().indexOf(metric));
    }
}
