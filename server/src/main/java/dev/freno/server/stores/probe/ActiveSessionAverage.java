package dev.freno.server.stores.probe;

import dev.freno.core.reading.MetricReading;
import dev.freno.core.store.MetricSpec.ProbeTarget;
import dev.freno.core.store.MetricUnitKind;
import dev.freno.server.config.StoreKind.MetricDefaults;
import dev.freno.server.config.StoreKind.MetricDefaults.MetricBlockingPolicy;
import java.time.Duration;

/**
 * Averages the number of a primary's active sessions that do not wait for a lock, which is the metric {@code busy}. A
 * single count jumps with each short statement, so the mean covers about half a second. One instance per connection.
 */
public final class ActiveSessionAverage {
    /**
     * The definition of the busy-sessions metric. Each count makes the server list all sessions, so probes are 100 ms
     * apart. The right limit depends on the server's CPU count, which is unknown, so the default threshold is only a
     * scale for display.
     */
    public static final MetricDefaults METRIC = new MetricDefaults(
            MetricUnitKind.NUMBER,
            ProbeTarget.PRIMARY,
            40,
            Duration.ofMillis(100),
            MetricBlockingPolicy.WITH_THRESHOLD,
            null);

    private static final double SPAN_NANOS = Duration.ofMillis(500).toNanos();

    private double mean;
    private long atNanos;
    private boolean hasSample;

    /** Adds a session count, and returns the new moving average. */
    public MetricReading addSample(int sessions, long askedNanos) {
        double weight = hasSample ? 1 - Math.exp((atNanos - askedNanos) / SPAN_NANOS) : 1;
        mean += weight * (sessions - mean);
        atNanos = askedNanos;
        hasSample = true;
        return MetricReading.ofMeasurement(mean, askedNanos);
    }
}
