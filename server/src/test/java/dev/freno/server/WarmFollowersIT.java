package dev.freno.server;

import static dev.freno.server.LocalNode.clusterJson;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.Memcached;
import dev.freno.lab.NeedsProgram;
import dev.freno.lab.Program;
import dev.freno.lab.SharedTestCluster;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how followers probe, and how checks are answered across a change of leader, with three complete nodes and real
 * replication.
 */
@NeedsProgram(Program.MEMCACHED)
@Tag("slow")
class WarmFollowersIT {
    private static final String STORE = "main";
    private static final String STEADY = "steady";
    private static final int MANY = 200;

    private MariaDbCluster lab;
    private Memcached memcached;
    private InProcessRaftGroup group;
    private LocalNode leader;
    private List<LocalNode> followers;

    @BeforeEach
    void start() {
        lab = SharedTestCluster.reset();
        memcached = new Memcached();
        group = InProcessRaftGroup.start(3, this::configured);
        settle();
    }

    private void settle() {
        awaitLeader(STEADY, 200);
        awaitLeader(STORE, 200);
        followers.forEach(follower -> awaitReport(follower, STORE, false));
    }

    /** Waits until the current leader returns this status. On a busy machine, the leader may change at any time. */
    private void awaitLeader(String store, int status) {
        Eventually.eventually("a leader that says " + status + " for " + store, LocalNode.AWAIT_TIMEOUT, () -> {
            leader = group.awaitLeader();
            return leader.sendCheck(store).status() == status;
        });
        followers = group.nodesOtherThan(leader);
    }

    private LocalNode.UnstartedNode configured() {
        return LocalNode.prepareConfigWithKeys(
                lab,
                "\"FollowerRequests\": \"refuse\", \"MemcacheServers\": [\"" + memcached.address() + "\"]",
                clusterJson(STORE, "", lab.replica(0).address()),
                clusterJson(
                        STEADY,
                        "\"MetricQuery\": \"select 0.25\"",
                        lab.replica(1).address()));
    }

    @AfterEach
    void stop() {
        group.close();
        memcached.close();
        SharedTestCluster.reset();
    }

    /** Waits until the node reports a value, or an error, from its own probes. */
    private static void awaitReport(LocalNode node, String store, boolean error) {
        Eventually.eventually(
                "report of " + store,
                LocalNode.AWAIT_TIMEOUT,
                () -> node.get("/aggregated-metrics").stringField("mysql/" + store),
                text -> text.startsWith("error") == error);
    }

    private static long var(LocalNode node, String name) {
        return node.get("/debug/vars").body().get(name).asLong();
    }

    private static long probes(LocalNode node) {
        return var(node, "probes.total");
    }

    private long sets(LocalNode node) {
        return var(node, "memcache." + memcached.address() + ".sets");
    }

    private static String key(String store) {
        return "freno/mysql/" + store;
    }

    private long leadershipChanges() {
        return var(leader, "consensus.leadership-changes")
                + followers.stream()
                        .mapToLong(follower -> var(follower, "consensus.leadership-changes"))
                        .sum();
    }

    @Test
    void followersKeepProbingAtALowerRate() {
        countFollowerProbes().forEach((follower, count) -> {
            assertThat(count).isLessThan(MANY / 2);
            long before = probes(follower);
            Eventually.eventually("probes of a follower", LocalNode.AWAIT_TIMEOUT, () -> probes(follower) > before);
            assertThat(follower.get("/metrics-health")
                            .body()
                            .get("mysql/" + STEADY)
                            .get("SecondsSinceLastHealthy")
                            .asLong())
                    .isLessThan(LocalNode.AWAIT_TIMEOUT.toSeconds());
        });
    }

    /** Counts each follower's probes while the leader makes many. Starts again if the leader changes meanwhile. */
    private Map<LocalNode, Long> countFollowerProbes() {
        while (true) {
            long changes = leadershipChanges();
            settle();
            Map<LocalNode, Long> before =
                    followers.stream().collect(Collectors.toMap(Function.identity(), WarmFollowersIT::probes));
            long enough = probes(leader) + MANY;
            Eventually.eventually(
                    "probes of the leader",
                    LocalNode.AWAIT_TIMEOUT,
                    () -> probes(leader) >= enough || changes != leadershipChanges());
            Map<LocalNode, Long> made = before.entrySet().stream()
                    .collect(Collectors.toMap(Map.Entry::getKey, entry -> probes(entry.getKey()) - entry.getValue()));
            if (changes == leadershipChanges()) {
                return made;
            }
        }
    }

    /**
     * In the original freno, a new leader had no values for six to eleven seconds (D35). A new leader must not use its
     * old readings either, because the replica has frozen since.
     */
    @Test
    void newLeaderAllowsHealthyStoresButNeverOneWithAFrozenReplica() {
        lab.freezeReplica(0);
        awaitLeader(STORE, 500);
        followers.forEach(follower -> awaitReport(follower, STORE, true));
        List<CheckPoller> watches = followers.stream()
                .map(follower -> CheckPoller.start(follower, STORE))
                .toList();
        try {
            group.stop(leader);
            awaitLeader(STEADY, 200);
            watches.forEach(watch -> watch.awaitResponseCount(MANY, System.nanoTime()));
            assertThat(watches).allMatch(watch -> watch.responses().stream().noneMatch(seen -> seen.status() == 200));
            awaitLeader(STORE, 500);
            lab.repairAllServers();
            var _ = countFollowerProbes();
            Eventually.eventually(LocalNode.AWAIT_TIMEOUT, () -> {
                LocalNode next = group.awaitLeader();
                assertThat(memcached.readValue(key(STEADY))).isPresent();
                assertThat(sets(next)).isPositive();
                assertThat(var(next, "consensus.leadership-changes")).isOdd();
            });
        } finally {
            watches.forEach(CheckPoller::close);
        }
    }

    /** D7: the original answered 200 for almost six seconds after its leadership was gone. */
    @Test
    void formerLeaderNeitherReturns200NorPublishesToMemcached() {
        Eventually.eventually(
                "entry",
                LocalNode.AWAIT_TIMEOUT,
                () -> memcached.readValue(key(STEADY)).isPresent());
        awaitLeader(STEADY, 200);
        try (CheckPoller watch = CheckPoller.start(leader, STEADY)) {
            watch.awaitStatus(200, System.nanoTime());
            followers.forEach(group::stop);
            leader.awaitStatus("/leader-check", 404);
            long gone = System.nanoTime();
            Eventually.eventually(
                    "no entry",
                    LocalNode.AWAIT_TIMEOUT,
                    () -> memcached.readValue(key(STEADY)).isEmpty());
            long sets = sets(leader);
            watch.awaitResponseCount(MANY, gone);
            assertThat(watch.responsesBetween(gone, System.nanoTime())).noneMatch(seen -> seen.status() == 200);
            assertThat(watch.responsesBetween(gone, System.nanoTime()))
                    .allMatch(seen -> seen.status() == 404 && seen.body().contains("NO_LEADER"));
            assertThat(sets(leader)).isEqualTo(sets);
            assertThat(memcached.readValue(key(STEADY))).isEmpty();
            assertThat(memcached.readValue(key(STORE))).isEmpty();
        }
    }
}
