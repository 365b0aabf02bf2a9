package dev.freno.server.features.alerts;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.server.LocalNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the Prometheus alert rules in {@code packaging} with promtool. */
@Tag("slow")
class AlertRulesIT {
    @Test
    @NeedsProgram(Program.PROMTOOL)
    void packagedAlertRulesPassTheirPromtoolTests(@TempDir Path directory) throws Exception {
        Files.copy(Path.of("..", "packaging", "prometheus-rules.yml"), directory.resolve("prometheus-rules.yml"));
        Path tests = Files.copy(
                Path.of("src", "test", "resources", "prometheus", "rules-test.yml"), directory.resolve("tests.yml"));
        Path report = directory.resolve("report");
        Process run = new ProcessBuilder(Program.PROMTOOL.path(), "test", "rules", tests.toString())
                .redirectErrorStream(true)
                .redirectOutput(report.toFile())
                .start();
        assertThat(run.waitFor(LocalNode.AWAIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                .isTrue();
        assertThat(run.exitValue()).describedAs(Files.readString(report)).isZero();
    }
}
