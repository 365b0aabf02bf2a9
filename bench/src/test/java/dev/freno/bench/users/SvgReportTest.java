package dev.freno.bench.users;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.StringReader;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Test;
import org.w3c.dom.Document;
import org.w3c.dom.NodeList;
import org.xml.sax.InputSource;

class SvgReportTest {
    private static ScenarioResults results(JobPacing... pacings) {
        ScenarioResults results = new ScenarioResults(List.of(pacings));
        for (int i = 0; i < pacings.length; i++) {
            results.addRunResult(pacings[i], new LatencyRunResult(10_000 * i, 1, 1 + i, 9, 1, 0, 0));
        }
        return results;
    }

    @Test
    void svgReportLabelsEachScenarioAndPacingMethod() throws Exception {
        JobPacing busy = new JobPacing("busy < 1 & more", JobPacing.PacingKind.BUSY, _ -> {});
        String svg = SvgReport.render(
                "MariaDB",
                Map.of(
                        LoadScenario.CALM, results(JobPacing.NO_JOB, JobPacing.fixedSleep(20), JobPacing.fixedSleep(0)),
                        LoadScenario.SURGE, results(JobPacing.NO_JOB, busy)));
        Document document =
                DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(new InputSource(new StringReader(svg)));
        assertThat(document.getDocumentElement().getTagName()).isEqualTo("svg");
        NodeList texts = document.getElementsByTagName("text");
        assertThat(IntStream.range(0, texts.getLength())
                        .mapToObj(i -> texts.item(i).getTextContent()))
                .contains(
                        "MariaDB, " + LoadScenario.CALM.title(),
                        "MariaDB, " + LoadScenario.SURGE.title(),
                        "no pause",
                        "sleep 20 ms",
                        "busy < 1 & more",
                        "20,000")
                .doesNotContain("no job");
    }
}
