package dev.freno.server.features.metrics;

import dev.freno.server.counters.ProbeMeters;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.distribution.HistogramSnapshot;
import io.micrometer.core.instrument.distribution.ValueAtPercentile;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.DoubleAdder;
import java.util.concurrent.atomic.LongAccumulator;
import org.jspecify.annotations.Nullable;

/**
 * Statistics of the response time of database probes. Count, mean, minimum and standard deviation cover the time since
 * startup. Percentiles and maximum cover the last five minutes.
 *
 * <p>Thread-safe.
 */
final class ProbeLatency {
    /** Interval at which the moving averages of the probe rate must be updated by calling {@link #updateProbeRates}. */
    static final Duration TICK = Duration.ofSeconds(5);

    private static final double[] PERCENTILES = {0.5, 0.75, 0.95, 0.99, 0.999};
    private static final String[] PERCENTILE_NAMES = {"50", "75", "95", "99", "999"};
    private static final Duration WINDOW = Duration.ofMinutes(5);

    private final ProbeMeters probes;
    private final Timer latency;
    private final LongAccumulator least = new LongAccumulator(Math::min, Long.MAX_VALUE);
    private final DoubleAdder squares = new DoubleAdder();
    private volatile @Nullable ProbeRates rates;
    private long lastCount;

    /** Probes per second as exponential moving averages over one, five and fifteen minutes, like Unix load averages. */
    private record ProbeRates(double one, double five, double fifteen) {
        ProbeRates updateMovingAverages(double latest) {
            return new ProbeRates(
                    exponentialMovingAverage(one, latest, 1),
                    exponentialMovingAverage(five, latest, 5),
                    exponentialMovingAverage(fifteen, latest, 15));
        }

        private static double exponentialMovingAverage(double before, double latest, int minutes) {
            return before + (1 - Math.exp(-TICK.toSeconds() / (60.0 * minutes))) * (latest - before);
        }
    }

    /** Starts recording the latency of all successful probes. */
    ProbeLatency(ProbeMeters probes, MeterRegistry registry, String description) {
        this.probes = probes;
        latency = Timer.builder("freno.probe.latency")
                .description(description)
                .publishPercentiles(PERCENTILES)
                .distributionStatisticExpiry(WINDOW)
                .distributionStatisticBufferLength(5)
                .register(registry);
        probes.latency().setListener(nanos -> {
            latency.record(nanos, TimeUnit.NANOSECONDS);
            least.accumulate(nanos);
            squares.add((double) nanos * nanos);
        });
    }

    /** Updates the moving averages of the probe rate. Called by one thread, once every {@link #TICK}. */
    void updateProbeRates() {
        long count = probes.successes();
        double latest = (count - lastCount) / (double) TICK.toSeconds();
        lastCount = count;
        ProbeRates before = rates;
        rates = before == null ? new ProbeRates(latest, latest, latest) : before.updateMovingAverages(latest);
    }

    /** Adds the {@code probes.latency.*} keys of {@code /debug/vars}, with times in nanoseconds. */
    void addToDebugVars(Map<String, Number> vars, double uptimeSeconds) {
        HistogramSnapshot snapshot = latency.takeSnapshot();
        long count = snapshot.count();
        double mean = snapshot.mean(TimeUnit.NANOSECONDS);
        double variance = count == 0 ? 0 : Math.max(0, squares.sum() / count - mean * mean);
        ProbeRates current = rates;
        ProbeRates perSecond = current == null ? new ProbeRates(0, 0, 0) : current;
        vars.put("probes.latency.count", count);
        vars.put("probes.latency.min", count == 0 ? 0 : least.get());
        vars.put("probes.latency.max", snapshot.max(TimeUnit.NANOSECONDS));
        vars.put("probes.latency.mean", mean);
        vars.put("probes.latency.std-dev", Math.sqrt(variance));
        vars.put("probes.latency.mean-rate", uptimeSeconds <= 0 ? 0 : count / uptimeSeconds);
        vars.put("probes.latency.one-minute", perSecond.one());
        vars.put("probes.latency.five-minute", perSecond.five());
        vars.put("probes.latency.fifteen-minute", perSecond.fifteen());
        ValueAtPercentile[] percentiles = snapshot.percentileValues();
        for (int i = 0; i < percentiles.length; i++) {
            vars.put(
                    "probes.latency." + PERCENTILE_NAMES[i] + "-percentile",
                    percentiles[i].value(TimeUnit.NANOSECONDS));
        }
    }
}
