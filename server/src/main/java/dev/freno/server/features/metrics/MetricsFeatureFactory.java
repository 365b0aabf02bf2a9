package dev.freno.server.features.metrics;

import dev.freno.server.config.ConfigSection;
import dev.freno.server.config.FeatureSettings;
import dev.freno.server.features.FeatureContext;
import dev.freno.server.features.FeatureFactory;
import dev.freno.server.features.NodeFeature;
import java.util.Map;

/** The feature that exports the node's metrics for Prometheus and at {@code /debug/vars}. */
public final class MetricsFeatureFactory implements FeatureFactory {
    @Override
    public Map<String, String> keyDescriptions() {
        return Map.of("node", MetricsSettings.KEYS);
    }

    @Override
    public FeatureSettings readNodeSettings(ConfigSection root) {
        return new MetricsSettings(root.readBoolean("HostMetrics"));
    }

    @Override
    public NodeFeature createFeature(FeatureContext node) {
        return new MetricsExporter(
                node,
                new MetricCatalog(node.factories().stream()
                        .map(FeatureFactory::metricDefinitions)
                        .toList()));
    }
}
