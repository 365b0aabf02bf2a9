package dev.freno.bench;

import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.TestClusterConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;

/** Measures the time from starting freno to the first allowed check, with an empty data directory and on a restart. */
@Command(name = "start", description = "From process start to the first true 200.")
final class StartupTimeBench extends Bench.RepeatedBench {
    StartupTimeBench() {
        super(10);
    }

    @Override
    void measure() throws IOException {
        try (MariaDbCluster lab = MariaDbCluster.start(TestClusterConfig.ofReplicas(2))) {
            String stores = StoresConfigJson.defaultMySqlSection(lab.probeUser(), 5, lab.replicas());
            List<Double> first = new ArrayList<>();
            List<Double> restarts = new ArrayList<>();
            for (int round = 0; round < rounds; round++) {
                long begin = System.nanoTime();
                try (FrenoNodeProcess node = FrenoNodeProcess.startStandalone(
                        serveCommandLine, lab.directory().resolve("node-" + round), stores)) {
                    first.add((node.awaitHttp200(StoresConfigJson.CHECK_PATH) - begin) / 1e6);
                    node.sendShutdownSignal("TERM");
                    node.awaitExit();
                    begin = System.nanoTime();
                    node.startWithoutWaiting();
                    restarts.add((node.awaitHttp200(StoresConfigJson.CHECK_PATH) - begin) / 1e6);
                }
            }
            out.println("process start to first true 200, empty data directory: " + new Percentiles(first));
            out.println("process start to first true 200, after a stop:         " + new Percentiles(restarts));
        }
    }
}
