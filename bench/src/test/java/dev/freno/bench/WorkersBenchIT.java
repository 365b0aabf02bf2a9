package dev.freno.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.workers.Gate;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs one scene of {@code freno bench workers} for a second. */
@Tag("slow")
class WorkersBenchIT {
    @Test
    void workersBenchmarkPrintsTheLagAndTheShareOfEachApp() throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        WorkersBench bench = new WorkersBench();
        bench.serveCommandLine = FrenoCommandLines.serveCommand();
        bench.sceneNames = List.of("mixed");
        bench.gates = List.of(Gate.TURNS);
        bench.seconds = 1;
        bench.out = new PrintStream(out, true, StandardCharsets.UTF_8);
        bench.measure();

        assertThat(out.toString(StandardCharsets.UTF_8))
                .contains("imitates a primary with many cores")
                .containsPattern("\\| mixed \\| turns \\| \\d+\\.\\d\\d \\| .* \\| plain .*, turns .* \\|");
    }
}
