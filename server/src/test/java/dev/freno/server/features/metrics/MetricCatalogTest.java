package dev.freno.server.features.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.server.Features;
import dev.freno.server.features.FeatureFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that {@code docs/metrics.md} matches the node's metric catalog. */
class MetricCatalogTest {
    static final MetricCatalog CATALOG = new MetricCatalog(
            Features.ALL.stream().map(FeatureFactory::metricDefinitions).toList());
    private static final Path PAGE = Path.of("..", "docs", "metrics.md");
    private static final Pattern METRIC_NAME = Pattern.compile("\\bfreno_[a-z_]+");

    @Tag("all-features")
    @Test
    void eachMetricThatTheManualNamesIsInTheCatalog() throws IOException {
        List<String> documented = METRIC_NAME
                .matcher(Files.readString(PAGE))
                .results()
                .map(MatchResult::group)
                .toList();

        assertThat(documented)
                .hasSizeGreaterThan(5)
                .isSubsetOf(CATALOG.metrics().stream()
                        .map(MetricCatalog.MetricDefinition::name)
                        .toList());
    }
}
