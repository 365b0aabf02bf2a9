package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.lab.TestClusterConfig;
import dev.freno.server.LocalNode.JsonResponse;
import dev.freno.server.LocalNode.UnstartedNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * Tests a node during startup, with healthy hosts, hosts that refuse connections and hosts that hang. Clients send
 * checks even before the node listens.
 */
@Tag("slow")
class StartIT {
    private static final String CACHED = "\"MetricQuery\": \"select 0.25\", \"CacheMillis\": 60000";

    private static ServerSocket silent;
    private static LocalNode node;
    private static CheckPoller good;
    private static List<CheckPoller> neverKnown;

    @BeforeAll
    static void start() throws IOException {
        MariaDbCluster lab = SharedTestCluster.reset();
        String host = lab.replica(0).address();
        silent = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress());
        String hung = "127.0.0.1:" + silent.getLocalPort();
        UnstartedNode prepared = LocalNode.prepareConfig(
                lab,
                clusterJson("good", "", host),
                clusterJson("refusing", "", "127.0.0.1:" + FreePorts.allocate()),
                clusterJson("silent", "", hung),
                clusterJson("one-silent", "", host, hung),
                clusterJson("one-silent-ignored", "\"IgnoreHostsCount\": 1", host, hung),
                clusterJson(
                        "no-source",
                        "\"HAProxySettings\": {\"Host\": \"127.0.0.1\", \"Port\": %d, \"PoolName\": \"p\"}"
                                .formatted(FreePorts.allocate()),
                        host),
                clusterJson("no-number", "\"MetricQuery\": \"select 'NaN'\", \"IgnoreHostsThreshold\": 1", host),
                clusterJson("cached", CACHED, host),
                clusterJson("cached-too", CACHED, host),
                clusterJson("several", """
                        "Metrics": {"load": {"MetricQuery": "select 3", "ThrottleThreshold": 4},
                                    "size": {"MetricQuery": "show global variables like 'max_connections'",
                                             "ThrottleThreshold": 10},
                                    "lag": {}}""", host));
        good = CheckPoller.start(prepared.port(), "/check-if-exists/watch/mysql/good");
        neverKnown = List.of("refusing", "silent", "no-source", "no-number").stream()
                .map(store -> CheckPoller.start(prepared.port(), "/check-if-exists/watch/mysql/" + store))
                .toList();
        node = prepared.start();
    }

    @AfterAll
    static void stop() throws IOException {
        good.close();
        neverKnown.forEach(CheckPoller::close);
        node.close();
        silent.close();
        assertThat(node.fatalErrors()).isEmpty();
    }

    /** In the original freno, such checks returned 200 while a store had no value. */
    @Test
    void checkIfExistsNeverReturns200ForAConfiguredStoreWithoutData() {
        good.awaitStatus(200, 0);
        assertThat(good.responses()).noneMatch(seen -> seen.body().contains("NO_SUCH_STORE"));
        node.awaitCheckStatus("refusing", 500);
        node.awaitCheckStatus("silent", 500);
        node.awaitCheckStatus("no-number", 500);
        assertThat(node.sendCheck("no-source").status()).isEqualTo(404);
        for (CheckPoller watch : neverKnown) {
            watch.awaitResponseCount(50, System.nanoTime());
            assertThat(watch.responses()).as(watch.toString()).noneMatch(seen -> seen.status() == 200);
        }
    }

    /**
     * In the original freno, a host that accepted connections but never responded left the whole store without a value
     * forever.
     */
    @Test
    void hangingHostIsAProbeFailureThatCanBeIgnored() {
        JsonResponse error = Eventually.eventually(
                "the silent host is named",
                LocalNode.AWAIT_TIMEOUT,
                () -> node.awaitCheckReason("one-silent", "PROBE_FAILED"),
                reply -> reply.stringField("Host").equals("127.0.0.1:" + silent.getLocalPort()));
        assertThat(error.status()).isEqualTo(500);
        node.awaitCheckStatus("one-silent-ignored", 200);
    }

    /** In the original, stores that shared a host and a query shared one cached value, which only one of them saw. */
    @Test
    void twoStoresCachingTheSameQueryOnOneHostBothGetTheValue() {
        assertThat(node.awaitCheckStatus("cached", 200).numberField("Value")).isEqualTo(0.25);
        assertThat(node.awaitCheckStatus("cached-too", 200).numberField("Value"))
                .isEqualTo(0.25);
        node.awaitCheckStatus("cached", 200);
    }

    @Test
    void anyOneOfSeveralMetricsCanRefuseTheCheck() {
        // The first refusal may come before the other metrics have values.
        JsonResponse refused = Eventually.eventually(
                "a refusal while the other two metrics are fine",
                LocalNode.AWAIT_TIMEOUT,
                () -> node.sendCheck("several"),
                reply -> reply.status() == 429 && countAllowingMetrics(reply) == 2);
        assertThat(refused.stringField("Metric")).isEqualTo("size");
        assertThat(refused.numberField("Threshold")).isEqualTo(10);
        JsonNode metrics = refused.body().get("Metrics");
        assertThat(metrics.valueStream().map(metric -> metric.get("Metric").asString()))
                .containsExactlyInAnyOrder("load", "size", "lag");
        assertThat(metrics.valueStream()
                        .filter(metric -> metric.get("Metric").asString().equals("load"))
                        .map(metric -> metric.get("Value").asDouble() + " "
                                + metric.get("Reason").asString()))
                .containsExactly("3.0 OK");
    }

    private static long countAllowingMetrics(JsonResponse reply) {
        return reply.body()
                .path("Metrics")
                .valueStream()
                .filter(metric -> metric.get("Reason").asString().equals("OK"))
                .count();
    }

    @Test
    void ipv6HostCanBeProbedAndSkipped() throws IOException {
        try (MariaDbCluster lab =
                MariaDbCluster.start(TestClusterConfig.ofReplicas(0).withExtraBindAddresses(List.of("::1")))) {
            String address = "[::1]:" + lab.primary().port();
            try (LocalNode six = LocalNode.start(lab, clusterJson("six", "\"MetricQuery\": \"select 1\"", address))) {
                assertThat(six.awaitCheckStatus("six", 200).stringField("Host")).isEqualTo(address);
                assertThat(six.get("/skip-host/%5B::1%5D").status()).isEqualTo(200);
                assertThat(six.sendCheck("six").stringField("Message")).isEqualTo("No hosts found");
            }
        }
    }
}
