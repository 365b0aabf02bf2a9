package dev.freno.server.topology;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The input from which a store's replication topology is computed: the probe results of its servers, and what the
 * operator has configured.
 *
 * @param servers every server that is probed: the listed ones, and their replication sources
 * @param hosts the hosts that host discovery returned, including those in {@code IgnoreHosts}
 * @param listed the same hosts without those in {@code IgnoreHosts}
 * @param skipped the servers that an operator has left out with {@code skip-host}, whether listed or not
 * @param configuredPrimary the value of {@code Primary}; null if it is not set
 * @param findsAllReplicas whether host discovery asks the primary for its replicas, so that the hosts are complete
 */
public record ClusterServers(
        Map<InstanceKey, ? extends ObservedServer> servers,
        Set<InstanceKey> hosts,
        Set<InstanceKey> listed,
        Set<InstanceKey> skipped,
        @Nullable InstanceKey configuredPrimary,
        boolean findsAllReplicas) {
    /** Returns the store's hosts that are neither in {@code IgnoreHosts} nor excluded with {@code skip-host}. */
    List<ObservedServer> countedServers() {
        return servers.values().stream()
                .map(ObservedServer.class::cast)
                .filter(server -> listed.contains(server.address()) && !skipped.contains(server.address()))
                .toList();
    }

    /** Returns whether the store lists a server, and all of its other hosts are skipped or lead to the same server. */
    public boolean isOnlyCountedServer(ObservedServer server) {
        return listed.contains(server.address())
                && !skipped.contains(server.address())
                && listed.stream().allMatch(host -> {
                    ObservedServer other = servers.get(host);
                    return host.equals(server.address())
                            || skipped.contains(host)
                            || (other != null && other.isSameServerAs(server));
                });
    }

    @Nullable ObservedServer findByAddress(InstanceKey address) {
        return servers.get(address);
    }

    boolean isConnectedToServer(InstanceKey address) {
        ObservedServer server = servers.get(address);
        return server != null && server.isConnected();
    }

    boolean isServerWritable(InstanceKey address) {
        ObservedServer server = servers.get(address);
        return server != null && server.acceptsWrites();
    }

    /**
     * Returns whether an operator has excluded the server with {@code skip-host}, under any of the server's addresses.
     */
    boolean isSkipped(ObservedServer server) {
        return skipped.contains(server.address())
                || skipped.stream().map(servers::get).anyMatch(other -> other != null && other.isSameServerAs(server));
    }

    /** Returns whether the store's {@code Primary} setting names this server, under any of the server's addresses. */
    boolean isConfiguredPrimary(ObservedServer server) {
        ObservedServer primary = configuredPrimary == null ? null : servers.get(configuredPrimary);
        return server.address().equals(configuredPrimary) || (primary != null && primary.isSameServerAs(server));
    }

    /**
     * Returns whether a replication channel leads to the server, even if the replica uses a different address for the
     * server than freno does.
     */
    boolean channelLeadsTo(SourceChannel channel, ObservedServer server) {
        if (channel.address().equals(server.address())) {
            return true;
        }
        ObservedServer reached = servers.get(channel.address());
        return (reached != null && reached.replicationStatus() != null)
                ? reached.isSameServerAs(server)
                : !channel.id().isEmpty() && channel.id().equals(server.serverId());
    }

    boolean hasChannelTo(ObservedServer replica, ObservedServer source) {
        return replica.replicationChannels().stream().anyMatch(channel -> channelLeadsTo(channel, source));
    }

    /** Returns the servers that answer and have a replication channel to the source, running or not. */
    List<ObservedServer> directReplicasOf(ObservedServer source) {
        return servers.values().stream()
                .map(ObservedServer.class::cast)
                .filter(replica -> replica.isConnected() && !replica.address().equals(source.address()))
                .filter(replica -> hasChannelTo(replica, source))
                .toList();
    }

    /** Returns whether a chain of replication channels, running or not, leads from the replica up to the source. */
    boolean isDownstreamOf(ObservedServer replica, ObservedServer source) {
        Set<InstanceKey> visited = new HashSet<>();
        Deque<ObservedServer> pending = new ArrayDeque<>(List.of(replica));
        while (!pending.isEmpty()) {
            for (SourceChannel channel : pending.remove().replicationChannels()) {
                if (channelLeadsTo(channel, source)) {
                    return true;
                }
                ObservedServer next = servers.get(channel.address());
                if (next != null && visited.add(next.address())) {
                    pending.add(next);
                }
            }
        }
        return false;
    }
}
