package dev.freno.server.stores.probe;

import dev.freno.core.reading.Reading;
import dev.freno.core.store.Measure;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.server.config.StoreKind.KindMetric;
import dev.freno.server.config.StoreKind.KindMetric.Counts;
import dev.freno.server.net.Table;
import java.time.Duration;

/**
 * How many sessions of a primary execute something at a time, and wait neither for a lock nor for their client. A single count jumps with each short
 * statement, so this is the mean of about the last half second. For one connection.
 */
public final class BusySessions {
    /**
     * The metric. A server lists all its sessions for each count, so it is not asked more often than the mean needs. How many are too many depends on its
     * processors, which it does not tell: the threshold here is only what the values are shown against.
     */
    public static final KindMetric METRIC =
            new KindMetric(Measure.NUMBER, Ask.PRIMARY, 40, Duration.ofMillis(100), Counts.WITH_THRESHOLD, null);

    private static final double SPAN_NANOS = Duration.ofMillis(500).toNanos();

    private double mean;
    private long atNanos;
    private boolean hasBegun;

    /** The mean with this count, which is the only number of the answer. */
    public Reading add(Table count, long askedNanos) {
        Reading reading = AnswerReader.onlyNumber(count, askedNanos);
        if (!(reading instanceof Reading.Value value)) {
            return reading;
        }
        double weight = hasBegun ? 1 - Math.exp((atNanos - askedNanos) / SPAN_NANOS) : 1;
        mean += weight * (value.value() - mean);
        atNanos = askedNanos;
        hasBegun = true;
        return Reading.measured(mean, askedNanos);
    }
}
