package dev.freno.bench.users;

import java.util.Map;

/** Renders the charts of all benchmark scenarios as one SVG document, one below the other. */
public final class SvgReport {
    private SvgReport() {}

    /** Returns an SVG document with one chart per scenario. Each chart's title includes the server's name. */
    public static String render(String server, Map<LoadScenario, ScenarioResults> scenarios) {
        StringBuilder panels = new StringBuilder();
        int height = 0;
        for (Map.Entry<LoadScenario, ScenarioResults> scenario : scenarios.entrySet()) {
            SvgChart panel = new SvgChart(scenario.getValue().chartPoints());
            panels.append("<g transform='translate(0 %d)'>\n".formatted(height))
                    .append(panel.draw(server + ", " + scenario.getKey().title()))
                    .append("</g>\n");
            height += SvgChart.HEIGHT;
        }
        return """
                <svg xmlns='http://www.w3.org/2000/svg' width='%1$d' height='%2$d' font-family='sans-serif' font-size='%3$d'>
                <rect width='%1$d' height='%2$d' fill='#fff'/>
                %4$s</svg>
                """.formatted(SvgChart.WIDTH, height, SvgChart.FONT, panels);
    }
}
