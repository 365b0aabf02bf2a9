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

    /** A row of the table that the demo prints at its end. */
    private record Row(int rows, double seconds, double worstLag, int heldPercent) {
        static Row of(String name, String output) {
            Matcher row = Pattern.compile(name + " +([\\d,]+) +([\\d.]+) s +([\\d.]+) s +(\\d+)%")
                    .matcher(output);
            assertThat(row.find()).as(name).isTrue();
            return new Row(
                    Integer.parseInt(row.group(1).replace(",", "")),
                    Double.parseDouble(row.group(2)),
                    Double.parseDouble(row.group(3)),
                    Integer.parseInt(row.group(4)));
        }
    }

    @Test
    void demoShowsLowerLagForTheThrottledJob() throws Exception {
        String out = DemoRunner.runAndCaptureOutput(directory);
        Row without = Row.of("without asking", out);
        Row asking = Row.of("asking freno", out);
        assertThat(asking.rows()).isEqualTo(without.rows()).isPositive();
        // On a busy machine the job was starved, the slow replica kept up with it, and both runs looked the same.
        assertThat(without.worstLag()).isGreaterThan(4 * Demo.THRESHOLD);
        assertThat(asking.worstLag()).isLessThan(without.worstLag());
        assertThat(asking.heldPercent()).isPositive();
        assertThat(without.heldPercent()).isZero();
        assertThat(out).contains("Next, try a purge on your own database.");
    }
}
