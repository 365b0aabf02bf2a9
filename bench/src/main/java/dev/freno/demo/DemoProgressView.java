package dev.freno.demo;

import dev.freno.bench.FrenoNodeProcess;
import dev.freno.bench.SimpleHttpClient;
import dev.freno.cli.terminal.Colour;
import dev.freno.cli.terminal.Terminal;
import dev.freno.server.net.JsonFields;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Displays the progress of a demo run: a chart redrawn in place on a terminal, or otherwise one line every two seconds.
 * All times are in seconds.
 */
final class DemoProgressView {
    private static final double PLAIN_INTERVAL = 2;
    private static final double USUAL_SPAN = 19;

    /**
     * The time axis grows in steps of this many seconds, because rescaling in every frame would make the chart jitter.
     */
    private static final int SPAN_STEP = 2;

    private static final double LEAST_TOP = 4;
    private static final int MOST_COLUMNS = 120;
    private static final int MOST_ROWS = 8;
    private static final int BAR = 20;

    /** The number of terminal lines reserved for text around the chart. */
    private static final int OTHER_LINES = 12;

    private final Terminal terminal;
    private final DemoScenario scenario;
    private final FrenoNodeProcess node;

    /** The lag of the earlier, unthrottled run; null while the unthrottled run itself is displayed. */
    private final @Nullable LagSeries before;

    private double nextLine;

    DemoProgressView(Terminal terminal, DemoScenario scenario, FrenoNodeProcess node, @Nullable LagSeries before) {
        this.terminal = terminal;
        this.scenario = scenario;
        this.node = node;
        this.before = before;
    }

    /**
     * Redraws the chart on a live terminal, or otherwise prints a progress line if one is due.
     *
     * @param job the job's state for display: "works", "waits" or "is done"
     */
    void showProgress(double elapsed, String job, int done, List<Double> current, LagSeries lags) {
        List<DemoScenario.StatusLine> facts = statusLines(elapsed, current);
        if (terminal.isInteractive()) {
            terminal.redraw(renderFrame(job, done, facts, lags));
        } else if (elapsed >= nextLine) {
            nextLine = elapsed + PLAIN_INTERVAL;
            String rest = facts.stream()
                    .skip(DemoScenario.SLOW)
                    .map(fact -> "  " + fact.name() + ": " + fact.text())
                    .collect(Collectors.joining());
            terminal.printLine(
                    String.format(Locale.ROOT, "%5.1f s  %,7d rows  the job %-7s%s", elapsed, done, job, rest));
            String reason = job.equals("waits") ? fetchThrottleExplanation() : "";
            // The lag may have recovered since the job's last check, so print the reason only if freno still throttles.
            if (reason.startsWith("wait")) {
                terminal.printLine("         freno: " + reason);
            }
        }
    }

    private List<DemoScenario.StatusLine> statusLines(double elapsed, List<Double> lags) {
        DemoScenario.ScheduledFault slow = scenario.scheduledFaults().getFirst();
        List<DemoScenario.StatusLine> facts = new ArrayList<>();
        for (int i = 0; i < lags.size(); i++) {
            boolean isSlow = i == DemoScenario.SLOW && elapsed >= slow.from() && elapsed < slow.until();
            facts.add(new DemoScenario.StatusLine(
                    scenario.replica + " " + (i + 1),
                    lags.get(i) <= Demo.THRESHOLD,
                    String.format(Locale.ROOT, "%.2f s behind", lags.get(i)) + (isSlow ? ", slow" : "")));
        }
        facts.addAll(scenario.statusLines());
        return facts;
    }

    private List<String> renderFrame(String job, int done, List<DemoScenario.StatusLine> facts, LagSeries lags) {
        int rows = Math.clamp(terminal.windowSize().rows() - OTHER_LINES, 3, MOST_ROWS);
        LagChart chart = createChart(rows, before == null ? List.of(lags) : List.of(before, lags));
        List<String> lines = new ArrayList<>(chart.plot(lags));
        lines.addAll(renderTimeAxisAndFaultLabels(chart));
        lines.add("");
        int full = (int) ((long) BAR * done / scenario.rows);
        lines.add(String.format(
                Locale.ROOT,
                "  the job    %s  %s  %,d of %,d rows",
                terminal.colourize(job.equals("waits") ? Colour.YELLOW : Colour.GREEN, "%-7s".formatted(job)),
                "█".repeat(full) + "░".repeat(BAR - full),
                done,
                scenario.rows));
        facts.forEach(fact -> lines.add("  %-9s  ".formatted(fact.name())
                + terminal.colourize(fact.isFine() ? Colour.GREEN : Colour.RED, fact.text())));
        lines.add("  freno      " + (before == null ? "is not used; it would say: " : "says: ")
                + fetchThrottleExplanation());
        return lines;
    }

    /** Returns a shortened answer of {@code /explain}, such as "wait, replica-2:3306 is 1.20 s behind". */
    private String fetchThrottleExplanation() {
        JsonFields answer = JsonFields.parseOrNull(
                SimpleHttpClient.getOnNewConnection(node, "/explain/" + Demo.APP + "/" + scenario.storeName())
                        .body());
        return answer == null
                ? "no answer"
                : answer.getString("Text")
                        .replaceFirst("^\\S+ \\w+ (\\w+) .*?: ", "$1, ")
                        .replaceFirst("; .*", "")
                        // Remove remarks in parentheses, so that the line fits into a terminal.
                        .replaceAll(" \\([^)]*\\)", "");
    }

    /** Prints the lag charts of the runs one below the other, with the same scales. */
    void printComparison(List<DemoJobRun.Result> results) {
        int rows = Math.clamp((terminal.windowSize().rows() - OTHER_LINES) / 2, 4, MOST_ROWS);
        LagChart chart =
                createChart(rows, results.stream().map(DemoJobRun.Result::lags).toList());
        for (DemoJobRun.Result result : results) {
            terminal.printLine("        " + result.name());
            chart.plot(result.lags()).forEach(terminal::printLine);
        }
        renderTimeAxisAndFaultLabels(chart).forEach(terminal::printLine);
    }

    private LagChart createChart(int rows, List<LagSeries> runs) {
        double end = runs.stream().mapToDouble(LagSeries::lastMeasurementTime).reduce(USUAL_SPAN, Math::max);
        double highest = runs.stream().mapToDouble(LagSeries::maxLag).reduce(LEAST_TOP, Math::max);
        int span = ((int) end / SPAN_STEP + 1) * SPAN_STEP;
        int width = Math.min(terminal.windowSize().columns() - 1, MOST_COLUMNS);
        return new LagChart(width, rows, span, highest, Demo.THRESHOLD, terminal::colourize);
    }

    /** Returns the lines of the time axis, followed by a bracket that marks the duration of each fault. */
    private List<String> renderTimeAxisAndFaultLabels(LagChart chart) {
        List<String> lines = new ArrayList<>(chart.timeAxis());
        scenario.scheduledFaults()
                .forEach(trouble ->
                        lines.add(chart.drawTimeRangeLabel(trouble.from(), trouble.until(), trouble.text())));
        return lines;
    }
}
