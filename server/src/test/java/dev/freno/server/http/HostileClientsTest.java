package dev.freno.server.http;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.counters.RecentApps;
import dev.freno.server.http.RawHttpClient.Response;
import dev.freno.server.http.wire.RequestTarget;
import io.vertx.core.internal.VertxInternal;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests clients that send garbage, send too much, send too slowly, or do not read. The node must still answer after
 * each test. The original freno had no such limits (D50 in compatibility.md).
 */
@Tag("slow")
@Order(1) // this class takes longest, so it starts first
class HostileClientsTest {
    private static final HttpLimits SHORT = new HttpLimits(
            Duration.ofSeconds(1), Duration.ofSeconds(2), 8192, 16_384, 65_536, 1_000, Duration.ofSeconds(2));
    private static final HttpLimits LONG = new HttpLimits(
            Duration.ofMinutes(2), Duration.ofMinutes(10), 8192, 16_384, 65_536, 10_000, Duration.ofSeconds(2));
    private static TestNode node;

    /** A node with timeouts long enough for the clients of a busy machine. */
    private static TestNode patient;

    @BeforeAll
    static void start() {
        node = new TestNode(SHORT, 60);
        patient = new TestNode(LONG, 60);
    }

    @AfterAll
    static void stop() {
        node.close();
        patient.close();
    }

    @AfterEach
    void stillAnswers() throws Exception {
        connectAndGetFirstResponse("GET /check/app/mysql/ok HTTP/1.1\r\nHost: freno\r\n\r\n")
                .close();
        assertThat(node.counters.httpMeters().handlerFailures()).isZero();
        assertThat(patient.get("/check/app/mysql/ok").status()).isEqualTo(200);
        assertThat(patient.counters.httpMeters().handlerFailures()).isZero();
    }

    private static RawHttpClient connect() throws IOException {
        return new RawHttpClient(node.port);
    }

    /**
     * Returns a connection whose first request was answered with 200. Connects again if this thread stalled for so long
     * that the node was right to close the connection.
     */
    private static RawHttpClient connectAndGetFirstResponse(String request) throws Exception {
        List<RawHttpClient> clients = new ArrayList<>();
        repeatUntilConclusive(() -> {
            long connecting = System.nanoTime();
            clients.add(connect());
            return isRequestAnswered(clients.getLast(), request, connecting);
        });
        RawHttpClient answered = clients.removeLast();
        for (RawHttpClient cut : clients) {
            cut.close();
        }
        return answered;
    }

    private interface Attempt {
        /** Throws if the node misbehaves, and returns false if the machine was too slow for a conclusive result. */
        boolean isConclusive() throws Exception;
    }

    private static void repeatUntilConclusive(Attempt attempt) throws Exception {
        for (int tries = 1; !attempt.isConclusive(); tries++) {
            assertThat(tries).as("tries on a machine that is too slow").isLessThan(20);
        }
    }

    /**
     * Returns whether the node answers. Returns false if the node closed the connection after this thread had stalled
     * for too long.
     */
    private static boolean isAnswered(RawHttpClient client, String method, long silentSinceNanos) throws IOException {
        return isRequestAnswered(
                client, method + " /check/app/mysql/ok HTTP/1.1\r\nHost: freno\r\n\r\n", silentSinceNanos);
    }

    private static boolean isRequestAnswered(RawHttpClient client, String request, long silentSinceNanos)
            throws IOException {
        try {
            client.send(request);
            assertThat(client.readResponse(request.startsWith("HEAD")).status()).isEqualTo(200);
            return true;
        } catch (IOException cut) {
            if (System.nanoTime() - silentSinceNanos < 700_000_000L) {
                throw cut;
            }
            return false;
        }
    }

    /**
     * After a stall of the machine, a periodic timer fires all its missed ticks at once, which must not count as client
     * idle time.
     */
    @Test
    void stallOfTheNodeDoesNotDisconnectAnIdleClient() throws Exception {
        repeatUntilConclusive(() -> {
            try (RawHttpClient client = connect()) {
                ((VertxInternal) node.vertx)
                        .nettyEventLoopGroup()
                        .forEach(loop -> loop.execute(() -> LockSupport.parkNanos(1_500_000_000L)));
                assertThat(node.get("/check/app/mysql/ok").status()).isEqualTo(200);
                long goesOn = System.nanoTime();
                for (int others = 1; others < 20; others++) {
                    assertThat(node.get("/check/app/mysql/ok").status()).isEqualTo(200);
                }
                return isAnswered(client, "GET", goesOn);
            }
        });
    }

    @Test
    void randomBytesCloseTheConnection() throws Exception {
        Random random = new Random(42);
        for (int round = 0; round < 50; round++) {
            byte[] bytes = new byte[1 + random.nextInt(2_000)];
            random.nextBytes(bytes);
            try (RawHttpClient client = connect()) {
                client.socket().getOutputStream().write(bytes);
                client.send("\r\n\r\n");
                assertThat(client.isClosedByServer()).isTrue();
            } catch (IOException reset) {
                // The server may close the connection while the client is still sending.
            }
        }
    }

    @Test
    void malformedRequestLineIsRejected() throws Exception {
        for (String line : List.of("nonsense\r\n\r\n", "GET  HTTP/1.1 x y\r\n\r\n")) {
            try (RawHttpClient client = new RawHttpClient(patient.port)) {
                Response response = client.send(line).readResponse(false);
                assertThat(response.status()).describedAs(line).isIn(400, 404);
                if (response.status() == 400) {
                    assertThat(response.body()).isEqualTo("{\"StatusCode\":400,\"Message\":\"not an HTTP request\"}\n");
                    assertThat(response.header("connection")).isEqualTo("close");
                    assertThat(client.isClosedByServer()).isTrue();
                }
            }
        }
    }

    /**
     * Regression: a token read from a file with Windows line endings caused the unhelpful error "not an HTTP request".
     */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "Authorization: Bearer secret\r",
                "Authorization: Bearer sec\u0001ret",
                "Authorization: Bearer sec\rret",
                "Authorization Bearer secret",
                "Authorization : Bearer secret"
            })
    void invalidHeaderReturns400WithoutEchoingIt(String header) throws Exception {
        Response response = RawHttpClient.sendSingleRequest(patient.port, "GET", "/stores", header);
        assertThat(response.status()).isEqualTo(400);
        assertThat(response.body()).contains("a header is not valid").doesNotContain("sec");
    }

    @Test
    void tooLongRequestLineReturns414() throws Exception {
        try (RawHttpClient client = new RawHttpClient(patient.port)) {
            client.send("GET /check/" + "a".repeat(8_300) + "/mysql/ok HTTP/1.1\r\nHost: freno\r\n\r\n");
            Response response = client.readResponse(false);
            assertThat(response.status()).isEqualTo(414);
            assertThat(response.body()).contains("longer than 8192 bytes");
            assertThat(client.isClosedByServer()).isTrue();
        }
    }

    @Test
    void tooLargeHeadersReturn431() throws Exception {
        try (RawHttpClient client = new RawHttpClient(patient.port)) {
            client.send("GET /status HTTP/1.1\r\nHost: freno\r\nX-Big: " + "b".repeat(17_000) + "\r\n\r\n");
            assertThat(client.readResponse(false).status()).isEqualTo(431);
            assertThat(client.isClosedByServer()).isTrue();
        }
    }

    // The original freno stored several copies of a name of 300 kB (D39 in compatibility.md).
    @Test
    void oneMegabyteNameClosesTheConnectionAndIsNotStored() throws Exception {
        String name = "n".repeat(1 << 20);
        for (String target : List.of("/check/" + name + "/mysql/ok", "/throttle-app/" + name, "/skip-host/" + name)) {
            try (RawHttpClient client = new RawHttpClient(patient.port)) {
                client.send("GET " + target + " HTTP/1.1\r\nHost: freno\r\n\r\n");
                assertThat(client.isClosedByServer()).isTrue();
            } catch (IOException reset) {
                // The server may close the connection while the client is still sending.
            }
        }
        assertThat(patient.get("/debug/vars").body()).doesNotContain("nnnnnnnn");
        assertThat(patient.get("/recent-apps").body()).doesNotContain("nnnnnnnn");
    }

    @Test
    void connectionThatSendsNothingIsClosed() throws Exception {
        try (RawHttpClient client = connect()) {
            assertThat(client.isClosedByServer()).isTrue();
        }
    }

    @Test
    void connectionWithAnIncompleteRequestIsClosed() throws Exception {
        try (RawHttpClient client = connect()) {
            client.send("GET /check/app/my");
            assertThat(client.isClosedByServer()).isTrue();
        }
        try (RawHttpClient client = connect()) {
            client.send("GET /status HTTP/1.1\r\nHost: fre");
            assertThat(client.isClosedByServer()).isTrue();
        }
    }

    @Test
    void slowlySentFirstRequestIsDisconnected() throws Exception {
        try (RawHttpClient client = connect()) {
            assertThat(isCutWhileDribbling(client, "GET /status HTTP/1.1\r\nHost: freno\r\nX: " + "y".repeat(1_000)))
                    .isTrue();
        }
    }

    @Test
    void slowlySentHttp2PrefaceIsDisconnected() throws Exception {
        try (RawHttpClient client = connect()) {
            assertThat(isCutWhileDribbling(client, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r"))
                    .isTrue();
        }
    }

    @Test
    void http2ConnectionThatIsIdleAfterThePrefaceIsClosed() throws Exception {
        try (RawHttpClient client = connect()) {
            client.send("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0");
            assertThat(client.isClosedByServer()).isTrue();
        }
    }

    @Test
    void slowlySentSecondRequestIsDisconnected() throws Exception {
        try (RawHttpClient client = connectAndGetFirstResponse("GET /status HTTP/1.1\r\nHost: freno\r\n\r\n")) {
            assertThat(isCutWhileDribbling(client, "GET /status HTTP/1.1\r\nHost: freno\r\nX: " + "y".repeat(1_000)))
                    .isTrue();
        }
    }

    @Test
    void slowlySentRequestAfterAFastPathCheckIsDisconnected() throws Exception {
        String check = "HEAD /check/app/mysql/ok HTTP/1.1\r\nHost: freno\r\n\r\n";
        try (RawHttpClient client = connectAndGetFirstResponse(check)) {
            assertThat(isCutWhileDribbling(client, "GET /status HTTP/1.1\r\nHost: freno\r\nX: " + "y".repeat(1_000)))
                    .isTrue();
        }
    }

    @Test
    void connectionThatIsIdleAfterAFastPathCheckIsClosed() throws Exception {
        String check = "HEAD /check/app/mysql/ok HTTP/1.1\r\nHost: freno\r\n\r\n";
        try (RawHttpClient client = connectAndGetFirstResponse(check)) {
            assertThat(client.isClosedByServer()).isTrue();
        }
    }

    @Test
    void slowlySentBodyIsDisconnected() throws Exception {
        String headers = "GET /status HTTP/1.1\r\nHost: freno\r\nContent-Length: 1000\r\n\r\n";
        try (RawHttpClient client = connectAndGetFirstResponse(headers)) {
            assertThat(isCutWhileDribbling(client, "z".repeat(1_000))).isTrue();
        }
    }

    /**
     * Sends one byte every 50 ms, and returns whether the server closed the connection before the text ended or ten
     * seconds passed.
     */
    private static boolean isCutWhileDribbling(RawHttpClient client, String text) throws Exception {
        client.socket().setSoTimeout(50);
        for (int i = 0; i < Math.min(text.length(), 200); i++) {
            try {
                client.send(text.substring(i, i + 1));
                if (client.isClosedByServer()) {
                    return true;
                }
            } catch (IOException cut) {
                return true;
            }
        }
        client.socket().setSoTimeout(60_000);
        return text.length() < 200 && client.isClosedByServer();
    }

    @Test
    void connectionWithRegularRequestsStaysOpen() throws Exception {
        repeatUntilConclusive(() -> {
            long began = System.nanoTime();
            try (RawHttpClient client = connect()) {
                long asked = began;
                boolean answered = true;
                while (answered && asked - began < Duration.ofSeconds(3).toNanos()) {
                    answered = isAnswered(client, "HEAD", asked);
                    asked = System.nanoTime();
                    LockSupport.parkNanos(300_000_000L);
                }
                return answered;
            }
        });
    }

    @Test
    void unexpectedBodyIsDiscardedAndTheConnectionStaysUsable() throws Exception {
        try (RawHttpClient client = new RawHttpClient(patient.port)) {
            client.send("POST /status HTTP/1.1\r\nHost: freno\r\nContent-Length: 60000\r\n\r\n" + "z".repeat(60_000));
            assertThat(client.readResponse(false).status()).isEqualTo(405);
            client.send(
                    "GET /status HTTP/1.1\r\nHost: freno\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\n");
            assertThat(client.readResponse(false).status()).isEqualTo(200);
            client.send("GET /status HTTP/1.1\r\nHost: freno\r\n\r\n");
            assertThat(client.readResponse(false).status()).isEqualTo(200);
        }
    }

    @Test
    void tooLargeBodyClosesTheConnection() throws Exception {
        try (RawHttpClient client = connect()) {
            client.send("GET /status HTTP/1.1\r\nHost: freno\r\nContent-Length: 10000000\r\n\r\n");
            for (int i = 0; i < 100; i++) {
                client.send("z".repeat(10_000));
            }
            assertThat(client.isClosedByServer()).isTrue();
        } catch (IOException reset) {
            // The server may close the connection while the client is still sending.
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"/help", "/check/app/mysql/two"})
    void clientThatDoesNotReadGetsBackpressureAndIsDisconnected(String target) throws Exception {
        String ask = ("GET " + target + " HTTP/1.1\r\nHost: freno\r\n\r\n").repeat(500);
        long answered =
                node.metricValue("freno_http_answers_total.200") + node.metricValue("freno_http_answers_total.429");
        try (RawHttpClient client = connect()) {
            client.socket().setReceiveBufferSize(4_096);
            CountDownLatch cut = new CountDownLatch(1);
            Thread asking = Thread.ofPlatform().start(() -> {
                try {
                    while (true) {
                        client.send(ask);
                    }
                } catch (IOException closed) {
                    cut.countDown();
                }
            });
            assertThat(cut.await(60, TimeUnit.SECONDS)).isTrue();
            asking.join();
        }
        assertThat(node.metricValue("freno_http_answers_total.200")
                        + node.metricValue("freno_http_answers_total.429")
                        - answered)
                .isLessThan(100_000);
    }

    /**
     * Regression: a report of several megabytes for each of a hundred clients that did not read exhausted the heap and
     * ended the process.
     */
    @Test
    void memoryForUnreadReportsIsLimited() throws Exception {
        List<RawHttpClient> idle = new ArrayList<>();
        try (TestNode patient = new TestNode(LONG, 60)) {
            String app = "\uD83D\uDE00".repeat(RequestTarget.MAX_NAME_LENGTH - 5);
            for (int i = 0; i < RecentApps.MAX_ENTRIES; i++) {
                patient.counters.recentApps().recordCheck(app + i, "10.0.0.1", patient.moments.now());
            }
            // Each client reads only the headers, which show whether the node has reserved memory for its report.
            int status;
            do {
                RawHttpClient client = new RawHttpClient(patient.port);
                idle.add(client);
                assertThat(idle).hasSizeLessThan(30);
                client.send("GET /recent-apps HTTP/1.1\r\nHost: freno\r\n\r\n");
                status = client.readResponse(true).status();
            } while (status == 200);
            assertThat(status).isEqualTo(503);
            assertThat(patient.head("/recent-apps").status()).isEqualTo(200);
            assertThat(patient.get("/status").status()).isEqualTo(200);
            for (RawHttpClient client : idle) {
                client.close();
            }
            eventually(
                    "reports are given again", () -> patient.get("/recent-apps").status() == 200);
        }
    }

    @Test
    void pipelinedRequestsAreAnsweredInOrder() throws Exception {
        try (RawHttpClient client = new RawHttpClient(patient.port)) {
            StringBuilder asks = new StringBuilder();
            for (int i = 0; i < 300; i++) {
                asks.append("GET /check/app-").append(i % 3).append("/mysql/").append(i % 2 == 0 ? "ok" : "over");
                asks.append(" HTTP/1.1\r\nHost: freno\r\n\r\nGET /throttle-app/p-" + i % 7
                        + " HTTP/1.1\r\nHost: freno\r\n\r\n");
            }
            client.send(asks.toString());
            for (int i = 0; i < 300; i++) {
                assertThat(client.readResponse(false).status()).isEqualTo(i % 2 == 0 ? 200 : 429);
                assertThat(client.readResponse(false).body()).isEqualTo("{\"StatusCode\":200,\"Message\":\"OK\"}\n");
            }
        }
    }

    @Test
    void http10ConnectionIsClosedAfterTheResponseUnlessKeptAlive() throws Exception {
        try (RawHttpClient client = new RawHttpClient(patient.port)) {
            Response response =
                    client.send("GET /check/app/mysql/ok HTTP/1.0\r\n\r\n").readResponse(false);
            assertThat(response.status()).isEqualTo(200);
            assertThat(response.body()).startsWith("{\"StatusCode\":200,");
            assertThat(client.isClosedByServer()).isTrue();
        }
        try (RawHttpClient client = new RawHttpClient(patient.port)) {
            client.send("GET /status HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
            assertThat(client.readResponse(false).header("connection")).isEqualTo("keep-alive");
            client.send("GET /status HTTP/1.0\r\n\r\n");
            assertThat(client.readResponse(false).status()).isEqualTo(200);
        }
    }

    @Test
    void connectionCloseHeaderIsHonoured() throws Exception {
        try (RawHttpClient client = new RawHttpClient(patient.port)) {
            client.send("HEAD /check/app/mysql/ok HTTP/1.1\r\nHost: freno\r\nConnection: close\r\n\r\n");
            assertThat(client.readResponse(true).status()).isEqualTo(200);
            assertThat(client.isClosedByServer()).isTrue();
        }
    }

    @Test
    void manyIdleConnectionsDoNotBlockNewClients() throws Exception {
        List<RawHttpClient> idle = new ArrayList<>();
        try {
            for (int i = 0; i < 500; i++) {
                idle.add(new RawHttpClient(patient.port));
            }
            assertThat(patient.get("/check/app/mysql/ok").status()).isEqualTo(200);
        } finally {
            for (RawHttpClient client : idle) {
                client.close();
            }
        }
    }
}
