package dev.freno.cli.change.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class CompletionForecastTest {
    private final CompletionForecast forecast = new CompletionForecast();

    private void add(int seconds, long done) {
        forecast.addSample(Duration.ofSeconds(seconds), Duration.ZERO, done);
    }

    @Test
    void remainingTimeUsesTheRateOfTheSecondHalfOfTheRun() {
        for (int second = 0; second <= 200; second++) {
            add(second, second <= 100 ? second : 100 + 10L * (second - 100));
        }
        assertThat(forecast.rowsPerSecond()).isEqualTo(10);
        assertThat(forecast.remainingTime(2_100)).isEqualTo(Duration.ofSeconds(100));
    }

    /**
     * Regression: the forecast used only the second half of the run, so a single wait in that half, or none, distorted
     * it.
     */
    @Test
    void remainingTimeAssumesTheSameShareOfWaitingAsSoFar() {
        forecast.addSample(Duration.ofSeconds(50), Duration.ofSeconds(50), 0);
        forecast.addSample(Duration.ofSeconds(75), Duration.ofSeconds(50), 250);
        forecast.addSample(Duration.ofSeconds(100), Duration.ofSeconds(50), 500);

        assertThat(forecast.remainingTime(1_000)).isEqualTo(Duration.ofSeconds(100));
    }

    @Test
    void remainingTimeIsUnknownInTheFirstMinuteOrWithTooLittleProgress() {
        add(0, 0);
        assertThat(forecast.remainingTime(100)).isNull();
        add(59, 50);
        assertThat(forecast.remainingTime(100)).isNull();
        add(61, 50);
        assertThat(forecast.remainingTime(100)).isNotNull();
        assertThat(forecast.remainingTime(10_000)).isNull();
    }

    @Test
    void rateStaysAccurateAfterAMillionSamples() {
        for (int tick = 0; tick < 1_000_000; tick++) {
            forecast.addSample(Duration.ofMillis(86L * tick), Duration.ZERO, 7L * tick);
        }
        assertThat(forecast.rowsPerSecond()).isCloseTo(7 / 0.086, org.assertj.core.data.Percentage.withPercentage(1));
    }
}
