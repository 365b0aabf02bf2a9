package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.events.EventLog;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class CloseIT {
    private static final String SLOW =
            "\"MetricQuery\": \"select sleep(0.3)\", \"ProbeIntervalMillis\": 1, " + LocalNode.LONG_TIMEOUT_KEYS;

    /** Probes that the shutdown interrupts must not be logged as failures of healthy hosts (D44). */
    @Test
    void shutdownDuringProbesLogsNoHostAsDown() {
        MariaDbCluster lab = SharedTestCluster.reset();
        String host = lab.replica(0).address();
        try (CapturedLog log = new CapturedLog(EventLog.class)) {
            int known;
            try (LocalNode node =
                    LocalNode.start(lab, clusterJson("one", SLOW, host), clusterJson("two", SLOW, host))) {
                node.awaitCheckStatus("one", 200);
                node.awaitCheckStatus("two", 200);
                known = log.lines().size();
            }
            assertThat(log.lines().stream().skip(known)).noneMatch(line -> line.startsWith("WARN"));
        }
    }
}
