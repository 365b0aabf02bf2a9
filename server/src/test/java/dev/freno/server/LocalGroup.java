package dev.freno.server;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.server.LocalNode.PreparedNode;
import dev.freno.server.config.GroupSettings;
import dev.freno.server.config.NodeConfig;
import dev.freno.server.stores.check.DormancySettings;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Whole nodes in this process that are one raft group. */
public final class LocalGroup implements AutoCloseable {
    private final List<LocalNode> nodes = new ArrayList<>();

    private LocalGroup() {}

    /** Starts so many nodes, each configured as the next that is given, but for its group. */
    public static LocalGroup start(int size, Supplier<PreparedNode> alone) {
        return start(size, alone, DormancySettings.DEFAULT);
    }

    /** With times of their own for stores that nobody asks about. */
    public static LocalGroup start(int size, Supplier<PreparedNode> alone, DormancySettings dormancy) {
        List<String> members = freeRaftAddresses(size);
        LocalGroup group = new LocalGroup();
        for (String member : members) {
            group.nodes.add(asGroupMember(alone.get(), member, members, false).start(dormancy));
        }
        return group;
    }

    /** Raft addresses that nobody uses. */
    public static List<String> freeRaftAddresses(int size) {
        return IntStream.range(0, size)
                .mapToObj(i -> "127.0.0.1:" + FreePorts.allocate())
                .toList();
    }

    /** A node as it is configured, as a member of a group. */
    public static PreparedNode asGroupMember(PreparedNode alone, String bind, List<String> members, boolean forced) {
        NodeConfig config = alone.config();
        if (!(config.group() instanceof GroupSettings.Raft raft)) {
            throw new IllegalArgumentException("not by raft");
        }
        return new PreparedNode(
                alone.directory(),
                new NodeConfig(
                        config.listenPort(),
                        config.httpAdvertise(),
                        config.web(),
                        config.browsers(),
                        config.access(),
                        config.proxies(),
                        config.identity(),
                        new GroupSettings.Raft(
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

    /** The node that leads, as soon as one does. */
    public LocalNode awaitLeader() {
        Eventually.eventually("one leads", LocalNode.SOON, () -> nodes.stream().anyMatch(LocalGroup::isLeader));
        return nodes.stream().filter(LocalGroup::isLeader).findFirst().orElseGet(this::awaitLeader);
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

    /** All at once, as each takes a second. */
    static void closeAll(List<LocalNode> nodes) {
        CompletableFuture<?>[] closing = nodes.stream()
                .map(node -> CompletableFuture.runAsync(node::close, Thread::startVirtualThread))
                .toArray(CompletableFuture[]::new);
        CompletableFuture.allOf(closing).join();
    }
}
