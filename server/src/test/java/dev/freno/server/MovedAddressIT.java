package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.FaultProxy;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.lab.TrueLagMonitor;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests replicas that replicate from a service address, which leads to another server after a switchover. */
@Tag("slow")
class MovedAddressIT {
    private static final int MANY = 100;
    private static final Duration FAR_BEHIND = Duration.ofSeconds(2);

    @AfterEach
    void heal() {
        SharedTestCluster.reset();
    }

    /** Regression: freno stayed connected to the idle old primary, so a lagging replica appeared to be up to date. */
    @Test
    void lagIsMeasuredAgainstTheNewPrimaryAfterTheSourceAddressMoves() {
        MariaDbCluster lab = SharedTestCluster.reset();
        try (FaultProxy service = FaultProxy.startForPort(lab.primary().port());
                FaultProxy replica = FaultProxy.startForPort(lab.replica(1).port());
                TrueLagMonitor truth = new TrueLagMonitor(lab, SharedTestCluster.HEARTBEAT_INTERVAL)) {
            lab.changeReplicationSource(1, service.port());
            try (LocalNode node = LocalNode.start(lab, clusterJson("orders", "", "127.0.0.1:" + replica.port()))) {
                node.awaitCheckStatus("orders", 200);
                // promote() briefly points the replica directly at the new primary, which freno must not see in this
                // scenario.
                replica.blockTraffic();
                service.redirectToPort(lab.replica(0).port());
                lab.promote(0);
                lab.changeReplicationSource(1, service.port());
                lab.stopReplicaSqlThread(1);
                Eventually.eventually(
                        "the lag of the replica",
                        LocalNode.AWAIT_TIMEOUT,
                        () -> truth.currentLag(lab.replica(1)).compareTo(FAR_BEHIND) > 0);
                replica.clearFaults();

                node.awaitCheckReason("orders", "THRESHOLD_EXCEEDED");
                for (int i = 0; i < MANY; i++) {
                    assertThat(node.sendCheck("orders").status()).isNotEqualTo(200);
                }
                lab.replica(1).execute("start slave");
                node.awaitCheckStatus("orders", 200);
            }
        }
    }
}
