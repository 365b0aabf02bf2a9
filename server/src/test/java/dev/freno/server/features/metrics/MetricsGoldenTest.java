package dev.freno.server.features.metrics;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.counters.NodeCounters;
import dev.freno.server.http.GoldenFiles;
import dev.freno.server.http.TestNode;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the names, labels, types and values of {@code /metrics} and {@code /debug/vars}, on which users' dashboards and
 * alerts depend.
 */
class MetricsGoldenTest {
    private static final List<String> TARGETS = List.of(
            "/check/app/mysql/ok",
            "/check/app/mysql/over",
            "/check/app/mysql/broken",
            "/check/app/mysql/missing",
            "/check-if-exists/app/mysql/missing",
            "/check/other-app/mysql/two",
            "/check//mysql/ok",
            "/throttle-app/archiver/ttl/0/ratio/0.5?store_name=ok",
            "/throttle-app/batch/ttl/1",
            "/exempt-app/urgent/ttl/5",
            "/skip-host/replica-9",
            "/no-such-page");

    /** Metrics that vary between runs: latencies, and counts of connections that may still be closing. */
    private static final String CHANGES =
            "freno_(check_latency|group_commit_latency|http_connections |build_info)[^#]*";

    @Tag("all-features")
    @Test
    void metricsAndDebugVarsMatchTheGoldenFiles() throws Exception {
        try (TestNode node = new TestNode()) {
            for (String target : TARGETS) {
                node.get(target);
            }
            node.counters.healthMonitor().checkAllStores(node.moments.now());
            for (int i = 1; i <= 4; i++) {
                node.counters.probeMeters().countSuccess(i * 1_000_000L);
            }
            node.counters.probeMeters().countFailure(ProbeFailureKind.QUERY);
            node.counters.probeMeters().countFailure(ProbeFailureKind.TIMEOUT);
            node.counters.hostHealthCheckMeters().countAnswered(404);
            node.counters.hostHealthCheckMeters().countSkipped(7);
            node.counters.reloadCounts().add(NodeCounters.ReloadResult.APPLIED, 1);
            node.counters.countLeadershipChange();
            node.moments.advance(Duration.ofSeconds(2));
            node.stores.feedFreshReadings(node.moments.now());

            GoldenFiles.assertMatches("metrics.txt", metrics(node));
            GoldenFiles.assertMatches("debug-vars.txt", debugVars(node));
        }
    }

    private static String metrics(TestNode node) throws Exception {
        return node.get("/metrics")
                .body()
                .lines()
                .filter(line -> line.matches("(# (HELP|TYPE) )?freno_.*"))
                .map(line -> line.matches(CHANGES) ? line.replaceAll("(\\{commit=| ).*", " …") : line)
                .collect(Collectors.joining("\n", "", "\n"));
    }

    /** Returns {@code /debug/vars} with one key per line. */
    private static String debugVars(TestNode node) throws Exception {
        return node.get("/debug/vars")
                .body()
                .replaceAll(",\"", ",\n\"")
                .replaceAll("(\"(http\\.connections|process\\.id|jvm\\..*)\":).*(?=,)", "$1…");
    }
}
