package dev.freno.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The shortest form of {@code freno bench postgresql}: one round, and few rows. */
@Tag("slow")
class PostgresBenchIT {
    @Test
    void postgresBenchmarkPrintsARowForEachJob() throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        PostgresBench bench = new PostgresBench();
        bench.serveCommandLine = FrenoCommandLines.serveCommand();
        bench.rounds = 1;
        bench.rows = 10_000;
        bench.sleeps = List.of(0);
        bench.settings = List.of("\"Foresight\": true");
        bench.out = new PrintStream(out, true, StandardCharsets.UTF_8);
        bench.measure();

        assertThat(out.toString(StandardCharsets.UTF_8).lines().filter(line -> line.startsWith("|")))
                .hasSize(6)
                .satisfies(table -> assertThat(table.getLast())
                        .matches("\\| asks, \"Foresight\": true \\| .* s, .* s \\| .* % \\| 0 \\| 0 \\|"));
    }
}
