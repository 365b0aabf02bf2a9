package dev.freno.server.stores;

import dev.freno.core.position.Position;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.topology.ServerState;
import dev.freno.server.stores.topology.ServerState.ServerId;
import dev.freno.server.stores.topology.ServerState.Source;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Who has taken over from whom, where servers do not know that by themselves: one that gets nothing from others has
 * taken over from those with a common history that lack what it wrote. A new primary may still name the old one as its
 * source, so only what both write shows that.
 *
 * <p>Guarded by the store's lock.
 */
record FailoverDetector(Servers servers) {
    /** For each server that has taken over, from whom. */
    Map<InstanceKey, Set<InstanceKey>> find() {
        Map<InstanceKey, Set<InstanceKey>> found = new HashMap<>();
        all().forEach(server -> {
            Set<InstanceKey> old = overtakenBy(server);
            if (!old.isEmpty()) {
                found.put(server.key, old);
            }
        });
        return found;
    }

    /**
     * Whether that is still the same after a server has said how far it has come. It may have written again, so that it
     * was not replaced; but no other one replaces it because of that.
     */
    boolean isStill(Map<InstanceKey, Set<InstanceKey>> found, Server server) {
        return overtakenBy(server).equals(found.getOrDefault(server.key, Set.of()))
                && found.entrySet().stream()
                        .filter(known -> known.getValue().contains(server.key))
                        .allMatch(known -> {
                            Server successor = servers.asked().get(known.getKey());
                            return successor == null || overtakenBy(successor).equals(known.getValue());
                        });
    }

    private Collection<Server> all() {
        return servers.asked().values();
    }

    private Set<InstanceKey> overtakenBy(Server server) {
        ServerState state = server.state();
        Position has = server.past().position();
        if (state == null
                || state.term() != null
                || !server.hasUniqueServerId()
                || has == null
                || state.sources().stream().anyMatch(source -> feeds(source, server))) {
            return Set.of();
        }
        Position own = has.writtenBy(state.id());
        Set<InstanceKey> old = all().stream()
                .filter(other -> other.hasUniqueServerId() && lacks(other, own) && isPredecessor(other, server))
                .map(other -> other.key)
                .collect(Collectors.toUnmodifiableSet());
        // An operator who leaves it out has chosen the other one, if that answers.
        boolean isLeftOut =
                servers.skipped().contains(server.key) && old.stream().anyMatch(servers::isConnected);
        return isLeftOut ? Set.of() : old;
    }

    /**
     * Whether a server gets what is written at its source. An old primary has nothing for it, but a connection, until
     * it writes again.
     */
    private boolean feeds(Source source, Server follower) {
        Server its = servers.asked().get(source.address());
        if (follower.failure() != null || !source.isReceiving()) {
            return false;
        }
        if (its == null || its.state() == null || source.isAnotherThan(its.state())) {
            return true;
        }
        Server writer = writer(its);
        return writer != follower && !follower.past().wroteInsteadOf(writer.past());
    }

    /** Who writes what a chain of replicas passes on: the first, or in a circle the one that wrote last. */
    private Server writer(Server last) {
        Set<Server> chain = new LinkedHashSet<>();
        Server next = last;
        while (next != null && next.state() != null && chain.add(next)) {
            List<Source> sources = state(next).sources();
            if (sources.size() != 1) {
                return next;
            }
            next = servers.asked().get(sources.getFirst().address());
        }
        return Collections.max(
                chain, Comparator.comparingLong(server -> server.past().wroteNanos()));
    }

    private static boolean lacks(Server server, Position written) {
        Position has = server.past().position();
        return has != null && has.getClass() == written.getClass() && !has.covers(written);
    }

    /** Whether a server has led before another one. If both have written since, the last to write leads. */
    private boolean isPredecessor(Server server, Server successor) {
        boolean isLater = position(successor).covers(position(server))
                || successor.past().wroteNanos() > server.past().wroteNanos();
        return isLater
                && state(server).sources().stream().noneMatch(Source::isReceiving)
                && (names(successor, server) || haveCommonHistory(server, successor));
    }

    private boolean haveCommonHistory(Server server, Server successor) {
        String id = state(server).id();
        String its = state(successor).id();
        // MariaDB's numbers are chosen by people. MySQL's are equal only of one server at two addresses, or of a copied
        // disk.
        boolean areTwo = id.contains("-") ? !server.isSameAs(successor) : !id.equals(its);
        return areTwo
                && (continues(successor, server)
                        || continues(server, successor)
                        || !Collections.disjoint(
                                server.past().origins(), successor.past().origins()))
                // Else both are primaries.
                && all().stream().noneMatch(other -> names(other, server) && names(other, successor));
    }

    private static boolean continues(Server server, Server other) {
        Set<String> origins = other.past().origins().stream().map(ServerId::id).collect(Collectors.toSet());
        return position(server).continues(position(other), origins);
    }

    private static boolean names(Server follower, Server source) {
        return follower.state() != null
                && state(follower).sources().stream()
                        .anyMatch(its -> its.address().equals(source.key));
    }

    private static ServerState state(Server server) {
        return Objects.requireNonNull(server.state());
    }

    private static Position position(Server server) {
        return Objects.requireNonNull(server.past().position());
    }
}
