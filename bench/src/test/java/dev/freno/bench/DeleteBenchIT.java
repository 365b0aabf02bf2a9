package dev.freno.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@code freno bench delete} briefly: one round with few rows, and a tool that deletes none of them. */
@Tag("slow")
class DeleteBenchIT {
    @Test
    void deleteBenchmarkMeasuresTheBuiltInJobsAndReportsAToolThatLeavesRows() {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        DeleteBench bench = new DeleteBench();
        bench.serveCommandLine = FrenoCommandLines.serveCommand();
        bench.rounds = 1;
        bench.rows = 3_000;
        bench.tools = List.of("NO=1 /bin/true $FRENO_URL");
        bench.out = new PrintStream(out, true, StandardCharsets.UTF_8);
        Throwable failure = catchThrowable(bench::measure);

        assertThat(failure).hasMessage("true has left 3000 rows");
        assertThat(out.toString(StandardCharsets.UTF_8).lines())
                .satisfiesExactly(
                        none -> assertThat(none).matches("round 1: \\| none \\| .* \\| 0 \\|"),
                        naive -> assertThat(naive).matches("round 1: \\| naive \\| .* \\| [1-9][0-9]* \\|"),
                        ahead -> assertThat(ahead).matches("round 1: \\| foresight \\| .* \\| [1-9][0-9]* \\|"),
                        client -> assertThat(client).matches("round 1: \\| client \\| .* \\| [1-9][0-9]* \\|"));
    }
}
