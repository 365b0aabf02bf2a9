package dev.freno.server.stores.mysql;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerStatus.SourceChannel;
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
    private static final long STALE_NANOS = Duration.ofSeconds(10).toNanos();

    /**
     * The most servers that are remembered. Without a limit, the map would grow forever if hosts keep getting new
     * addresses.
     */
    private static final int MAX_REMEMBERED = 10_000;

    /** The replicas by {@code server_id} and then by address, because several servers can have the same id. */
    private final Map<String, Map<InstanceKey, RelayState>> servers = new HashMap<>();

    /**
     * A replication channel of a MariaDB replica.
     *
     * @param filtered the domains that the replica filters out on this channel
     */
    record FilteredChannel(SourceChannel source, GtidDomains filtered) {}

    /**
     * The last probe result of a MariaDB replica that may be a relay for other replicas.
     *
     * @param binlogPosition the position of the relay's binary log, which is what the relay's own replicas receive
     */
    private record RelayState(GtidDomains filteredOut, MariaDbPosition binlogPosition, long atNanos) {}

    /**
     * Records a replica's channels and positions, and returns the domains that the replica never receives.
     *
     * @param id the replica's {@code server_id}
     * @param binlogPosition the position of the replica's binary log
     */
    synchronized GtidDomains recordReplica(
            InstanceKey replica,
            String id,
            List<FilteredChannel> channels,
            MariaDbPosition applied,
            MariaDbPosition binlogPosition,
            long nowNanos) {
        GtidDomains filteredOut = channels.isEmpty() ? GtidDomains.NONE : GtidDomains.NONE.complement();
        for (FilteredChannel channel : channels) {
            filteredOut =
                    filteredOut.intersect(channel.filtered.union(domainsFilteredBy(channel.source, applied, nowNanos)));
        }
        if (servers.size() > MAX_REMEMBERED) {
            servers.clear();
        }
        servers.computeIfAbsent(id, first -> new HashMap<>())
                .put(replica, new RelayState(filteredOut, binlogPosition, nowNanos));
        return filteredOut;
    }

    /** Forgets a server that no longer has a replication channel. */
    synchronized void forgetServer(InstanceKey server, String id) {
        servers.getOrDefault(id, new HashMap<>()).remove(server);
    }

    private GtidDomains domainsFilteredBy(SourceChannel source, MariaDbPosition applied, long nowNanos) {
        Map<InstanceKey, RelayState> serversWithSameId = servers.getOrDefault(source.id(), Map.of());
        RelayState serverAtAddress = serversWithSameId.get(source.address());
        if (serverAtAddress != null) {
            return domainsFilteredBy(serverAtAddress, applied, nowNanos);
        }
        // freno probes the relay at a different address than the replica uses, so find the relay by its server_id. If
        // several servers have that id, count only the domains that all of them filter out.
        return serversWithSameId.values().stream()
                .map(server -> domainsFilteredBy(server, applied, nowNanos))
                .reduce(GtidDomains::intersect)
                .orElse(GtidDomains.NONE);
    }

    /**
     * Returns the GTID domains that a replica cannot receive because its relay filters them out. A domain is left out
     * of the result while the relay's binary log has older transactions of that domain that the replica has yet to
     * apply.
     */
    private static GtidDomains domainsFilteredBy(RelayState server, MariaDbPosition applied, long nowNanos) {
        return nowNanos - server.atNanos > STALE_NANOS
                ? GtidDomains.NONE
                : server.filteredOut.intersect(
                        new GtidDomains(applied.gtidDomainsLaggingBehind(server.binlogPosition), true));
    }
}
