package dev.freno.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.users.Contender.Kind;
import dev.freno.bench.users.JobKind;
import dev.freno.bench.users.LoadScenario;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@code freno bench users} briefly: one round of one second for three contenders. */
@Tag("slow")
class UserLatencyBenchIT {
    @ParameterizedTest
    @CsvSource({"postgresql, BACKFILL", "mariadb, PURGE"})
    void userLatencyBenchmarkPrintsItsTableAndWritesAnSvgChart(String server, JobKind job, @TempDir Path directory)
            throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        UserLatencyBench bench = new UserLatencyBench();
        // The limit keeps the job from finishing the small table on a fast machine.
        List<String> limitRate = List.of("/bin/sh", "-c", "exec \"$@\" --max-rate 2000", "sh");
        bench.launcher = Stream.concat(limitRate.stream(), FrenoCommandLines.launcherCommand().stream())
                .toList();
        bench.servers = List.of(server);
        bench.job = job;
        bench.rounds = 1;
        bench.seconds = 1;
        bench.rows = 100_000;
        bench.trials = 1;
        bench.scenes = List.of(LoadScenario.STEADY);
        bench.kinds = List.of(Kind.NONE, Kind.FRENO, Kind.SLEEP);
        bench.sleeps = List.of(5_000);
        bench.svg = Optional.of(directory.resolve("users.svg"));
        bench.out = new PrintStream(out, true, StandardCharsets.UTF_8);
        bench.measure();

        assertThat(out.toString(StandardCharsets.UTF_8).lines().filter(line -> line.startsWith("| ")))
                .satisfiesExactly(
                        title -> assertThat(title).contains("a steady application"),
                        alone -> assertThat(alone).startsWith("| no job | "),
                        freno -> assertThat(freno).startsWith("| freno change | "),
                        loop -> assertThat(loop).startsWith("| a loop that sleeps 5000 ms | "));
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("freno's p95, beside that without a job: ");
        assertThat(directory.resolve("users.svg")).content().contains("freno change");
    }
}
