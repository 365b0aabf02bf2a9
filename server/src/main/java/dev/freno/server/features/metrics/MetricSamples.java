package dev.freno.server.features.metrics;

import dev.freno.server.counters.MetricWriter;
import dev.freno.server.features.metrics.MetricCatalog.MetricDefinition;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot.InfoDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricMetadata;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The values of a node's metrics at one instant, which can be rendered for Prometheus or for {@code /debug/vars}. Not
 * thread-safe.
 */
final class MetricSamples implements MetricWriter {
    private static final String COUNTER = "_total";
    private static final String INFO = "_info";

    private final MetricCatalog catalog;
    private final Map<MetricDefinition, List<LabeledValue>> samples = new HashMap<>();

    MetricSamples(MetricCatalog catalog) {
        this.catalog = catalog;
    }

    private record LabeledValue(Labels labels, double value) {}

    @Override
    public void addSample(String name, Number value, String... labels) {
        MetricDefinition metric = catalog.definitionOf(name);
        samples.computeIfAbsent(metric, first -> new ArrayList<>())
                .add(new LabeledValue(Labels.of(metric.labels().toArray(String[]::new), labels), value.doubleValue()));
    }

    public MetricSnapshots toPrometheusSnapshots() {
        return new MetricSnapshots(samples.entrySet().stream()
                .map(metric -> toPrometheusSnapshot(metric.getKey(), metric.getValue()))
                .toList());
    }

    private static MetricSnapshot toPrometheusSnapshot(MetricDefinition metric, List<LabeledValue> found) {
        // Strip the _total or _info suffix, because the Prometheus text writer appends it again.
        MetricMetadata named = new MetricMetadata(
                metric.name().replaceFirst("(" + COUNTER + "|" + INFO + ")$", ""), metric.helpText());
        if (metric.name().endsWith(COUNTER)) {
            return new CounterSnapshot(
                    named,
                    found.stream()
                            .map(sample -> new CounterDataPointSnapshot(sample.value, sample.labels, null, 0))
                            .toList());
        }
        if (metric.name().endsWith(INFO)) {
            return new InfoSnapshot(
                    named,
                    found.stream()
                            .map(sample -> new InfoDataPointSnapshot(sample.labels))
                            .toList());
        }
        return new GaugeSnapshot(
                named,
                found.stream()
                        .map(sample -> new GaugeDataPointSnapshot(sample.value, sample.labels, null))
                        .toList());
    }

    /**
     * Returns the metric values under their {@code /debug/vars} keys. Several Prometheus series can map to one key, if
     * the key omits one of their labels. Counters are then summed, and gauges take the first value.
     */
    public SortedMap<String, Number> toDebugVars() {
        SortedMap<String, Number> vars = new TreeMap<>();
        samples.forEach((metric, found) -> {
            for (LabeledValue sample : metric.debugVarsKey().isEmpty() ? List.<LabeledValue>of() : found) {
                String key = metric.debugVarsKey();
                for (String label : metric.labels()) {
                    String value = String.valueOf(sample.labels.get(label));
                    key = label.equals("store")
                            ? key.replace("mysql.<store>", value.replaceFirst("/", "."))
                            : key.replace("<" + label + ">", value);
                }
                vars.merge(
                        key,
                        sample.value,
                        (sum, next) -> metric.name().endsWith(COUNTER) ? sum.doubleValue() + next.doubleValue() : sum);
            }
        });
        return vars;
    }
}
