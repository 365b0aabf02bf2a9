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
 * Which hosts each metric of a store has, and whether each of them counts: those that the store lists, its primary, and
 * what else follows that one or has a value elsewhere. Guarded by the store's lock.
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

    /** What each primary has told of its followers, by metric: a store can have several clusters. */
    private final Map<String, Map<InstanceKey, Map<InstanceKey, Follower>>> told = new HashMap<>();

    /** What has values besides servers, by the metric that knows it, and whether it is abandoned. */
    private final Map<String, Map<InstanceKey, Boolean>> others = new HashMap<>();

    /**
     * Of a store without hosts.
     *
     * @param roles who is whose primary at present
     * @param leads whether a server is behind nobody
     * @param events takes those for which nobody waits any more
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

    /** What followed another primary is forgotten. */
    void primariesChanged() {
        others.keySet().retainAll(config.signals().keySet());
        told.clear();
    }

    /**
     * All that follows any primary, after one of them has told of its own. Of those with one name, the worst counts.
     */
    Map<InstanceKey, Follower> followers(MetricSpec metric, InstanceKey primary, Map<InstanceKey, Follower> latest) {
        Map<InstanceKey, Map<InstanceKey, Follower>> known =
                told.computeIfAbsent(metric.name(), first -> new HashMap<>());
        known.put(primary, latest);
        Map<InstanceKey, Follower> all = new HashMap<>();
        known.values().forEach(its -> its.forEach((name, follower) -> all.merge(name, follower, CountedHosts::worse)));
        return all;
    }

    private static Follower worse(Follower one, Follower other) {
        return badness(one) >= badness(other) ? one : other;
    }

    private static double badness(Follower follower) {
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

    /** These, and no others, have a value for a metric besides servers; returns whether that is news. */
    boolean othersChanged(MetricSpec metric, Map<InstanceKey, Follower> latest) {
        Map<InstanceKey, Boolean> known = new HashMap<>();
        latest.forEach((name, follower) -> known.put(name, follower.isAbandoned()));
        Map<InstanceKey, Boolean> before = others.getOrDefault(metric.name(), Map.of());
        others.put(metric.name(), known);
        latest.forEach((name, follower) -> {
            boolean isNews = follower.isAbandoned() && !Boolean.TRUE.equals(before.get(name));
            if (isNews && follower.reading() instanceof Value value) {
                events.publish(new Event.HostAbandoned(config.spec().key(), name, String.valueOf(value.note())));
            }
        });
        return !known.equals(before);
    }

    /** All that have values. */
    Set<InstanceKey> all() {
        Set<InstanceKey> all = new HashSet<>(listed);
        others.values().forEach(known -> all.addAll(known.keySet()));
        return all;
    }

    /** A metric of the primary is asked of it also where the store does not list it. */
    Collection<InstanceKey> of(MetricSpec metric) {
        Set<InstanceKey> known = others.getOrDefault(metric.name(), Map.of()).keySet();
        SignalSettings signal = config.signals().get(metric.name());
        if (signal != null) {
            return known.isEmpty() ? List.of(signal.server()) : known;
        }
        Set<InstanceKey> primaries = roles.get().primaries().keySet();
        if (!metric.ask().isPrimary() || primaries.isEmpty()) {
            return listed;
        }
        Set<InstanceKey> all = new HashSet<>(primaries);
        all.addAll(known);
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
        if (metric.ask().isPrimary() && isAskedAsPrimary(metric, host)) {
            // It is asked for what only a primary knows. Rules and HTTP checks that leave it out are about its lag.
            return HostStatus.COUNTED;
        }
        // Other programs name a server by a port of their own, such as that of an exporter.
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
     * While no primary is known, any server may turn out to be the one that reports its followers. A store's only
     * server needs none to be the primary.
     */
    private boolean isAskedAsPrimary(MetricSpec metric, InstanceKey host) {
        Roles present = roles.get();
        return present.isPrimary(host)
                || (present.primaries().isEmpty() && (metric.ask() == Ask.FOLLOWERS || isAlone(host)));
    }

    private boolean isAlone(InstanceKey host) {
        return listed.stream().filter(each -> !config.ignores(each)).toList().equals(List.of(host));
    }

    /** Whether a metric is a lag by position: the 0 of a primary must not make up for the lag of others. */
    private boolean isByPosition(MetricSpec metric) {
        return ServerSettings.isByPosition(config, config.spec().metrics().indexOf(metric));
    }
}
