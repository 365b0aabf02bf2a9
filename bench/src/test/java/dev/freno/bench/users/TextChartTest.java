package dev.freno.bench.users;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class TextChartTest {
    private static ChartPoint point(double rows, double latency) {
        return new ChartPoint(JobPacing.fixedSleep(1), rows, latency, latency, latency);
    }

    @Test
    void textChartMarksEachPacingMethodWithALetter() {
        assertThat(TextChart.renderLines(List.of(point(50_000, 3), point(25_000, 2), point(25_000, 2), point(0, 0.9))))
                .containsExactly(
                        "  × 3.00 │                                                                 a",
                        "         │",
                        "         │",
                        "  × 2.50 │",
                        "         │",
                        "         │",
                        "  × 2.00 │                                 bc",
                        "         │",
                        "         │",
                        "         │",
                        "  × 1.50 │",
                        "         │",
                        "         │",
                        "  × 1.00 │d",
                        "         └──────────────────────────────────────────────────────────────────",
                        "           0        10,000       20,000       30,000       40,000       50,000");
    }
}
