package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.freno.lab.Eventually;
import dev.freno.lab.FreePorts;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.lab.SharedTestCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests the reporting routes of a node that probes real servers. */
@Tag("slow")
class ReportsIT {
    private static LocalNode node;

    @BeforeAll
    static void start() {
        MariaDbCluster lab = SharedTestCluster.reset();
        String host = lab.replica(0).address();
        node = LocalNode.start(
                lab,
                clusterJson("fine", LocalNode.LONG_TIMEOUT_KEYS + ", \"MetricQuery\": \"select 0.25\"", host),
                clusterJson("over", LocalNode.LONG_TIMEOUT_KEYS + ", \"MetricQuery\": \"select 7.5\"", host),
                clusterJson("dead", LocalNode.LONG_TIMEOUT_KEYS, "127.0.0.1:" + FreePorts.allocate()));
        node.awaitCheckStatus("fine", 200);
        node.awaitCheckStatus("over", 429);
        node.awaitCheckStatus("dead", 500);
    }

    @AfterAll
    static void stop() {
        node.close();
        assertThat(node.fatalErrors()).isEmpty();
    }

    @Test
    void aggregatedMetricsShowValuesAndErrors() {
        assertThat(node.text("/aggregated-metrics"))
                .isEqualTo("{\"mysql/dead\":\"error: Probe failed: could not connect\","
                        + "\"mysql/fine\":\"0.250000\",\"mysql/over\":\"7.500000\"}\n");
        assertThat(node.text("/aggregated-metrics?brief=true")).contains("\"mysql/fine\":\"0.250\"");
    }

    @Test
    void metricsHealthCountsFromStartupForAStoreThatWasNeverHealthy() {
        Eventually.eventually(LocalNode.AWAIT_TIMEOUT, () -> {
            JsonNode health = node.get("/metrics-health").body();
            assertThat(seconds(health, "mysql/fine")).isZero();
            assertThat(seconds(health, "mysql/over")).isBetween(1L, 300L);
            assertThat(seconds(health, "mysql/dead")).isBetween(1L, 300L);
            Instant healthy =
                    Instant.parse(health.get("mysql/fine").get("LastHealthyAt").asString());
            assertThat(healthy).isBetween(Instant.now().minusSeconds(10), Instant.now());
        });
    }

    private static long seconds(JsonNode health, String store) {
        return health.get(store).get("SecondsSinceLastHealthy").asLong();
    }

    @Test
    void recentAppsListsTheAppWithItsClientAddress() {
        node.get("/check/recent-one/mysql/fine");
        JsonNode app = node.get("/recent-apps").body().get("recent-one/127.0.0.1");
        assertThat(app.get("MinutesSinceChecked").asLong()).isZero();
        assertThat(app.get("CheckedAtEpoch").asLong())
                .isCloseTo(
                        Instant.now().getEpochSecond(),
                        within(Duration.ofMinutes(1).toSeconds()));
        assertThat(node.get("/recent-apps/5").body().has("recent-one/127.0.0.1"))
                .isTrue();
    }

    @Test
    void debugVarsCountChecksAndProbes() {
        String app = "counted" + System.nanoTime();
        for (int i = 0; i < 3; i++) {
            node.get("/check/" + app + "/mysql/fine");
            node.get("/check/" + app + "/mysql/over");
            node.get("/check/" + app + "/mysql/dead");
        }
        JsonNode vars = node.get("/debug/vars").body();
        assertThat(vars.get("check." + app + ".total").asLong()).isEqualTo(9);
        assertThat(vars.get("check." + app + ".error").asLong()).isEqualTo(6);
        assertThat(vars.get("check." + app + ".internal-error").asLong()).isEqualTo(3);
        assertThat(vars.get("check." + app + ".mysql.fine.total").asLong()).isEqualTo(3);
        assertThat(vars.get("check.any.total").asLong()).isGreaterThanOrEqualTo(9);
        assertThat(vars.get("aggregated.mysql.fine").asDouble()).isEqualTo(0.25);
        assertThat(vars.get("consensus.is_leader").asLong()).isEqualTo(1);
        assertThat(vars.get("probes.error").asLong()).isPositive();
        long probes = vars.get("probes.total").asLong();
        Eventually.eventually(
                "more probes",
                LocalNode.AWAIT_TIMEOUT,
                () -> node.get("/debug/vars").body().get("probes.total").asLong() > probes + 10);
    }

    /**
     * In the original freno, concurrent requests for this report caused a panic, and unusual app names made its JSON
     * invalid permanently.
     */
    @Test
    void debugVarsStayValidUnderConcurrentRequestsAndNewApps() {
        List<CompletableFuture<Void>> clients = new ArrayList<>();
        for (int client = 0; client < 6; client++) {
            int number = client;
            clients.add(CompletableFuture.runAsync(() -> askForVars(number), Thread::startVirtualThread));
        }
        CompletableFuture.allOf(clients.toArray(CompletableFuture[]::new)).join();
        assertThat(node.get("/debug/vars").body().get("http.handler-failures").asLong())
                .isZero();
    }

    private static void askForVars(int client) {
        for (int round = 0; round < 25; round++) {
            node.get("/check/a%22%5C" + client + "." + round + "/mysql/fine");
            JsonNode vars = node.get("/debug/vars").body();
            assertThat(vars.get("check.any.total").asLong()).isPositive();
            assertThat(vars.get("consensus.is_healthy").asLong()).isEqualTo(1);
        }
    }

    @Test
    void prometheusMetricsShowChecksProbeFailuresAndStoreHealth() {
        String app = "scraped" + System.nanoTime();
        node.get("/check/" + app + "/mysql/fine");
        Eventually.eventually(
                LocalNode.AWAIT_TIMEOUT,
                () -> assertThat(node.text("/metrics"))
                        .contains(
                                "freno_checks_total{app=\"" + app + "\",outcome=\"allowed\",store=\"mysql/fine\"} 1.0")
                        .contains("freno_probe_failures_total{kind=\"connect\"}")
                        .contains("freno_store_seconds_since_healthy{store=\"mysql/fine\"} 0.0")
                        .contains("jvm_memory_used_bytes"));
    }

    /** Regression: promtool reported two metric names that violated the Prometheus naming rules. */
    @Test
    @NeedsProgram(Program.PROMTOOL)
    void prometheusMetricsPassPromtool(@TempDir Path directory) throws Exception {
        Path page = Files.writeString(directory.resolve("metrics"), node.text("/metrics"));
        Path complaints = directory.resolve("complaints");
        Process check = new ProcessBuilder(Program.PROMTOOL.path(), "check", "metrics")
                .redirectInput(page.toFile())
                .redirectErrorStream(true)
                .redirectOutput(complaints.toFile())
                .start();
        assertThat(check.waitFor(LocalNode.AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .isTrue();
        assertThat(Files.readString(complaints)).isEmpty();
        assertThat(check.exitValue()).isZero();
    }

    @Test
    void storesReportShowsEachHostAndTheInventory() {
        JsonNode over = node.get("/stores/mysql/over").body();
        JsonNode host = over.at("/Metrics/default/Hosts").values().iterator().next();
        assertThat(over.get("Reason").asString()).isEqualTo("THRESHOLD_EXCEEDED");
        assertThat(host.get("Counted").asBoolean()).isTrue();
        assertThat(host.get("Value").asDouble()).isEqualTo(7.5);
        assertThat(over.at("/Inventory/Source").asString()).isEqualTo("the configuration");
        assertThat(over.at("/Inventory/Hosts").asInt()).isEqualTo(1);
        assertThat(over.at("/Inventory/AgeMillis").asLong()).isBetween(0L, 60_000L);

        JsonNode dead = node.get("/stores").body().get("mysql/dead");
        assertThat(dead.at("/Metrics/default/Hosts")
                        .values()
                        .iterator()
                        .next()
                        .get("Failure")
                        .asString())
                .isEqualTo("CONNECT");
    }

    @Test
    void metricsReportTheSizeAgeAndHealthOfEachInventory() {
        assertThat(node.text("/metrics"))
                .contains("freno_inventory_hosts{store=\"mysql/fine\"} 1.0")
                .contains("freno_inventory_failing{store=\"mysql/fine\"} 0.0")
                .contains("freno_inventory_age_seconds{store=\"mysql/dead\"}");
        assertThat(node.get("/debug/vars")
                        .body()
                        .get("inventory.mysql.fine.hosts")
                        .asInt())
                .isEqualTo(1);
    }
}
