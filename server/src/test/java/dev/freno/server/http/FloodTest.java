package dev.freno.server.http;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.CapturedLog;
import io.vertx.core.net.impl.ConnectionBase;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Tests that a node keeps answering, with bounded resources, while many clients misbehave at once. */
@Isolated("connections of other tests break, too, and are told in the same line")
class FloodTest {
    private static final int STREAMS = 25_000;
    private static final int FEW = 20;
    private static final int NO_WINDOW = 0;

    private static TestNode small(int connections) {
        return new TestNode(
                new HttpLimits(
                        Duration.ofMinutes(1),
                        Duration.ofMinutes(10),
                        8192,
                        16_384,
                        65_536,
                        connections,
                        Duration.ofSeconds(2)),
                60);
    }

    /**
     * Regression: four connections with 25,000 open requests each, whose clients never acknowledged the settings,
     * exhausted the node's heap.
     */
    @Test
    void unfinishedHttp2RequestsAreLimitedPerConnection() throws Exception {
        try (TestNode node = new TestNode()) {
            List<CompletableFuture<Boolean>> floods = new ArrayList<>();
            for (int i = 0; i < 4; i++) {
                floods.add(
                        CompletableFuture.supplyAsync(() -> isCutWhileOpening(node.port), Thread::startVirtualThread));
            }
            while (!floods.stream().allMatch(CompletableFuture::isDone)) {
                assertThat(node.get("/lb-check").status()).isEqualTo(200);
            }
            assertThat(floods).allMatch(CompletableFuture::join);
            eventually("they are gone", () -> node.metricValue("freno_http_connections") == 0);
        }
    }

    private static boolean isCutWhileOpening(int port) {
        try (RawHttp2Client client = new RawHttp2Client(port).sendPreface(NO_WINDOW)) {
            for (int i = 0; i < STREAMS; i++) {
                client.get(2 * i + 1, RawHttp2Client.END_HEADERS, "/help");
            }
            client.flush();
            return client.isClosedByServer();
        } catch (IOException cut) {
            return true;
        }
    }

    /** Regression: there was no total limit for a thousand connections with a hundred unread responses each. */
    @Test
    void unfinishedHttp2RequestsAreLimitedPerNode() throws Exception {
        try (TestNode node = small(8 * FEW);
                RawHttp2Client first = new RawHttp2Client(node.port).sendPreface(NO_WINDOW);
                RawHttp2Client second = new RawHttp2Client(node.port).sendPreface(NO_WINDOW)) {
            open(first, FEW);
            eventually("they are asked", () -> node.metricValue("freno_http_answers_total.200") == FEW);
            open(second, FEW + 1);
            assertThat(second.isClosedByServer()).isTrue();
            assertThat(node.get("/lb-check").status()).isEqualTo(200);
        }
    }

    private static void open(RawHttp2Client client, int requests) throws IOException {
        for (int i = 0; i < requests; i++) {
            client.get(2 * i + 1, RawHttp2Client.END_HEADERS | RawHttp2Client.END_STREAM, "/help");
        }
        client.flush();
    }

    /**
     * Regression: six thousand clients with incomplete requests blocked load balancers, and only the operating system
     * limited their number.
     */
    @Test
    void stalledConnectionsAreClosedToMakeRoomForNewOnes() throws Exception {
        List<RawHttpClient> silent = new ArrayList<>();
        try (TestNode node = small(2 * FEW)) {
            for (int i = 0; i < 10 * FEW; i++) {
                silent.add(new RawHttpClient(node.port).send("GET /lb-"));
                if (i % FEW == 0) {
                    assertThat(node.get("/lb-check").status()).isEqualTo(200);
                }
            }
            eventually("no more connections than fit", () -> node.metricValue("freno_http_connections") <= 2 * FEW);
            for (RawHttpClient client : silent) {
                client.close();
            }
        }
    }

    /**
     * Without a total limit, a large incomplete request on each of the maximum number of connections would exhaust the
     * heap.
     */
    @Test
    void totalMemoryOfUnfinishedRequestsIsLimited() throws Exception {
        List<RawHttpClient> clients = new ArrayList<>();
        try (TestNode node = small(2 * FEW)) {
            String almost = "GET /lb-check HTTP/1.1\r\nHost: freno\r\nX-Long: " + "x".repeat(15_000);
            for (int i = 0; i < FEW; i++) {
                clients.add(new RawHttpClient(node.port).send(almost));
            }
            eventually("some are cut", () -> node.metricValue("freno_http_connections_cut_total") > 0);
            assertThat(node.get("/lb-check").status()).isEqualTo(200);
            for (RawHttpClient client : clients) {
                client.close();
            }
        }
    }

    /** Regression: three thousand connection resets wrote 4,580 lines to the log. */
    @Test
    void manyConnectionResetsAreLoggedAsOneLine() throws Exception {
        try (TestNode node = new TestNode();
                CapturedLog others = new CapturedLog(ConnectionBase.class);
                CapturedLog log = new CapturedLog(HttpFailureLog.class)) {
            for (String sent : List.of("", "GET /lb-", "GET /help HTTP/1.1\r\nHost: freno\r\n\r\n".repeat(20))) {
                for (int i = 0; i < 100; i++) {
                    try (RawHttpClient client = new RawHttpClient(node.port)) {
                        client.send(sent);
                        client.socket().setSoLinger(true, 0);
                    }
                }
            }
            // Connections are accepted in order. Without this request, the count may be 0 because none was accepted
            // yet.
            assertThat(node.get("/lb-check").status()).isEqualTo(200);
            eventually("they are gone", () -> node.metricValue("freno_http_connections") == 0);
            node.api.failureLog.logBrokenConnections();
            assertThat(others.lines()).isEmpty();
            assertThat(log.lines()).singleElement().asString().contains("connections of clients broke off");
        }
    }
}
