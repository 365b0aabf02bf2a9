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

    public List<String> formatReportLines() {
        List<String> lines = new ArrayList<>(List.of(
                "",
                String.format(
                        Locale.ROOT,
                        "Without a job, users waited %.1f ms (p50), %.1f ms (p95) and %.1f ms (p99). With it, so many times as long:",
                        results.percentilesOf(JobPacing.NO_JOB, LatencyRunResult::p50)
                                .median(),
                        results.percentilesOf(JobPacing.NO_JOB, LatencyRunResult::p95)
                                .median(),
                        results.percentilesOf(JobPacing.NO_JOB, LatencyRunResult::p99)
                                .median()),
                "",
                "| | between chunks | rows/s | p50 | p95 | p99 | busy sessions | replica behind |",
                "|---|---|---|---|---|---|---|---|"));
        List<JobPacing> jobs = results.strategiesExceptBaseline();
        for (int i = 0; i < jobs.size(); i++) {
            JobPacing pacing = jobs.get(i);
            lines.add(String.format(
                    Locale.ROOT,
                    "| %s | %s | %s | %s | %s | %s | %.1f | %.1f s |",
                    TextChart.markerLetter(i),
                    pacing.name(),
                    formatQuartiles("%,.0f", results.percentilesOf(pacing, LatencyRunResult::rowsPerSecond)),
                    formatLatencyRatio(pacing, LatencyRunResult::p50),
                    formatLatencyRatio(pacing, LatencyRunResult::p95),
                    formatLatencyRatio(pacing, LatencyRunResult::p99),
                    results.percentilesOf(pacing, LatencyRunResult::busySessions)
                            .median(),
                    results.percentilesOf(pacing, LatencyRunResult::lag).median()));
        }
        lines.add("");
        lines.add("Medians, and in parentheses the middle half of the rounds. Meanwhile, other programs used "
                + formatQuartiles("%.1f", results.cpuUsageOfOtherProcesses()) + " processors.");
        lines.add("Rows a second across, users' p95 up:");
        lines.add("");
        lines.addAll(TextChart.renderLines(results.chartPoints()));
        lines.add("");
        lines.add("Users' p95 as a ratio to that beside a fixed sleep with as many rows:");
        new PacingComparison(results).formatReportLines().forEach(line -> lines.add("  " + line));
        return lines;
    }

    private String formatLatencyRatio(JobPacing pacing, ToDoubleFunction<LatencyRunResult> latency) {
        return formatQuartiles("%.2f", results.latencyRatiosToBaseline(pacing, latency));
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
