package dev.freno.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DurationTextTest {
    /** Regression: {@code --max-lag 1.5s} was refused as "no time". */
    @ParameterizedTest
    @CsvSource({"1.5s, 1500", "1.1s, 1100", ".5m, 30000", "0.25h, 900000", "1d, 86400000", "0.1ms, 1", "0.0s, 0"})
    void fractionIsRoundedUpToMilliseconds(String text, long millis) {
        assertThat(DurationText.parse(text)).contains(Duration.ofMillis(millis));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "s", ".s", "1.s", "1.5", "1,5s", "-1s", "1e9s", "1.2.3s"})
    void otherTextIsNoDuration(String text) {
        assertThat(DurationText.parse(text)).isEmpty();
    }
}
