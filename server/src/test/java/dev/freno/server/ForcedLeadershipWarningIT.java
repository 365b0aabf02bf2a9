package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.LocalNode.JsonResponse;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the only remaining node of a group of three, with forced leadership. */
@Tag("slow")
class ForcedLeadershipWarningIT {
    private static final String STORE = "main";
    private static final int MANY = 100;

    private static long probes(LocalNode node) {
        return node.get("/debug/vars").body().get("probes.total").asLong();
    }

    @Test
    void forcedLeaderWithoutAQuorumAnswersChecksAndReportsThatItIsForced() {
        MariaDbCluster lab = SharedTestCluster.reset();
        List<String> members = InProcessRaftGroup.freeRaftAddresses(3);
        LocalNode.UnstartedNode alone = LocalNode.prepareConfig(
                lab,
                clusterJson(
                        STORE,
                        "\"MetricQuery\": \"select 0.25\"",
                        lab.replica(0).address()));
        try (CapturedLog log = new CapturedLog(ForcedLeadershipWarning.class);
                LocalNode node = InProcessRaftGroup.asGroupMember(alone, members.getFirst(), members, true)
                        .start()) {
            assertThat(log.lines()).singleElement().asString().startsWith("WARN");
            node.awaitCheckStatus(STORE, 200);
            node.awaitStatus("/leader-check", 200);
            long enough = probes(node) + MANY;
            Eventually.eventually("full rate", LocalNode.AWAIT_TIMEOUT, () -> probes(node) >= enough);

            JsonResponse status = node.get("/consensus/status");
            assertThat(status.body().get("Forced").asBoolean()).isTrue();
            assertThat(status.body().get("IsLeader").asBoolean()).isTrue();
            assertThat(status.body().get("Healthy").asBoolean()).isFalse();
            assertThat(node.text("/metrics"))
                    .contains("freno_group_forced 1.0", "freno_group_leading 1.0", "freno_group_healthy 0.0");

            JsonResponse refused = node.get("/throttle-app/batch");
            assertThat(refused.status()).isEqualTo(503);
            assertThat(refused.stringField("Message")).contains("nothing has changed", "forced");
            assertThat(node.get("/throttled-apps").body().isEmpty()).isTrue();
        }
    }
}
