package dev.freno.server;

import static dev.freno.lab.Eventually.eventually;

import com.sun.net.httpserver.HttpServer;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PostgresServer;
import dev.freno.lab.TestClusterConfig;
import dev.freno.server.group.MovableMoments;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests real PostgreSQL servers with a fake Patroni API that lists only some of them. */
@Tag("slow")
class PatroniMaintenanceIT {
    /** Slightly longer than the interval of host discovery, which is about ten seconds. */
    private static final Duration ASKED_AGAIN = Duration.ofSeconds(12);

    private final MovableMoments clock = new MovableMoments();
    private final AtomicInteger asked = new AtomicInteger();
    private volatile String cluster = "";

    private void names(boolean isPaused, PostgresServer... members) {
        cluster = Arrays.stream(members)
                .map(member -> "{\"name\":\"%s\",\"host\":\"%s\",\"port\":%d}"
                        .formatted(member.address(), member.host(), member.port()))
                .collect(Collectors.joining(",", "{\"members\":[", "]" + (isPaused ? ",\"pause\":true}" : "}")));
    }

    /**
     * Regression: a standby restarted while its Patroni was stopped. freno dropped the standby, and jobs wrote while it
     * fell behind.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void restartedStandbyStillCountsWhileItsPatroniIsStopped(boolean isPaused) throws Exception {
        HttpServer patroni = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        patroni.createContext("/cluster", exchange -> {
            asked.incrementAndGet();
            byte[] body = cluster.getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
            exchange.close();
        });
        patroni.start();
        try (PostgresCluster lab = PostgresCluster.start(TestClusterConfig.ofReplicas(1))) {
            lab.primary().execute("create table t (n bigint)");
            names(isPaused, lab.primary(), lab.standby(0));
            try (LocalNode node = LocalNode.prepareConfigWithKeys("", """
                    "PostgreSQL": {"User": "%s", "Password": "%s", "ThrottleThreshold": 2, %s, "Clusters": {
                      "orders": {"PatroniSettings": {"Addresses": ["127.0.0.1:%d"]}}}}
                    """.formatted(
                                    lab.probeUser().name(),
                                    lab.probeUser().password(),
                                    LocalNode.LONG_TIMEOUT_KEYS,
                                    patroni.getAddress().getPort()))
                    .start(clock)) {
                node.awaitStatus("/check/app/postgresql/orders", 200);
                names(isPaused, lab.primary());
                for (int i = 0; i < 2; i++) {
                    int before = asked.get();
                    clock.moveMonotonicClock(ASKED_AGAIN);
                    eventually(
                            "freno asks Patroni again", LocalNode.AWAIT_TIMEOUT, asked::get, count -> count > before);
                }
                lab.standby(0).stop();
                eventually(
                        "freno has seen that",
                        LocalNode.AWAIT_TIMEOUT,
                        () -> node.get("/check/app/postgresql/orders"),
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
                            return node.get("/check/app/postgresql/orders");
                        },
                        reply -> reply.status() == 429
                                && lab.standby(0).address().equals(reply.stringField("Host")));
            }
        } finally {
            patroni.stop(0);
        }
    }
}
