package dev.freno.server.stores.topology;

import dev.freno.core.position.Position;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.topology.ServerState.Source;
import dev.freno.server.stores.topology.ServerState.View;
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
 * @param primaries each primary with its {@link ServerState#id}, which is empty until the primary has answered
 * @param followed the servers that freno probes even if the store does not list them, mostly replication sources
 * @param movedAddresses the addresses at which freno reaches another server than the replicas do, and so must reconnect
 * @param readOnly one of the primaries if none of them accepts writes; otherwise null
 * @param origins for each server, the server itself and the primaries above it; empty unless the store has a Galera
 *     cluster or a replication group
 */
public record Roles(
        Map<InstanceKey, Set<InstanceKey>> primariesOf,
        Map<InstanceKey, String> primaries,
        Set<InstanceKey> followed,
        Set<InstanceKey> movedAddresses,
        @Nullable InstanceKey readOnly,
        Map<InstanceKey, Set<InstanceKey>> origins) {
    public static final Roles NONE = new Roles(Map.of(), Map.of(), Set.of(), Set.of(), null, Map.of());

    /**
     * Computes the roles of a store's servers.
     *
     * @param states the replication status of each server
     * @param listed the servers that the store lists
     * @param readOnly the servers that accept no writes
     * @param replacedBy for each promoted server, the servers that it has replaced. They are treated as its replicas
     * @param configured the value of {@code Primary}; null if it is not set
     * @param terms the highest PostgreSQL timeline of each cluster; a primary on a lower timeline has been replaced
     */
    public static Roles of(
            Map<InstanceKey, ServerState> states,
            Set<InstanceKey> listed,
            Set<InstanceKey> readOnly,
            Map<InstanceKey, Set<InstanceKey>> replacedBy,
            @Nullable InstanceKey configured,
            Map<String, Long> terms) {
        Roles byTimeline = configured == null ? TimelineRoles.roles(states, listed, readOnly, terms) : null;
        if (byTimeline != null) {
            return byTimeline;
        }
        Map<String, InstanceKey> byId = byId(states, listed);
        Set<InstanceKey> followed = new HashSet<>(configured == null ? Set.of() : Set.of(configured));
        Map<InstanceKey, String> movedAddresses = findMovedAddresses(states);
        if (configured != null && readOnly.contains(configured) && isBypassed(configured, states)) {
            movedAddresses.put(configured, "");
        }
        Map<InstanceKey, Set<InstanceKey>> sources = new HashMap<>();
        states.forEach((server, state) -> {
            Set<InstanceKey> upstream = configured == null
                    ? sources(state, states, byId, followed, movedAddresses)
                    : isAliasOf(state, states.get(configured)) ? new HashSet<>() : new HashSet<>(Set.of(configured));
            if (configured != null) {
                state.sources().stream()
                        .map(Source::address)
                        .filter(replacedBy::containsKey)
                        .forEach(upstream::add);
            }
            upstream.remove(server);
            sources.put(server, upstream);
        });
        replacedBy.forEach((writer, former) -> former.forEach(old -> {
            if (sources.computeIfPresent(old, (key, upstream) -> with(writer, upstream)) != null) {
                followed.add(writer);
            }
        }));

        Map<InstanceKey, Set<InstanceKey>> ends = new HashMap<>();
        Map<InstanceKey, String> primaries = new HashMap<>();
        for (InstanceKey server : states.keySet()) {
            Set<InstanceKey> upstream = primariesAbove(server, asSeenBy(server, sources, states), replacedBy.keySet());
            ends.put(server, upstream);
            upstream.forEach(primary -> primaries.put(primary, id(states.get(primary))));
        }
        if (configured != null && !states.isEmpty()) {
            primaries.put(configured, id(states.get(configured)));
        }
        Set<InstanceKey> writers = primaries.keySet().stream()
                .filter(primary -> !readOnly.contains(primary))
                .collect(Collectors.toUnmodifiableSet());
        InstanceKey readOnlyPrimary = writers.isEmpty()
                ? primaries.keySet().stream()
                        // Report the promoted server as the read-only primary, and not the primary that it replaced,
                        // which is treated as read-only even if it is writable.
                        .min(Comparator.comparing((InstanceKey primary) -> !replacedBy.containsKey(primary))
                                .thenComparing(Comparator.naturalOrder()))
                        .orElse(null)
                : null;

        // The store may list a primary by another address than the one in its replicas' channels.
        List<ServerState> primaryStates = primaries.keySet().stream()
                .filter(primary -> !movedAddresses.containsKey(primary))
                .flatMap(primary -> Stream.ofNullable(states.get(primary)))
                .toList();
        states.forEach((server, state) -> {
            if (Set.of().equals(ends.get(server)) && primaryStates.stream().anyMatch(state::isOfTheSameAs)) {
                primaries.put(server, state.id());
            }
        });
        Map<InstanceKey, Set<InstanceKey>> primariesOf = new HashMap<>();
        ends.forEach((server, upstream) -> {
            ServerState state = Objects.requireNonNull(states.get(server));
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
                        .filter(writer -> !countsWithinCluster(state) || isNode(states.get(writer)))
                        .collect(Collectors.toUnmodifiableSet());
                counted = (ahead.isEmpty() ? upstream : ahead)
                        .stream().filter(primary -> !primary.equals(server)).collect(Collectors.toUnmodifiableSet());
            }
            if (!counted.isEmpty()) {
                primariesOf.put(server, counted);
            }
        });
        return new Roles(
                Map.copyOf(primariesOf),
                Map.copyOf(primaries),
                Set.copyOf(followed),
                Set.copyOf(movedAddresses.keySet()),
                readOnlyPrimary,
                states.values().stream().anyMatch(state -> state.view() != null) ? origins(states, byId) : Map.of());
    }

    /**
     * Returns whether a server without a replication source is the primary that the {@code Primary} setting names by
     * another address, such as a virtual IP address.
     */
    private static boolean isAliasOf(ServerState state, @Nullable ServerState primary) {
        return primary != null
                && state.isOfTheSameAs(primary)
                && state.refusal() == null
                && state.sources().isEmpty()
                && state.term() == null
                && state.view() == null;
    }

    private static Map<InstanceKey, Set<InstanceKey>> origins(
            Map<InstanceKey, ServerState> states, Map<String, InstanceKey> byId) {
        Map<InstanceKey, Set<InstanceKey>> sources = new HashMap<>();
        states.forEach((server, state) -> sources.put(server, sources(state, states, byId, new HashSet<>(), Map.of())));
        Map<InstanceKey, Set<InstanceKey>> origins = new HashMap<>();
        for (InstanceKey server : states.keySet()) {
            Set<InstanceKey> upstream = primariesAbove(server, sources, Set.of());
            upstream.add(server);
            // One server may be probed at several addresses, so map each address to the one that stands for the
            // server's id.
            origins.put(
                    server,
                    upstream.stream()
                            .map(origin -> byId.getOrDefault(id(states.get(origin)), origin))
                            .collect(Collectors.toUnmodifiableSet()));
        }
        return Map.copyOf(origins);
    }

    /**
     * Returns the source addresses that lead freno to a different server than they lead the replicas, as after a
     * virtual IP address has moved. Each address maps to the id of the server that the replicas are connected to. An
     * address is not returned if freno reaches a replica there, because that replica's channel still leads to the right
     * primary.
     */
    private static Map<InstanceKey, String> findMovedAddresses(Map<InstanceKey, ServerState> states) {
        Map<InstanceKey, String> movedAddresses = new HashMap<>();
        states.forEach((server, state) -> {
            for (Source source : state.sources()) {
                ServerState reached = states.get(source.address());
                boolean followsItself = source.address().equals(server) && source.isReceiving() && state.view() == null;
                if (followsItself
                        || (reached != null
                                && source.isAnotherThan(reached)
                                && reached.sources().stream()
                                        .allMatch(channel -> channel.address().equals(source.address())))) {
                    movedAddresses.merge(source.address(), source.id(), (some, other) -> some.isEmpty() ? other : some);
                }
            }
        });
        return movedAddresses;
    }

    /**
     * Returns whether all running replication channels are connected to a different server than the one that freno
     * reaches at the address of the configured primary.
     */
    private static boolean isBypassed(InstanceKey primary, Map<InstanceKey, ServerState> states) {
        ServerState reached = states.get(primary);
        List<Source> current = states.values().stream()
                .flatMap(state -> state.sources().stream())
                .filter(Source::isReceiving)
                .toList();
        return reached != null
                && !current.isEmpty()
                && current.stream().allMatch(source -> source.isAnotherThan(reached));
    }

    private static String id(@Nullable ServerState state) {
        return state == null ? "" : state.id();
    }

    /**
     * Returns the address of each server id, preferring listed addresses. An id that several listed servers share is
     * left out, because unrelated servers often have the same {@code server_id}.
     */
    private static Map<String, InstanceKey> byId(Map<InstanceKey, ServerState> states, Set<InstanceKey> listed) {
        Map<String, InstanceKey> byId = new HashMap<>();
        Set<String> ambiguous = new HashSet<>(Set.of(""));
        states.forEach((server, state) -> {
            if (listed.contains(server) && byId.putIfAbsent(state.id(), server) != null) {
                ambiguous.add(state.id());
            }
        });
        states.keySet().stream().sorted().forEach(server -> byId.putIfAbsent(id(states.get(server)), server));
        byId.keySet().removeAll(ambiguous);
        return byId;
    }

    private static Set<InstanceKey> sources(
            ServerState state,
            Map<InstanceKey, ServerState> states,
            Map<String, InstanceKey> byId,
            Set<InstanceKey> followed,
            Map<InstanceKey, String> movedAddresses) {
        Set<InstanceKey> sources = new HashSet<>();
        boolean anyConnected = state.sources().stream().anyMatch(Source::isConnected);
        for (Source source : state.sources()) {
            InstanceKey address = source.address();
            followed.add(address);
            // A stopped channel may still show the server id of an earlier source. So prefer the id that a running
            // channel to the same address reports.
            String latest = movedAddresses.getOrDefault(address, "");
            String id = source.isConnected() && (source.isReceiving() || latest.isEmpty()) ? source.id() : latest;
            if (movedAddresses.containsKey(address) || (source.isConnected() && !states.containsKey(address))) {
                // The replica may use an address for its source that freno cannot use, so look the source up by its
                // server id.
                sources.add(byId.getOrDefault(id, address));
            } else if (states.containsKey(address) || !anyConnected) {
                // If the replica also has a channel in use, a channel that was never started counts only if freno can
                // reach that channel's source.
                sources.add(address);
            }
        }
        View view = state.view();
        if (view != null && !view.cluster().isEmpty() && state.refusal() == null) {
            Set<InstanceKey> unreachable = new HashSet<>();
            states.forEach((server, other) -> {
                if (other.isIn(view.cluster())) {
                    (other.refusal() == null ? sources : unreachable).add(server);
                }
            });
            if (sources.size() < view.nodes()) {
                sources.addAll(unreachable);
            }
        }
        return sources;
    }

    /**
     * Returns the replication sources of all servers as they apply to the lag of one server. A node of a Galera cluster
     * or replication group is compared directly with the other nodes, so the sources of those nodes are removed. An
     * external source therefore counts only for the node that replicates from it.
     */
    private static Map<InstanceKey, Set<InstanceKey>> asSeenBy(
            InstanceKey server, Map<InstanceKey, Set<InstanceKey>> sources, Map<InstanceKey, ServerState> states) {
        if (!isNode(states.get(server))) {
            return sources;
        }
        Map<InstanceKey, Set<InstanceKey>> seen = new HashMap<>(sources);
        for (InstanceKey source : sources.getOrDefault(server, Set.of())) {
            if (isNode(states.get(source))) {
                seen.put(source, Set.of());
            }
        }
        return seen;
    }

    private static boolean countsWithinCluster(ServerState state) {
        Position applied = state.applied();
        return applied != null && applied.isWithinCluster();
    }

    private static boolean isNode(@Nullable ServerState state) {
        return state != null && state.view() != null;
    }

    private static Set<InstanceKey> with(InstanceKey more, Set<InstanceKey> some) {
        Set<InstanceKey> all = new HashSet<>(some);
        all.add(more);
        return all;
    }

    /**
     * Returns the primaries upstream of a server: its direct or indirect sources that have no source of their own, take
     * part in circular replication, or have been promoted.
     */
    private static Set<InstanceKey> primariesAbove(
            InstanceKey server, Map<InstanceKey, Set<InstanceKey>> sources, Set<InstanceKey> writers) {
        Set<InstanceKey> ends = new HashSet<>();
        for (InstanceKey above : allSourcesOf(server, sources)) {
            boolean writes = sources.getOrDefault(above, Set.of()).isEmpty() || writers.contains(above);
            if (!above.equals(server) && (writes || allSourcesOf(above, sources).contains(above))) {
                ends.add(above);
            }
        }
        return ends;
    }

    /** Returns the direct and indirect replication sources of a server. */
    private static Set<InstanceKey> allSourcesOf(InstanceKey server, Map<InstanceKey, Set<InstanceKey>> sources) {
        Set<InstanceKey> above = new HashSet<>();
        Deque<InstanceKey> left = new ArrayDeque<>(List.of(server));
        while (!left.isEmpty()) {
            for (InstanceKey source : sources.getOrDefault(left.remove(), Set.of())) {
                if (above.add(source)) {
                    left.add(source);
                }
            }
        }
        return above;
    }

    /** Returns a copy of these roles with additional servers that freno must probe. */
    Roles alsoProbing(Set<InstanceKey> servers) {
        Set<InstanceKey> all = new HashSet<>(followed);
        all.addAll(servers);
        return new Roles(primariesOf, primaries, Set.copyOf(all), movedAddresses, readOnly, origins);
    }

    /** Returns whether one of two servers replicates from the other, or both replicate from the same primary. */
    public boolean areTogether(InstanceKey one, InstanceKey other) {
        return !Collections.disjoint(origins.getOrDefault(one, Set.of()), origins.getOrDefault(other, Set.of()));
    }

    public boolean isPrimary(InstanceKey server) {
        return primaries.containsKey(server);
    }

    /** Returns whether a server is a primary that need not apply the writes of another primary. */
    public boolean isPurePrimary(InstanceKey server) {
        return isPrimary(server) && !primariesOf.containsKey(server);
    }

    /**
     * Returns whether these replication roles differ from the earlier ones only by added replicas, so that all measured
     * lags stay valid.
     */
    public boolean onlyAddsTo(Roles before) {
        return primaries.equals(before.primaries)
                && primaries.keySet().stream().allMatch(server -> isPurePrimary(server) == before.isPurePrimary(server))
                && Objects.equals(readOnly, before.readOnly)
                && before.primariesOf.entrySet().stream()
                        .allMatch(replica -> replica.getValue().equals(primariesOf.get(replica.getKey())));
    }

    /** Returns whether a present primary is the same server as a primary of the earlier roles. */
    public boolean isSame(InstanceKey old, Roles before, InstanceKey primary) {
        String id = before.primaries.getOrDefault(old, "");
        return id.isEmpty() ? old.equals(primary) : id.equals(primaries.get(primary));
    }
}
