package dev.freno.server.group.mysql;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.lab.FaultProxy;
import dev.freno.lab.MariaDbCluster;
import dev.freno.lab.SharedTestCluster;
import dev.freno.server.CapturedLog;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests leader election between two nodes through a MySQL backend. */
@Tag("slow")
final class BackendLeaseIT {
    private static final Logger LOG = LoggerFactory.getLogger(BackendLeaseIT.class);
    private static final Duration SOON = Duration.ofSeconds(60);

    private final MovableMoments moments = new MovableMoments();
    private final MySqlBackendFixture fixture = MySqlBackendFixture.withDefaultSchema();

    @AfterEach
    void remove() {
        fixture.close();
    }

    /** Watches two nodes every millisecond, and counts the instants at which both claim to lead. */
    private static final class Watch implements AutoCloseable {
        private final Thread thread;
        private volatile boolean over;
        private final AtomicLong both = new AtomicLong();

        Watch(MySqlGroup... groups) {
            thread = Thread.ofPlatform().start(() -> {
                while (!over) {
                    List<MySqlGroup> leaders =
                            Arrays.stream(groups).filter(MySqlGroup::isLeader).toList();
                    // Leadership may have moved while this thread was stalled between two nodes, so test the first
                    // again.
                    if (leaders.size() > 1 && leaders.getFirst().isLeader()) {
                        both.incrementAndGet();
                    }
                    LockSupport.parkNanos(1_000_000);
                }
            });
        }

        @Override
        public void close() {
            over = true;
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            assertThat(both.get()).as("instants with two leaders").isZero();
        }
    }

    private MySqlBackendFixture.Node open(String serviceId) throws Exception {
        return fixture.openNode(MySqlBackendFixture.nodeIdentity(serviceId), new RecordingGroupListener(), moments);
    }

    private MySqlBackendFixture.Node through(FaultProxy relay, String serviceId) throws Exception {
        return fixture.openNode(
                fixture.settings(relay.port(), false),
                MySqlBackendFixture.nodeIdentity(serviceId),
                new RecordingGroupListener(),
                moments);
    }

    private static void awaitLeading(MySqlGroup group) {
        eventually("it leads", SOON, group::isLeader);
    }

    private static void awaitHealthy(MySqlGroup group) {
        eventually("it is healthy", SOON, () -> group.status().state().equals("Healthy"));
    }

    private static long millisUntilLeading(String what, MySqlGroup group, long sinceNanos) {
        awaitLeading(group);
        long millis = (System.nanoTime() - sinceNanos) / 1_000_000;
        LOG.info("{}: another node led after {} ms", what, millis);
        return millis;
    }

    private ThrottleApp throttle(String app) {
        return new ThrottleApp(
                app,
                null,
                1.0,
                Expiry.NEVER,
                Expiry.NEVER,
                RuleOrigin.ofTimestampOnly(moments.now().epochMillis()));
    }

    private static CommandResult submit(MySqlGroup group, RuleCommand command) throws Exception {
        return group.submitCommand(command).toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    /**
     * In the original freno, a leader whose backend hung kept leading beside the new leader (D8 in compatibility.md).
     */
    @Test
    void leaderCutOffFromTheBackendStepsDownBeforeAnotherNodeLeads() throws Exception {
        try (FaultProxy relay = FaultProxy.startForPort(fixture.server.port())) {
            MySqlGroup one = through(relay, "127.0.0.1:1").group();
            awaitLeading(one);
            MySqlGroup two = open("127.0.0.1:2").group();
            awaitHealthy(two);
            assertThat(submit(one, throttle("a"))).isEqualTo(new CommandResult.Committed());
            try (Watch _ = new Watch(one, two)) {
                relay.blockTraffic();
                long since = System.nanoTime();
                CommandResult uncertain = submit(one, throttle("b"));
                assertThat(uncertain).isNotEqualTo(new CommandResult.Committed());
                millisUntilLeading("backend frozen", two, since);
                assertThat(one.isLeader()).isFalse();
                assertThat(one.status().state()).isEqualTo("Unhealthy");
                assertThat(one.rules().throttles()).hasSize(1);
                assertThat(two.rules().throttles()).hasSize(1);
                assertThat(submit(one, throttle("c"))).isEqualTo(new CommandResult.NoLeader());

                relay.closeAndRefuseConnections();
                relay.clearFaults();
                awaitHealthy(one);
                assertThat(one.status().leader()).isEqualTo("127.0.0.1:2");
                assertThat(one.status().leaderHttp()).hasToString("127.0.0.1:2");
            }
        }
    }

    @Test
    void handoverMakesTheOtherNodeLeader() throws Exception {
        MySqlBackendFixture.Node one = open("127.0.0.1:1");
        awaitLeading(one.group());
        MySqlGroup two = open("127.0.0.1:2").group();
        eventually("they know each other", SOON, () -> {
            var services = one.group().status().services();
            return services != null && services.healthy().equals(List.of("127.0.0.1:1", "127.0.0.1:2"));
        });
        try (Watch _ = new Watch(one.group(), two)) {
            eventually(
                    "the follower has read the lease",
                    () -> "127.0.0.1:1".equals(two.status().leader()));
            long previousHandoverEnd = two.handoverEndNanos();
            long since = System.nanoTime();
            one.group().handOverLeadership();
            assertThat(one.group().isLeader()).isFalse();
            millisUntilLeading("handed over", two, since);
            assertThat(two.handoverEndNanos()).isGreaterThan(previousHandoverEnd);
            eventually(
                    "it knows who leads",
                    () -> "127.0.0.1:2".equals(one.group().status().leader()));
            assertThat(one.group().status().state()).isEqualTo("Healthy");
        }
    }

    @Test
    void successorOfAKilledLeaderHasItsRules() throws Exception {
        MySqlBackendFixture.Node one = open("127.0.0.1:1");
        awaitLeading(one.group());
        MySqlGroup two = open("127.0.0.1:2").group();
        awaitHealthy(two);
        assertThat(submit(one.group(), throttle("a"))).isEqualTo(new CommandResult.Committed());
        try (Watch _ = new Watch(one.group(), two)) {
            long since = System.nanoTime();
            one.simulateCrash();
            millisUntilLeading("killed", two, since);
            assertThat(two.rules().throttles()).hasSize(1);
        }
    }

    /**
     * Regression: the new leader read the rules over an old connection to the previous backend server, and missed the
     * newest rule.
     */
    @Test
    void newLeaderReadsTheRulesFromTheNewServerAfterADnsChange() throws Exception {
        MariaDbCluster lab = SharedTestCluster.reset();
        MySqlGroup one = open("127.0.0.1:1").group();
        awaitLeading(one);
        try (FaultProxy name = FaultProxy.startForPort(lab.replica(0).port())) {
            MySqlGroup two = through(name, "127.0.0.1:2").group();
            assertThat(submit(one, throttle("a"))).isEqualTo(new CommandResult.Committed());
            eventually(
                    "it has read the rules",
                    SOON,
                    () -> !two.rules().throttles().isEmpty());

            lab.stopReplicaSqlThread(0);
            name.redirectToPort(fixture.server.port());
            assertThat(submit(one, throttle("b"))).isEqualTo(new CommandResult.Committed());
            one.close();

            awaitLeading(two);
            assertThat(two.rules().throttles()).hasSize(2);
        } finally {
            SharedTestCluster.reset();
        }
    }

    @Test
    void deletingOrEditingTheLeaseRowNeverCreatesTwoLeaders() throws Exception {
        MySqlGroup one = open("127.0.0.1:1").group();
        awaitLeading(one);
        MySqlGroup two = open("127.0.0.1:2").group();
        awaitHealthy(two);
        try (Watch _ = new Watch(one, two)) {
            fixture.execute("delete from %s.service_election");
            eventually("it gives up", SOON, () -> !one.isLeader());
            eventually("one of them leads again", SOON, () -> one.isLeader() || two.isLeader());

            fixture.execute("update %s.service_election set service_id = '127.0.0.1:2', last_seen_active = now()");
            eventually("the one leads that the row names, or that waited it out", SOON, () -> {
                String holder = fixture.queryText("select service_id from %s.service_election");
                return (holder.equals("127.0.0.1:1") ? one : two).isLeader();
            });
        }
    }

    /** The backend's clock may jump, or a failover may switch to a server with a different clock. */
    @Test
    void clockJumpOfTheBackendNeverCreatesTwoLeaders() throws Exception {
        MySqlGroup one = open("127.0.0.1:1").group();
        awaitLeading(one);
        MySqlGroup two = open("127.0.0.1:2").group();
        awaitHealthy(two);
        try (Watch _ = new Watch(one, two)) {
            for (String written : List.of("now() - interval 1 hour", "now() + interval 1 hour")) {
                for (int i = 0; i < 20; i++) {
                    fixture.execute("update %s.service_election set last_seen_active = " + written);
                    LockSupport.parkNanos(50_000_000);
                }
            }
            assertThat(one.isLeader()).isTrue();
        }
    }

    @Test
    void domainsSharingOneTableElectSeparateLeaders() throws Exception {
        fixture.releaseLease("other");
        MySqlGroup one = fixture.openNode(
                        new BackendNodeIdentity("127.0.0.1:1", MySqlBackendFixture.DOMAIN, "shared"),
                        new RecordingGroupListener(),
                        moments)
                .group();
        MySqlGroup two = fixture.openNode(
                        new BackendNodeIdentity("127.0.0.1:2", "other", "shared"),
                        new RecordingGroupListener(),
                        moments)
                .group();
        awaitLeading(one);
        awaitLeading(two);
        eventually("they see each other as leaders", SOON, () -> {
            var services = one.status().services();
            return services != null
                    && services.leadersByDomain().equals(Map.of("other", "127.0.0.1:2"))
                    && services.healthy().equals(List.of("127.0.0.1:1"));
        });
    }

    /** The documentation of the original freno omits the table service_health (D54 in compatibility.md). */
    @Test
    void nodeLeadsWithoutTheServiceHealthTableAndWarnsOnce() throws Exception {
        fixture.execute("drop table %s.service_health");
        try (CapturedLog log = new CapturedLog(HeartbeatTable.class)) {
            MySqlGroup one = open("127.0.0.1:1").group();
            awaitLeading(one);
            assertThat(submit(one, throttle("a"))).isEqualTo(new CommandResult.Committed());
            assertThat(one.status().services()).isNotNull();
            one.handOverLeadership();
            eventually("it warns", () -> !log.lines().isEmpty());
            assertThat(log.lines())
                    .singleElement()
                    .asString()
                    .startsWith("WARN")
                    .contains("service_health", "freno schema");
        }
    }

    /**
     * In the original freno, a name too long for its column left a group without a leader, or merged two groups (D23 in
     * compatibility.md).
     */
    @Test
    void nodeWithATooLongDomainNameNeverLeadsAndWritesNothing() throws Exception {
        try (CapturedLog log = new CapturedLog(BackendErrors.class)) {
            MySqlGroup one = fixture.openNode(
                            new BackendNodeIdentity("127.0.0.1:1", "x".repeat(33), ""),
                            new RecordingGroupListener(),
                            moments)
                    .group();
            eventually(
                    "it tells",
                    SOON,
                    () -> log.lines().stream().anyMatch(line -> line.startsWith("ERROR") && line.contains("'domain'")));
            assertThat(one.isLeader()).isFalse();
            assertThat(fixture.queryLong("select count(*) from %s.service_election"))
                    .isEqualTo(1);
        }
    }

    @Test
    void nodeBecomesLeaderOnceTheMissingTablesAreCreated() throws Exception {
        fixture.execute("drop table %s.service_election");
        MySqlGroup one = open("127.0.0.1:1").group();
        assertThat(one.status().state()).isEqualTo("Unhealthy");
        assertThat(submit(one, throttle("a"))).isEqualTo(new CommandResult.NoLeader());
        fixture.createTables(BackendSchema.createTableStatements(BackendSchema.DEFAULT_COLLATION));
        awaitLeading(one);
    }
}
