package dev.freno.examples;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.client.Freno;
import dev.freno.client.Throttler;
import dev.freno.lab.Eventually;
import dev.freno.lab.FaultProxy;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Java client against a real group of nodes and real replication, with node failures and network faults. */
@Tag("slow")
class ClientIT {
    private static final Duration SOON = Duration.ofMinutes(3);
    private static final Duration LOOK = Duration.ofSeconds(3);

    @TempDir
    private static Path directory;

    private static MariaDbCluster lab;
    private static List<RealNode> group;
    private static List<FaultProxy> proxies;
    private static Freno freno;
    private static Throttler throttler;

    @BeforeAll
    static void start() {
        lab = SharedTestCluster.reset();
        group = RealNode.group(lab, directory, 3);
        proxies =
                group.stream().map(node -> FaultProxy.startForPort(node.port())).toList();
        freno = Freno.at(proxies.stream()
                .map(proxy -> "http://127.0.0.1:" + proxy.port())
                .toArray(String[]::new));
        throttler = freno.throttler("archiver", "mysql/main1");
    }

    @BeforeEach
    void heal() {
        proxies.forEach(FaultProxy::clearFaults);
        lab = SharedTestCluster.reset();
        assertThat(throttler.permission(Duration.ZERO)).succeedsWithin(SOON);
    }

    @AfterAll
    static void stop() {
        SharedTestCluster.reset();
        proxies.forEach(FaultProxy::close);
        group.forEach(RealNode::close);
    }

    private static RealNode leader() {
        Eventually.eventually("one leads", () -> group.stream().anyMatch(RealNode::leads));
        return group.stream().filter(RealNode::leads).findFirst().orElseGet(ClientIT::leader);
    }

    /** Makes the replica lag, and returns a pending request for permission. */
    private static CompletableFuture<Void> held() {
        RealNode.fallBehind(lab);
        leader().await("/check/test/mysql/main1", 429);
        return throttler.permission(Duration.ZERO);
    }

    @Test
    void clientWaitsThroughNetworkFaultsUntilTheReplicaCatchesUp() {
        CompletableFuture<Void> permission = held();
        List<Runnable> troubles = List.of(
                () -> proxies.get(0).closeAndRefuseConnections(),
                () -> proxies.get(1).blockTraffic(),
                () -> proxies.get(2).resetConnections(),
                () -> proxies.get(2).serverToClient().setLatency(Duration.ofMillis(500)),
                () -> proxies.get(2).closeAndRefuseConnections(),
                () -> proxies.forEach(FaultProxy::clearFaults));
        for (Runnable trouble : troubles) {
            trouble.run();
            assertThat(permission).failsWithin(Duration.ofMillis(700));
        }

        lab.repairReplica(0);

        assertThat(permission).succeedsWithin(SOON);
    }

    @Test
    void waitingClientGetsPermissionFromTheNewLeaderAfterAFailover() {
        CompletableFuture<Void> permission = held();

        leader().close();
        assertThat(permission).isNotDone();
        lab.repairReplica(0);

        assertThat(permission).succeedsWithin(SOON);
    }

    /**
     * Without shared checks, each thread would send at least one check per second. The rate is higher while the store
     * briefly refuses, so the test repeats the measurement.
     */
    @Test
    void twoHundredThreadsSendFewerThanFiftyPlainChecksPerSecond() throws InterruptedException {
        List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            threads.add(Thread.ofPlatform().start(() -> {
                try {
                    while (true) {
                        freno.isWritable("archiver", "mysql/main1");
                        Thread.sleep(5);
                    }
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }));
        }
        try {
            Eventually.eventually(
                    "checks a second for all threads", SOON, ClientIT::checksPerSecond, rate -> rate > 0 && rate < 50);
        } finally {
            for (Thread thread : threads) {
                thread.interrupt();
                thread.join();
            }
        }
    }

    private static double checksPerSecond() throws InterruptedException {
        double before = checks();
        long began = System.nanoTime();
        Thread.sleep(LOOK);
        return (checks() - before) / ((System.nanoTime() - began) / 1e9);
    }

    private static double checks() {
        return group.stream().mapToDouble(RealNode::checks).sum();
    }
}
