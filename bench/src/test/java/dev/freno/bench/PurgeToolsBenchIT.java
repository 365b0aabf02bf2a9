package dev.freno.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.PurgeToolsBench.PurgeScenario;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The shortest form of {@code freno bench change}. It fails if a tool leaves rows. */
@Tag("slow")
class PurgeToolsBenchIT {
    @ParameterizedTest
    @ValueSource(strings = {"mariadb", "postgresql"})
    void purgeBenchmarkMeasuresFrenoChangeAndAPlainLoop(String server) throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PurgeToolsBench bench = new PurgeToolsBench();
        bench.launcher = FrenoCommandLines.launcherCommand();
        bench.sizes = List.of(4_000);
        bench.runner.servers = List.of(server);
        bench.nightly = 1_000;
        bench.startupRuns = 1;
        // The scenario HALF is left out: it differs from ALL only in the number of deleted rows.
        bench.shares = List.of(PurgeScenario.NIGHTLY, PurgeScenario.ALL, PurgeScenario.HALF_WITH_AN_OLD_TRANSACTION);
        bench.out = new PrintStream(out, true, StandardCharsets.UTF_8);
        bench.measure();

        assertThat(out.toString(StandardCharsets.UTF_8))
                .containsPattern("\\| nightly \\| freno change \\| [0-9.]+ \\|")
                .containsPattern("\\| all \\| a loop \\| [1-9][0-9.]* \\|")
                .contains("| half with an old transaction | freno change |");
    }
}
