package dev.freno.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.workers.Gate;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs scenes of {@code freno bench workers} for a second each. */
@Tag("slow")
class WorkersBenchIT {
    @Test
    void workersBenchmarkPrintsTheLagAndTheShareOfEachApp() throws Exception {
        assertThat(runScene("mixed", Gate.TURNS, "mariadb"))
                .contains("imitates a primary with many cores")
                .containsPattern("\\| mixed \\| turns \\| \\d+\\.\\d\\d \\| .* \\| plain .*, turns .* \\|");
    }

    @Test
    void insertSceneRunsOnPostgresWithoutAConfigurationFile() throws Exception {
        assertThat(runScene("insert-small", Gate.BLOCK, "postgresql"))
                .contains("serve --database")
                .containsPattern("\\| insert-small \\| block \\| \\d+\\.\\d\\d \\| .* \\| \\d+ rows/s \\|");
    }

    private static String runScene(String scene, Gate gate, String server) throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        WorkersBench bench = new WorkersBench();
        bench.serveCommandLine = FrenoCommandLines.serveCommand();
        bench.sceneNames = List.of(scene);
        bench.gates = List.of(gate);
        bench.serverNames = List.of(server);
        bench.seconds = 1;
        bench.out = new PrintStream(out, true, StandardCharsets.UTF_8);
        bench.measure();
        return out.toString(StandardCharsets.UTF_8);
    }
}
