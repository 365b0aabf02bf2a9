package dev.freno.bench.users;

import dev.freno.bench.Percentiles;
import dev.freno.bench.users.Contender.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Formats the results of one scenario as a Markdown table, followed by the ratios by which freno's default is judged. */
public final class TextReport {
    /** If other programs have used more processors than this, the figures are marked as disturbed. */
    private static final double DISTURBING_CPU = 0.2;

    private final ScenarioResults results;
    private final List<String> lines = new ArrayList<>();

    private TextReport(ScenarioResults results) {
        this.results = results;
    }

    public static List<String> formatLines(ScenarioResults results) {
        TextReport report = new TextReport(results);
        report.addTable();
        results.medians(Kind.FRENO).ifPresent(report::addRatios);
        report.warnIfDisturbed();
        return report.lines;
    }

    private void addTable() {
        addLine("| %s | first commit, s | rows/s | p50, ms | p95, ms | p95 of the rounds | p99, ms |", results.title());
        addLine("|---|---|---|---|---|---|---|");
        for (Contender contender : results.contenders()) {
            LatencyRunResult medians = results.medians(contender);
            Percentiles p95 = results.figures(contender, LatencyRunResult::p95);
            addLine(
                    "| %s | %.1f | %,.0f | %.1f | %.1f | %.1f to %.1f | %.1f |",
                    contender.name(),
                    medians.startSeconds(),
                    medians.rowsPerSecond(),
                    medians.p50(),
                    medians.p95(),
                    p95.percentile(0),
                    p95.max(),
                    medians.p99());
        }
        addLine("");
    }

    private void addRatios(LatencyRunResult freno) {
        if (!results.scenario().comparesLatency()) {
            for (Contender other : results.contenders()) {
                if (other.kind() != Kind.FRENO && other.kind() != Kind.NONE) {
                    addRatio(
                            "time for the same rows, beside " + other.name(),
                            results.medians(other).rowsPerSecond() / freno.rowsPerSecond());
                }
            }
            return;
        }
        results.medians(Kind.NONE).ifPresent(alone -> {
            addRatio("p95, beside that without a job", freno.p95() / alone.p95());
            results.medians(Kind.LOOP)
                    .ifPresent(loop -> addRatio(
                            "extra p99, beside a plain loop's",
                            (freno.p99() - alone.p99()) / (loop.p99() - alone.p99())));
        });
        results.findFastestFixedSleep(freno.p95())
                .ifPresent(rowsPerSecond -> addRatio(
                        "rows a second, beside the fastest fixed sleep that keeps the p95 as low",
                        freno.rowsPerSecond() / rowsPerSecond));
    }

    private void addRatio(String description, double ratio) {
        addLine("freno's %s: %.2f", description, ratio);
    }

    private void warnIfDisturbed() {
        double otherProgramsCpu = results.contenders().stream()
                .mapToDouble(contender -> results.medians(contender).otherProgramsCpu())
                .max()
                .orElse(0);
        if (otherProgramsCpu > DISTURBING_CPU) {
            addLine("These figures are disturbed: other programs have used %.1f processors.", otherProgramsCpu);
        }
    }

    @SuppressWarnings("AnnotateFormatMethod")
    private void addLine(String format, Object... values) {
        lines.add(String.format(Locale.ROOT, format, values));
    }
}
