package dev.freno.bench.users;

import dev.freno.bench.Percentiles;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * The measurements of one benchmark scenario, for each strategy of pacing the bulk job and for each round. Latencies
 * are reported as ratios to the same round's run without a bulk job. Not thread-safe.
 */
public final class ScenarioResults {
    private final Map<JobPacing, List<LatencyRunResult>> runs = new LinkedHashMap<>();

    /**
     * Creates an empty collection of results.
     *
     * @param pacings the pacings in display order, including {@link JobPacing#NO_JOB}
     */
    public ScenarioResults(List<JobPacing> pacings) {
        pacings.forEach(pacing -> runs.put(pacing, new ArrayList<>()));
    }

    /** Adds the measurements of one run of the bulk job, as the next round of its pacing strategy. */
    public void addRunResult(JobPacing pacing, LatencyRunResult run) {
        runs(pacing).add(run);
    }

    /** Returns the measurements of one strategy for pacing the bulk job, ordered by round. */
    List<LatencyRunResult> runs(JobPacing pacing) {
        return runs.getOrDefault(pacing, List.of());
    }

    /** Returns all pacing strategies of the benchmark, except the baseline that runs no bulk job. */
    List<JobPacing> strategiesExceptBaseline() {
        return runs.keySet().stream()
                .filter(pacing -> pacing.kind() != JobPacing.PacingKind.NO_JOB)
                .toList();
    }

    Percentiles percentilesOf(JobPacing pacing, ToDoubleFunction<LatencyRunResult> figure) {
        return Percentiles.of(runs(pacing), figure);
    }

    /** Returns how many processors were used by unrelated programs, with one value per run. */
    Percentiles cpuUsageOfOtherProcesses() {
        return Percentiles.of(
                runs.values().stream().flatMap(List::stream).toList(), LatencyRunResult::otherProgramsCpu);
    }

    /** Returns, for each round, the users' latency under this pacing divided by their latency without a bulk job. */
    Percentiles latencyRatiosToBaseline(JobPacing pacing, ToDoubleFunction<LatencyRunResult> latency) {
        List<Double> ratios = new ArrayList<>();
        for (int round = 0; round < runs(pacing).size(); round++) {
            ratios.add(latencyRatioToBaseline(pacing, round, latency));
        }
        return new Percentiles(ratios);
    }

    double latencyRatioToBaseline(JobPacing pacing, int round, ToDoubleFunction<LatencyRunResult> latency) {
        return latency.applyAsDouble(runs(pacing).get(round))
                / latency.applyAsDouble(runs(JobPacing.NO_JOB).get(round));
    }

    /** Returns a chart point for each pacing, except for the baseline that runs no bulk job. */
    List<ChartPoint> chartPoints() {
        return strategiesExceptBaseline().stream()
                .map(pacing -> {
                    Percentiles latencies = latencyRatiosToBaseline(pacing, LatencyRunResult::p95);
                    double rows = percentilesOf(pacing, LatencyRunResult::rowsPerSecond)
                            .median();
                    return new ChartPoint(
                            pacing, rows, latencies.median(), latencies.percentile(0.25), latencies.percentile(0.75));
                })
                .toList();
    }
}
