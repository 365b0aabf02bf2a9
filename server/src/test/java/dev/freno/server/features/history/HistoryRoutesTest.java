package dev.freno.server.features.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.server.config.GroupSecret;
import dev.freno.server.group.MemberStatus;
import dev.freno.server.http.RawHttpClient;
import dev.freno.server.http.RawHttpClient.Response;
import dev.freno.server.http.TestNode;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the history routes with invalid queries, stores without history, and concurrent queries. */
class HistoryRoutesTest {
    private static final String TWO_DAYS = "/history/apps?from=-48h";

    private static TestNode node;

    @BeforeAll
    static void start() {
        node = new TestNode();
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "/history/stores/mysql/none | 404 | No store 'mysql/none'",
                "/history/stores/mysql/ok?from=yesterday | 400 | 'yesterday' is not a time",
                "/history/stores/mysql/ok?from=-1h&to=-2h | 400 | from '-1h' is not before to '-2h'",
                "/history/stores/mysql/ok?points=0 | 400 | '0' is not a number of points",
                "/history/apps/x?points=1001 | 400 | '1001' is not a number of points",
                "/what-if/mysql/none?threshold=1 | 404 | No store 'mysql/none'",
                "/what-if/mysql/ok | 400 | the threshold to try is missing",
                "/what-if/mysql/ok?threshold=much | 400 | 'much' is not a threshold: a finite number of 0 or more",
                "/what-if/mysql/ok?threshold=-1 | 400 | '-1' is not a threshold",
                "/what-if/mysql/ok?threshold=1&metric=load | 400 | 'load' is no metric of mysql/ok, which has default",
                "/what-if/mysql/ok?threshold=1&from=-0s | 400 | from '-0s' is not before to (not given)",
                "/history/apps?from=x | 400 | 'x' is not a time",
                "/history/apps/x?format=xml | 400 | 'xml' is not a format"
            })
    void invalidHistoryQueryReturnsAnErrorMessage(String target, int status, String message) throws IOException {
        Response response = node.get(target);

        assertThat(response.status()).isEqualTo(status);
        assertThat(response.body()).contains("\"Message\":\"" + message);
    }

    @Test
    void periodBeforeTheFirstRecordHasNoDataAndNoMissingNodes() throws IOException {
        assertThat(node.get("/history/stores/mysql/ok?from=-1h").body())
                .contains(
                        "\"Summary\":\"Nothing is known of ok from 02:04 to 03:04 UTC. No app asked.\"",
                        "\"Missing\":[]");
        assertThat(node.get("/history/apps/x", "Accept: text/csv").body())
                .isEqualTo("Time,Store,Allowed,RefusedByRule,RefusedByStore\r\n");
    }

    @Test
    void whatIfQueryReportsThatAStoreHasNoHistory() throws IOException {
        assertThat(node.get("/what-if/mysql/ok?threshold=0.5&from=-48h").body())
                .contains("\"Text\":\"Nothing is known of ok in this time.\"", "\"Apps\":[]");
    }

    /** Regression: time steps of more than 24 days caused an internal error. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "/history/apps?from=-30d",
                "/history/apps?from=0",
                "/history/stores/mysql/ok?from=0",
                "/history/stores/mysql/ok?from=0&format=node",
                "/history/apps/x?from=-999999999d&points=1",
                "/what-if/mysql/ok?threshold=0.5&from=-30d"
            })
    void historyQueryAcceptsAnyTimeRange(String target) throws IOException {
        assertThat(node.get(target).status()).isEqualTo(200);
    }

    /**
     * Regression: the web page of such a store had neither a chart nor events, because the page prefixes the name with
     * the store type.
     */
    @Test
    void historyAndEventQueriesAcceptTheLongestStoreName() throws IOException {
        String store = "mysql/" + "n".repeat(128);
        assertThat(node.get("/events?store=" + store).status()).isEqualTo(200);
        assertThat(node.get("/history/apps/x?store=" + store).status()).isEqualTo(200);
    }

    /** Blocks the thread that answers history queries until the latch is released. */
    private static Future<Boolean> occupy(TestNode busy, CountDownLatch goesOn) {
        return occupy(busy, "freno-history", goesOn);
    }

    private static Future<Boolean> occupy(TestNode busy, String threads, CountDownLatch goesOn) {
        return busy.vertx
                .createSharedWorkerExecutor(threads, 1)
                .executeBlocking(
                        () -> {
                            goesOn.await();
                            return true;
                        },
                        false);
    }

    /**
     * Regression: two nodes whose threads all waited for each other timed out, and reported each other as unreachable.
     */
    @Tag("all-features")
    @Test
    void queryFromAnotherNodeIsAnsweredWhileAllThreadsWaitForOtherNodes() throws Exception {
        CountDownLatch goesOn = new CountDownLatch(1);
        List<Future<Boolean>> busy = Stream.generate(() -> occupy(node, "freno-waiting", goesOn))
                .limit(32)
                .toList();
        try {
            for (String target : List.of("/events", "/history/apps?format=node")) {
                assertThat(node.get(target, "X-Freno-Forwarded-By: other:1").status())
                        .isEqualTo(200);
            }
        } finally {
            goesOn.countDown();
        }
        assertThat(TestNode.await(Future.all(busy)).succeeded()).isTrue();
    }

    @Tag("all-features")
    @Test
    void fifthConcurrentLongHistoryQueryGets503WhileMetricsStillAnswer() throws Exception {
        CountDownLatch goesOn = new CountDownLatch(1);
        Future<Boolean> busy = occupy(node, goesOn);
        List<CompletableFuture<Response>> asked = Stream.generate(() -> node.requestAsync("GET", TWO_DAYS))
                .limit(5)
                .toList();

        Response first = (Response)
                CompletableFuture.anyOf(asked.toArray(CompletableFuture[]::new)).join();
        assertThat(first.status()).isEqualTo(503);
        assertThat(first.body()).contains("4 other queries of long periods are running");
        assertThat(node.get("/metrics").status()).isEqualTo(200);

        goesOn.countDown();
        assertThat(TestNode.await(busy)).isTrue();
        assertThat(asked.stream().map(answer -> answer.join().status()))
                .containsExactlyInAnyOrder(200, 200, 200, 200, 503);
        assertThat(node.get(TWO_DAYS).status()).isEqualTo(200);
    }

    private static void awaitConnections(TestNode node, int count) {
        // The request for the metrics is one more connection.
        Eventually.eventually(
                "connections",
                () -> node.get("/metrics").body().contains("freno_http_connections " + (count + 1) + ".0\n"));
    }

    @Tag("all-features")
    @Test
    void longHistoryQueryStopsWhenTheClientDisconnects() throws Exception {
        GroupSecret secret = new GroupSecret(new byte[GroupSecret.LENGTH]);
        try (TestNode asks = TestNode.withSecrets(secret);
                TestNode other = TestNode.withSecrets(secret)) {
            other.group.serviceId = "other:1";
            asks.group.members = List.of(
                    new MemberStatus(asks.group.serviceId, null, true, false, null, null, null),
                    new MemberStatus("other:1", other.address(), false, false, null, null, null));
            CountDownLatch goesOn = new CountDownLatch(1);
            Future<Boolean> busy = occupy(asks, goesOn);
            try (RawHttpClient client = new RawHttpClient(asks.port)) {
                client.send("GET " + TWO_DAYS + " HTTP/1.1\r\nHost: freno\r\n\r\n");
                awaitConnections(asks, 1);
            }
            awaitConnections(asks, 0);
            goesOn.countDown();
            assertThat(TestNode.await(busy)).isTrue();

            // On a busy machine, the other node may be too late once.
            Eventually.eventually(
                    "all of the past", () -> !asks.get(TWO_DAYS).body().contains("does not answer"));
            String answers = other.get("/metrics")
                    .body()
                    .lines()
                    .filter(line -> line.startsWith("freno_http_answers_total{") && line.contains("200"))
                    .findFirst()
                    .orElseThrow();
            assertThat(Double.parseDouble(answers.substring(answers.indexOf(' ') + 1)))
                    .as("pieces of 20 minutes that the other node was asked for, of which two days have 144")
                    .isPositive()
                    .isLessThan(2 * 144);
        }
    }

    @Test
    void waitsAreKnownOnlyFromTheStartOfTheNode() throws IOException {
        assertThat(node.get("/history/apps?from=-1h").body())
                .contains("\"From\":\"2026-01-02T02:04", "\"KnownFrom\":\"2026-01-02T03:04");
    }
}
