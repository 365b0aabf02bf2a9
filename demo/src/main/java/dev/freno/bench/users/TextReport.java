package dev.freno.bench.users;

import dev.freno.bench.Percentiles;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/** Formats the results of one benchmark scenario for a terminal, as a table and a text chart. */
public final class TextReport {
    private final ScenarioResults results;

    public TextReport(ScenarioResults results) {
        this.results = results;
    }

    public List<String> lines() {
        List<String> lines = new ArrayList<>(List.of(
                "",
                String.format(
                        Locale.ROOT,
                        "Without a job, users waited %.1f ms (p50), %.1f ms (p95) and %.1f ms (p99). With it, so many times as long:",
                        results.distribution(Pacing.NO_JOB, RunResult::p50).median(),
                        results.distribution(Pacing.NO_JOB, RunResult::p95).median(),
                        results.distribution(Pacing.NO_JOB, RunResult::p99).median()),
                "",
                "| | between chunks | rows/s | p50 | p95 | p99 | busy sessions | replica behind |",
                "|---|---|---|---|---|---|---|---|"));
        List<Pacing> jobs = results.pacingsWithJob();
        for (int i = 0; i < jobs.size(); i++) {
            Pacing pacing = jobs.get(i);
            lines.add(String.format(
                    Locale.ROOT,
                    "| %s | %s | %s | %s | %s | %s | %.1f | %.1f s |",
                    TextChart.markerLetter(i),
                    pacing.name(),
                    formatQuartiles("%,.0f", results.distribution(pacing, RunResult::rowsPerSecond)),
                    formatLatencyRatio(pacing, RunResult::p50),
                    formatLatencyRatio(pacing, RunResult::p95),
                    formatLatencyRatio(pacing, RunResult::p99),
                    results.distribution(pacing, RunResult::busySessions).median(),
                    results.distribution(pacing, RunResult::lag).median()));
        }
        lines.add("");
        lines.add("Medians, and in parentheses the middle half of the rounds. Meanwhile, other programs used "
                + formatQuartiles("%.1f", results.otherProgramsCpu()) + " processors.");
        lines.add("Rows a second across, users' p95 up:");
        lines.add("");
        lines.addAll(TextChart.renderLines(results.chartPoints()));
        lines.add("");
        lines.add("Users' p95 as a ratio to that beside a fixed sleep with as many rows:");
        new PacingComparison(results).lines().forEach(line -> lines.add("  " + line));
        return lines;
    }

    private String formatLatencyRatio(Pacing pacing, ToDoubleFunction<RunResult> latency) {
        return formatQuartiles("%.2f", results.latencyRatios(pacing, latency));
    }

    /** Formats a sample as its median, followed by the interquartile range in parentheses. */
    static String formatQuartiles(String format, Percentiles values) {
        return String.format(
                Locale.ROOT,
                format + " (" + format + "–" + format + ")",
                values.median(),
                values.percentile(0.25),
                values.percentile(0.75));
    }
}
