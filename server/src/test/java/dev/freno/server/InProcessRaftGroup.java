package dev.freno.server;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.server.LocalNode.UnstartedNode;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.config.NodeGroupSettings;
import dev.freno.server.stores.schedule.IdleStoreSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** A raft group of complete freno nodes that run inside the test's JVM. */
public final class InProcessRaftGroup implements AutoCloseable {
    private final List<LocalNode> nodes = new ArrayList<>();

    private InProcessRaftGroup() {}

    /**
     * Starts a raft group of {@code size} nodes. Each node's configuration comes from the supplier, with the raft
     * addresses replaced.
     */
    public static InProcessRaftGroup start(int size, Supplier<UnstartedNode> alone) {
        return start(size, alone, IdleStoreSettings.DEFAULT);
    }

    /** Starts a raft group with custom settings for idle stores, which no client checks. */
    public static InProcessRaftGroup start(int size, Supplier<UnstartedNode> alone, IdleStoreSettings dormancy) {
        List<String> members = freeRaftAddresses(size);
        InProcessRaftGroup group = new InProcessRaftGroup();
        for (String member : members) {
            group.nodes.add(asGroupMember(alone.get(), member, members, false).start(dormancy));
        }
        return group;
    }

    /** Returns raft addresses on free loopback ports. */
    public static List<String> freeRaftAddresses(int size) {
        return IntStream.range(0, size)
                .mapToObj(i -> "127.0.0.1:" + FreePorts.allocate())
                .toList();
    }

    /** Returns a copy of a single node's configuration that makes the node a member of the given raft group. */
    public static UnstartedNode asGroupMember(UnstartedNode alone, String bind, List<String> members, boolean forced) {
        NodeConfig config = alone.config();
        if (!(config.group() instanceof NodeGroupSettings.Raft raft)) {
            throw new IllegalArgumentException("not by raft");
        }
        return new UnstartedNode(
                alone.directory(),
                new NodeConfig(
                        config.listenPort(),
                        config.httpAdvertise(),
                        config.web(),
                        config.browsers(),
                        config.access(),
                        config.proxies(),
                        config.identity(),
                        new NodeGroupSettings.Raft(
                                bind, members, raft.dataDir(), forced, raft.tls(), raft.secrets(), raft.insecure()),
                        config.stores(),
                        config.followerSettings(),
                        config.defaultThrottleTtl(),
                        config.stateDirectory(),
                        config.historyRetention(),
                        config.features(),
                        config.restartOnlyValues()));
    }

    public static boolean isLeader(LocalNode node) {
        return node.text("/leader-check").contains("200");
    }

    /** Waits until a node is the raft leader, and returns that node. */
    public LocalNode awaitLeader() {
        Eventually.eventually(
                "one leads", LocalNode.AWAIT_TIMEOUT, () -> nodes.stream().anyMatch(InProcessRaftGroup::isLeader));
        return nodes.stream().filter(InProcessRaftGroup::isLeader).findFirst().orElseGet(this::awaitLeader);
    }

    public List<LocalNode> nodesOtherThan(LocalNode than) {
        return nodes.stream().filter(node -> node != than).toList();
    }

    public void stop(LocalNode node) {
        nodes.remove(node);
        node.close();
    }

    @Override
    public void close() {
        closeAll(nodes);
        nodes.clear();
    }

    /** Stops the nodes in parallel, because stopping one takes about a second. */
    static void closeAll(List<LocalNode> nodes) {
        CompletableFuture<?>[] closing = nodes.stream()
                .map(node -> CompletableFuture.runAsync(node::close, Thread::startVirtualThread))
                .toArray(CompletableFuture[]::new);
        CompletableFuture.allOf(closing).join();
    }
}
