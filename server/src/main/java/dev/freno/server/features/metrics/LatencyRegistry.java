package dev.freno.server.features.metrics;

import com.sun.management.OperatingSystemMXBean;
import dev.freno.server.counters.LatencyRecorder;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/** The Micrometer registry, which holds the latency histograms and the JVM and system metrics. Thread-safe. */
final class LatencyRegistry implements AutoCloseable {
    static final long[] CHECK_MICROS = {
        10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000
    };
    static final long[] COMMIT_MICROS = {
        1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000, 5_000_000
    };

    private static final double NANOS_PER_SECOND = 1e9;

    private final MetricCatalog catalog;
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final JvmGcMetrics gcMetrics = new JvmGcMetrics();

    /**
     * Creates the Micrometer registry, and registers the JVM and system metrics.
     *
     * @param frenoMetrics collects freno's remaining metrics, which are included in each scrape
     */
    LatencyRegistry(MetricCatalog catalog, MultiCollector frenoMetrics) {
        this.catalog = catalog;
        registerJvmMetrics();
        registry.getPrometheusRegistry().register(frenoMetrics);
    }

    MeterRegistry meterRegistry() {
        return registry;
    }

    /** Publishes a latency as a histogram with the given upper bucket bounds. */
    void registerHistogram(String name, LatencyRecorder latency, long... limitsMicros) {
        Timer timer = Timer.builder(name)
                .description(catalog.definitionOf(name.replace('.', '_') + "_seconds")
                        .helpText())
                .serviceLevelObjectives(LongStream.of(limitsMicros)
                        .mapToObj(micros -> Duration.ofNanos(micros * 1_000))
                        .toArray(Duration[]::new))
                .register(registry);
        latency.setListener(nanos -> timer.record(nanos, TimeUnit.NANOSECONDS));
    }

    private void registerJvmMetrics() {
        // Prometheus's linter (promtool check metrics) rejects Micrometer's names process.cpu.time and
        // system.cpu.count, so the same values are registered under conventional names.
        Set<String> misnamed = Set.of("process.cpu.time", "system.cpu.count");
        registry.config().meterFilter(MeterFilter.deny(id -> misnamed.contains(id.getName())));
        OperatingSystemMXBean system = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);
        FunctionCounter.builder("process.cpu", system, from -> from.getProcessCpuTime() / NANOS_PER_SECOND)
                .baseUnit("seconds")
                .description("CPU time that the process has used.")
                .register(registry);
        Gauge.builder("system.cpus", system, OperatingSystemMXBean::getAvailableProcessors)
                .description("Processors that the process may use.")
                .register(registry);
        gcMetrics.bindTo(registry);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
    }

    String scrape() {
        return registry.scrape();
    }

    @Override
    public void close() {
        gcMetrics.close();
        registry.close();
    }
}
