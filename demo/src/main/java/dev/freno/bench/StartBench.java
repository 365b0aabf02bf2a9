package dev.freno.bench;

import dev.freno.lab.LabCluster;
import dev.freno.lab.LabConfig;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;

/** Measures the time from starting freno to the first allowed check, with an empty data directory and on a restart. */
@Command(name = "start", description = "From process start to the first true 200.")
final class StartBench extends Bench.RepeatedBench {
    StartBench() {
        super(10);
    }

    @Override
    void measure() throws IOException {
        try (LabCluster lab = LabCluster.start(LabConfig.of(2))) {
            String stores = StoresJson.lab(lab.probeUser(), 5, lab.replicas());
            List<Double> first = new ArrayList<>();
            List<Double> restarts = new ArrayList<>();
            for (int round = 0; round < rounds; round++) {
                long begin = System.nanoTime();
                try (GroupNode node = GroupNode.alone(serving, lab.directory().resolve("node-" + round), stores)) {
                    first.add((node.awaitHttp200(StoresJson.CHECK) - begin) / 1e6);
                    node.end("TERM");
                    node.awaitEnd();
                    begin = System.nanoTime();
                    node.begin();
                    restarts.add((node.awaitHttp200(StoresJson.CHECK) - begin) / 1e6);
                }
            }
            out.println("process start to first true 200, empty data directory: " + new Percentiles(first));
            out.println("process start to first true 200, after a stop:         " + new Percentiles(restarts));
        }
    }
}
