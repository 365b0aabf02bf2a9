package dev.freno.server.features.history;

import static dev.freno.lab.Eventually.eventually;
import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.InProcessRaftGroup;
import dev.freno.server.LocalNode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Tests history and what-if queries against a raft group of real nodes. */
@Tag("slow")
class HistoryRecorderIT {
    private static final String STORE = "/history/stores/mysql/behind?from=-5m";

    private final MariaDbCluster lab = SharedTestCluster.reset();
    private final String host = lab.replica(0).address();

    @Test
    void followerServesTheLeadersHistoryAndReportsAStoppedNodeAsMissing() {
        String metric = "\"MetricQuery\": \"select 7.6\"";
        try (InProcessRaftGroup group =
                InProcessRaftGroup.start(3, () -> LocalNode.prepareConfig(lab, clusterJson("behind", metric, host)))) {
            group.awaitLeader().awaitStatus("/check/archiver/mysql/behind", 429);
            LocalNode follower = group.nodesOtherThan(group.awaitLeader()).getFirst();

            // checks appear in the history at once, and a host's values after the current second
            eventually(LocalNode.AWAIT_TIMEOUT, () -> {
                JsonNode store = follower.get(STORE).body();
                assertThat(store.at("/Held").toString()).contains("\"App\":\"archiver\"", host);
                assertThat(store.at("/Summary").asString()).startsWith("behind refused writes");
                assertThat(store.at("/Hosts/0/Name").asString()).isEqualTo(host);
                assertThat(store.at("/Hosts/0/Values").toString()).contains("7.6");
                JsonNode app =
                        follower.get("/history/apps/archiver?store=behind").body();
                assertThat(app.at("/Stores/0/Reasons").toString()).contains("\"THRESHOLD_EXCEEDED\":");
                JsonNode trial =
                        follower.get("/what-if/mysql/behind?threshold=20").body();
                assertThat(trial.at("/Apps").toString()).contains("\"App\":\"archiver\"");
            });
            assertThat(follower.text(STORE + "&format=csv"))
                    .startsWith("Time,default,default threshold,default load,default host,");

            LocalNode leader = group.awaitLeader(); // the leader may have changed meanwhile
            LocalNode left = group.nodesOtherThan(leader).getFirst();
            group.stop(leader);
            eventually(
                    LocalNode.AWAIT_TIMEOUT,
                    () -> assertThat(
                                    left.get(STORE).body().at("/Missing/0/Node").asString())
                            .startsWith("127.0.0.1:"));
        }
    }
}
