package dev.freno.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChunkPacerTest {
    private static final long CHUNK = Duration.ofMillis(100).toNanos();
    private static final long SECOND = Duration.ofSeconds(1).toNanos();

    @ParameterizedTest
    @CsvSource({"0, 0", "0.5, 0", "0.75, 100", "0.9, 400", "0.95, 900", "1, 900"})
    void pauseGrowsWithTheLoad(double load, long millis) {
        assertThat(ChunkPacer.pauseNanos(CHUNK, load, 1))
                .isCloseTo(Duration.ofMillis(millis).toNanos(), within(1000L));
    }

    @Test
    void pauseIsUnlimitedWhileTheLoadExceedsOne() {
        assertThat(ChunkPacer.pauseNanos(0, 1.001, 1)).isEqualTo(Long.MAX_VALUE);
    }

    @ParameterizedTest
    @CsvSource({"5, 5", "60, 5", "86400, 5"})
    void chunkDurationUsedForThePauseIsCapped(long seconds, long counted) {
        assertThat(ChunkPacer.pauseNanos(Duration.ofSeconds(seconds).toNanos(), 0.75, 1))
                .isEqualTo(Duration.ofSeconds(counted).toNanos());
    }

    /**
     * Regression: a job returned to full speed as soon as a slow replica had caught up, and caused the same lag again.
     */
    @Test
    void speedDropsAfterAnOverloadAndRecoversByDoubling() {
        ChunkPacer pace = new ChunkPacer();
        long busy = System.nanoTime() + SECOND;
        long doubled = busy + Duration.ofMillis(800).toNanos();
        assertThat(pace.dutyCycleAfterOverload(busy)).isEqualTo(1);

        pace.recordOverload(busy - SECOND / 20);
        pace.recordOverload(busy);

        assertThat(pace.dutyCycleAfterOverload(busy)).isEqualTo(0.3);
        assertThat(pace.dutyCycleAfterOverload(doubled)).isEqualTo(0.6);
        assertThat(pace.dutyCycleAfterOverload(busy + 3 * SECOND)).isEqualTo(1);

        pace.recordOverload(doubled);
        assertThat(pace.dutyCycleAfterOverload(doubled)).isCloseTo(0.18, within(0.001));
        assertThat(ChunkPacer.pauseNanos(CHUNK, 0, 0.2)).isEqualTo(4 * CHUNK);
    }
}
