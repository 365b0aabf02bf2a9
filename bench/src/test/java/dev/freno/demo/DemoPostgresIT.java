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

    @Test
    void postgresDemoShowsThatThrottlingPreservesTheReplicationSlot() throws Exception {
        assertThat(DemoRunner.runAndCaptureOutput(directory, "--postgresql"))
                .containsPattern("without asking .* 0%  lost changes")
                .containsPattern("asking freno .*  missed nothing");
    }
}
