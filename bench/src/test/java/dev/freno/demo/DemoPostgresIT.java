package dev.freno.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code freno demo --postgresql}. This is a separate class, so that it can run in parallel with {@link DemoIT}.
 */
@Tag("slow")
class DemoPostgresIT {
    @TempDir
    private Path directory;

    /** The lags are not compared: on a busy machine, workers with real rows may be too slow to cause any. */
    @Test
    void postgresDemoAppliesChunksInAllThreeRuns() throws Exception {
        String out = DemoRunner.runAndCaptureOutput(directory, "--postgresql");

        assertThat(out).contains("To imitate a slow disk");
        for (DemoStep step : DemoStep.values()) {
            assertThat(out).containsPattern(step.title + " +[\\d.]+ s +\\d+ % of the time +[1-9]");
        }
    }
}
