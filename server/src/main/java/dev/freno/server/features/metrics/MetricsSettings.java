package dev.freno.server.features.metrics;

import dev.freno.server.config.FeatureSettings;

/**
 * The configuration of the metrics that a node exports to Prometheus.
 *
 * @param hasHostSeries whether {@code /metrics} has a series for each database host
 */
record MetricsSettings(boolean hasHostSeries) implements FeatureSettings {
    static final String KEYS = """
        HostMetrics | boolean | true | | whether [`/metrics`](metrics.md) has a series for each host
        """;
}
