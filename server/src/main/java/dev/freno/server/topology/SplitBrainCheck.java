package dev.freno.server.topology;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.topology.ServerStatus.ClusterView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Detects a split brain in a Galera cluster or a replication group. After a network partition, each side can go on
 * accepting writes and report that it is healthy. So a node's position does not prove a low lag while another server of
 * the store may be accepting writes on the other side.
 */
public record SplitBrainCheck(ClusterServers store, ReplicationRoles roles) {
    private static final int NO_CLUSTER = Integer.MAX_VALUE;

    /**
     * Returns a clause for an error message that explains why a server may lack writes from another partition of its
     * Galera cluster or replication group. Returns null if there is no such risk, or no cluster.
     *
     * @param upstreamPrimaries the server's primaries
     */
    public @Nullable String findSplitBrainRisk(InstanceKey server, Set<InstanceKey> upstreamPrimaries) {
        ClusterView view = clusterViewOf(server);
        String miscount = view == null || view.cluster().isEmpty() ? null : findNodeCountMismatch(view.cluster());
        if (miscount != null) {
            return miscount;
        }
        InstanceKey partitionedServer = findServerInOtherPartition(server, upstreamPrimaries);
        return partitionedServer == null
                ? null
                : "it does not get what " + partitionedServer + " may write, because they are not in the same cluster:"
                        + " if that server is gone for good, remove it from the store's hosts";
    }

    private @Nullable ClusterView clusterViewOf(InstanceKey server) {
        ObservedServer facts = store.servers().get(server);
        return facts == null ? null : facts.clusterView();
    }

    private int clusterSizeOf(InstanceKey server) {
        ClusterView view = clusterViewOf(server);
        return view == null ? NO_CLUSTER : view.size();
    }

    private @Nullable InstanceKey findServerInOtherPartition(InstanceKey server, Set<InstanceKey> upstreamPrimaries) {
        int partitionSize = clusterSizeOf(server);
        for (InstanceKey primary : upstreamPrimaries) {
            partitionSize = Math.min(partitionSize, clusterSizeOf(primary));
        }
        if (partitionSize == NO_CLUSTER) {
            return null;
        }
        Set<InstanceKey> others = new TreeSet<>(store.hosts());
        store.servers().forEach((address, facts) -> {
            if (facts.replicationStatus() != null) {
                others.add(address);
            }
        });
        others.remove(server);
        List<InstanceKey> unreachable = new ArrayList<>();
        for (InstanceKey other : others) {
            ObservedServer facts = store.servers().get(other);
            boolean hasStatus = facts != null && facts.reportsReplicationStatus();
            boolean isNode =
                    hasStatus ? clusterViewOf(other) != null : store.listed().contains(other);
            // A node that is alone reports a cluster size of 1, whether it was partitioned off or never had peers. So
            // any other host of the store may be in another partition.
            boolean counts = isNode || (partitionSize <= 1 && (facts != null || upstreamPrimaries.isEmpty()));
            if (!counts || (facts != null && facts.refusesConnections())) {
                continue;
            }
            boolean isTogether = roles.shareUpstreamPrimary(server, other);
            if (facts != null && facts.connectionFailure() == null && hasStatus) {
                if (!isTogether && !ClusterView.OUTSIDE.equals(facts.clusterView())) {
                    return other;
                }
            } else if (!hasStatus || clusterViewOf(other) != null || !isTogether) {
                // An unreachable server may be accepting writes in another network partition, so count it. A server
                // that was last seen as an ordinary replica of this partition is not counted, because it accepts no
                // writes.
                unreachable.add(other);
            }
        }
        // If the unreachable servers are fewer than the nodes of this partition, they have no quorum, and accept no
        // writes unless an operator bootstraps them.
        return unreachable.isEmpty() || unreachable.size() < partitionSize ? null : unreachable.getFirst();
    }

    /**
     * Returns why the number of reachable Galera nodes differs from the cluster size that the nodes report; null if the
     * numbers agree. Used for clusters whose nodes do not report each other's addresses.
     */
    private @Nullable String findNodeCountMismatch(String cluster) {
        int size = 0;
        Set<String> nodes = new HashSet<>();
        for (Map.Entry<InstanceKey, ? extends ObservedServer> each :
                store.servers().entrySet()) {
            ServerStatus state = each.getValue().replicationStatus();
            ClusterView view = state == null ? null : state.view();
            if (state != null && view != null && state.isInCluster(cluster) && state.refusal() == null) {
                size = Math.max(size, view.dataNodeCount());
                // Count nodes by their id, because one node may be probed at several addresses.
                nodes.add(view.node().isEmpty() ? each.getKey().toString() : view.node());
            }
        }
        if (nodes.size() > size) {
            return "split brain: more nodes of its cluster accept writes than the cluster size that they report";
        }
        long accountedFor = store.hosts().stream()
                .filter(host -> explainsMissingGaleraNode(host, cluster))
                .count();
        return nodes.size() + accountedFor >= size
                ? null
                : "the nodes of its cluster do not report their addresses, and some are unlisted or unreachable:"
                        + " list them, or set wsrep_node_incoming_address on each";
    }

    /**
     * Returns whether a host explains why freno reaches fewer Galera nodes than {@code wsrep_cluster_size} reports.
     * That is true for a host in {@code IgnoreHosts}, a node that has left the cluster, and an unreachable node, whose
     * failure refuses checks anyway.
     */
    private boolean explainsMissingGaleraNode(InstanceKey host, String cluster) {
        ObservedServer facts = store.servers().get(host);
        if (facts == null || facts.replicationStatus() == null) {
            return !store.listed().contains(host);
        }
        return facts.connectionFailure() == null
                ? ClusterView.OUTSIDE.equals(facts.clusterView())
                : facts.isStoppedClusterNode() || facts.replicationStatus().isInCluster(cluster);
    }
}
