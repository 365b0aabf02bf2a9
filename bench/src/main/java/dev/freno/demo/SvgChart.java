package dev.freno.demo;

import dev.freno.bench.workers.RunResult;
import dev.freno.bench.workers.SceneNodes;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** Draws the lag of the demo's runs side by side, on one scale. The README shows this chart. */
final class SvgChart {
    private static final int LEFT = 62;
    private static final int BASELINE = 225;
    private static final int PANEL_WIDTH = 225;
    private static final int PANEL_GAP = 28;
    private static final int PIXELS_PER_SECOND_OF_LAG = 14;
    private static final String RED = "#c8452f";
    private static final String GREEN = "#1f7a4a";

    private SvgChart() {}

    static String render(Map<DemoStep, RunResult> results) {
        StringBuilder panels = new StringBuilder();
        int left = LEFT;
        for (Map.Entry<DemoStep, RunResult> run : results.entrySet()) {
            panels.append(renderPanel(left, run.getKey(), run.getValue()));
            left += PANEL_WIDTH + PANEL_GAP;
        }
        return String.format(
                Locale.ROOT,
                """
            <svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 %1$d 255' width='%1$d' height='255' \
            font-family='sans-serif' font-size='13' fill='#555'>
            <rect width='100%%' height='100%%' fill='#fff'/>
            <text transform='translate(16 150) rotate(-90)' text-anchor='middle'>replication lag</text>
            %2$s%3$s<path d='M%4$d %6$.1fH%5$d' stroke='#111' stroke-dasharray='4 4'/>
            <text x='%5$d' y='%6$.1f' dy='-6' text-anchor='end'>threshold</text>
            </svg>
            """,
                left,
                renderLagLabel(1) + renderLagLabel(5) + renderLagLabel(10),
                panels,
                LEFT,
                left - PANEL_GAP,
                toY(SceneNodes.THRESHOLD_SECONDS));
    }

    private static String renderLagLabel(int lag) {
        return String.format(
                Locale.ROOT, "<text x='%d' y='%.1f' dy='4' text-anchor='end'>%d s</text>\n", LEFT - 8, toY(lag), lag);
    }

    private static String renderPanel(int left, DemoStep step, RunResult result) {
        double worstLag = result.lagPercentile(1);
        String outline = result.lag().stream()
                .map(sample -> String.format(
                        Locale.ROOT, "L%.1f %.1f", sample.at() / result.seconds() * PANEL_WIDTH, toY(sample.lag())))
                .collect(Collectors.joining("", "M0 " + BASELINE, "V" + BASELINE + "z"));
        return String.format(
                Locale.ROOT,
                """
            <g transform='translate(%1$d)'>
            <text y='24' font-size='16' font-weight='bold' fill='#111'>%2$s</text>
            <text y='44' font-weight='bold' fill='%3$s'>up to %4$.1f s behind</text>
            <text y='62'>%5$.0f chunks a second applied</text>
            <path fill='%3$s' d='%6$s'/>
            <path d='M0 %7$dh%8$d' stroke='#555'/>
            <text y='%7$d' dy='18'>start</text>
            <text x='%8$d' y='%7$d' dy='18' text-anchor='end'>after %9$.0f s</text>
            </g>
            """,
                left,
                step.title,
                worstLag > SceneNodes.THRESHOLD_SECONDS ? RED : GREEN,
                worstLag,
                result.chunksPerSecond(),
                outline,
                BASELINE,
                PANEL_WIDTH,
                result.seconds());
    }

    private static double toY(double lag) {
        return BASELINE - lag * PIXELS_PER_SECOND_OF_LAG;
    }
}
