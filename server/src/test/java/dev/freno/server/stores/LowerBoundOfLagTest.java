package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.CheckVerdict;
import dev.freno.core.check.MetricCheckResult;
import dev.freno.core.reading.ProbeFailureKind;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests a replica that lacks even the first position that freno has recorded of its primary. */
class LowerBoundOfLagTest extends ThreeServerFixture {
    private static final Duration WHILE = Duration.ofSeconds(4);

    private void leaveSecondReplicaBehind() {
        setPrimaryPosition(5);
        one.position = primary.position;
    }

    private MetricCheckResult checkRead() {
        return ((CheckVerdict.MetricsVerdict) store.check(30.0)).decisive();
    }

    /** The time since freno's start counted as the lag, so a read check with a higher threshold got 200. */
    @Test
    void readCheckIsRefusedUntilTheReplicaReachesARecordedPosition() {
        leaveSecondReplicaBehind();
        store.listHosts(primary, one, two).advanceTime(WHILE);

        assertThat(checkRead().failure()).isEqualTo(ProbeFailureKind.NOT_CAUGHT_UP);
        assertThat(checkRead().host()).isEqualTo(two.address);
        assertThat(store.check(null).reason()).isEqualTo(CheckReason.THRESHOLD_EXCEEDED);

        two.position = primary.position;
        setPrimaryPosition(6);
        store.advanceTime(WHILE);
        assertThat(checkRead().reason()).isEqualTo(CheckReason.OK);
    }

    /** A new leader took the time since its own start for the lag of a replica from an old backup. */
    @Test
    void newLeaderRefusesReadChecksForANewReplica() {
        leaveSecondReplicaBehind();
        store.store.leadershipChanged(false);
        store.listHosts(primary, one).advanceTime(WHILE);
        store.listHosts(primary, one, two).advanceTime(WHILE);
        store.store.leadershipChanged(true);
        store.advanceTime(MOMENT);

        assertThat(checkRead().failure()).isEqualTo(ProbeFailureKind.NOT_CAUGHT_UP);
    }

    /** With a high threshold, the reason was "no answer in time", and the advice was about firewalls. */
    @Test
    void boundBelowTheThresholdIsReportedAsNotCaughtUp() {
        setup.threshold = 20;
        restart();
        leaveSecondReplicaBehind();
        store.listHosts(primary, one, two).advanceTime(WHILE);

        assertThat(failureKind()).isEqualTo(ProbeFailureKind.NOT_CAUGHT_UP);
    }

    /** After a reload, the lag began again at 0. */
    @Test
    void lagStaysKnownAcrossAReload() {
        store.listHosts(primary, one, two).advanceTime(MOMENT);
        leaveSecondReplicaBehind();
        store.advanceTime(WHILE);
        reload();
        store.listHosts(primary, one, two).advanceTime(WHILE);

        assertThat(checkRead().reason()).isEqualTo(CheckReason.OK);
        assertThat(checkRead().value()).isBetween(7.9, 8.3);
    }

    @Test
    void ignoredReplicaRefusesNoReadCheck() {
        setup.ignoredHosts = 1;
        restart();
        leaveSecondReplicaBehind();
        store.listHosts(primary, one, two).advanceTime(WHILE);

        assertThat(checkRead().reason()).isEqualTo(CheckReason.OK);
    }
}
