package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that two nodes never claim leadership at once, even if the leader is partitioned and its messages arrive late.
 */
@Tag("slow")
final class RaftIsolationIT {
    private static final int ROUNDS = 6;

    @TempDir
    private Path directory;

    /** Polls all nodes every millisecond, and records when two claim leadership at once. */
    private static final class Watch implements AutoCloseable {
        private final List<RaftGroup> groups;
        private final List<String> violations = new CopyOnWriteArrayList<>();
        private final AtomicInteger looks = new AtomicInteger();
        private final Thread thread = new Thread(this::run, "watch");
        private volatile boolean over;

        Watch(List<RaftGroup> groups) {
            this.groups = groups;
            thread.start();
        }

        private void run() {
            while (!over) {
                List<Integer> leading = leading();
                // It is a violation only if the first node still leads after the second one was seen to lead.
                if (leading.size() > 1 && groups.get(leading.getFirst()).isLeader()) {
                    violations.add("look " + looks + ": " + leading);
                }
                looks.incrementAndGet();
                LockSupport.parkNanos(1_000_000);
            }
        }

        private List<Integer> leading() {
            return IntStream.range(0, groups.size())
                    .filter(node -> groups.get(node).isLeader())
                    .boxed()
                    .toList();
        }

        @Override
        public void close() {
            over = true;
            eventually("the watch is over", () -> !thread.isAlive());
        }
    }

    @Test
    void repeatedPartitionsOfTheLeaderNeverCreateTwoLeaders() throws Exception {
        List<Long> millis = new ArrayList<>();
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory);
                RaftNetworkPartition isolation = new RaftNetworkPartition();
                Watch watch = new Watch(List.of(nodes.runningNode(0), nodes.runningNode(1), nodes.runningNode(2)))) {
            for (int round = 0; round < ROUNDS; round++) {
                int first = nodes.awaitLeader();
                nodes.commitThrottles("before" + round, 1);
                long start = System.nanoTime();
                isolation.isolate(nodes.raftAddressOf(first));
                nodes.awaitLeaderOtherThan(first);
                millis.add((System.nanoTime() - start) / 1_000_000);

                assertThat(nodes.runningNode(first).isLeader()).isFalse();
                assertThat(nodes.runningNode(first).status().leader()).isNotEqualTo(nodes.raftAddressOf(first));
                nodes.commitThrottles("after" + round, 1);

                isolation.heal();
                nodes.awaitEqualRules();
            }
            assertThat(watch.violations).isEmpty();
            assertThat(watch.looks.get()).isGreaterThan(ROUNDS * 100);
            assertThat(nodes.runningNode(nodes.awaitLeader()).rules().throttles())
                    .hasSize(2 * ROUNDS);
            assertThat(nodes.fatalErrors).isEmpty();
        }
        Collections.sort(millis);
        System.out.println("cut off until another leads, ms: " + millis);
    }

    /** In a group without writes, Ratis 3.3.0 answers a read without contacting the followers. */
    @Test
    void partitionedIdleLeaderStepsDownBeforeAnotherNodeLeads() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory);
                RaftNetworkPartition isolation = new RaftNetworkPartition();
                Watch watch = new Watch(List.of(nodes.runningNode(0), nodes.runningNode(1), nodes.runningNode(2)))) {
            nodes.commitThrottles("only", 1);
            nodes.awaitEqualRules();
            int leader = eventually(
                    "all know its HTTP",
                    Eventually.DEFAULT_TIMEOUT,
                    nodes::awaitLeader,
                    first -> nodes.open().stream()
                            .allMatch(node -> RaftNodes.httpAddressOf(first)
                                    .equals(nodes.runningNode(node).status().leaderHttp())));

            isolation.isolate(nodes.raftAddressOf(leader));
            nodes.awaitLeaderOtherThan(leader);

            assertThat(nodes.runningNode(leader).isLeader()).isFalse();
            assertThat(watch.violations).isEmpty();
        }
    }
}
