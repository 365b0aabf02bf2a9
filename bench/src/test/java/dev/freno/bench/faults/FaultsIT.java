package dev.freno.bench.faults;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.bench.FrenoCommandLines;
import dev.freno.lab.SharedTestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code freno bench faults} briefly: faults are injected into three nodes for 15 seconds. */
@Tag("slow")
class FaultsIT {
    /**
     * This seed kills the leader, freezes the next leader, disconnects another node, and stalls a database if time is
     * left.
     */
    private static final long SEED = 21_195;

    private static final Duration TIME = Duration.ofSeconds(16);

    @TempDir
    private Path directory;

    @Test
    void groupOfThreeViolatesNoGuaranteeUnderRepeatedFaults() throws Exception {
        List<List<String>> nodes = Collections.nCopies(3, FrenoCommandLines.serveCommand());
        try (FaultSuite suite = new FaultSuite(SharedTestCluster.reset(), nodes, SEED, directory, System.out)) {
            var _ = suite.run(TIME);
            assertThat(suite.journal.violations()).isEmpty();
            assertThat(suite.journal.suiteErrors()).isEmpty();
            assertThat(suite.journal.acknowledgedCommandCount()).isPositive();
        }
    }
}
