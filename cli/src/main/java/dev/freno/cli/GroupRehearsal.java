package dev.freno.cli;

import dev.freno.server.FrenoServer;
import dev.freno.server.FrenoServer.StartException;
import dev.freno.server.config.GroupSecret;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs a temporary group of two nodes, so that the JVM can archive the classes of elections, replication and forwarding.
 * Without that archive, a node with little CPU loads them during a failover, which then takes seconds longer.
 */
final class GroupRehearsal {
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(20);
    private static final List<String> PATHS =
            List.of("/check/train/mysql/train", "/check/train/mysql/train?wait=0", "/throttle-app/train/ttl/1");

    private final Path directory;
    private final String secret = GroupSecret.random().reveal();
    private final List<Integer> raftPorts;
    private final List<Integer> httpPorts;

    private GroupRehearsal(Path directory) throws IOException {
        this.directory = directory;
        List<Integer> ports = JvmWarmupCommand.findFreePorts(4);
        this.raftPorts = ports.subList(0, 2);
        this.httpPorts = ports.subList(2, 4);
    }

    /** Runs the group in the given directory. The archive is merely less complete if the group elects nobody in time. */
    static void run(Path directory) throws IOException, StartException {
        GroupRehearsal group = new GroupRehearsal(directory);
        try (FrenoServer first = group.start(0);
                FrenoServer second = group.start(1)) {
            long deadline = System.nanoTime() + JOIN_TIMEOUT.toNanos();
            for (FrenoServer node : List.of(first, second)) {
                while (!JvmWarmupCommand.sendGetRequest(node.port(), "/unthrottle-app/train")
                                .contains(" 200 ")
                        && System.nanoTime() < deadline) {
                    LockSupport.parkNanos(50_000_000);
                }
                for (String path : PATHS) {
                    JvmWarmupCommand.sendGetRequest(node.port(), path);
                }
            }
        }
    }

    private FrenoServer start(int node) throws IOException, StartException {
        Path file = Files.writeString(directory.resolve("node" + node + ".json"), """
            {"ListenPort": %d, "RaftBind": "127.0.0.1:%d", "RaftNodes": ["127.0.0.1:%d", "127.0.0.1:%d"],
             "RaftDataDir": "%s", "GroupSecret": "%s",
             "Stores": {"MySQL": {"User": "train", "ThrottleThreshold": 1,
               "Clusters": {"train": {"StaticHostsSettings": {"Hosts": ["127.0.0.1:1"]}}}}}}
            """.formatted(
                        httpPorts.get(node),
                        raftPorts.get(node),
                        raftPorts.get(0),
                        raftPorts.get(1),
                        directory.resolve("raft" + node),
                        secret));
        return JvmWarmupCommand.startNode(file);
    }
}
