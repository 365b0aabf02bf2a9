package dev.freno.server.topology;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import dev.freno.server.topology.ServerStatus.Timeline;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Computes the roles of PostgreSQL servers, which report whether they are primaries. The primary of a cluster is the
 * one on the highest timeline. If a standby replays a higher timeline than any known primary writes, the cluster has no
 * known primary. Two primaries on the same timeline are measured against each other.
 *
 * <p>A store can list several clusters, as before a major upgrade. Each has its own primary and its own timelines.
 */
final class PostgresRoleFinder {
    private PostgresRoleFinder() {}

    /**
     * Computes the replication roles of a store's PostgreSQL servers; null if no server reports that it is a primary.
     *
     * @param states the replication status of each server
     * @param listed the servers that the store lists
     * @param readOnly the primaries with {@code default_transaction_read_only}
     * @param timelines the highest timeline of each cluster; a primary on a lower timeline has been replaced
     */
    static @Nullable ReplicationRoles computeRoles(
            Map<InstanceKey, ServerStatus> states,
            Set<InstanceKey> listed,
            Set<InstanceKey> readOnly,
            Map<String, Long> timelines) {
        Map<InstanceKey, Timeline> timelineOfPrimary = findPrimaries(states, listed);
        if (timelineOfPrimary.isEmpty()) {
            return null;
        }
        Map<InstanceKey, String> primaries = new HashMap<>();
        Map<InstanceKey, Set<InstanceKey>> primariesOf = new HashMap<>();
        Set<InstanceKey> upstreamServers = new HashSet<>();
        Set<InstanceKey> readOnlyPrimaries = new HashSet<>();
        Set<String> clusters = states.values().stream()
                .flatMap(state -> Stream.ofNullable(state.timeline()))
                .map(Timeline::cluster)
                .collect(Collectors.toSet());
        for (String cluster : clusters) {
            Map<InstanceKey, ServerStatus> members = new HashMap<>(states);
            members.values()
                    .removeIf(state -> state.timeline() != null
                            && !state.timeline().cluster().equals(cluster));
            Set<InstanceKey> latestPrimaries = primariesOnLatestTimeline(timelineOfPrimary, members.keySet(), listed);
            long latest = latestPrimaries.stream()
                    .mapToLong(primary -> Objects.requireNonNull(timelineOfPrimary.get(primary))
                            .number())
                    .max()
                    .orElse(Long.MIN_VALUE);
            boolean isPrimaryKnown = timelines.getOrDefault(cluster, latest) <= latest
                    && members.values().stream()
                            .map(ServerStatus::timeline)
                            .allMatch(term -> term == null || term.number() <= latest);
            if (isPrimaryKnown && readOnly.containsAll(latestPrimaries)) {
                readOnlyPrimaries.addAll(latestPrimaries);
            }
            upstreamServers.addAll(latestPrimaries);
            if (!isPrimaryKnown || Collections.disjoint(latestPrimaries, listed)) {
                upstreamServers.addAll(sourceAddresses(members));
            }
            members.forEach((server, state) -> {
                if (isPrimaryKnown && latestPrimaries.contains(server)) {
                    primaries.put(server, state.id());
                    Set<InstanceKey> rivals = latestPrimaries.stream()
                            .filter(other -> !Objects.requireNonNull(states.get(other))
                                    .id()
                                    .equals(state.id()))
                            .collect(Collectors.toUnmodifiableSet());
                    if (!rivals.isEmpty()) {
                        primariesOf.put(server, rivals);
                    }
                } else if (isPrimaryKnown) {
                    // A server that reports no system identifier is measured against the primaries of all clusters.
                    primariesOf.merge(server, Set.copyOf(latestPrimaries), PostgresRoleFinder::union);
                } else if (!state.sources().isEmpty()) {
                    primariesOf.put(server, sourceAddresses(Map.of(server, state)));
                }
            });
        }
        return new ReplicationRoles(
                Map.copyOf(primariesOf),
                Map.copyOf(primaries),
                Set.copyOf(upstreamServers),
                findMovedVirtualIps(states),
                readOnlyPrimaries.stream().sorted().findFirst().orElse(null),
                Map.of());
    }

    /**
     * Returns the timeline of each PostgreSQL primary that the store lists or that a standby replicates from. If no
     * standby reports a source, all primaries are returned.
     */
    private static Map<InstanceKey, Timeline> findPrimaries(
            Map<InstanceKey, ServerStatus> states, Set<InstanceKey> listed) {
        Set<InstanceKey> sourcesOfStandbys = sourceAddresses(states);
        Map<InstanceKey, Timeline> timelineOfPrimary = new HashMap<>();
        states.forEach((server, state) -> {
            Timeline term = state.timeline();
            if (term != null
                    && term.isPostgresPrimary()
                    && (sourcesOfStandbys.isEmpty() || sourcesOfStandbys.contains(server) || listed.contains(server))) {
                timelineOfPrimary.put(server, term);
            }
        });
        return timelineOfPrimary;
    }

    /** Returns the primaries on the highest timeline among the members of one cluster. */
    private static Set<InstanceKey> primariesOnLatestTimeline(
            Map<InstanceKey, Timeline> timelineOfPrimary, Set<InstanceKey> members, Set<InstanceKey> listed) {
        Map<InstanceKey, Timeline> candidates = new HashMap<>(timelineOfPrimary);
        candidates.keySet().retainAll(members);
        long latest =
                candidates.values().stream().mapToLong(Timeline::number).max().orElse(Long.MIN_VALUE);
        candidates.values().removeIf(term -> term.number() < latest);
        if (!Collections.disjoint(candidates.keySet(), listed)) {
            // Prefer the primaries among the store's own hosts. Any other address on the same timeline is an alias that
            // the standbys use, or a former address of the same primary.
            candidates.keySet().retainAll(listed);
        }
        return candidates.keySet();
    }

    /**
     * Returns the source addresses at which freno reaches a primary that cannot be the standby's source, because it is
     * on an older timeline or in another cluster.
     */
    private static Set<InstanceKey> findMovedVirtualIps(Map<InstanceKey, ServerStatus> states) {
        Set<InstanceKey> replaced = new HashSet<>();
        for (ServerStatus standby : states.values()) {
            Timeline replayed = standby.timeline();
            for (SourceChannel source : standby.sources()) {
                ServerStatus reached = states.get(source.address());
                if (replayed != null
                        && reached != null
                        && reached.timeline() != null
                        && !replayed.canReplicateFrom(reached.timeline())) {
                    replaced.add(source.address());
                }
            }
        }
        return Set.copyOf(replaced);
    }

    private static Set<InstanceKey> sourceAddresses(Map<InstanceKey, ServerStatus> states) {
        return states.values().stream()
                .flatMap(state -> state.sources().stream())
                .map(SourceChannel::address)
                .collect(Collectors.toSet());
    }

    private static Set<InstanceKey> union(Set<InstanceKey> some, Set<InstanceKey> others) {
        Set<InstanceKey> all = new HashSet<>(some);
        all.addAll(others);
        return Set.copyOf(all);
    }
}
