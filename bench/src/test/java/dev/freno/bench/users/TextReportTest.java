package dev.freno.bench.users;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.users.Contender.Kind;
import java.util.List;
import org.junit.jupiter.api.Test;

class TextReportTest {
    private static final Contender FRENO = Contender.ofCommand(Kind.FRENO, "freno change", List.of());

    private static LatencyRunResult run(double rowsPerSecond, double p95, double p99) {
        return new LatencyRunResult(0, rowsPerSecond, 1, p95, p99, 0);
    }

    @Test
    void frenoIsComparedWithTheInterpolatedSleepOfTheSameP95() {
        ScenarioResults results = new ScenarioResults("MariaDB", LoadScenario.STEADY, List.of());
        results.addRunResult(Contender.NO_JOB, run(0, 4, 10));
        results.addRunResult(FRENO, run(24_000, 10, 30));
        results.addRunResult(FRENO, run(1_000, 900, 900));
        results.addRunResult(FRENO, run(25_000, 9, 20));
        results.addRunResult(Contender.ofLoop(0), run(80_000, 100, 210));
        results.addRunResult(Contender.ofLoop(100), run(40_000, 20, 50));
        results.addRunResult(Contender.ofLoop(400), run(20_000, 5, 20));

        assertThat(TextReport.formatLines(results))
                .contains("| freno change | 0.0 | 24,000 | 1.0 | 10.0 | 9.0 to 900.0 | 30.0 |")
                .endsWith(
                        "freno's p95, beside that without a job: 2.50",
                        "freno's extra p99, beside a plain loop's: 0.10",
                        "freno's rows a second, beside the fastest fixed sleep that keeps the p95 as low: 0.80");
        assertThat(SvgReport.render(List.of(results))).contains("a steady application", ">10.0 ms<", ">24,000<");
    }

    @Test
    void idleServerComparesTimesAndHasNoChart() {
        ScenarioResults results = new ScenarioResults("MariaDB", LoadScenario.IDLE, List.of());
        results.addRunResult(FRENO, run(50_000, 0, 0));
        results.addRunResult(Contender.ofLoop(0), new LatencyRunResult(0, 60_000, 0, 0, 0, 1.5));

        assertThat(TextReport.formatLines(results))
                .endsWith(
                        "freno's time for the same rows, beside a plain loop: 1.20",
                        "These figures are disturbed: other programs have used 1.5 processors.");
        assertThat(SvgReport.render(List.of(results))).doesNotContain("<text");
    }
}
