package dev.freno.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.users.LoadScenario;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs {@code freno bench users} briefly: one round of one second for each pacing method. */
@Tag("slow")
class UserLatencyBenchIT {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void userLatencyBenchmarkPrintsItsTableAndWritesAnSvgChart(boolean postgresql, @TempDir Path directory)
            throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        UserLatencyBench bench = new UserLatencyBench();
        bench.serveCommandLine = FrenoCommandLines.serveCommand();
        bench.postgresql = postgresql;
        bench.rounds = 1;
        bench.seconds = 1;
        bench.warmUp = 1;
        bench.trials = 1;
        bench.rate = Optional.of(20.0);
        bench.scenes = List.of(LoadScenario.SURGE);
        bench.sleeps = List.of(20);
        bench.thresholds = List.of(50.0);
        bench.svg = Optional.of(directory.resolve("users.svg"));
        bench.out = new PrintStream(out, true, StandardCharsets.UTF_8);
        bench.measure();

        assertThat(out.toString(StandardCharsets.UTF_8).lines().filter(line -> line.startsWith("| ")))
                .satisfiesExactly(
                        title -> assertThat(title).contains("between chunks"),
                        sleep -> assertThat(sleep).startsWith("| a | sleep 20 ms | "),
                        chunk -> assertThat(chunk).startsWith("| b | sleep as long as the chunk took | "),
                        freno -> assertThat(freno).startsWith("| c | ask freno | "),
                        busy -> assertThat(busy).matches("\\| d \\| busy ≤ 50.00 \\| [1-9][0-9,]* .*"));
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("worth having only if", "for busy ≤ 50.00, ");
        assertThat(directory.resolve("users.svg")).content().contains("busy ≤ 50.00");
    }
}
