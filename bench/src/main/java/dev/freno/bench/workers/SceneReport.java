package dev.freno.bench.workers;

import dev.freno.bench.Percentiles;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Collects the runs of one scene, and formats their medians as rows of a Markdown table. Not thread-safe. */
public final class SceneReport {
    public static final String HEADER = """
            | scene | gate | worst lag, s | median lag, s | above 1 s | chunks/s | speed | application's p95, ms | notes |
            |---|---|---|---|---|---|---|---|---|""";

    private static final int MAX_NAMED_APPS = 3;

    private final Scene scene;
    private final Map<Gate, List<RunResult>> runs = new EnumMap<>(Gate.class);

    public SceneReport(Scene scene) {
        this.scene = scene;
    }

    public void addRun(Gate gate, RunResult result) {
        runs.computeIfAbsent(gate, _ -> new ArrayList<>()).add(result);
    }

    /** Returns one row for each gate. */
    public List<String> formatRows() {
        return runs.keySet().stream().map(this::formatRow).toList();
    }

    private String formatRow(Gate gate) {
        return Stream.of(
                        scene.name(),
                        gate.toString(),
                        formatWithRange("%.2f", gate, run -> run.lagPercentile(1)),
                        format("%.2f", median(gate, run -> run.lagPercentile(0.5))),
                        format("%.0f %%", median(gate, RunResult::percentAboveThreshold)),
                        formatWithRange("%.1f", gate, RunResult::chunksPerSecond),
                        format(
                                "%.2f",
                                median(gate, RunResult::appliedWork) / median(Gate.PLAIN, RunResult::appliedWork)),
                        formatWithRange("%.1f", gate, RunResult::applicationP95Millis),
                        gate == Gate.NO_JOB ? "" : formatNotes(gate))
                .collect(Collectors.joining(" | ", "| ", " |"));
    }

    private String formatNotes(Gate gate) {
        StringJoiner notes = new StringJoiner(", ");
        if (gate == Gate.CAPACITY || gate == Gate.MAX_LOAD) {
            notes.add("limit of " + Gate.SESSION_LIMIT + " sessions");
        }
        if (scene.servers().hasLimitedLink()) {
            notes.add(format("%.0f rows/s", median(gate, run -> run.appliedWork() / run.seconds())));
        }
        if (scene.servers().hasLimitedLink() && scene.has(Scene.Condition.HEALTHY)) {
            notes.add(format(
                    "%.2f requests/chunk",
                    median(
                            gate,
                            run -> (double) run.cost().requests()
                                    / run.commits().size())));
            notes.add(format(
                    "%.0f refusals", median(gate, run -> (double) run.cost().refusals())));
            notes.add(format(
                    "%.0f queries/s on the primary",
                    median(gate, run -> run.cost().queries() / run.seconds())));
        }
        if (scene.jobs().stream().anyMatch(job -> job.chunksPerBurst() > 1)) {
            notes.add(format("%.3f s/burst", median(gate, run -> run.cost().burstSeconds())));
        }
        List<String> apps = scene.jobs().stream()
                .filter(job -> job.habit() != Job.Habit.NEVER_ASKS)
                .map(Job::app)
                .toList();
        ToDoubleFunction<String> share = app -> median(gate, run -> run.percentOfWork(app));
        if (apps.size() > MAX_NAMED_APPS) {
            Percentiles shares = Percentiles.of(apps, share);
            notes.add("each app " + format("%.2f", shares.percentile(0)) + " to " + format("%.2f %%", shares.max()));
        } else if (apps.size() > 1) {
            apps.forEach(app -> notes.add(app + " " + format("%.0f %%", share.applyAsDouble(app))));
        }
        double recovery = median(gate, run -> run.secondsToFullSpeed(scene));
        if (!Double.isNaN(recovery)) {
            notes.add(
                    Double.isFinite(recovery)
                            ? format("full speed within %.1f s", recovery)
                            : "no return to full speed");
        }
        if (!scene.appsWith(Job.Habit.POLLS_AS_NAMED_APP).isEmpty()) {
            notes.add(format("%.0f WaitedTooLong in the worst round", percentile(gate, RunResult::errors, 1)));
        }
        return notes.toString();
    }

    /** Formats the median of the rounds, and their range if the rounds differ. */
    private String formatWithRange(String pattern, Gate gate, ToDoubleFunction<RunResult> figure) {
        String least = format(pattern, percentile(gate, figure, 0));
        String most = format(pattern, percentile(gate, figure, 1));
        return least.equals(most) ? least : format(pattern, median(gate, figure)) + " (" + least + " to " + most + ")";
    }

    private double median(Gate gate, ToDoubleFunction<RunResult> figure) {
        return percentile(gate, figure, 0.5);
    }

    private double percentile(Gate gate, ToDoubleFunction<RunResult> figure, double share) {
        List<RunResult> results = runs.get(gate);
        return results == null ? Double.NaN : Percentiles.of(results, figure).percentile(share);
    }

    private static String format(String pattern, double value) {
        return Double.isFinite(value) ? String.format(Locale.ROOT, pattern, value) : "–";
    }
}
