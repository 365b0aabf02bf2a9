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
    private final Map<Pacing, List<RunResult>> runs = new LinkedHashMap<>();

    /**
     * Creates an empty collection of results.
     *
     * @param pacings the pacings in display order, including {@link Pacing#NO_JOB}
     */
    public ScenarioResults(List<Pacing> pacings) {
        pacings.forEach(pacing -> runs.put(pacing, new ArrayList<>()));
    }

    /** Adds the measurements of one run of the bulk job, as the next round of its pacing strategy. */
    public void add(Pacing pacing, RunResult run) {
        runs(pacing).add(run);
    }

    /** Returns the measurements of one strategy for pacing the bulk job, ordered by round. */
    List<RunResult> runs(Pacing pacing) {
        return runs.getOrDefault(pacing, List.of());
    }

    /** Returns all pacing strategies of the benchmark, except the baseline that runs no bulk job. */
    List<Pacing> pacingsWithJob() {
        return runs.keySet().stream()
                .filter(pacing -> pacing.kind() != Pacing.Kind.NO_JOB)
                .toList();
    }

    Percentiles distribution(Pacing pacing, ToDoubleFunction<RunResult> figure) {
        return Percentiles.of(runs(pacing), figure);
    }

    /** Returns how many processors were used by unrelated programs, with one value per run. */
    Percentiles otherProgramsCpu() {
        return Percentiles.of(runs.values().stream().flatMap(List::stream).toList(), RunResult::otherProgramsCpu);
    }

    /** Returns, for each round, the users' latency under this pacing divided by their latency without a bulk job. */
    Percentiles latencyRatios(Pacing pacing, ToDoubleFunction<RunResult> latency) {
        List<Double> ratios = new ArrayList<>();
        for (int round = 0; round < runs(pacing).size(); round++) {
            ratios.add(latencyRatio(pacing, round, latency));
        }
        return new Percentiles(ratios);
    }

    double latencyRatio(Pacing pacing, int round, ToDoubleFunction<RunResult> latency) {
        return latency.applyAsDouble(runs(pacing).get(round))
                / latency.applyAsDouble(runs(Pacing.NO_JOB).get(round));
    }

    /** Returns a chart point for each pacing, except for the baseline that runs no bulk job. */
    List<ChartPoint> chartPoints() {
        return pacingsWithJob().stream()
                .map(pacing -> {
                    Percentiles latencies = latencyRatios(pacing, RunResult::p95);
                    double rows = distribution(pacing, RunResult::rowsPerSecond).median();
                    return new ChartPoint(
                            pacing, rows, latencies.median(), latencies.percentile(0.25), latencies.percentile(0.75));
                })
                .toList();
    }
}
