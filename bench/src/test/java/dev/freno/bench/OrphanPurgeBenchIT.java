package dev.freno.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The shortest form of {@code freno bench orphans}. */
@Tag("slow")
class OrphanPurgeBenchIT {
    @Test
    void orphanPurgeBenchmarkReportsMemoryAndTransactions() throws Exception {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        OrphanPurgeBench bench = new OrphanPurgeBench();
        bench.launcher = FrenoCommandLines.launcherCommand();
        bench.sizes = List.of(900);
        bench.runner.servers = List.of("postgresql");
        bench.out = new PrintStream(out, true, StandardCharsets.UTF_8);
        bench.measure();

        String measured = " \\| 900 \\| [0-9.]+ s \\| [1-9][0-9]* MiB \\| [1-9][0-9]* \\| [0-9]+ KiB \\| about [1-9]";
        assertThat(out.toString(StandardCharsets.UTF_8)).containsPattern("PostgreSQL" + measured);
    }
}
