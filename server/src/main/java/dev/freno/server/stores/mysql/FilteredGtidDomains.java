package dev.freno.server.stores.mysql;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.topology.ServerState.Source;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The domains that no source sends to a MariaDB replica, because the replica leaves them out itself, or because one of the servers above it
 * does. What is written there is no lag of that replica.
 *
 * <p>Of one store. Thread-safe.
 */
final class FilteredGtidDomains {
    /** What a server said longer ago does not count: its filters may have changed since. */
    private static final long OLD_NANOS = Duration.ofSeconds(10).toNanos();

    /** Servers come and go under ever new addresses. */
    private static final int MAX_REMEMBERED = 10_000;

    /** By {@code server_id}, which several servers can have, and address. */
    private final Map<String, Map<InstanceKey, Server>> servers = new HashMap<>();

    /**
     * From whom a replica gets its changes.
     *
     * @param filtered what the replica leaves out of them
     */
    record Channel(Source source, Domains filtered) {}

    /**
     * A replica.
     *
     * @param logged what is in its binary log, which those who follow it get
     */
    private record Server(Domains unsent, MariaDbPosition logged, long atNanos) {}

    /**
     * A replica has told from whom it gets what, and how far it has come.
     *
     * @param id its {@code server_id}
     * @param logged what is in its binary log
     */
    synchronized Domains of(
            InstanceKey replica,
            String id,
            List<Channel> channels,
            MariaDbPosition applied,
            MariaDbPosition logged,
            long nowNanos) {
        Domains unsent = channels.isEmpty() ? Domains.NONE : Domains.NONE.rest();
        for (Channel channel : channels) {
            unsent = unsent.and(channel.filtered.or(notPassedOn(channel.source, applied, nowNanos)));
        }
        if (servers.size() > MAX_REMEMBERED) {
            servers.clear();
        }
        servers.computeIfAbsent(id, first -> new HashMap<>()).put(replica, new Server(unsent, logged, nowNanos));
        return unsent;
    }

    /** A server follows nobody. */
    synchronized void forget(InstanceKey server, String id) {
        servers.getOrDefault(id, new HashMap<>()).remove(server);
    }

    private Domains notPassedOn(Source source, MariaDbPosition applied, long nowNanos) {
        Map<InstanceKey, Server> namesakes = servers.getOrDefault(source.id(), Map.of());
        Server atItsAddress = namesakes.get(source.address());
        if (atItsAddress != null) {
            return notPassedOn(atItsAddress, applied, nowNanos);
        }
        // Freno knows it by another address. If several servers have its number, all of them have to agree.
        return namesakes.values().stream()
                .map(server -> notPassedOn(server, applied, nowNanos))
                .reduce(Domains::and)
                .orElse(Domains.NONE);
    }

    /** What it had logged before it began to leave a domain out still comes. */
    private static Domains notPassedOn(Server server, MariaDbPosition applied, long nowNanos) {
        return nowNanos - server.atNanos > OLD_NANOS
                ? Domains.NONE
                : server.unsent.and(new Domains(applied.domainsBehind(server.logged), true));
    }
}
