package dev.freno.server.stores.mysql;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.topology.ServerState.Source;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tracks the GTID domains that never reach a MariaDB replica, because the replica or a relay above it filters them out.
 * Writes in these domains do not count as lag of that replica.
 *
 * <p>One instance per store. Thread-safe.
 */
final class FilteredGtidDomains {
    /** A relay's domain filters are ignored if its last probe is older than this, because they may have changed. */
    private static final long OLD_NANOS = Duration.ofSeconds(10).toNanos();

    /**
     * The most servers that are remembered. Without a limit, the map would grow forever if hosts keep getting new
     * addresses.
     */
    private static final int MAX_REMEMBERED = 10_000;

    /** The replicas by {@code server_id} and then by address, because several servers can have the same id. */
    private final Map<String, Map<InstanceKey, Server>> servers = new HashMap<>();

    /**
     * A replication channel of a MariaDB replica.
     *
     * @param filtered the domains that the replica filters out on this channel
     */
    record Channel(Source source, GtidDomains filtered) {}

    /**
     * The last probe result of a MariaDB replica that may be a relay for other replicas.
     *
     * @param logged the position of the relay's binary log, which is what the relay's own replicas receive
     */
    private record Server(GtidDomains unsent, MariaDbPosition logged, long atNanos) {}

    /**
     * Records a replica's channels and positions, and returns the domains that the replica never receives.
     *
     * @param id the replica's {@code server_id}
     * @param logged the position of the replica's binary log
     */
    synchronized GtidDomains of(
            InstanceKey replica,
            String id,
            List<Channel> channels,
            MariaDbPosition applied,
            MariaDbPosition logged,
            long nowNanos) {
        GtidDomains unsent = channels.isEmpty() ? GtidDomains.NONE : GtidDomains.NONE.rest();
        for (Channel channel : channels) {
            unsent = unsent.and(channel.filtered.or(domainsFilteredBy(channel.source, applied, nowNanos)));
        }
        if (servers.size() > MAX_REMEMBERED) {
            servers.clear();
        }
        servers.computeIfAbsent(id, first -> new HashMap<>()).put(replica, new Server(unsent, logged, nowNanos));
        return unsent;
    }

    /** Forgets a server that no longer has a replication channel. */
    synchronized void forget(InstanceKey server, String id) {
        servers.getOrDefault(id, new HashMap<>()).remove(server);
    }

    private GtidDomains domainsFilteredBy(Source source, MariaDbPosition applied, long nowNanos) {
        Map<InstanceKey, Server> namesakes = servers.getOrDefault(source.id(), Map.of());
        Server atItsAddress = namesakes.get(source.address());
        if (atItsAddress != null) {
            return domainsFilteredBy(atItsAddress, applied, nowNanos);
        }
        // freno probes the relay at a different address than the replica uses, so find the relay by its server_id. If
        // several servers have that id, count only the domains that all of them filter out.
        return namesakes.values().stream()
                .map(server -> domainsFilteredBy(server, applied, nowNanos))
                .reduce(GtidDomains::and)
                .orElse(GtidDomains.NONE);
    }

    /**
     * Returns the domains that a relay filters out, except those in which its binary log still has older transactions
     * that the replica lacks.
     */
    private static GtidDomains domainsFilteredBy(Server server, MariaDbPosition applied, long nowNanos) {
        return nowNanos - server.atNanos > OLD_NANOS
                ? GtidDomains.NONE
                : server.unsent.and(new GtidDomains(applied.domainsBehind(server.logged), true));
    }
}
