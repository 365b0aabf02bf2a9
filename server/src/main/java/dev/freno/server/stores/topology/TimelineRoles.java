package dev.freno.server.stores.topology;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.topology.ServerState.Source;
import dev.freno.server.stores.topology.ServerState.Term;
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
 * The roles of servers that know by themselves whether they lead: the primary is the one of the highest term. A leader
 * that was replaced lacks what the new one writes, as all others may. While somebody follows a term whose leader is not
 * known, nobody is the primary. Servers of several clusters can be side by side, as before an upgrade: each cluster has
 * a primary of its own, and terms of its own. Jobs may write to any of them. Of two that lead by the same term, each
 * may be behind the other.
 */
final class TimelineRoles {
    private TimelineRoles() {}

    /**
     * The roles; null if no server says that it leads.
     *
     * @param states what each says
     * @param listed those that the store lists
     * @param readOnly the leaders that take no writes
     * @param terms by cluster, a term that some server has had: who leads by an earlier one was replaced
     */
    static @Nullable Roles roles(
            Map<InstanceKey, ServerState> states,
            Set<InstanceKey> listed,
            Set<InstanceKey> readOnly,
            Map<String, Long> terms) {
        Map<InstanceKey, Term> leaders = leaders(states, listed);
        if (leaders.isEmpty()) {
            return null;
        }
        Map<InstanceKey, String> primaries = new HashMap<>();
        Map<InstanceKey, Set<InstanceKey>> primariesOf = new HashMap<>();
        Set<InstanceKey> followed = new HashSet<>();
        Set<InstanceKey> locked = new HashSet<>();
        Set<String> clusters = states.values().stream()
                .flatMap(state -> Stream.ofNullable(state.term()))
                .map(Term::cluster)
                .collect(Collectors.toSet());
        for (String cluster : clusters) {
            Map<InstanceKey, ServerState> members = new HashMap<>(states);
            members.values()
                    .removeIf(state ->
                            state.term() != null && !state.term().cluster().equals(cluster));
            Set<InstanceKey> latestLeaders = latestLeaders(leaders, members.keySet(), listed);
            long latest = latestLeaders.stream()
                    .mapToLong(leader ->
                            Objects.requireNonNull(leaders.get(leader)).number())
                    .max()
                    .orElse(Long.MIN_VALUE);
            boolean isKnown = terms.getOrDefault(cluster, latest) <= latest
                    && members.values().stream()
                            .map(ServerState::term)
                            .allMatch(term -> term == null || term.number() <= latest);
            if (isKnown && readOnly.containsAll(latestLeaders)) {
                locked.addAll(latestLeaders);
            }
            followed.addAll(latestLeaders);
            if (!isKnown || Collections.disjoint(latestLeaders, listed)) {
                followed.addAll(named(members));
            }
            members.forEach((server, state) -> {
                if (isKnown && latestLeaders.contains(server)) {
                    primaries.put(server, state.id());
                    Set<InstanceKey> rivals = latestLeaders.stream()
                            .filter(other -> !Objects.requireNonNull(states.get(other))
                                    .id()
                                    .equals(state.id()))
                            .collect(Collectors.toUnmodifiableSet());
                    if (!rivals.isEmpty()) {
                        primariesOf.put(server, rivals);
                    }
                } else if (isKnown) {
                    // One that does not say to which cluster it belongs can be behind any of them.
                    primariesOf.merge(server, Set.copyOf(latestLeaders), TimelineRoles::union);
                } else if (!state.sources().isEmpty()) {
                    primariesOf.put(server, named(Map.of(server, state)));
                }
            });
        }
        return new Roles(
                Map.copyOf(primariesOf),
                Map.copyOf(primaries),
                Set.copyOf(followed),
                replacedLeaders(states),
                locked.stream().sorted().findFirst().orElse(null),
                Map.of());
    }

    /**
     * The servers that say that they lead, but for those that nobody lists and, of all that tell whom they follow,
     * nobody follows.
     */
    private static Map<InstanceKey, Term> leaders(Map<InstanceKey, ServerState> states, Set<InstanceKey> listed) {
        Set<InstanceKey> named = named(states);
        Map<InstanceKey, Term> leaders = new HashMap<>();
        states.forEach((server, state) -> {
            Term term = state.term();
            if (term != null
                    && term.leads()
                    && (named.isEmpty() || named.contains(server) || listed.contains(server))) {
                leaders.put(server, term);
            }
        });
        return leaders;
    }

    /** Of these servers, the leaders of the highest term. */
    private static Set<InstanceKey> latestLeaders(
            Map<InstanceKey, Term> leaders, Set<InstanceKey> members, Set<InstanceKey> listed) {
        Map<InstanceKey, Term> its = new HashMap<>(leaders);
        its.keySet().retainAll(members);
        long latest = its.values().stream().mapToLong(Term::number).max().orElse(Long.MIN_VALUE);
        its.values().removeIf(term -> term.number() < latest);
        if (!Collections.disjoint(its.keySet(), listed)) {
            // Another one is the same server by the name that its followers have for it, or an address that it had.
            its.keySet().retainAll(listed);
        }
        return its.keySet();
    }

    /**
     * Addresses that others follow, and at which freno reaches a leader of an earlier term than theirs, or of another
     * cluster.
     */
    private static Set<InstanceKey> replacedLeaders(Map<InstanceKey, ServerState> states) {
        Set<InstanceKey> replaced = new HashSet<>();
        for (ServerState follower : states.values()) {
            Term its = follower.term();
            for (Source source : follower.sources()) {
                ServerState reached = states.get(source.address());
                if (its != null && reached != null && reached.term() != null && !its.canFollow(reached.term())) {
                    replaced.add(source.address());
                }
            }
        }
        return Set.copyOf(replaced);
    }

    private static Set<InstanceKey> named(Map<InstanceKey, ServerState> states) {
        return states.values().stream()
                .flatMap(state -> state.sources().stream())
                .map(Source::address)
                .collect(Collectors.toSet());
    }

    private static Set<InstanceKey> union(Set<InstanceKey> some, Set<InstanceKey> others) {
        Set<InstanceKey> all = new HashSet<>(some);
        all.addAll(others);
        return Set.copyOf(all);
    }
}
