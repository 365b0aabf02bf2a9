package dev.freno.server.stores.topology;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.stores.topology.ServerState.View;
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
public record SplitBrainCheck(StoreFacts store, Roles roles) {
    private static final int NO_CLUSTER = Integer.MAX_VALUE;

    /**
     * Returns a clause for an error message that explains why a server may lack writes from another partition of its
     * Galera cluster or replication group. Returns null if there is no such risk, or no cluster.
     *
     * @param above the server's primaries
     */
    public @Nullable String findDoubt(InstanceKey server, Set<InstanceKey> above) {
        View view = view(server);
        String miscount = view == null || view.cluster().isEmpty() ? null : findMiscount(view.cluster());
        if (miscount != null) {
            return miscount;
        }
        InstanceKey apart = findServerInOtherPart(server, above);
        return apart == null
                ? null
                : "it does not get what " + apart + " may write, since they are not together in a cluster:"
                        + " if that one is gone for good, take it off the list";
    }

    private @Nullable View view(InstanceKey server) {
        ServerFacts facts = store.servers().get(server);
        return facts == null ? null : facts.view();
    }

    private int size(InstanceKey server) {
        View view = view(server);
        return view == null ? NO_CLUSTER : view.size();
    }

    private @Nullable InstanceKey findServerInOtherPart(InstanceKey server, Set<InstanceKey> above) {
        int partSize = size(server);
        for (InstanceKey primary : above) {
            partSize = Math.min(partSize, size(primary));
        }
        if (partSize == NO_CLUSTER) {
            return null;
        }
        Set<InstanceKey> others = new TreeSet<>(store.hosts());
        store.servers().forEach((address, facts) -> {
            if (facts.state() != null) {
                others.add(address);
            }
        });
        others.remove(server);
        List<InstanceKey> unreachable = new ArrayList<>();
        for (InstanceKey other : others) {
            ServerFacts facts = store.servers().get(other);
            boolean hasStatus = facts != null && facts.reportsReplicationStatus();
            boolean isNode = hasStatus ? view(other) != null : store.listed().contains(other);
            // A node that is alone reports a cluster size of 1, whether it was partitioned off or never had peers. So
            // any other host of the store may be in another partition.
            boolean counts = isNode || (partSize <= 1 && (facts != null || above.isEmpty()));
            if (!counts || (facts != null && facts.isStopped())) {
                continue;
            }
            boolean isTogether = roles.areTogether(server, other);
            if (facts != null && facts.failure() == null && hasStatus) {
                if (!isTogether && !View.OUTSIDE.equals(facts.view())) {
                    return other;
                }
            } else if (!hasStatus || view(other) != null || !isTogether) {
                // Count this unreachable server as a possible member of another partition. That excludes servers that
                // were last seen as ordinary replicas of this partition, because they accept no writes.
                unreachable.add(other);
            }
        }
        // If the unreachable servers are fewer than the nodes of this partition, they have no quorum, and accept no
        // writes unless an operator bootstraps them.
        return unreachable.isEmpty() || unreachable.size() < partSize ? null : unreachable.getFirst();
    }

    /**
     * Returns why the number of reachable Galera nodes differs from the cluster size that the nodes report; null if the
     * numbers agree. Used for clusters whose nodes do not report each other's addresses.
     */
    private @Nullable String findMiscount(String cluster) {
        int size = 0;
        Set<String> nodes = new HashSet<>();
        for (Map.Entry<InstanceKey, ? extends ServerFacts> each :
                store.servers().entrySet()) {
            ServerState state = each.getValue().state();
            View view = state == null ? null : state.view();
            if (state != null && view != null && state.isIn(cluster) && state.refusal() == null) {
                size = Math.max(size, view.nodes());
                // Count nodes by their id, because one node may be probed at several addresses.
                nodes.add(view.node().isEmpty() ? each.getKey().toString() : view.node());
            }
        }
        if (nodes.size() > size) {
            return "more nodes of its cluster take writes than there are by their account: it has fallen into parts";
        }
        long unasked = store.hosts().stream()
                .filter(host -> explainsMissing(host, cluster))
                .count();
        return nodes.size() + unasked >= size
                ? null
                : "the nodes of its cluster do not say where the others are, and not all of them are listed and answer:"
                        + " list them, or set wsrep_node_incoming_address on each";
    }

    /**
     * Returns whether a host accounts for a Galera node that is missing among the reachable ones. That is so if the
     * host is in {@code IgnoreHosts}, has left the cluster and accepts no writes, or is an unreachable node whose
     * failure refuses checks anyway.
     */
    private boolean explainsMissing(InstanceKey host, String cluster) {
        ServerFacts facts = store.servers().get(host);
        if (facts == null || facts.state() == null) {
            return !store.listed().contains(host);
        }
        return facts.failure() == null
                ? View.OUTSIDE.equals(facts.view())
                : facts.isStoppedClusterNode() || facts.state().isIn(cluster);
    }
}
