package dev.freno.server.group.mysql;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Throttle;
import dev.freno.lab.Eventually;
import dev.freno.lab.FaultProxy;
import dev.freno.server.CapturedLog;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import dev.freno.server.group.mysql.LeaseElection.DuplicateNameDetector;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a node whose responses from the MySQL backend are lost, or whose name is also used by another process. */
@Tag("slow")
final class BackendLostResponsesIT {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final String NAME = "127.0.0.1:1";

    private final MovableMoments moments = new MovableMoments();
    private final MySqlBackendFixture fixture = MySqlBackendFixture.withDefaultSchema();

    /** The heartbeat in {@code pause_readers} also has the node's name, so its response could be dropped by mistake. */
    @BeforeEach
    void switchOffPauses() {
        fixture.execute("drop table %s.paused_stores");
    }

    @AfterEach
    void remove() {
        fixture.close();
    }

    private MySqlBackendFixture.Node open(int port) throws Exception {
        return fixture.openNode(
                fixture.settings(port, false),
                MySqlBackendFixture.nodeIdentity(NAME),
                new RecordingGroupListener(),
                moments);
    }

    private CommandResult throttle(MySqlGroup group, String app) throws Exception {
        return group.submitCommand(new ThrottleApp(
                        app,
                        null,
                        1.0,
                        Expiry.NEVER,
                        Expiry.NEVER,
                        RuleOrigin.ofTimestampOnly(moments.now().epochMillis())))
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
    }

    private static void awaitLeading(MySqlGroup group) {
        eventually("it leads", SOON, group::isLeader);
    }

    /** Regression: after three such logins, the node tried no further one for an hour, and the group had no leader. */
    @Test
    void loginsThatHangDoNotBlockLaterOnesOnceThePasswordHasWorked() throws Exception {
        try (ResponseDroppingProxy network = new ResponseDroppingProxy(fixture.server.port())) {
            var settings = fixture.settings(network.port(), false);
            BackendConnector backend = new BackendConnector(settings, Duration.ZERO, moments);
            backend.connect(SOON).abort();

            for (int login = 0; login < 3; login++) {
                network.dropResponseTo(settings.user());
                assertThatThrownBy(() -> backend.connect(Duration.ofSeconds(1))).isInstanceOf(SQLException.class);
                moments.moveMonotonicClock(Duration.ofMinutes(1));
            }

            assertThatNoException().isThrownBy(() -> backend.connect(SOON).abort());
        }
    }

    @Test
    void lostCommitResponseYieldsAnUnknownOutcomeAndReloadsTheRules() throws Exception {
        try (ResponseDroppingProxy network = new ResponseDroppingProxy(fixture.server.port())) {
            MySqlGroup leader = open(network.port()).group();
            awaitLeading(leader);
            network.dropResponseTo("\3commit"); // the byte 3 (COM_QUERY) excludes the word "autocommit" in a login
            assertThat(throttle(leader, "a")).isInstanceOf(CommandResult.OutcomeUnknown.class);
            assertThat(network.hasDroppedResponse()).isTrue();
            assertThat(throttle(leader, "b")).isEqualTo(new CommandResult.Committed());
            assertThat(leader.rules().throttles()).extracting(Throttle::app).containsExactly("a", "b");
            assertThat(leader.isLeader()).isTrue();
        }
    }

    @Test
    void leaderKeepsLeadershipWhenALeaseRenewalResponseIsLost() throws Exception {
        try (ResponseDroppingProxy network = new ResponseDroppingProxy(fixture.server.port());
                CapturedLog log = new CapturedLog(LeaseElection.class);
                CapturedLog failures = new CapturedLog(BackendErrors.class)) {
            MySqlGroup leader = open(network.port()).group();
            awaitLeading(leader);
            network.dropResponseTo("update service_election set share_domain");
            eventually("the response is dropped", SOON, network::hasDroppedResponse);
            eventually(
                    "the lease is renewed",
                    SOON,
                    () -> failures.lines().toString().contains("over: the lease"));
            assertThat(leader.isLeader()).isTrue();
            assertThat(log.lines()).isEmpty();
        }
    }

    @Test
    void nodeBecomesLeaderEvenIfTheResponseToItsFirstClaimIsLost() throws Exception {
        fixture.execute("drop table %s.service_health");
        try (ResponseDroppingProxy network = new ResponseDroppingProxy(fixture.server.port())) {
            network.dropResponseTo(NAME);
            MySqlGroup leader = open(network.port()).group();
            awaitLeading(leader);
            assertThat(network.hasDroppedResponse()).isTrue();
        }
    }

    /** During the pause, other nodes may have been the leader and changed the rules. */
    @Test
    void pausedLeaderRenewsItsLeaseAndReloadsTheRulesBeforeLeadingAgain() throws Exception {
        MovableMoments clock = new MovableMoments();
        MySqlGroup leader = fixture.openNode(
                        MySqlBackendFixture.nodeIdentity(NAME), new RecordingGroupListener(), clock)
                .group();
        awaitLeading(leader);
        for (int i = 0; i < 3; i++) {
            String app = "set-meanwhile-" + i;
            fixture.execute("insert into %s.throttled_apps (app_name, ratio) values ('" + app + "', 1)");
            clock.moveMonotonicClock(LeaseElection.CLAIM_DURATION);
            assertThat(leader.isLeader()).isFalse();
            awaitLeading(leader);
            assertThat(leader.rules().throttles()).extracting(Throttle::app).contains(app);
        }
    }

    /** Regression: a process that had been frozen mistook the lease of its replacement for its own. */
    @Test
    void processNeitherUsesNorReleasesTheLeaseOfAnotherProcessWithItsName() throws Exception {
        try (FaultProxy relay = FaultProxy.startForPort(fixture.server.port());
                CapturedLog log = new CapturedLog(DuplicateNameDetector.class)) {
            MySqlBackendFixture.Node frozen = open(relay.port());
            awaitLeading(frozen.group());
            MySqlGroup started = open(fixture.server.port()).group();
            relay.blockTraffic();
            awaitLeading(started);
            int said = log.lines().size();
            relay.closeAndRefuseConnections();
            relay.clearFaults();
            Eventually.awaitWithInvariant(
                    "it is noticed",
                    () -> log.lines().size() > said,
                    () -> assertThat(frozen.group().isLeader()).isFalse());
            assertThat(started.isLeader()).isTrue();
            frozen.group().close();
            assertThat(fixture.queryText("select service_id from %s.service_election"))
                    .isEqualTo(NAME);
            assertThat(started.isLeader()).isTrue();
        }
    }
}
