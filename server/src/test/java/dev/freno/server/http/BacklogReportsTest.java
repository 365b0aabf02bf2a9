package dev.freno.server.http;

import static dev.freno.server.http.StoreWithTurns.CHECK;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricUnitKind;
import dev.freno.core.store.TurnSettings;
import dev.freno.server.OpenApiDocument;
import dev.freno.server.counters.WaitMeter;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the reports about a store with {@code Foresight}, whose jobs are paced by the backlog. */
@Tag("all-features")
class BacklogReportsTest {
    private static final String EXPLAIN = "/explain/purge/mysql/main1";

    private final TestNode node = new TestNode();
    private final StoreWithTurns store = new StoreWithTurns(
            node,
            TurnSettings.Mode.ON,
            new MetricSpec("lag", StoreWithTurns.THRESHOLD, StoreWithTurns.FRESHNESS_NANOS, MetricUnitKind.AGE, true));

    @AfterEach
    void stop() {
        node.close();
    }

    private void sampleWaits() {
        node.moments.advance(WaitMeter.INTERVAL);
        node.counters.waitMeter().takeSample(node.moments.now());
    }

    private String getValidBody(String route, String target) throws IOException {
        String body = node.get(target).body();
        assertThat(new OpenApiDocument(node.get(OpenApiDocument.PATH).body())
                        .findSchemaViolations(route, "get", 200, body))
                .isEmpty();
        return body;
    }

    @Test
    void refusalByTheBacklogIsPacingOnAHealthyStore() throws IOException {
        store.recordBacklog(1);
        assertThat(node.get(CHECK).status()).isEqualTo(429);
        sampleWaits();

        assertThat(getValidBody("/now", "/now"))
                .contains("\"RefusedByStore\":0,\"Paced\":", "\"SlowedBy\":\"the backlog of " + TestStores.HOST)
                .doesNotContain("THRESHOLD_AHEAD", "\"Waiting\":[\"purge\"]");
        assertThat(node.get("/metrics").body())
                .contains("freno_store_refuses{reason=\"OK\",store=\"mysql/main1\"} 0.0", "cause=\"BACKLOG\"");
    }

    @Test
    void workerThatWaitsForTheBacklogIsPacedByAReplica() throws IOException {
        store.useUpTurns();
        store.recordBacklog(1);
        var _ = node.requestAsync("GET", CHECK + "?worker=w1&wait=30s");
        store.awaitWaitingWorkers(1);

        assertThat(node.get(EXPLAIN).body()).contains("\"Waiting\":1,\"Limit\":\"REPLICA\"");
    }

    @Test
    void backlogDoesNotFailAJobWhoseLongestWaitForATurnHasEnded() throws IOException {
        // The client's last, plain check was refused, so normal pacing ended the job with an error.
        store.recordBacklog(1);
        assertThat(node.get(CHECK + "?worker=w1").body()).contains("NO_TURN");

        assertThat(node.get(CHECK).status()).isEqualTo(200);
        assertThat(node.get("/check/other/mysql/main1").body()).contains("THRESHOLD_AHEAD");

        store.recordLag(2 * StoreWithTurns.THRESHOLD);
        assertThat(node.get(CHECK).body()).contains("THRESHOLD_EXCEEDED");

        store.recordLag(0);
        node.moments.advance(Duration.ofSeconds(1));
        assertThat(node.get(CHECK).body()).contains("THRESHOLD_AHEAD");
    }

    @Test
    void reportsShowTheBacklogAndTheWindow() throws IOException {
        String words = TestStores.HOST + " needs 0.6 s for 1.2 MB";
        node.get(CHECK + "?worker=w1");
        for (double fill : new double[] {0.5, 1}) {
            store.recordBacklog(fill);
            assertThat(getValidBody("/explain/:app/:storeType/:storeName", EXPLAIN))
                    .containsOnlyOnce(words);
        }

        assertThat(getValidBody("/now", "/now")).contains("\"Backlog\":\"" + words);
        assertThat(node.get("/metrics").body())
                .contains(
                        "freno_store_backlog_seconds{metric=\"lag\",store=\"mysql/main1\"} 0.6",
                        "freno_store_backlog_bytes{metric=\"lag\",store=\"mysql/main1\"} 1200000.0",
                        "freno_turn_window{app=\"purge\"",
                        "freno_turn_target_seconds{app=\"purge\"");
    }

    @Test
    void metricsHaveTheEstimatesOfEachReplica() throws IOException {
        store.recordBacklog(0.5);

        String labels = "{host=\"" + TestStores.HOST + "\",store=\"mysql/main1\"} ";
        assertThat(node.get("/metrics").body())
                .contains(
                        "freno_host_usual_delay_seconds" + labels + "0.03",
                        "freno_host_position_interval_seconds" + labels + "0.05",
                        "freno_host_apply_bytes_per_second" + labels + "2000000.0");
    }

    @Test
    void explainNamesAStoreWithoutByteCounts() throws IOException {
        store.loseByteCounts();

        assertThat(node.get(EXPLAIN).body()).contains("freno has no byte counts of main1");
    }
}
