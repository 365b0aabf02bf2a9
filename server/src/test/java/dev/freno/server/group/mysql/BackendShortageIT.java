package dev.freno.server.group.mysql;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand.ThrottleApp;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.lab.FaultProxy;
import dev.freno.server.CapturedLog;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.MovableMoments;
import dev.freno.server.group.RecordingGroupListener;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests that a distant or slow MySQL backend makes a node slower, but does not stop the node. */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
final class BackendShortageIT {
    private static final Duration SOON = Duration.ofSeconds(90);

    private final MovableMoments moments = new MovableMoments();
    private final MySqlBackendFixture fixture = MySqlBackendFixture.withDefaultSchema();

    @AfterEach
    void remove() {
        fixture.close();
    }

    private MySqlGroup awaitLeader(int port) throws Exception {
        MySqlGroup group = fixture.openNode(
                        fixture.settings(port, false),
                        MySqlBackendFixture.nodeIdentity("127.0.0.1:1"),
                        new RecordingGroupListener(),
                        moments)
                .group();
        eventually("the node leads", SOON, group::isLeader);
        return group;
    }

    /** Makes each write of the lease row hold its lock for the given time, as a slow commit does. */
    private void slowDownLeaseWrites(double seconds) {
        fixture.execute("create trigger %s.slow_commit before update on %s.service_election for each row do sleep("
                + seconds + ")");
    }

    private void awaitCommittedCommand(MySqlGroup leader) {
        RuleOrigin origin = RuleOrigin.ofTimestampOnly(moments.now().epochMillis());
        ThrottleApp command = new ThrottleApp("archive", null, 1.0, Expiry.NEVER, Expiry.NEVER, origin);
        eventually(
                SOON,
                () -> assertThat(leader.submitCommand(command)
                                .toCompletableFuture()
                                .get(60, TimeUnit.SECONDS))
                        .isEqualTo(new CommandResult.Committed()));
    }

    /** Regression: a command takes seven round trips, and was aborted after 2 s. */
    @Test
    void leaderCommitsCommandsAtARoundTripOf300Millis() throws Exception {
        try (FaultProxy network = FaultProxy.startForPort(fixture.server.port())) {
            network.serverToClient().setLatency(Duration.ofMillis(300));
            awaitCommittedCommand(awaitLeader(network.port()));
        }
    }

    /** Regression: each write of the lease row was aborted after a second, so no node became the leader. */
    @Test
    void nodeLeadsAndCommitsCommandsIfACommitTakesASecond() throws Exception {
        slowDownLeaseWrites(1);
        awaitCommittedCommand(awaitLeader(fixture.server.port()));
    }

    /** Regression: a login had the timeout of a query, so no node could connect. */
    @Test
    void nodeLeadsIfEachLoginTakesFiveSeconds() throws Exception {
        try (ResponseDroppingProxy network = new ResponseDroppingProxy(fixture.server.port())) {
            network.delayLogins(Duration.ofSeconds(5));
            awaitCommittedCommand(awaitLeader(network.port()));
        }
    }

    @Test
    void leaderLogsTheMeasuredTimeOfWritesThatAreTooSlowForItsLease() throws Exception {
        slowDownLeaseWrites(2.1);
        try (CapturedLog log = new CapturedLog(LateRenewalLog.class)) {
            MySqlGroup leader = awaitLeader(fixture.server.port());
            eventually(
                    SOON,
                    () -> assertThat(log.lines())
                            .anyMatch(line -> line.matches("WARN .* a write to the MySQL backend took \\d{4} ms.*")));
            eventually("the node leads again", SOON, leader::isLeader);
        }
    }
}
