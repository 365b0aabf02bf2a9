package dev.freno.server.topology;

import dev.freno.core.position.ReplicationPosition;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerStatus.ClusterView;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The primaries of a store, and the primaries against which each replica is measured. They are found by following the
 * replication channels upwards: a primary is a server without a source, or a member of a circle such as a master-master
 * pair. Read-only primaries count only if no primary accepts writes.
 *
 * <p>Immutable.
 *
 * @param primariesOf for each server that can lag, the primaries whose transactions it must apply
 * @param primaries each primary with its {@link ServerStatus#id}, which is empty until the primary has answered
 * @param upstreamServers the servers that freno probes even if the store does not list them, mostly replication sources
 * @param movedAddresses the addresses at which freno reaches another server than the replicas do, and so must reconnect
 * @param readOnly one of the primaries if none of them accepts writes; otherwise null
 * @param origins for each server, the server itself and the primaries above it; empty unless the store has a Galera
 *     cluster or a replication group
 */
public record ReplicationRoles(
        Map<InstanceKey, Set<InstanceKey>> primariesOf,
        Map<InstanceKey, String> primaries,
        Set<InstanceKey> upstreamServers,
        Set<InstanceKey> movedAddresses,
        @Nullable InstanceKey readOnly,
        Map<InstanceKey, Set<InstanceKey>> origins) {
    public static final ReplicationRoles NONE =
            new ReplicationRoles(Map.of(), Map.of(), Set.of(), Set.of(), null, Map.of());

    /**
     * Computes the roles of a store's servers.
     *
     * @param states the replication status of each server
     * @param listed the servers that the store lists
     * @param readOnly the servers that accept no writes
     * @param replacedBy for each promoted server, the servers that it has replaced. They are treated as its replicas
     * @param configured the value of {@code Primary}; null if it is not set
     * @param timelines the highest PostgreSQL timeline of each cluster; a primary on a lower timeline has been replaced
     */
    public static ReplicationRoles compute(
            Map<InstanceKey, ServerStatus> states,
            Set<InstanceKey> listed,
            Set<InstanceKey> readOnly,
            Map<InstanceKey, Set<InstanceKey>> replacedBy,
            @Nullable InstanceKey configured,
            Map<String, Long> timelines) {
        ReplicationRoles byTimeline =
                configured == null ? PostgresRoleFinder.computeRoles(states, listed, readOnly, timelines) : null;
        if (byTimeline != null) {
            return byTimeline;
        }
        Map<String, InstanceKey> byId = addressesByServerId(states, listed);
        Set<InstanceKey> upstreamServers = new HashSet<>(configured == null ? Set.of() : Set.of(configured));
        Map<InstanceKey, String> movedAddresses = findMovedVirtualIps(states);
        if (configured != null && readOnly.contains(configured) && doReplicasUseAnotherServer(configured, states)) {
            movedAddresses.put(configured, "");
        }
        Map<InstanceKey, Set<InstanceKey>> sources = new HashMap<>();
        states.forEach((server, state) -> {
            Set<InstanceKey> upstream = configured == null
                    ? resolveReplicationSources(state, states, byId, upstreamServers, movedAddresses)
                    : isAliasOfConfiguredPrimary(state, states.get(configured))
                            ? new HashSet<>()
                            : new HashSet<>(Set.of(configured));
            if (configured != null) {
                state.sources().stream()
                        .map(SourceChannel::address)
                        .filter(replacedBy::containsKey)
                        .forEach(upstream::add);
            }
            upstream.remove(server);
            sources.put(server, upstream);
        });
        replacedBy.forEach((writer, former) -> former.forEach(old -> {
            if (sources.computeIfPresent(old, (key, upstream) -> copyWithServer(writer, upstream)) != null) {
                upstreamServers.add(writer);
            }
        }));

        Map<InstanceKey, Set<InstanceKey>> primariesByServer = new HashMap<>();
        Map<InstanceKey, String> primaries = new HashMap<>();
        for (InstanceKey server : states.keySet()) {
            Set<InstanceKey> upstream =
                    findUpstreamPrimaries(server, buildReplicationGraph(server, sources, states), replacedBy.keySet());
            primariesByServer.put(server, upstream);
            upstream.forEach(primary -> primaries.put(primary, serverIdOf(states.get(primary))));
        }
        if (configured != null && !states.isEmpty()) {
            primaries.put(configured, serverIdOf(states.get(configured)));
        }
        Set<InstanceKey> writers = primaries.keySet().stream()
                .filter(primary -> !readOnly.contains(primary))
                .collect(Collectors.toUnmodifiableSet());
        InstanceKey readOnlyPrimary = writers.isEmpty()
                ? primaries.keySet().stream()
                        // After a failover, name the promoted server as the read-only primary. The old primary is in
                        // the read-only set too, even if it is writable, and must not be chosen.
                        .min(Comparator.comparing((InstanceKey primary) -> !replacedBy.containsKey(primary))
                                .thenComparing(Comparator.naturalOrder()))
                        .orElse(null)
                : null;

        // The store may list a primary by another address than the one in its replicas' channels.
        List<ServerStatus> primaryStates = primaries.keySet().stream()
                .filter(primary -> !movedAddresses.containsKey(primary))
                .flatMap(primary -> Stream.ofNullable(states.get(primary)))
                .toList();
        states.forEach((server, state) -> {
            if (Set.of().equals(primariesByServer.get(server))
                    && primaryStates.stream().anyMatch(state::isFromSameServerAs)) {
                primaries.put(server, state.id());
            }
        });
        Map<InstanceKey, Set<InstanceKey>> primariesOf = new HashMap<>();
        primariesByServer.forEach((server, upstream) -> {
            ServerStatus state = Objects.requireNonNull(states.get(server));
            // Galera nodes often share a server_id. So an unreachable node must not be mistaken for a second address of
            // a writable node.
            boolean isUnreachableNode = state.view() != null && state.refusal() != null;
            boolean writes = primaries.containsKey(server) && !readOnly.contains(server) && !isUnreachableNode;
            Set<InstanceKey> counted =
                    upstream.stream().filter(writers::contains).collect(Collectors.toUnmodifiableSet());
            if (counted.isEmpty() && !writes && (!upstream.isEmpty() || primaries.containsKey(server))) {
                // After a failover, the old primary and its replicas are measured against the new primary.
                // The position of a cluster node can be compared only with that of another node.
                Set<InstanceKey> ahead = writers.stream()
                        .filter(writer -> !hasGaleraPosition(state) || isClusterNode(states.get(writer)))
                        .collect(Collectors.toUnmodifiableSet());
                counted = (ahead.isEmpty() ? upstream : ahead)
                        .stream().filter(primary -> !primary.equals(server)).collect(Collectors.toUnmodifiableSet());
            }
            if (!counted.isEmpty()) {
                primariesOf.put(server, counted);
            }
        });
        return new ReplicationRoles(
                Map.copyOf(primariesOf),
                Map.copyOf(primaries),
                Set.copyOf(upstreamServers),
                Set.copyOf(movedAddresses.keySet()),
                readOnlyPrimary,
                states.values().stream().anyMatch(state -> state.view() != null)
                        ? findUpstreamPrimariesByServer(states, byId)
                        : Map.of());
    }

    /**
     * Returns whether a server without a replication source is the primary that the {@code Primary} setting names by
     * another address, such as a virtual IP address.
     */
    private static boolean isAliasOfConfiguredPrimary(ServerStatus state, @Nullable ServerStatus primary) {
        return primary != null
                && state.isFromSameServerAs(primary)
                && state.refusal() == null
                && state.sources().isEmpty()
                && state.timeline() == null
                && state.view() == null;
    }

    private static Map<InstanceKey, Set<InstanceKey>> findUpstreamPrimariesByServer(
            Map<InstanceKey, ServerStatus> states, Map<String, InstanceKey> byId) {
        Map<InstanceKey, Set<InstanceKey>> sources = new HashMap<>();
        states.forEach((server, state) ->
                sources.put(server, resolveReplicationSources(state, states, byId, new HashSet<>(), Map.of())));
        Map<InstanceKey, Set<InstanceKey>> origins = new HashMap<>();
        for (InstanceKey server : states.keySet()) {
            Set<InstanceKey> upstream = findUpstreamPrimaries(server, sources, Set.of());
            upstream.add(server);
            // One server may be probed at several addresses, so map each address to the one that stands for the
            // server's id.
            origins.put(
                    server,
                    upstream.stream()
                            .map(origin -> byId.getOrDefault(serverIdOf(states.get(origin)), origin))
                            .collect(Collectors.toUnmodifiableSet()));
        }
        return Map.copyOf(origins);
    }

    /**
     * Finds virtual IP addresses that have moved: at such an address, freno's connection reaches a different server
     * than the replicas' connections do. Each address maps to the id of the server that the replicas reach. If freno
     * reaches a replica at the address, the address is left out, because that replica's channel leads on to the right
     * primary.
     */
    private static Map<InstanceKey, String> findMovedVirtualIps(Map<InstanceKey, ServerStatus> states) {
        Map<InstanceKey, String> movedAddresses = new HashMap<>();
        states.forEach((server, state) -> {
            for (SourceChannel source : state.sources()) {
                ServerStatus reached = states.get(source.address());
                boolean followsItself = source.address().equals(server) && source.isReceiving() && state.view() == null;
                if (followsItself
                        || (reached != null
                                && source.isConnectedToOtherServerThan(reached)
                                && leadsToNoOtherPrimary(source.address(), states))) {
                    movedAddresses.merge(source.address(), source.id(), (some, other) -> some.isEmpty() ? other : some);
                }
            }
        });
        return movedAddresses;
    }

    /**
     * Returns whether the server that freno reaches at an address has no source, or replicates from that same address,
     * directly or through relays.
     */
    private static boolean leadsToNoOtherPrimary(InstanceKey address, Map<InstanceKey, ServerStatus> states) {
        Set<InstanceKey> visited = new HashSet<>();
        InstanceKey next = address;
        while (visited.add(next)) {
            ServerStatus state = states.get(next);
            if (state == null || (state.sources().isEmpty() && !next.equals(address))) {
                return false;
            }
            if (state.sources().stream().allMatch(channel -> channel.address().equals(address))) {
                return true;
            }
            if (state.sources().size() > 1) {
                return false;
            }
            next = state.sources().getFirst().address();
        }
        return false;
    }

    /**
     * Returns whether all running replication channels are connected to a different server than the one that freno
     * reaches at the address of the configured primary.
     */
    private static boolean doReplicasUseAnotherServer(InstanceKey primary, Map<InstanceKey, ServerStatus> states) {
        ServerStatus reached = states.get(primary);
        List<SourceChannel> current = states.values().stream()
                .flatMap(state -> state.sources().stream())
                .filter(SourceChannel::isReceiving)
                .toList();
        return reached != null
                && !current.isEmpty()
                && current.stream().allMatch(source -> source.isConnectedToOtherServerThan(reached));
    }

    private static String serverIdOf(@Nullable ServerStatus state) {
        return state == null ? "" : state.id();
    }

    /**
     * Returns the address of each server id, preferring listed addresses. An id that several listed servers share is
     * left out, because unrelated servers often have the same {@code server_id}. A member of a replication group that is
     * listed by its own address and by that of MySQL Router is one server.
     */
    private static Map<String, InstanceKey> addressesByServerId(
            Map<InstanceKey, ServerStatus> states, Set<InstanceKey> listed) {
        Map<String, InstanceKey> byId = new HashMap<>();
        Set<String> ambiguous = new HashSet<>(Set.of(""));
        states.forEach((server, state) -> {
            InstanceKey first = listed.contains(server) ? byId.putIfAbsent(state.id(), server) : null;
            if (first != null && !isSameGroupMember(state, Objects.requireNonNull(states.get(first)))) {
                ambiguous.add(state.id());
            }
        });
        states.keySet().stream().sorted().forEach(server -> byId.putIfAbsent(serverIdOf(states.get(server)), server));
        byId.keySet().removeAll(ambiguous);
        return byId;
    }

    private static boolean isSameGroupMember(ServerStatus one, ServerStatus other) {
        return one.view() != null && ServerStatus.isUuid(one.id()) && ServerMatcher.isSameServer(one, other);
    }

    private static Set<InstanceKey> resolveReplicationSources(
            ServerStatus state,
            Map<InstanceKey, ServerStatus> states,
            Map<String, InstanceKey> byId,
            Set<InstanceKey> upstreamServers,
            Map<InstanceKey, String> movedAddresses) {
        Set<InstanceKey> sources = new HashSet<>();
        boolean anyConnected = state.sources().stream().anyMatch(SourceChannel::wasStarted);
        for (SourceChannel source : state.sources()) {
            InstanceKey address = source.address();
            upstreamServers.add(address);
            // A stopped channel may still show the server id of an earlier source. So prefer the id that a running
            // channel to the same address reports.
            String latest = movedAddresses.getOrDefault(address, "");
            String id = source.wasStarted() && (source.isReceiving() || latest.isEmpty()) ? source.id() : latest;
            if (movedAddresses.containsKey(address) || (source.wasStarted() && !states.containsKey(address))) {
                // The replica may use an address for its source that freno cannot use, so look the source up by its
                // server id.
                sources.add(byId.getOrDefault(id, address));
            } else if (states.containsKey(address) || !anyConnected) {
                // Ignore a replication channel that was never started if the replica uses another channel and freno has
                // no status of the unused channel's source.
                sources.add(address);
            }
        }
        ClusterView view = state.view();
        if (view != null && !view.cluster().isEmpty() && state.refusal() == null) {
            Set<InstanceKey> unreachable = new HashSet<>();
            states.forEach((server, other) -> {
                if (other.isInCluster(view.cluster())) {
                    (other.refusal() == null ? sources : unreachable).add(server);
                }
            });
            if (sources.size() < view.dataNodeCount()) {
                sources.addAll(unreachable);
            }
        }
        return sources;
    }

    /**
     * Returns the replication graph (each server's sources) for computing one server's lag. A Galera or Group
     * Replication node is compared only with the other nodes and with its own external source, so the other nodes'
     * sources are removed from the graph.
     */
    private static Map<InstanceKey, Set<InstanceKey>> buildReplicationGraph(
            InstanceKey server, Map<InstanceKey, Set<InstanceKey>> sources, Map<InstanceKey, ServerStatus> states) {
        if (!isClusterNode(states.get(server))) {
            return sources;
        }
        Map<InstanceKey, Set<InstanceKey>> seen = new HashMap<>(sources);
        for (InstanceKey source : sources.getOrDefault(server, Set.of())) {
            if (isClusterNode(states.get(source))) {
                seen.put(source, Set.of());
            }
        }
        return seen;
    }

    private static boolean hasGaleraPosition(ServerStatus state) {
        ReplicationPosition applied = state.applied();
        return applied != null && applied.isComparableOnlyWithinCluster();
    }

    private static boolean isClusterNode(@Nullable ServerStatus state) {
        return state != null && state.view() != null;
    }

    private static Set<InstanceKey> copyWithServer(InstanceKey more, Set<InstanceKey> some) {
        Set<InstanceKey> all = new HashSet<>(some);
        all.add(more);
        return all;
    }

    /**
     * Returns the primaries upstream of a server: its direct or indirect sources that have no source of their own, take
     * part in circular replication, or have been promoted.
     */
    private static Set<InstanceKey> findUpstreamPrimaries(
            InstanceKey server, Map<InstanceKey, Set<InstanceKey>> sources, Set<InstanceKey> writers) {
        Set<InstanceKey> primariesByServer = new HashSet<>();
        for (InstanceKey above : allUpstreamServersOf(server, sources)) {
            boolean writes = sources.getOrDefault(above, Set.of()).isEmpty() || writers.contains(above);
            if (!above.equals(server)
                    && (writes || allUpstreamServersOf(above, sources).contains(above))) {
                primariesByServer.add(above);
            }
        }
        return primariesByServer;
    }

    /** Returns the direct and indirect replication sources of a server. */
    private static Set<InstanceKey> allUpstreamServersOf(
            InstanceKey server, Map<InstanceKey, Set<InstanceKey>> sources) {
        Set<InstanceKey> above = new HashSet<>();
        Deque<InstanceKey> pending = new ArrayDeque<>(List.of(server));
        while (!pending.isEmpty()) {
            for (InstanceKey source : sources.getOrDefault(pending.remove(), Set.of())) {
                if (above.add(source)) {
                    pending.add(source);
                }
            }
        }
        return above;
    }

    /** Returns a copy of these roles with additional servers that freno must probe. */
    ReplicationRoles withExtraProbedServers(Set<InstanceKey> servers) {
        Set<InstanceKey> all = new HashSet<>(upstreamServers);
        all.addAll(servers);
        return new ReplicationRoles(primariesOf, primaries, Set.copyOf(all), movedAddresses, readOnly, origins);
    }

    /** Returns a copy of these roles with one more primary, which freno probes at the given addresses. */
    ReplicationRoles withPrimaryAt(List<ObservedServer> addresses) {
        Map<InstanceKey, String> all = new HashMap<>(primaries);
        addresses.forEach(server -> all.put(server.address(), server.serverId()));
        InstanceKey readOnlyPrimary = addresses.stream()
                .filter(ObservedServer::isKnownReadOnly)
                .map(ObservedServer::address)
                .min(Comparator.naturalOrder())
                .orElse(readOnly);
        return new ReplicationRoles(
                primariesOf, Map.copyOf(all), upstreamServers, movedAddresses, readOnlyPrimary, origins);
    }

    /** Returns whether one of two servers replicates from the other, or both replicate from the same primary. */
    public boolean shareUpstreamPrimary(InstanceKey one, InstanceKey other) {
        return !Collections.disjoint(origins.getOrDefault(one, Set.of()), origins.getOrDefault(other, Set.of()));
    }

    public boolean isPrimary(InstanceKey server) {
        return primaries.containsKey(server);
    }

    /**
     * Returns whether a server is a primary that replicates from no other primary, and so cannot lag. The active
     * servers of a master-master pair can lag.
     */
    public boolean isPrimaryWithoutLag(InstanceKey server) {
        return isPrimary(server) && !primariesOf.containsKey(server);
    }

    /**
     * Returns whether these replication roles differ from the earlier ones only by added replicas, so that all measured
     * lags stay valid.
     */
    public boolean onlyAddsReplicasTo(ReplicationRoles before) {
        return primaries.equals(before.primaries)
                && primaries.keySet().stream()
                        .allMatch(server -> isPrimaryWithoutLag(server) == before.isPrimaryWithoutLag(server))
                && Objects.equals(readOnly, before.readOnly)
                && before.primariesOf.entrySet().stream()
                        .allMatch(replica -> replica.getValue().equals(primariesOf.get(replica.getKey())));
    }

    /**
     * Returns whether the primary at an address is the same server, judged by its server id, as the primary that an
     * earlier topology had at a given address.
     */
    public boolean isSamePrimary(InstanceKey old, ReplicationRoles before, InstanceKey primary) {
        String id = before.primaries.getOrDefault(old, "");
        return id.isEmpty() ? old.equals(primary) : id.equals(primaries.get(primary));
    }
}
