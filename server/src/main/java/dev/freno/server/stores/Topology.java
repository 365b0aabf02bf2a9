package dev.freno.server.stores;

import dev.freno.core.position.Position;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.Server.LagBaseline;
import dev.freno.server.stores.Server.TopologyInputs;
import dev.freno.server.stores.topology.Roles;
import dev.freno.server.stores.topology.ServerState;
import dev.freno.server.stores.topology.ServerState.Source;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * How the servers of a store belong together. It is never corrected, but found again when a server says something else
 * than the words that it was found by.
 *
 * <p>Immutable.
 *
 * @param words what each server had said
 * @param states the same of those that count
 * @param overtaken who has taken over from whom: see {@link FailoverDetector}
 * @param terms the latest term in each cluster. It outlives the server that had it until all others have been heard:
 *     one of them may be that server, under a new address
 */
record Topology(
        Roles roles,
        Map<InstanceKey, TopologyInputs> words,
        Map<InstanceKey, ServerState> states,
        Map<InstanceKey, Set<InstanceKey>> overtaken,
        Map<String, Long> terms) {
    /** Of servers of which nothing is known yet. */
    static final Topology NONE = new Topology(Roles.NONE, Map.of(), Map.of(), Map.of(), Map.of());

    /**
     * The topology by what is known now.
     *
     * @param overtaken as {@link FailoverDetector} finds it
     * @param configured the primary of all; null where the servers tell
     */
    static Topology of(
            Servers servers, Map<InstanceKey, Set<InstanceKey>> overtaken, @Nullable InstanceKey configured) {
        Map<InstanceKey, Server> asked = servers.asked();
        Map<InstanceKey, ServerState> states = new HashMap<>();
        asked.forEach((address, server) -> {
            if (server.state() != null) {
                states.put(address, server.state());
            }
        });
        states.keySet().removeIf(server -> servers.skipped().contains(server) && isNoClaimant(server, servers, states));
        lookBehindClosed(asked.values(), states);
        // A replica that was written to by mistake long ago, and has lost its connection, has taken over from nobody.
        Map<InstanceKey, Set<InstanceKey>> writing = new HashMap<>(overtaken);
        writing.keySet().removeIf(successor -> {
            Server its = Objects.requireNonNull(asked.get(successor));
            return Boolean.TRUE.equals(its.isReadOnly()) && !its.past().hasWritten();
        });
        Set<InstanceKey> readOnly = asked.values().stream()
                .filter(server -> Boolean.TRUE.equals(server.isReadOnly()) || server.hasStopped())
                .map(server -> server.key)
                .collect(Collectors.toCollection(HashSet::new));
        // While an old primary answers, it is known whether somebody writes there all the same.
        writing.values().stream()
                .flatMap(Set::stream)
                .filter(servers::isConnected)
                .forEach(readOnly::add);

        Map<String, Long> terms = latestTerms(servers, states.values());
        Roles roles;
        do {
            roles = Roles.of(states, servers.listed(), readOnly, writing, configured, terms);
        } while (forgetOthersThan(roles.followed(), servers.listed(), states));
        return new Topology(
                roles,
                asked.values().stream().collect(Collectors.toUnmodifiableMap(server -> server.key, Server::word)),
                Map.copyOf(states),
                Map.copyOf(overtaken),
                terms);
    }

    /**
     * A server that lets nobody in may be between replicas and their primary. Those that follow only that one have from
     * it what others wrote that follow nobody.
     */
    private static void lookBehindClosed(Collection<Server> asked, Map<InstanceKey, ServerState> states) {
        for (Server closed : asked) {
            if (closed.state() != null
                    || closed.failure() == null
                    || !closed.failure().kind().isRefusal()) {
                continue;
            }
            List<Position> passedOn = states.values().stream()
                    .filter(state -> state.applied() != null
                            && !state.sources().isEmpty()
                            && state.sources().stream()
                                    .allMatch(source -> source.address().equals(closed.key)))
                    .map(state -> Objects.requireNonNull(state.applied()))
                    .toList();
            List<Source> sources = asked.stream()
                    .filter(server -> server.hasUniqueServerId() && isAlone(Objects.requireNonNull(server.state())))
                    .filter(server -> passedOn.stream()
                            .anyMatch(position -> position.hasAnyOf(
                                    Objects.requireNonNull(server.state()).id())))
                    .map(server -> new Source(
                            server.key, Objects.requireNonNull(server.state()).id(), true))
                    .toList();
            if (!sources.isEmpty()) {
                states.put(closed.key, new ServerState("", sources, null, false, null));
            }
        }
    }

    private static boolean isAlone(ServerState state) {
        return state.sources().isEmpty() && state.refusal() == null && state.term() == null;
    }

    /** What servers say counts while the store lists them, or others follow them; whether there were any others. */
    private static boolean forgetOthersThan(
            Set<InstanceKey> followed, Set<InstanceKey> listed, Map<InstanceKey, ServerState> states) {
        return states.keySet().removeIf(server -> !listed.contains(server) && !followed.contains(server));
    }

    /**
     * Whether a server that leads is left out while another one of its cluster answers that it leads, too: an operator
     * has chosen.
     */
    private static boolean isNoClaimant(InstanceKey server, Servers servers, Map<InstanceKey, ServerState> states) {
        ServerState state = Objects.requireNonNull(states.get(server));
        return state.leads()
                && states.entrySet().stream()
                        .anyMatch(other -> !servers.skipped().contains(other.getKey())
                                && servers.isConnected(other.getKey())
                                && other.getValue().leads()
                                && Objects.requireNonNull(other.getValue().term())
                                        .cluster()
                                        .equals(Objects.requireNonNull(state.term())
                                                .cluster()));
    }

    private static Map<String, Long> latestTerms(Servers servers, Collection<ServerState> states) {
        boolean hasNew =
                servers.listed().stream().map(servers.asked()::get).anyMatch(its -> its == null || its.isUnknown());
        Map<String, Long> latest = hasNew ? new HashMap<>(servers.topology().terms) : new HashMap<>();
        for (ServerState state : states) {
            if (state.term() != null) {
                latest.merge(state.term().cluster(), state.term().number(), Math::max);
            }
        }
        return Map.copyOf(latest);
    }

    /** Whether this was found by what a server says now, and by who has taken over from whom. */
    boolean isFoundBy(Server server, FailoverDetector succession) {
        return server.word().equals(words.getOrDefault(server.key, TopologyInputs.NONE))
                && succession.isStill(overtaken, server);
    }

    /** Whether a server is asked as a primary how far it has come, and whether it takes writes. */
    boolean tellsPosition(InstanceKey server) {
        ServerState state = states.get(server);
        boolean mayWrite = state != null && isAlone(state) && state.view() == null && !state.hasOwnSignal();
        return mayWrite || roles.isPrimary(server) || overtaken.containsKey(server) || isOvertaken(server);
    }

    boolean isOvertaken(InstanceKey primary) {
        return overtaken.values().stream().anyMatch(old -> old.contains(primary));
    }

    /** Behind whom a server is. */
    LagBaseline premise(InstanceKey server) {
        Set<String> writers = roles.primariesOf().getOrDefault(server, Set.of()).stream()
                .map(primary -> writer(primary, states.get(primary)))
                .collect(Collectors.toUnmodifiableSet());
        return new LagBaseline(roles.isPurePrimary(server), writers, roles.readOnly() != null);
    }

    private static String writer(InstanceKey address, @Nullable ServerState state) {
        if (state == null || (state.id().isEmpty() && state.view() == null)) {
            return address.toString();
        }
        return state.view() == null ? state.id() : "cluster " + state.view().cluster();
    }
}
