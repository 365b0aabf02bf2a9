package dev.freno.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.workers.RunResult.LagSample;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LagChartTest {
    private static final double THRESHOLD = 0.5;

    private static LagSeries lags(double... eachSecond) {
        return new LagSeries(IntStream.range(0, eachSecond.length)
                .mapToObj(second -> new LagSample(second, eachSecond[second]))
                .toList());
    }

    private static LagChart chart(int width) {
        return new LagChart(width, 4, 20, 3.9, THRESHOLD, (colour, text) -> text);
    }

    /** The chart went on showing the last lag after the replica had caught up completely. */
    @Test
    void chartShowsZeroAfterTheReplicaHasCaughtUp() {
        assertThat(lags(2, 0, 0).maxLagPerBucket(6, 3)).containsExactly(2, 2, 0, 0, 0, 0);
    }

    @Test
    void chartDrawsTheLagAndTheThresholdLine() {
        LagChart chart = chart(28);
        List<String> lines = new ArrayList<>(
                chart.plot(lags(0, 0.1, 0.4, 1, 1.5, 2, 2.5, 3, 3.5, 3.9, 3, 2, 1, 0.6, 0.5, 0.2, 0.1)));
        lines.addAll(chart.timeAxis());
        assertThat(lines)
                .containsExactly(
                        "    4 s         ▄▇",
                        "              ▄████",
                        "            ▄███████",
                        "  0.5 s ╌▁▃██████████▅▄▂▁╌╌╌",
                        "        ┴─────────┴─────────",
                        "        0 s       10 s");
    }

    @Test
    void chartsOfDifferentRunsUseTheSameScale() {
        LagChart chart = chart(28);
        assertThat(chart.plot(lags(0, 3.9)).getFirst().indexOf('▇'))
                .isEqualTo(chart.plot(lags(0, 3.9, 0.1, 3.9)).getFirst().indexOf('▇'));
    }

    @Test
    void chartLinesFitTheRequestedWidth() {
        for (int width : List.of(40, 79, 120)) {
            LagChart chart = chart(width);
            assertThat(chart.plot(lags(0, 1, 2, 3, 4, 5))).allMatch(line -> line.length() <= width);
            assertThat(chart.timeAxis()).allMatch(line -> line.length() <= width);
        }
    }
}
