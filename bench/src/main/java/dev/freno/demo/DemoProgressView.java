package dev.freno.demo;

import dev.freno.bench.workers.RunResult.LagSample;
import dev.freno.bench.workers.SceneNodes;
import dev.freno.cli.terminal.Terminal;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Displays the lag of one run: a chart that grows on a terminal, or otherwise a line every few seconds. */
final class DemoProgressView {
    private static final double FRAME_SECONDS = 0.1;
    private static final double PLAIN_LINE_SECONDS = 3;
    private static final int MAX_COLUMNS = 79;
    private static final int ROWS = 6;

    private final Terminal terminal;
    private final List<LagSample> samples = new ArrayList<>();
    private double lastShownAt;

    DemoProgressView(Terminal terminal) {
        this.terminal = terminal;
    }

    void showPreparation() {
        terminal.redraw(List.of("   Preparing the replica and a new freno node …"));
    }

    void showSample(LagSample sample) {
        samples.add(sample);
        if (sample.at() - lastShownAt < (terminal.isInteractive() ? FRAME_SECONDS : PLAIN_LINE_SECONDS)) {
            return;
        }
        lastShownAt = sample.at();
        String status = String.format(
                Locale.ROOT, "   After %2.0f s, the replica is %.1f s behind.", sample.at(), sample.lag());
        if (terminal.isInteractive()) {
            List<String> frame = renderChart();
            frame.add(status);
            terminal.redraw(frame);
        } else {
            terminal.printLine(status);
        }
    }

    /** Replaces the growing chart with the final one. */
    void printChart() {
        renderChart().forEach(terminal::printLine);
    }

    /** A lag cannot exceed the length of the run, so that length gives all runs the same scale. */
    private List<String> renderChart() {
        int width = Math.min(terminal.windowSize().columns() - 1, MAX_COLUMNS);
        LagChart chart = new LagChart(
                width, ROWS, Demo.RUN_SECONDS, Demo.RUN_SECONDS, SceneNodes.THRESHOLD_SECONDS, terminal::colourize);
        List<String> lines = new ArrayList<>(chart.plot(new LagSeries(samples)));
        lines.addAll(chart.timeAxis());
        return lines;
    }
}
