package dev.freno.bench.users;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * Draws the scenarios that compare latencies as one SVG document. Each scenario is a panel with two bars for each contender:
 * the application's p95, and the job's rows per second.
 */
public final class SvgReport {
    private static final int WIDTH = 760;
    private static final int LINE = 20;
    private static final int LEFT = 12;
    private static final int LATENCY_LEFT = 210;
    private static final int ROWS_LEFT = 520;
    private static final int LATENCY_LENGTH = 230;
    private static final int ROWS_LENGTH = 170;
    private static final String BLACK = "#111";
    private static final String GREY = "#666";
    private static final String BLUE = "#2a4fc4";

    private final StringBuilder svg = new StringBuilder();

    /** The baseline of the last line that was drawn, in pixels from the top. */
    private int baseline = 4;

    private SvgReport() {}

    public static String render(List<ScenarioResults> scenarios) {
        SvgReport report = new SvgReport();
        scenarios.stream()
                .filter(results -> results.scenario().comparesLatency())
                .forEach(report::drawPanel);
        return """
                <svg xmlns='http://www.w3.org/2000/svg' width='%1$d' height='%2$d' font-family='sans-serif' font-size='13'>
                <rect width='%1$d' height='%2$d' fill='#fff'/>
                %3$s</svg>
                """.formatted(WIDTH, report.baseline, report.svg);
    }

    private void drawPanel(ScenarioResults results) {
        baseline += LINE;
        svg.append("<g font-weight='bold'>\n");
        drawText(LEFT, BLACK, results.title());
        svg.append("</g>\n");
        baseline += LINE;
        drawText(LATENCY_LEFT, GREY, "the application's latency (p95)");
        drawText(ROWS_LEFT, GREY, "the job's rows a second");
        double highestP95 = findHighest(results, LatencyRunResult::p95);
        double mostRows = findHighest(results, LatencyRunResult::rowsPerSecond);
        for (Contender contender : results.contenders()) {
            baseline += LINE;
            LatencyRunResult medians = results.medians(contender);
            String colour = contender.kind() == Contender.Kind.FRENO ? BLUE : GREY;
            drawText(LEFT, colour, contender.name());
            drawBar(
                    LATENCY_LEFT,
                    LATENCY_LENGTH * medians.p95() / highestP95,
                    colour,
                    String.format(Locale.ROOT, "%,.1f ms", medians.p95()));
            if (contender.kind() != Contender.Kind.NONE) {
                drawBar(
                        ROWS_LEFT,
                        ROWS_LENGTH * medians.rowsPerSecond() / mostRows,
                        colour,
                        String.format(Locale.ROOT, "%,d", 100 * Math.round(medians.rowsPerSecond() / 100)));
            }
        }
        baseline += LINE * 3 / 4;
    }

    private static double findHighest(ScenarioResults results, ToDoubleFunction<LatencyRunResult> figure) {
        return results.contenders().stream()
                .map(results::medians)
                .mapToDouble(figure)
                .max()
                .orElseThrow();
    }

    private void drawBar(int left, double length, String colour, String label) {
        int width = (int) Math.max(1, Math.round(length));
        svg.append("<rect x='%d' y='%d' width='%d' height='13' fill='%s'/>\n"
                .formatted(left, baseline - 11, width, colour));
        drawText(left + width + 6, colour, label);
    }

    private void drawText(int left, String colour, String text) {
        String escaped = text.replace("&", "&amp;").replace("<", "&lt;");
        svg.append("<text x='%d' y='%d' fill='%s'>%s</text>\n".formatted(left, baseline, colour, escaped));
    }
}
