package dev.freno.bench.users;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.assertj.core.data.Offset;
import org.junit.jupiter.api.Test;

class PacingComparisonTest {
    private static final Offset<Double> TINY = Offset.offset(1e-9);
    private static final JobPacing NONE = JobPacing.fixedSleep(0);
    private static final JobPacing SLEEP = JobPacing.fixedSleep(20);
    private static final JobPacing BUSY = new JobPacing("busy ≤ 1", JobPacing.PacingKind.BUSY, _ -> {});

    /**
     * Returns results in which the users' latency is 10 ms without a job, 15 ms beside a job that sleeps, and 30 ms
     * beside a job that does not.
     */
    private static ScenarioResults results(double rows, double... latencies) {
        ScenarioResults results = new ScenarioResults(List.of(JobPacing.NO_JOB, NONE, SLEEP, BUSY));
        for (double latency : latencies) {
            results.addRunResult(JobPacing.NO_JOB, run(0, 10));
            results.addRunResult(SLEEP, run(20_000, 15));
            results.addRunResult(NONE, run(50_000, 30));
            results.addRunResult(BUSY, run(rows, latency));
        }
        return results;
    }

    private static LatencyRunResult run(double rows, double p95) {
        return new LatencyRunResult(rows, 1, p95, 99, 1, 0, 0);
    }

    @Test
    void latencyIsComparedWithAFixedSleepOfEqualThroughput() {
        assertThat(new PacingComparison(results(20_000, 12))
                        .latencyRelativeToFixedSleep(BUSY)
                        .median())
                .isCloseTo(0.8, TINY);
        // The reference latency is interpolated: 22.5 ms halfway between the two measured pauses, and 12.5 ms halfway
        // between the longest pause and no job.
        assertThat(new PacingComparison(results(35_000, 18))
                        .latencyRelativeToFixedSleep(BUSY)
                        .median())
                .isCloseTo(0.8, TINY);
        assertThat(new PacingComparison(results(10_000, 15))
                        .latencyRelativeToFixedSleep(BUSY)
                        .median())
                .isCloseTo(1.2, TINY);
        // Only by chance can a paced job be faster than the job without a pause.
        assertThat(new PacingComparison(results(51_000, 30))
                        .latencyRelativeToFixedSleep(BUSY)
                        .median())
                .isCloseTo(1, TINY);
    }

    @Test
    void reportStatesWhetherAFixedSleepIsBetter() {
        assertThat(new PacingComparison(results(20_000, 12, 13, 14)).formatReportLines())
                .anyMatch(line -> line.contains("no fixed"));
        assertThat(new PacingComparison(results(20_000, 16, 17, 18)).formatReportLines())
                .anyMatch(line -> line.contains("a fixed"));
        assertThat(new PacingComparison(results(20_000, 12, 13, 18)).formatReportLines())
                .anyMatch(line -> line.contains("do not agree"));
    }
}
