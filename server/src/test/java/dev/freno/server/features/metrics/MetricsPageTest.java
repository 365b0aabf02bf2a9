package dev.freno.server.features.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.features.metrics.MetricCatalog.MetricDefinition;
import dev.freno.server.http.TestNode;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Tests that {@code /metrics} matches the metric catalog. */
class MetricsPageTest {
    /** Returns the catalog entry of a metric. A latency's {@code _max} series shares the entry of that latency. */
    private static MetricDefinition described(String name) {
        return MetricCatalogTest.CATALOG.definitionOf(name.replaceAll("(_latency_seconds)_max$", "$1"));
    }

    /** Regression: the maximum latency had the help text of the quantiles. */
    @Test
    void eachMetricHasTheHelpTextOfTheCatalog() throws Exception {
        try (TestNode node = new TestNode()) {
            node.get("/check/app/mysql/ok");
            node.get("/throttle-app/a");
            node.counters.healthMonitor().checkAllStores(node.moments.now());
            node.counters.probeMeters().countSuccess(1_000_000);
            node.counters.probeMeters().countFailure(ProbeFailureKind.QUERY);
            List<String> page = node.get("/metrics").body().lines().toList();

            assertThat(page).contains("# HELP freno_throttles Throttle rules in force.");
            assertThat(page.stream()
                            .filter(line -> line.startsWith("# TYPE freno_"))
                            .map(line -> line.split(" ", -1)[2]))
                    .hasSizeGreaterThan(30)
                    .allMatch(name -> page.contains(
                            "# HELP " + name + " " + described(name).helpText()));
        }
    }

    @Test
    void eachMetricHasTheLabelsOfTheCatalog() throws Exception {
        try (TestNode node = new TestNode()) {
            node.get("/throttle-app/a");
            node.get("/check/app/mysql/ok");
            List<String> series = node.get("/metrics")
                    .body()
                    .lines()
                    .filter(line -> line.matches("freno_\\w+\\{.*"))
                    .toList();
            assertThat(series).hasSizeGreaterThan(50).allSatisfy(line -> {
                String name = line.substring(0, line.indexOf('{')).replaceAll("_bucket$", "");
                assertThat(Pattern.compile("[{,](\\w+)=\"")
                                .matcher(line)
                                .results()
                                .map(label -> label.group(1)))
                        .describedAs(line)
                        .containsExactlyInAnyOrderElementsOf(described(name).labels());
            });
        }
    }
}
