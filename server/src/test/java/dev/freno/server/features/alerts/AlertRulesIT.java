package dev.freno.server.features.alerts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.freno.lab.ChildProcess;
import dev.freno.server.LocalNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Prometheus alert rules in {@code packaging} with promtool. */
class AlertRulesIT {
    @Test
    void packagedAlertRulesPassTheirPromtoolTests(@TempDir Path directory) throws Exception {
        Optional<Path> promtool = ChildProcess.findExecutable("promtool");
        assumeThat(promtool)
                .as("promtool is not installed; on Debian: apt-get install prometheus")
                .isPresent();
        Files.copy(Path.of("..", "packaging", "prometheus-rules.yml"), directory.resolve("prometheus-rules.yml"));
        Path tests = Files.copy(
                Path.of("src", "test", "resources", "prometheus", "rules-test.yml"), directory.resolve("tests.yml"));
        Path report = directory.resolve("report");
        Process run = new ProcessBuilder(promtool.orElseThrow().toString(), "test", "rules", tests.toString())
                .redirectErrorStream(true)
                .redirectOutput(report.toFile())
                .start();
        assertThat(run.waitFor(LocalNode.AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .isTrue();
        assertThat(run.exitValue()).describedAs(Files.readString(report)).isZero();
    }
}
