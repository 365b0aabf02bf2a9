package dev.freno.bench;

import dev.freno.bench.faults.FaultSuite;
import dev.freno.lab.LabCluster;
import dev.freno.lab.LabConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import picocli.CommandLine.Command;

/**
 * Measures how long checks fail after the raft leader is killed, frozen, partitioned or stopped, and how many checks a
 * client loses during a planned restart of the leader.
 */
@Command(name = "failover", description = "From the end of a group's leader to the first 200 from another node.")
final class FailoverBench extends Bench.RepeatedBench {
    private static final String CHECK = "/check/failover/mysql/" + FaultSuite.STEADY;
    private static final long SETTLE_NANOS = Duration.ofSeconds(2).toNanos();
    private static final Duration ANSWER_LIMIT = Duration.ofMillis(200);
    private static final Duration LIMIT = Duration.ofSeconds(60);

    /** The number of parallel connections that poll each node, so that one hanging request does not hide a recovery. */
    private static final int CONNECTIONS = 2;

    FailoverBench() {
        super(10);
    }

    @Override
    void measure() throws IOException {
        try (LabCluster lab = LabCluster.start(LabConfig.of(2));
                NodeGroup group =
                        new NodeGroup(Collections.nCopies(3, serving), FaultSuite.stores(lab), lab.directory())) {
            Map<String, Consumer<GroupNode>> faults = new LinkedHashMap<>();
            faults.put("killed", GroupNode::kill);
            faults.put("frozen", GroupNode::freeze);
            faults.put(
                    "cut off",
                    leader -> group.wires(leader.number())
                            .forEach(wire -> wire.proxy().cut()));
            faults.put("stopped in order", leader -> leader.end("TERM"));
            faults.forEach((name, fault) -> {
                List<Double> millis = new ArrayList<>();
                for (int round = 0; round < rounds; round++) {
                    GroupNode leader = awaitStableLeader(group);
                    long begin = System.nanoTime();
                    fault.accept(leader);
                    millis.add((awaitAllowedCheckOnOtherNode(group, leader) - begin) / 1e6);
                    restoreNode(leader, group);
                }
                out.println("leader " + name + " to the first 200 from another node: " + new Percentiles(millis));
            });
            measureGracefulRestarts(group);
        }
    }

    /**
     * Waits for a stable raft leader and returns that node. The wait has a random length, so that faults are not
     * synchronized with the raft group's timers.
     */
    private static GroupNode awaitStableLeader(NodeGroup group) {
        group.awaitLeader().awaitHttp200(CHECK);
        LockSupport.parkNanos(SETTLE_NANOS + ThreadLocalRandom.current().nextLong(SETTLE_NANOS));
        return group.awaitLeader();
    }

    private static void restoreNode(GroupNode leader, NodeGroup group) {
        group.healNetwork();
        leader.thaw();
        if (!leader.isWanted()) {
            leader.awaitEnd();
            leader.begin();
        }
        group.awaitAll();
    }

    /**
     * After the leader has failed, sends checks to all other nodes, and returns the {@link System#nanoTime()} at which
     * the first check was allowed.
     */
    private static long awaitAllowedCheckOnOtherNode(NodeGroup group, GroupNode leader) {
        List<CompletableFuture<Long>> asking = new ArrayList<>();
        AtomicBoolean found = new AtomicBoolean();
        for (GroupNode node : group.nodes()) {
            for (int i = 0; i < CONNECTIONS && node != leader; i++) {
                asking.add(
                        CompletableFuture.supplyAsync(() -> pollUntilAllowed(node, found), Thread::startVirtualThread));
            }
        }
        long first = asking.stream().mapToLong(CompletableFuture::join).min().orElseThrow();
        if (first == Long.MAX_VALUE) {
            throw new IllegalStateException("no 200 within " + LIMIT + ":\n" + group.logs());
        }
        return first;
    }

    /**
     * Sends a check to one node every millisecond, until this or another polling thread gets HTTP 200. Returns the
     * {@link System#nanoTime()} of this thread's HTTP 200, or {@code Long.MAX_VALUE} if this thread got none.
     */
    private static long pollUntilAllowed(GroupNode node, AtomicBoolean found) {
        long deadline = System.nanoTime() + LIMIT.toNanos();
        try (NodeClient client = new NodeClient(node.http(), ANSWER_LIMIT)) {
            while (!found.get() && System.nanoTime() < deadline) {
                TimedAnswer answer = client.get(CHECK);
                if (answer.status() == 200) {
                    found.set(true);
                    return answer.endNanos();
                }
                LockSupport.parkNanos(1_000_000);
            }
            return Long.MAX_VALUE;
        }
    }

    /**
     * Restarts the leader gracefully while a client sends ten checks a second to the nodes in turn. The client retries
     * a refused check once, on the next node.
     */
    private void measureGracefulRestarts(NodeGroup group) {
        int checks = 0;
        int retried = 0;
        int failed = 0;
        List<NodeClient> clients = group.nodes().stream()
                .map(node -> new NodeClient(node.http(), Duration.ofSeconds(1)))
                .toList();
        for (int round = 0; round < rounds; round++) {
            GroupNode leader = awaitStableLeader(group);
            CompletableFuture<Void> restart = CompletableFuture.runAsync(
                    () -> {
                        LockSupport.parkNanos(SETTLE_NANOS / 2);
                        leader.end("TERM");
                        restoreNode(leader, group);
                        LockSupport.parkNanos(SETTLE_NANOS / 2);
                    },
                    Thread::startVirtualThread);
            for (; !restart.isDone(); checks++) {
                if (clients.get(checks % 3).get(CHECK).status() != 200) {
                    retried++;
                    failed += clients.get((checks + 1) % 3).get(CHECK).status() == 200 ? 0 : 1;
                }
                LockSupport.parkNanos(100_000_000);
            }
            restart.join();
        }
        clients.forEach(NodeClient::close);
        out.printf(
                "%d restarts in order: of %d checks %d were refused once, and %d twice%n",
                rounds, checks, retried, failed);
    }
}
