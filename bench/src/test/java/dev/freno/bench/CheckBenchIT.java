package dev.freno.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@code freno bench check} briefly: one round with one check for each connection, on two nodes of this build. */
@Tag("slow")
class CheckBenchIT {
    @Test
    void checkBenchmarkOfTwoNodesPrintsATableWithoutFailedRequests() throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        CheckBench bench = new CheckBench();
        bench.serveCommandLine = FrenoCommandLines.serveCommand();
        bench.beside = Optional.of(String.join(" ", bench.serveCommandLine));
        bench.rounds = 1;
        bench.seconds = 0;
        bench.out = new PrintStream(out, true, StandardCharsets.UTF_8);
        bench.measure();

        List<String> rows = out.toString(StandardCharsets.UTF_8)
                .lines()
                .filter(line -> line.startsWith("| HEAD") || line.startsWith("| GET"))
                .toList();
        assertThat(rows)
                .hasSize(12)
                .allMatch(row -> row.matches(
                        "\\| (HEAD|GET), \\d+ connections \\| (ours|beside) \\| [1-9][0-9,]* \\| .* \\| 0 \\|"));
        assertThat(out.toString(StandardCharsets.UTF_8))
                .contains("CPU of a plain check, ours / beside: ", "\n| 100 | ", "\n| 1,000 | ");
    }
}
