package dev.freno.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code freno demo} once with plain output, as without a terminal. */
@Tag("slow")
class DemoIT {
    @TempDir
    private Path directory;

    private static double findWorstLag(DemoStep step, String output) {
        Matcher row = Pattern.compile(step.title + " +([\\d.]+) s").matcher(output);
        assertThat(row.find()).as(output).isTrue();
        return Double.parseDouble(row.group(1));
    }

    @Test
    void demoShowsTheLowestLagWithTurns() throws Exception {
        Path chart = directory.resolve("chart.svg");
        String out = DemoRunner.runAndCaptureOutput(directory, "--svg", chart.toString());

        double lagWithTurns = findWorstLag(DemoStep.TURNS, out);
        assertThat(lagWithTurns)
                .as(out)
                .isLessThan(findWorstLag(DemoStep.PLAIN_CHECKS, out))
                .isLessThan(findWorstLag(DemoStep.WITHOUT_FRENO, out));
        assertThat(out).contains("insert real rows", "demo --keep");
        assertThat(chart).content().contains("up to " + lagWithTurns + " s behind");
    }
}
