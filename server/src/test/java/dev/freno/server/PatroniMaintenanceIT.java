package dev.freno.server;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PostgresServer;
import dev.freno.lab.TestClusterConfig;
import dev.freno.server.group.MovableMoments;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests real PostgreSQL servers with a fake Patroni API that lists only some of them. */
@Tag("slow")
class PatroniMaintenanceIT {
    /** Slightly longer than the interval of host discovery, which is about ten seconds. */
    private static final Duration ASKED_AGAIN = Duration.ofSeconds(12);

    private static final String CHECK = "/check/app/postgresql/orders";

    private final MovableMoments clock = new MovableMoments();
    private final AtomicInteger asked = new AtomicInteger();
    private volatile String cluster = "";
    private HttpServer patroni;

    private void names(boolean isPaused, PostgresServer... members) {
        cluster = Arrays.stream(members)
                .map(member -> "{\"name\":\"%s\",\"host\":\"%s\",\"port\":%d}"
                        .formatted(member.address(), member.host(), member.port()))
                .collect(Collectors.joining(",", "{\"members\":[", "]" + (isPaused ? ",\"pause\":true}" : "}")));
    }

    @BeforeEach
    void startPatroni() throws IOException {
        patroni = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        patroni.createContext("/cluster", exchange -> {
            asked.incrementAndGet();
            byte[] body = cluster.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        patroni.start();
    }

    @AfterEach
    void stopPatroni() {
        patroni.stop(0);
    }

    private LocalNode startNode(PostgresCluster lab) {
        return LocalNode.prepareConfigWithKeys("", """
                "PostgreSQL": {"User": "%s", "Password": "%s", "ThrottleThreshold": 2, %s, "Clusters": {
                  "orders": {"PatroniSettings": {"Addresses": ["127.0.0.1:%d"]}}}}
                """.formatted(
                                lab.probeUser().name(),
                                lab.probeUser().password(),
                                LocalNode.LONG_TIMEOUT_KEYS,
                                patroni.getAddress().getPort()))
                .start(clock);
    }

    private void awaitNextFetch() {
        int before = asked.get();
        clock.moveMonotonicClock(ASKED_AGAIN);
        eventually("freno asks Patroni again", LocalNode.AWAIT_TIMEOUT, asked::get, count -> count > before);
    }

    /**
     * Regression: a standby restarted while its Patroni was stopped. freno dropped the standby, and jobs wrote while it
     * fell behind.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void restartedStandbyStillCountsWhileItsPatroniIsStopped(boolean isPaused) {
        try (PostgresCluster lab = PostgresCluster.start(TestClusterConfig.ofReplicas(1))) {
            lab.primary().execute("create table t (n bigint)");
            names(isPaused, lab.primary(), lab.standby(0));
            try (LocalNode node = startNode(lab)) {
                node.awaitStatus(CHECK, 200);
                names(isPaused, lab.primary());
                awaitNextFetch();
                awaitNextFetch();
                lab.standby(0).stop();
                eventually(
                        "freno has seen that",
                        LocalNode.AWAIT_TIMEOUT,
                        () -> node.get(CHECK),
                        reply -> reply.status() != 200);
                lab.standby(0).start();
                lab.awaitCaughtUp(lab.standby(0), lab.primary());
                lab.standby(0).pauseReplay();
                // The primary's reading of the same standby, standby.NAME, can pass the threshold first.
                eventually(
                        "a refusal that names the standby's address",
                        LocalNode.AWAIT_TIMEOUT,
                        () -> {
                            lab.primary().execute("insert into t values (1)");
                            return node.get(CHECK);
                        },
                        reply -> reply.status() == 429
                                && lab.standby(0).address().equals(reply.stringField("Host")));
            }
        }
    }

    /** Regression: 20 seconds after Patroni had dropped it, jobs got 200, although the former primary still took writes. */
    @Test
    void formerPrimaryThatPatroniNoLongerListsHoldsJobsUntilItIsForgotten() {
        try (PostgresCluster lab = PostgresCluster.start(TestClusterConfig.ofReplicas(1))) {
            names(false, lab.primary(), lab.standby(0));
            try (LocalNode node = startNode(lab)) {
                node.awaitStatus(CHECK, 200);
                lab.standby(0).execute("select pg_promote()");
                names(false, lab.standby(0));
                awaitNextFetch();
                eventually("a refusal", () -> node.get(CHECK).status() != 200);

                try (CheckPoller watch = CheckPoller.start(node.port(), CHECK)) {
                    for (int i = 0; i < 4; i++) {
                        awaitNextFetch();
                        watch.awaitResponseCount(50, System.nanoTime());
                    }
                    assertThat(watch.responses()).noneMatch(check -> check.status() == 200);
                }

                assertThat(node.sendCommand(
                                        "POST", "/forget-host/" + lab.primary().address())
                                .body()
                                .toString())
                        .contains("Done")
                        .doesNotContain("No store has");
                node.awaitStatus(CHECK, 200);
            }
        }
    }
}
