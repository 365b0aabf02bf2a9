package dev.freno.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.FrenoCommandLines;
import dev.freno.lab.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs {@code freno demo --plain} as a child process without a terminal, and captures its output. */
final class DemoRunner {
    /** The timeout for the demo, which takes about a minute on an idle machine. */
    private static final Duration TIMEOUT = Duration.ofMinutes(8);

    private static final int MAX_LINE_LENGTH = 80;

    private DemoRunner() {}

    /**
     * Runs the demo with the given options, asserts that the demo succeeds, and returns its standard output and
     * standard error. The output is also written to the file {@code log} in the given directory.
     */
    static String runAndCaptureOutput(Path directory, String... options) throws Exception {
        Path log = directory.resolve("log");
        List<String> command = new ArrayList<>(
                FrenoCommandLines.javaCommand("demo", "--plain", "--port", Integer.toString(FreePorts.allocate())));
        command.addAll(List.of(options));
        Process demo = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(demo.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .as("it ends")
                    .isTrue();
        } finally {
            demo.destroyForcibly();
        }
        String out = Files.readString(log);
        assertThat(demo.exitValue()).as(out).isZero();
        assertThat(out.lines()).allMatch(line -> line.length() <= MAX_LINE_LENGTH);
        // Logback prints its own warnings if the class path contains two Logback configuration files.
        assertThat(out).doesNotContain("\u001b", "logback");
        return out;
    }
}
