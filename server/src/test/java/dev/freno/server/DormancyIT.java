package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.FaultProxy;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.PrimaryHeartbeatWriter;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.LocalNode.JsonResponse;
import dev.freno.server.stores.schedule.IdleStoreSettings;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests a store that no client checks, with a complete node and real replication. The store's hosts are rarely probed,
 * and the next check is answered from fresh readings.
 */
@Tag("slow")
class DormancyIT {
    private static final String STORE = "quiet";
    private static final int FRESHNESS_MILLIS = 3_000;
    private static final int THRESHOLD = 3;
    /** More probes than the hosts get in one second while the store is awake. */
    private static final int FULL_RATE = 2 * 24;

    private MariaDbCluster lab;
    private LocalNode node;

    @BeforeEach
    void start() {
        lab = SharedTestCluster.reset();
        node = LocalNode.prepareConfig(
                        lab,
                        clusterJson(
                                STORE,
                                "\"MetricQuery\": \"" + PrimaryHeartbeatWriter.LAG_QUERY + "\", \"ThrottleThreshold\": "
                                        + THRESHOLD
                                        + ", \"FreshnessMillis\": " + FRESHNESS_MILLIS
                                        + ", \"DormantProbeMillis\": 60000, \"ProbeDeadlineMillis\": 60000",
                                lab.replica(0).address(),
                                lab.replica(1).address()))
                .start(LocalNode.QUICKLY_IDLE);
        node.awaitCheckStatus(STORE, 200);
    }

    @AfterEach
    void stop() {
        node.close();
        SharedTestCluster.reset();
    }

    private JsonResponse report() {
        return node.get("/stores/mysql/" + STORE);
    }

    private long probes() {
        return node.get("/debug/vars").body().get("probes.total").asLong();
    }

    private long checkAndCountProbes() {
        assertThat(node.sendCheck(STORE).status()).isEqualTo(200);
        return probes();
    }

    /** Sends no checks until the store is dormant and its readings are stale. */
    private void awaitDormant() {
        Eventually.eventually(
                "dormant",
                LocalNode.AWAIT_TIMEOUT,
                this::report,
                reply -> reply.body().has("Dormant"));
        Eventually.eventually(
                "stale", LocalNode.AWAIT_TIMEOUT, this::oldestReadingMillis, age -> age > FRESHNESS_MILLIS);
        assertThat(report().reason()).as("the last verdict").isEqualTo("OK");
    }

    private long oldestReadingMillis() {
        long oldest = 0;
        for (var host : report().body().at("/Metrics/default/Hosts")) {
            oldest = Math.max(oldest, host.get("AgeMillis").asLong());
        }
        return oldest;
    }

    @Test
    void uncheckedStoreIsProbedRarelyUntilTheNextCheck() {
        awaitDormant();
        long before = probes();
        long age = oldestReadingMillis();
        Eventually.eventually(
                "time", LocalNode.AWAIT_TIMEOUT, this::oldestReadingMillis, now -> now > age + FRESHNESS_MILLIS);
        assertThat(probes() - before).isLessThanOrEqualTo(4);
        JsonResponse reply = node.sendCheck(STORE);
        assertThat(reply.status()).as("%s", reply).isEqualTo(200);
        assertThat(reply.numberField("AgeMillis")).isLessThan(FRESHNESS_MILLIS);
        // After a stall of one second without a check, the store is rightly dormant again.
        Eventually.eventually("a store that is awake after a check", () -> {
            var _ = node.sendCheck(STORE);
            return !report().body().has("Dormant");
        });
        Eventually.eventually(
                "full rate", LocalNode.AWAIT_TIMEOUT, this::checkAndCountProbes, now -> now >= before + FULL_RATE);
    }

    /** Regression: the first check was allowed by the server to which a proxy had led before the pause. */
    @Test
    void firstCheckWaitsForANewLoginAtAnAddressThatMayHaveMoved() {
        long firstId = lab.replica(0).queryLong("select @@server_id");
        String keys = "\"MetricQuery\": \"select 100 * (@@server_id <> " + firstId
                + ")\", \"DormantProbeMillis\": 300000, " + LocalNode.LONG_TIMEOUT_KEYS;
        try (FaultProxy service = FaultProxy.startForPort(lab.replica(0).port());
                LocalNode behindProxy = LocalNode.prepareConfig(
                                lab, clusterJson(STORE, keys, "127.0.0.1:" + service.port()))
                        .start(new IdleStoreSettings(Duration.ofSeconds(1), Duration.ofSeconds(20)))) {
            behindProxy.awaitCheckStatus(STORE, 200);
            Eventually.eventually(
                    "a pause in which a new login becomes due",
                    LocalNode.AWAIT_TIMEOUT,
                    () -> behindProxy.get("/stores/mysql/" + STORE).body(),
                    report -> report.at("/Metrics/default/AgeMillis").asLong() > 7_000);
            service.redirectToPort(lab.replica(1).port());

            assertThat(behindProxy.sendCheck(STORE).status()).isEqualTo(429);
        }
    }

    @Test
    void checkOfADormantStoreReturns429FromAFreshProbeOfALaggingReplica() {
        awaitDormant();
        lab.stopReplicaSqlThread(0);
        Eventually.eventually(
                "lag",
                LocalNode.AWAIT_TIMEOUT,
                lab.replica(0)::heartbeatLag,
                lag -> lag.compareTo(Duration.ofSeconds(THRESHOLD + 1)) > 0);
        JsonResponse reply = node.sendCheck(STORE);
        assertThat(reply.status()).as("%s", reply).isEqualTo(429);
        assertThat(reply.stringField("Host")).isEqualTo(lab.replica(0).address());
        assertThat(reply.numberField("AgeMillis")).isLessThan(FRESHNESS_MILLIS);
    }
}
