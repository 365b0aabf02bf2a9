package dev.freno.server.features.metrics;

import dev.freno.server.config.FeatureSettings;
import dev.freno.server.config.Section;
import dev.freno.server.features.Feature;
import dev.freno.server.features.FeatureType;
import dev.freno.server.features.Node;
import java.util.Map;

/** The feature that exports the node's metrics for Prometheus and at {@code /debug/vars}. */
public final class MetricsType implements FeatureType {
    @Override
    public Map<String, String> keys() {
        return Map.of("node", MetricsSettings.KEYS);
    }

    @Override
    public FeatureSettings read(Section root) {
        return new MetricsSettings(root.flag("HostMetrics"));
    }

    @Override
    public Feature make(Node node) {
        return new Metrics(
                node,
                new MetricCatalog(
                        node.types().stream().map(FeatureType::metrics).toList()));
    }
}
