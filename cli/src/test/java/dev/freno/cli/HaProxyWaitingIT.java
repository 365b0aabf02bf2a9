package dev.freno.cli;

import static dev.freno.cli.NodeUnderTest.SOON;
import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.ChildProcess;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.lab.SharedTestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks with {@code wait} through {@code packaging/haproxy.cfg}. A single node stands for all three servers: the
 * leader of three nodes loses its lease if it stalls for a second, and then ends all waiting checks with HTTP 404.
 */
@Tag("slow")
@NeedsProgram(Program.HAPROXY)
final class HaProxyWaitingIT {
    private static final String STEADY = "/check/app/mysql/steady";
    private static final String HELD = "/check/held/mysql/steady";
    private static final String WAITING_REQUEST = "GET " + HELD + "?wait=1m HTTP/1.1\r\nHost: localhost\r\n\r\n";

    private final int proxyPort = FreePorts.allocate();

    @TempDir
    private Path directory;

    /** Regression: HAProxy timed out on a waiting check after 1.5 seconds. */
    @Test
    void longPollingChecksPassThroughHaProxyWithoutDelayingOtherChecks() throws IOException {
        String template = Files.readString(HaProxyFrontIT.CONFIG);
        try (LocalNode node = startNode();
                ChildProcess _ =
                        HaProxyFrontIT.start(template, proxyPort, Collections.nCopies(3, node.port()), directory)) {
            awaitStatus(STEADY, 200);
            awaitStatus("/throttle-app/held", 200);
            List<KeepAliveConnection> clients = new ArrayList<>();
            try (KeepAliveConnection gone = new KeepAliveConnection(proxyPort)) {
                gone.sendRawText(WAITING_REQUEST);
                for (int i = 0; i < 50; i++) {
                    KeepAliveConnection client = new KeepAliveConnection(proxyPort);
                    clients.add(client);
                    client.sendRawText(WAITING_REQUEST);
                }
                node.awaitBodyContaining("/metrics", "freno_checks_waiting 51.0");
            }
            node.awaitBodyContaining("/metrics", "freno_checks_waiting 50.0");
            awaitStatus(HELD + "?wait=2s", 417);
            awaitStatus(STEADY, 200);
            awaitStatus("/unthrottle-app/held", 200);
            for (KeepAliveConnection client : clients) {
                assertThat(client.readResponse()).isEqualTo(200);
                client.close();
            }
        }
    }

    /** The constant lag of the store {@code distant} keeps its first turns unapplied for the whole test. */
    @Test
    void checksThatWaitForATurnOutlastTheTimeoutOfOtherChecks() throws IOException {
        String template = Files.readString(HaProxyFrontIT.CONFIG);
        try (LocalNode node = startNode();
                ChildProcess _ =
                        HaProxyFrontIT.start(template, proxyPort, Collections.nCopies(3, node.port()), directory)) {
            String turn = "/check/gem/mysql/distant?worker=w1&wait=2s";
            awaitStatus(turn, 200);
            awaitStatus(turn, 429);
            try (KeepAliveConnection gem = new KeepAliveConnection(proxyPort)) {
                gem.sendRawText(
                        "GET /check/gem/mysql/distant HTTP/1.1\r\nHost: localhost\r\nUser-Agent: Faraday v2.9.0\r\n\r\n");
                node.awaitBodyContaining("/metrics", "{app=\"gem\",state=\"waiting\",store=\"mysql/distant\"} 1.0");
                // With the timeout of other checks, HAProxy gives up after four attempts of 1.5 s, and returns 504.
                assertThat(gem.readResponse()).isEqualTo(200);
            }
        }
    }

    private LocalNode startNode() {
        MariaDbCluster lab = SharedTestCluster.cluster();
        String stores = """
                {"User": "%s", "Password": "%s", "MetricQuery": "select 0.25", "ThrottleThreshold": 1,
                 "ProbeDeadlineMillis": 20000, "FreshnessMillis": 20000, "Clusters": {
                  "steady": {"StaticHostsSettings": {"Hosts": ["%s"]}},
                  "distant": {"MetricQuery": "select 600", "MetricIsAge": true, "ThrottleThreshold": 1000,
                   "TurnApps": ["gem"], "StaticHostsSettings": {"Hosts": ["%s"]}}}}""".formatted(
                        lab.probeUser().name(),
                        lab.probeUser().password(),
                        lab.primary().address(),
                        lab.replica(0).address());
        return LocalNode.start(NodeFixture.config(directory, 0, "", stores));
    }

    /** Sends a request through HAProxy, each time on a new connection, until the response has this status. */
    private void awaitStatus(String path, int status) {
        eventually(SOON, () -> {
            try (KeepAliveConnection connection = new KeepAliveConnection(proxyPort)) {
                assertThat(connection.get(path)).as(path).isEqualTo(status);
            }
        });
    }
}
