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
 * Detects a split brain in a Galera cluster or a replication group. After a network partition, each part can go on
 * accepting writes and report that it is healthy. So the position of a node proves nothing while another server of the
 * store may be writing in another part.
 */
public record SplitBrainCheck(StoreFacts store, Roles roles) {
    private static final int NO_CLUSTER = Integer.MAX_VALUE;

    /**
     * Why a server may lack what others write, as a sentence; null if it does not, or if there is no cluster.
     *
     * @param above its primaries
     */
    public @Nullable String findDoubt(InstanceKey server, Set<InstanceKey> above) {
        View view = view(server);
        String miscount = view == null || view.cluster().isEmpty() ? null : miscount(view.cluster());
        if (miscount != null) {
            return miscount;
        }
        InstanceKey apart = apart(server, above);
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

    private @Nullable InstanceKey apart(InstanceKey server, Set<InstanceKey> above) {
        int together = size(server);
        for (InstanceKey primary : above) {
            together = Math.min(together, size(primary));
        }
        if (together == NO_CLUSTER) {
            return null;
        }
        Set<InstanceKey> others = new TreeSet<>(store.hosts());
        store.servers().forEach((known, facts) -> {
            if (facts.state() != null) {
                others.add(known);
            }
        });
        others.remove(server);
        List<InstanceKey> silent = new ArrayList<>();
        for (InstanceKey other : others) {
            ServerFacts facts = store.servers().get(other);
            boolean tells = facts != null && facts.reportsReplicationStatus();
            boolean isNode = tells ? view(other) != null : store.listed().contains(other);
            // One that is alone says the same whether the others have left it or never knew it: it has to know of all.
            boolean counts = isNode || (together <= 1 && (facts != null || above.isEmpty()));
            if (!counts || (facts != null && facts.isStopped())) {
                continue;
            }
            boolean isTogether = roles.areTogether(server, other);
            if (facts != null && facts.failure() == null && tells) {
                if (!isTogether && !View.OUTSIDE.equals(facts.view())) {
                    return other;
                }
            } else if (!tells || view(other) != null || !isTogether) {
                // Not one that was a replica at last: it writes nothing of its own.
                silent.add(other);
            }
        }
        // Fewer than those that are together have no quorum, unless somebody has made them go on.
        return silent.isEmpty() || silent.size() < together ? null : silent.getFirst();
    }

    /** Why the nodes of a cluster that do not say where the others are cannot be all there are of it; null if they can. */
    private @Nullable String miscount(String cluster) {
        int size = 0;
        Set<String> nodes = new HashSet<>();
        for (Map.Entry<InstanceKey, ? extends ServerFacts> each :
                store.servers().entrySet()) {
            ServerState state = each.getValue().state();
            View view = state == null ? null : state.view();
            if (state != null && view != null && state.isIn(cluster) && state.refusal() == null) {
                size = Math.max(size, view.nodes());
                // One node may be asked at several addresses.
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

    /** One that takes no writes need not be asked, one that the store ignores is not, and for one that has fallen silent the others wait. */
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
