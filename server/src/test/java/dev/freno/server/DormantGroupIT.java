package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.CheckPoller.RecordedResponse;
import dev.freno.server.LocalNode.JsonResponse;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a store that is dormant on all three nodes of a group, with real replication. */
@Tag("slow")
class DormantGroupIT {
    private static final String STORE = "quiet";

    /** Slightly less than the time for which a check waits for a dormant store to wake up. */
    private static final long WAIT_NANOS = Duration.ofMillis(2_900).toNanos();

    /**
     * A follower's first probe can time out on a busy machine. The dormant store then reports that failure until its next
     * probe, so several probes must fit into the wait for stale readings.
     */
    private static final String STORE_KEYS =
            "\"DormantProbeMillis\": 15000, \"FreshnessMillis\": 3000, \"ProbeDeadlineMillis\": 20000";

    private MariaDbCluster lab;
    private InProcessRaftGroup group;
    private LocalNode leader;
    private List<LocalNode> followers;

    @BeforeEach
    void start() {
        lab = SharedTestCluster.reset();
        group = InProcessRaftGroup.start(
                3,
                () -> LocalNode.prepareConfig(
                        lab,
                        clusterJson(
                                STORE,
                                STORE_KEYS,
                                lab.replica(0).address(),
                                lab.replica(1).address())),
                LocalNode.QUICKLY_IDLE);
        group.awaitLeader().awaitCheckStatus(STORE, 200);
        // Assert the state of all nodes in one attempt, because a node that becomes the leader wakes its store.
        Eventually.eventually(LocalNode.AWAIT_TIMEOUT, () -> {
            leader = group.awaitLeader();
            followers = group.nodesOtherThan(leader);
            assertDormant(leader);
            followers.forEach(DormantGroupIT::assertDormant);
        });
    }

    @AfterEach
    void stop() {
        group.close();
        SharedTestCluster.reset();
    }

    private static void assertDormant(LocalNode node) {
        JsonResponse report = node.get("/stores/mysql/" + STORE);
        assertThat(report.body().has("Dormant")).as("%s", report).isTrue();
        assertThat(report.body().at("/Metrics/default/AgeMillis").asLong())
                .as("%s", report)
                .isGreaterThan(3_000);
    }

    /** The leader wakes the store, and the follower waits for it. */
    @Test
    void checkOnAFollowerWakesTheStoreOnTheLeader() {
        // On a busy machine, the follower's forwarding can time out, and the check then gets 404 NO_LEADER.
        JsonResponse reply = Eventually.eventually(
                "an answer of the leader",
                LocalNode.AWAIT_TIMEOUT,
                () -> followers.getFirst().sendCheck(STORE),
                answer -> answer.status() != 404);
        assertThat(reply.status()).as("%s", reply).isEqualTo(200);
        // After a stall, another node may be the leader, or the store may be dormant again.
        Eventually.eventually(LocalNode.AWAIT_TIMEOUT, () -> {
            LocalNode current = group.awaitLeader();
            LocalNode follower = group.nodesOtherThan(current).getFirst();
            assertThat(follower.sendCheck(STORE).status()).isEqualTo(200);
            assertThat(current.get("/stores/mysql/" + STORE).body().has("Dormant"))
                    .isFalse();
            assertThat(follower.get("/stores/mysql/" + STORE).body().has("Dormant"))
                    .isTrue();
        });
    }

    /** The new leader has only stale readings, which must neither refuse nor allow a check. */
    @Test
    void newLeaderWaitsForFreshReadingsOfADormantStore() {
        List<CheckPoller> watches = followers.stream()
                .map(follower -> CheckPoller.start(follower, STORE))
                .toList();
        try {
            group.stop(leader);
            LocalNode next = group.awaitLeader();
            CheckPoller watch = watches.get(followers.indexOf(next));
            watch.awaitStatus(200, System.nanoTime());
            // On a busy machine, a check is rightly refused if no probe has completed within its wait.
            assertThat(watch.responses())
                    .as("%s", watch)
                    .filteredOn(seen -> seen.answeredNanos() - seen.sentNanos() < WAIT_NANOS)
                    .extracting(RecordedResponse::status)
                    .doesNotContain(500);
        } finally {
            watches.forEach(CheckPoller::close);
        }
    }
}
