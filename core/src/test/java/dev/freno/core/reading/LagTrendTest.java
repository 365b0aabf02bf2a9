package dev.freno.core.reading;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.store.InstanceKey;
import java.util.function.DoubleUnaryOperator;
import org.assertj.core.data.Offset;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LagTrendTest {
    private static final InstanceKey HOST = new InstanceKey("db1", 3306);
    private static final Offset<Double> NEARLY = within(0.02);
    private static final double THRESHOLD = 1;

    /**
     * Adds a reading to the trend every 50 ms between the seconds {@code from} and {@code to}. The lag is a function of
     * the time in seconds.
     */
    private static LagTrend read(@Nullable LagTrend before, double from, double to, DoubleUnaryOperator lag) {
        LagTrend trend = before;
        for (long at = Math.round(from * 1000); at <= Math.round(to * 1000); at += 50) {
            double value = Math.max(0, lag.applyAsDouble(at / 1000.0));
            trend = LagTrend.startOrUpdate(trend, HOST, new Value(value, at * 1_000_000), THRESHOLD);
        }
        if (trend == null) {
            throw new IllegalArgumentException("nothing was read");
        }
        return trend;
    }

    @Test
    void steadyOrFallingLagHasNoGrowth() {
        assertThat(read(null, 0, 5, at -> 0.6).growth()).isZero();
        LagTrend falling = read(null, 0, 5, at -> 5 - at * 0.9);
        assertThat(falling.growth()).isZero();
        assertThat(falling.load()).isEqualTo(0.5, NEARLY);
    }

    @Test
    void growthIsTheLagIncreasePerSecond() {
        LagTrend healthy = read(null, -1, 0, at -> 0);
        LagTrend growing = read(healthy, 0.05, 0.8, at -> at / 2);
        assertThat(growing.growth()).isEqualTo(0.5, NEARLY);
        assertThat(growing.load()).isEqualTo(0.4 + 0.5, NEARLY);
        assertThat(read(healthy, 0.05, 0.8, at -> at).growth()).isEqualTo(1, NEARLY);
    }

    @Test
    void smallLagAndJitterDoNotCountAsGrowth() {
        assertThat(read(null, 0, 0.3, at -> at).growth()).isZero();
        assertThat(read(null, 0, 5, at -> 0.5 + 0.04 * Math.sin(20 * at)).growth())
                .isZero();
    }

    @Test
    void growthReturnsToZeroSoonAfterTheLagStopsRising() {
        LagTrend grown = read(null, -1, 0.8, at -> at);
        assertThat(grown.growth()).isPositive();
        assertThat(read(grown, 0.85, 2, at -> 0.8).growth()).isZero();
    }

    /** With one heartbeat every 500 ms, the measured lag rises between heartbeats as if the replica had stalled. */
    @Test
    void sawtoothOfInfrequentHeartbeatsDoesNotCountAsGrowth() {
        DoubleUnaryOperator saw = at -> 0.2 + at % 0.5;
        LagTrend first = read(null, 0, 2, saw);
        assertThat(read(first, 2.05, 2.45, saw).growth()).isZero();
        DoubleUnaryOperator fine = at -> at < 10 ? 0.01 : at - 10;
        assertThat(read(null, 0, 10.6, fine).growth()).isEqualTo(1, within(0.1));
    }

    @Test
    void trendRestartsAfterALongGapBetweenReadings() {
        LagTrend before = read(null, 0, 1, at -> 0);
        assertThat(read(before, 3, 3, at -> 0.9).growth()).isZero();
    }

    /** After a reading, the lag can grow by at most one second per second. */
    @Test
    void maximumPossibleLagGrowsWithElapsedTime() {
        LagTrend trend = read(null, 2, 2, at -> 0.25);
        assertThat(trend.maxPossibleLag(2_500_000_000L)).isEqualTo(0.75);
        assertThat(trend.maxPossibleLag(trend.withinThresholdUntilNanos(1))).isEqualTo(1);
        assertThat(trend.withinThresholdUntilNanos(1)).isEqualTo(2_750_000_000L);
    }
}
