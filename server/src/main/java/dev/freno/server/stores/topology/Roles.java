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
 * Who follows whom in one store. The sources of a server, theirs, and so on lead to its primaries: those that follow
 * nobody, and those that follow each other in a circle. Of several primaries those count that take writes, if any does.
 *
 * <p>Immutable.
 *
 * @param primariesOf for each server that can be behind, behind whom
 * @param primaries whom others follow in the end, each with its {@link ServerState#id}, which is empty until it is
 *     known
 * @param followed all servers that others name as their sources, also those that have not told anything yet
 * @param movedAddresses those at whose address freno reaches another server than the ones that follow it: it has to connect
 *     again
 * @param readOnly a primary, if none of them takes writes; null else
 * @param origins where all comes from that a server has: itself, and the ends of its way from source to source; only of
 *     a store with a cluster in which all replicate to each other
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
     * The roles of servers.
     *
     * @param states what each says
     * @param listed those that the store lists
     * @param readOnly the primaries that take no writes
     * @param overtaken for each replica that takes writes and has written what its sources lack, those sources of which
     *     it has everything and gets nothing: after a failover, the new primary may still name the old one
     * @param configured the primary of all, null where the servers tell
     * @param terms by cluster, a term that some server has had: who leads by an earlier one was replaced
     */
    public static Roles of(
            Map<InstanceKey, ServerState> states,
            Set<InstanceKey> listed,
            Set<InstanceKey> readOnly,
            Map<InstanceKey, Set<InstanceKey>> overtaken,
            @Nullable InstanceKey configured,
            Map<String, Long> terms) {
        Roles told = configured == null ? TimelineRoles.roles(states, listed, readOnly, terms) : null;
        if (told != null) {
            return told;
        }
        Map<String, InstanceKey> byId = byId(states, listed);
        Set<InstanceKey> followed = new HashSet<>(configured == null ? Set.of() : Set.of(configured));
        Map<InstanceKey, String> movedAddresses = findMovedAddresses(states);
        if (configured != null && readOnly.contains(configured) && isAbandoned(configured, states)) {
            movedAddresses.put(configured, "");
        }
        Map<InstanceKey, Set<InstanceKey>> sources = new HashMap<>();
        states.forEach((server, state) -> {
            Set<InstanceKey> its = configured == null
                    ? sources(state, states, byId, followed, movedAddresses)
                    : isTheSame(state, states.get(configured)) ? new HashSet<>() : new HashSet<>(Set.of(configured));
            if (configured != null) {
                state.sources().stream()
                        .map(Source::address)
                        .filter(overtaken::containsKey)
                        .forEach(its::add);
            }
            its.remove(server);
            sources.put(server, its);
        });
        overtaken.forEach((writer, former) -> former.forEach(old -> {
            if (sources.computeIfPresent(old, (key, its) -> with(writer, its)) != null) {
                followed.add(writer);
            }
        }));

        Map<InstanceKey, Set<InstanceKey>> ends = new HashMap<>();
        Map<InstanceKey, String> primaries = new HashMap<>();
        for (InstanceKey server : states.keySet()) {
            Set<InstanceKey> its = ends(server, asSeenBy(server, sources, states), overtaken.keySet());
            ends.put(server, its);
            its.forEach(primary -> primaries.put(primary, id(states.get(primary))));
        }
        if (configured != null && !states.isEmpty()) {
            primaries.put(configured, id(states.get(configured)));
        }
        Set<InstanceKey> writers = primaries.keySet().stream()
                .filter(primary -> !readOnly.contains(primary))
                .collect(Collectors.toUnmodifiableSet());
        InstanceKey locked = writers.isEmpty()
                ? primaries.keySet().stream()
                        // A replaced primary counts as read-only even if it is not, so its successor is named.
                        .min(Comparator.comparing((InstanceKey primary) -> !overtaken.containsKey(primary))
                                .thenComparing(Comparator.naturalOrder()))
                        .orElse(null)
                : null;

        // A primary may be listed by a name that is not the one by which the others follow it.
        List<ServerState> leading = primaries.keySet().stream()
                .filter(primary -> !movedAddresses.containsKey(primary))
                .flatMap(primary -> Stream.ofNullable(states.get(primary)))
                .toList();
        states.forEach((server, state) -> {
            if (Set.of().equals(ends.get(server)) && leading.stream().anyMatch(state::isOfTheSameAs)) {
                primaries.put(server, state.id());
            }
        });
        Map<InstanceKey, Set<InstanceKey>> primariesOf = new HashMap<>();
        ends.forEach((server, its) -> {
            ServerState state = Objects.requireNonNull(states.get(server));
            // Nodes of a cluster often have one number, and a silent one is not another name of those that answer.
            boolean isSilentNode = state.view() != null && state.refusal() != null;
            boolean writes = primaries.containsKey(server) && !readOnly.contains(server) && !isSilentNode;
            Set<InstanceKey> counted = its.stream().filter(writers::contains).collect(Collectors.toUnmodifiableSet());
            if (counted.isEmpty() && !writes && (!its.isEmpty() || primaries.containsKey(server))) {
                // After a failover it may still follow the old primary, or be that: it lacks what the new one writes.
                // A node of a cluster can be compared with other nodes only.
                Set<InstanceKey> ahead = writers.stream()
                        .filter(writer -> !countsWithinCluster(state) || isNode(states.get(writer)))
                        .collect(Collectors.toUnmodifiableSet());
                counted = (ahead.isEmpty() ? its : ahead)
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
                locked,
                states.values().stream().anyMatch(state -> state.view() != null) ? origins(states, byId) : Map.of());
    }

    /** Whether a server that follows nobody is the configured primary, which may be the name of a service. */
    private static boolean isTheSame(ServerState state, @Nullable ServerState primary) {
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
            Set<InstanceKey> its = ends(server, sources, Set.of());
            its.add(server);
            // One server may be known by several names.
            origins.put(
                    server,
                    its.stream()
                            .map(origin -> byId.getOrDefault(id(states.get(origin)), origin))
                            .collect(Collectors.toUnmodifiableSet()));
        }
        return Map.copyOf(origins);
    }

    /**
     * The addresses at which freno reaches another server than those that follow it: an address has moved, and a
     * connection stayed. One that follows others in turn leads to the right primary all the same. Each with the id of
     * the server that its followers reach there.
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
                                        .allMatch(its -> its.address().equals(source.address())))) {
                    movedAddresses.merge(source.address(), source.id(), (some, other) -> some.isEmpty() ? other : some);
                }
            }
        });
        return movedAddresses;
    }

    /**
     * Whether all that say from whom they replicate name another server: this one may have been replaced, and its
     * address moved.
     */
    private static boolean isAbandoned(InstanceKey primary, Map<InstanceKey, ServerState> states) {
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
     * Those that are listed come first. People give the same number to servers that have nothing to do with each other.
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
            // Without a connection the id may be that of the source before, or empty. Others may be connected now.
            String latest = movedAddresses.getOrDefault(address, "");
            String id = source.isConnected() && (source.isReceiving() || latest.isEmpty()) ? source.id() : latest;
            if (movedAddresses.containsKey(address) || (source.isConnected() && !states.containsKey(address))) {
                // Freno may know it by another name, or reach it only by that.
                sources.add(byId.getOrDefault(id, address));
            } else if (states.containsKey(address) || !anyConnected) {
                // Else it is a channel that was set up once and never used, which says nothing about the others.
                sources.add(address);
            }
        }
        View view = state.view();
        if (view != null && !view.cluster().isEmpty() && state.refusal() == null) {
            Set<InstanceKey> silent = new HashSet<>();
            states.forEach((server, other) -> {
                if (other.isIn(view.cluster())) {
                    (other.refusal() == null ? sources : silent).add(server);
                }
            });
            if (sources.size() < view.nodes()) {
                sources.addAll(silent);
            }
        }
        return sources;
    }

    /**
     * The sources as they count for one server. A node of a cluster is compared only with the other nodes, and they
     * with what they replicate from outside: so for a node, the others follow nobody.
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

    /** Where the way from source to source ends, and who else on it writes. */
    private static Set<InstanceKey> ends(
            InstanceKey server, Map<InstanceKey, Set<InstanceKey>> sources, Set<InstanceKey> writers) {
        Set<InstanceKey> ends = new HashSet<>();
        for (InstanceKey above : above(server, sources)) {
            boolean writes = sources.getOrDefault(above, Set.of()).isEmpty() || writers.contains(above);
            if (!above.equals(server) && (writes || above(above, sources).contains(above))) {
                ends.add(above);
            }
        }
        return ends;
    }

    /** The sources of a server, theirs, and so on. */
    private static Set<InstanceKey> above(InstanceKey server, Map<InstanceKey, Set<InstanceKey>> sources) {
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

    /** Returns the same roles, with further servers that freno must probe. */
    Roles alsoProbing(Set<InstanceKey> servers) {
        Set<InstanceKey> all = new HashSet<>(followed);
        all.addAll(servers);
        return new Roles(primariesOf, primaries, Set.copyOf(all), movedAddresses, readOnly, origins);
    }

    /** Whether one of two servers gets what the other writes, or both get the same. */
    public boolean areTogether(InstanceKey one, InstanceKey other) {
        return !Collections.disjoint(origins.getOrDefault(one, Set.of()), origins.getOrDefault(other, Set.of()));
    }

    public boolean isPrimary(InstanceKey server) {
        return primaries.containsKey(server);
    }

    /** Whether it is a primary that follows no other one. */
    public boolean isPurePrimary(InstanceKey server) {
        return isPrimary(server) && !primariesOf.containsKey(server);
    }

    /**
     * Whether the only news is whom some servers follow of which that was not known before, and which nobody follows.
     */
    public boolean onlyAddsTo(Roles before) {
        return primaries.equals(before.primaries)
                && primaries.keySet().stream().allMatch(server -> isPurePrimary(server) == before.isPurePrimary(server))
                && Objects.equals(readOnly, before.readOnly)
                && before.primariesOf.entrySet().stream()
                        .allMatch(known -> known.getValue().equals(primariesOf.get(known.getKey())));
    }

    /** Whether a primary of now is this one of before. */
    public boolean isSame(InstanceKey old, Roles before, InstanceKey primary) {
        String id = before.primaries.getOrDefault(old, "");
        return id.isEmpty() ? old.equals(primary) : id.equals(primaries.get(primary));
    }
}
