package dev.freno.server.stores.probe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.freno.core.reading.MetricReading.Value;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ActiveSessionAverageTest {
    private static final long STEP = Duration.ofMillis(100).toNanos();

    private final ActiveSessionAverage busy = new ActiveSessionAverage();

    private double mean(int count, long atNanos) {
        return ((Value) busy.addSample(count, atNanos)).value();
    }

    @Test
    void averageStartsAtTheFirstSampleAndConvergesOnLaterOnes() {
        assertThat(mean(8, 0)).isEqualTo(8);
        assertThat(mean(0, STEP)).isBetween(6.0, 7.0);
        double mean = 8;
        for (int i = 2; i <= 15; i++) {
            double next = mean(0, i * STEP);
            assertThat(next).isLessThan(mean);
            mean = next;
        }
        assertThat(mean).isLessThan(0.5);
    }

    /** A dormant store is probed only every few seconds. */
    @Test
    void sampleAfterALongPauseReplacesTheAverage() {
        mean(8, 0);
        assertThat(mean(2, 100 * STEP)).isCloseTo(2, within(0.01));
    }
}
