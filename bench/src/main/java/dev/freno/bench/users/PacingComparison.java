package dev.freno.bench.users;

import dev.freno.bench.Percentiles;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares two ways to pace a bulk job: a fixed sleep between chunks, and waiting while too many database sessions are
 * busy. Only a few sleep lengths are measured, so the users' latency is interpolated linearly between them, and from
 * the longest sleep to the baseline without a job. If a pacing lies above that line, some fixed sleep gives both more
 * rows per second and a lower latency.
 */
public final class PacingComparison {
    private final ScenarioResults results;

    private record FixedSleepMeasurement(double rows, double latency) {}

    public PacingComparison(ScenarioResults results) {
        this.results = results;
    }

    /**
     * Returns, for each round, the users' latency under this pacing divided by their latency under a fixed sleep that
     * gives the bulk job the same throughput.
     */
    Percentiles latencyRelativeToFixedSleep(JobPacing pacing) {
        List<Double> ratios = new ArrayList<>();
        for (int round = 0; round < results.runs(pacing).size(); round++) {
            double rows = results.runs(pacing).get(round).rowsPerSecond();
            ratios.add(results.latencyRatioToBaseline(pacing, round, LatencyRunResult::p95)
                    / interpolateFixedSleepLatency(rows, round));
        }
        return new Percentiles(ratios);
    }

    private double interpolateFixedSleepLatency(double rows, int round) {
        List<FixedSleepMeasurement> sleeps = Stream.concat(
                        Stream.of(new FixedSleepMeasurement(0, 1)),
                        results.strategiesExceptBaseline().stream()
                                .filter(pacing -> pacing.kind() == JobPacing.PacingKind.FIXED_SLEEP)
                                .map(pacing -> new FixedSleepMeasurement(
                                        results.runs(pacing).get(round).rowsPerSecond(),
                                        results.latencyRatioToBaseline(pacing, round, LatencyRunResult::p95))))
                .sorted(Comparator.comparingDouble(FixedSleepMeasurement::rows))
                .toList();
        int next = 1;
        while (next < sleeps.size() - 1 && sleeps.get(next).rows < rows) {
            next++;
        }
        FixedSleepMeasurement slower = sleeps.get(next - 1);
        FixedSleepMeasurement faster = sleeps.get(next);
        double share = rows < faster.rows ? (rows - slower.rows) / (faster.rows - slower.rows) : 1;
        return slower.latency + share * (faster.latency - slower.latency);
    }

    /**
     * Returns one report line for each limit on busy sessions that was tested. The line states whether a fixed sleep
     * would have paced the bulk job better.
     */
    List<String> formatReportLines() {
        return strategiesUsingActiveSessions()
                .map(pacing -> pacing + ": " + TextReport.formatQuartiles("%.2f", latencyRelativeToFixedSleep(pacing))
                        + ", so " + describeComparison(pacing))
                .toList();
    }

    /**
     * Returns the report's conclusion: under which condition a freno metric for busy sessions would be useful, and
     * whether the results meet that condition.
     */
    public String conclusion() {
        return """
                A metric `busy` is worth having only if no fixed sleep is better in both directions, rows a second and
                users' latency, when the users' load changes. Here,
                """
                + strategiesUsingActiveSessions()
                        .map(pacing -> "  for " + pacing + ", " + describeComparison(pacing))
                        .collect(Collectors.joining("\n"));
    }

    private Stream<JobPacing> strategiesUsingActiveSessions() {
        return results.strategiesExceptBaseline().stream().filter(pacing -> pacing.kind() == JobPacing.PacingKind.BUSY);
    }

    private String describeComparison(JobPacing pacing) {
        Percentiles ratios = latencyRelativeToFixedSleep(pacing);
        if (ratios.percentile(0.25) < 1 && ratios.percentile(0.75) > 1) {
            return "the rounds do not agree";
        }
        return ratios.median() > 1 ? "a fixed sleep is better" : "no fixed sleep is better";
    }
}
