package dev.freno.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ChildProcessTest {
    private static final Duration SOON = Duration.ofSeconds(60);

    @TempDir
    private Path directory;

    @Test
    void installedExecutableIsFound() {
        assertThat(ChildProcess.findExecutable("sh"))
                .hasValueSatisfying(path -> assertThat(path).isExecutable());
    }

    @Test
    void missingExecutableIsNotFound() {
        assertThat(ChildProcess.findExecutable("no-such-program-anywhere")).isEmpty();
    }

    @Test
    void childProcessReceivesSignalsAndSigtermOnStop() {
        String script = "trap 'echo usr1' USR1; trap 'echo term; exit' TERM; echo ready; while :; do sleep 0.05; done";
        try (ChildProcess program = ChildProcess.start(List.of("sh", "-c", script), directory.resolve("log"))) {
            Eventually.eventually("log", SOON, program::logTail, log -> log.contains("ready"));
            program.sendSignal("USR1");
            Eventually.eventually("log", SOON, program::logTail, log -> log.contains("usr1"));
            program.stop();
            assertThat(program.isAlive()).isFalse();
            assertThat(program.logTail()).endsWith("term\n");
        }
    }

    @Test
    void closeKillsAProcessThatIgnoresSigterm() {
        String script = "trap '' TERM; echo ready; while :; do sleep 0.05; done";
        ChildProcess program = ChildProcess.start(List.of("sh", "-c", script), directory.resolve("log"));
        Eventually.eventually("log", SOON, program::logTail, log -> log.contains("ready"));
        program.close();
        program.close();
        assertThat(program.isAlive()).isFalse();
    }
}
