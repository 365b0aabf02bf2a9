package dev.freno.server;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.FreePorts;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.TestClusterConfig;
import dev.freno.server.LocalNode.JsonResponse;
import dev.freno.server.stores.schedule.IdleStoreSettings;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a node with more stores than it probes continuously, on PostgreSQL with discovery by replication. The limit is
 * lowered to two stores, and a first check may wait long, so that a busy machine causes no refusal.
 */
@Tag("slow")
class ManyStoresIT {
    private static final IdleStoreSettings TWO_CONTINUOUS_STORES =
            new IdleStoreSettings(Duration.ofMinutes(1), Duration.ofSeconds(20), 2, false);
    private static final List<String> STORES = List.of("a", "b", "c");

    private PostgresCluster lab;

    @BeforeEach
    void start() {
        lab = PostgresCluster.start(TestClusterConfig.ofReplicas(2));
        lab.primary().execute("create user watcher password 'secret' in role pg_monitor", "create table t (n int)");
    }

    @AfterEach
    void stop() {
        lab.close();
    }

    private LocalNode startNode(String nodeKeys) {
        String clusters = STORES.stream()
                .map(name -> "\"%s\": {\"ReplicationSettings\": {\"Seeds\": [\"%s\"], \"Replicas\": [\"%s\", \"%s\"]}}"
                        .formatted(
                                name,
                                lab.primary().address(),
                                lab.standby(0).address(),
                                lab.standby(1).address()))
                .collect(Collectors.joining(", "));
        return LocalNode.prepareConfigWithKeys(nodeKeys, """
                "PostgreSQL": {"User": "watcher", "Password": "secret", "Database": "postgres", "ThrottleThreshold": 2,
                               %s, "Clusters": {%s}}""".formatted(LocalNode.LONG_TIMEOUT_KEYS, clusters))
                .start(TWO_CONTINUOUS_STORES);
    }

    private static void awaitRound(LocalNode node, String store, String reason) {
        eventually(LocalNode.AWAIT_TIMEOUT, () -> {
            JsonResponse report = node.get("/stores/postgresql/" + store);
            assertThat(report.body().has("Dormant")).as("%s", report).isTrue();
            assertThat(report.reason()).as("%s", report).isEqualTo(reason);
        });
    }

    /** Regression: the first round ended while the primary's list of standbys still said "not caught up yet". */
    @Test
    void firstRoundWaitsForAStandbyThatIsALittleBehind() {
        lab.standby(0).execute("alter system set recovery_min_apply_delay = '600ms'", "select pg_reload_conf()");
        try (LocalNode node = startNode("")) {
            String firstVerdict = eventually(
                    "a first round",
                    LocalNode.AWAIT_TIMEOUT,
                    () -> {
                        lab.primary().execute("insert into t values (1)");
                        return node.text("/metrics");
                    },
                    metrics -> metrics.contains("freno_store_refuses{"));
            assertThat(firstVerdict).doesNotContain("freno_store_refuses{reason=\"PROBE_FAILED\"");
        }
    }

    @Test
    void roundsReportAStallWithoutAnyCheckAndFirstChecksFollowThePresentLag() {
        try (LocalNode node = startNode("")) {
            STORES.forEach(store -> awaitRound(node, store, "OK"));
            assertThat(node.text("/aggregated-metrics")).doesNotContain("error");
            assertThat(node.get("/check/job/postgresql/a").status()).isEqualTo(200);
            assertThat(node.get("/stores/postgresql/a").body().has("Dormant")).isFalse();

            lab.standby(0).execute("select pg_wal_replay_pause()");
            lab.primary().execute("insert into t values (1)");
            awaitRound(node, "b", "THRESHOLD_EXCEEDED");
            assertThat(node.text("/metrics"))
                    .contains("freno_store_refuses{reason=\"THRESHOLD_EXCEEDED\",store=\"postgresql/b\"} 1.0");
            assertThat(node.get("/check/job/postgresql/b").status()).isEqualTo(429);

            awaitRound(node, "c", "THRESHOLD_EXCEEDED");
            lab.standby(0).execute("select pg_wal_replay_resume()");
            awaitRound(node, "c", "OK");
        }
    }

    /** A client that reads memcached sends no check, which would wake a store. */
    @Test
    void noStoreIsDormantIfTheNodePublishesToMemcached() {
        try (LocalNode node = startNode("\"MemcacheServers\": [\"127.0.0.1:" + FreePorts.allocate() + "\"]")) {
            assertThat(node.text("/metrics")).contains("freno_stores_dormant 0.0");
        }
    }
}
