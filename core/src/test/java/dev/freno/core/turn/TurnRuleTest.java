package dev.freno.core.turn;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TurnRuleTest {
    @ParameterizedTest
    @CsvSource(useHeadersInDisplayName = true, textBlock = """
            unlimited, running, lag,  threshold, reuse
            true,      1,       0.05, 1,         0.15
            true,      2,       0.05, 1,         0.1
            true,      32,      0.05, 1,         0.05
            true,      1,       0.3,  1,         0.05
            true,      1,       0.05, 0.2,       0.05
            true,      1,       0.99, 1,         0.01
            true,      1,       1.1,  1,         0
            false,     1,       0.05, 1,         0.02
            """)
    void turnIsReusedForLongOnlyByFewWorkersAtALowLag(
            boolean isUnlimited, int running, double lag, double threshold, double reuse) {
        assertThat(TurnRule.reuseTime(isUnlimited, running, lag, threshold)).isCloseTo(reuse, within(1e-9));
    }
}
