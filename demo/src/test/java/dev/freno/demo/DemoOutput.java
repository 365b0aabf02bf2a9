package dev.freno.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.BuiltFreno;
import dev.freno.lab.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** What the demonstration prints where there is no terminal. */
final class DemoOutput {
    /** It takes about a minute on a machine that has nothing else to do. */
    private static final Duration LIMIT = Duration.ofMinutes(4);

    private static final int MOST_COLUMNS = 100;

    private DemoOutput() {}

    /** Runs it with these options, and its log in a directory. */
    static String of(Path directory, String... options) throws Exception {
        Path log = directory.resolve("log");
        List<String> command = new ArrayList<>(
                BuiltFreno.command("demo", "--plain", "--port", Integer.toString(FreePorts.allocate())));
        command.addAll(List.of(options));
        Process demo = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(demo.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS))
                    .as("it ends")
                    .isTrue();
        } finally {
            demo.destroyForcibly();
        }
        String out = Files.readString(log);
        assertThat(demo.exitValue()).as(out).isZero();
        assertThat(out.lines()).allMatch(line -> line.length() <= MOST_COLUMNS);
        // The log's own complaints came first when its configuration was there twice.
        assertThat(out).doesNotContain("\u001b", "logback");
        return out;
    }
}
