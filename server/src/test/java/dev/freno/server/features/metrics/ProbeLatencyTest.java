package dev.freno.server.features.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.counters.ProbeMeters;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ProbeLatencyTest {
    private final ProbeMeters meters = new ProbeMeters();
    private final ProbeLatency latency = new ProbeLatency(meters, new SimpleMeterRegistry(), "");

    private Map<String, Number> debugVars() {
        Map<String, Number> vars = new TreeMap<>();
        latency.addToDebugVars(vars, 10);
        return vars;
    }

    private static double value(Map<String, Number> vars, String key) {
        return vars.getOrDefault(key, Double.NaN).doubleValue();
    }

    @Test
    void latencyStatisticsAreFiniteBeforeTheFirstProbe() {
        assertThat(debugVars()).containsEntry("probes.latency.min", 0L);
        assertThat(debugVars().values()).allMatch(number -> Double.isFinite(number.doubleValue()));
    }

    @Test
    void latencyStatisticsMatchTheRecordedProbes() {
        for (int i = 1; i <= 100; i++) {
            meters.countSuccess(i * 1_000_000L);
        }
        meters.countFailure(ProbeFailureKind.CONNECT);

        Map<String, Number> vars = debugVars();
        assertThat(vars)
                .containsEntry("probes.latency.count", 100L)
                .containsEntry("probes.latency.min", 1_000_000L)
                .containsEntry("probes.latency.max", 1e8)
                .containsEntry("probes.latency.mean-rate", 10.0);
        assertThat(value(vars, "probes.latency.mean")).isBetween(50.4e6, 50.6e6);
        assertThat(value(vars, "probes.latency.std-dev")).isBetween(28.8e6, 28.9e6);
        assertThat(value(vars, "probes.latency.50-percentile")).isBetween(48e6, 53e6);
        assertThat(value(vars, "probes.latency.99-percentile")).isBetween(97e6, 105e6);
    }

    private void probe(int count) {
        for (int i = 0; i < count; i++) {
            meters.countSuccess(1);
        }
        latency.updateProbeRates();
    }

    @Test
    void movingAveragesEqualAConstantProbeRate() {
        for (int tick = 0; tick < 10; tick++) {
            probe(100);
        }

        assertThat(value(debugVars(), "probes.latency.one-minute")).isEqualTo(20, within(1e-9));
        assertThat(value(debugVars(), "probes.latency.fifteen-minute")).isEqualTo(20, within(1e-9));
    }

    @Test
    void shorterMovingAveragesDecayFasterAfterProbesStop() {
        probe(100);
        for (int tick = 0; tick < 12; tick++) {
            probe(0);
        }

        assertThat(value(debugVars(), "probes.latency.one-minute")).isEqualTo(20 / Math.E, within(1e-9));
        assertThat(value(debugVars(), "probes.latency.five-minute")).isBetween(16.0, 17.0);
        assertThat(value(debugVars(), "probes.latency.fifteen-minute")).isBetween(18.0, 19.0);
    }
}
