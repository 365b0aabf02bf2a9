package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckReason;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.TurnSettings;
import dev.freno.server.events.Event;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.sources.StoreHostInventory.DiscoveryStatus;
import dev.freno.server.stores.probe.ProbeResult;
import dev.freno.server.stores.probe.ServerSettings.LagMethod;
import dev.freno.server.stores.report.StoreReport;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Regression: reports took a dead or frozen primary for lag, so that the first alert came after half an hour. */
class LostPrimaryReportTest extends ThreeServerFixture {
    private static final Duration SEVERAL_PROBES = Duration.ofSeconds(5);

    private void startStore() {
        restart();
        store.listHosts(one).addUnlistedServer(primary).advanceTime(SEVERAL_PROBES);
    }

    private void useHeartbeatAndCapacity() {
        setup.lag = LagMethod.OF_THE_SERVER;
        setup.turns = new TurnSettings(TurnSettings.Mode.ON, Set.of(), 8);
        primary.sessions = new ProbeResult.ActiveSessions(0, false);
    }

    private void failPrimary(ProbeFailureKind failure) {
        primary.breaks = ScriptedServer.failure(failure, ReconnectPolicy.SOON);
        primary.refuses = primary.breaks;
    }

    private StoreReport report() {
        return store.store.report(new DiscoveryStatus("static list", 1, 0L, null, null));
    }

    private void assertLagIsReportedAsLostPrimary(boolean isLost) {
        store.advanceTime(SEVERAL_PROBES);
        assertThat(store.check(null).reason()).isEqualTo(CheckReason.THRESHOLD_EXCEEDED);
        StoreReport report = report();
        assertThat(report.isLagOfLostPrimary(
                        report.verdict(store.currentMoment()).decisive()))
                .isEqualTo(isLost);
        assertThat(store.live.lostPrimary()).isEqualTo(isLost ? primary.address : null);
    }

    private boolean isPrimaryFailing() {
        return report().isPrimaryFailing(store.check(null).reason());
    }

    @ParameterizedTest
    @EnumSource(names = {"CONNECT", "TIMEOUT", "AUTH"})
    void primaryThatStopsReportingItsPositionIsNamedUntilItReturns(ProbeFailureKind failure) {
        startStore();
        failPrimary(failure);

        assertLagIsReportedAsLostPrimary(true);
        assertThat(isPrimaryFailing()).isTrue();
        assertThat(store.events)
                .filteredOn(Event.StoreRefusesWrites.class::isInstance)
                .extracting(Event::text)
                .satisfiesOnlyOnce(text -> assertThat(text).contains("because its primary " + primary.address));

        primary.breaks = null;
        primary.refuses = null;
        setPrimaryPosition(1);
        assertLagIsReportedAsLostPrimary(false);
        assertThat(isPrimaryFailing()).isFalse();
    }

    @Test
    void primaryThatFreezesExplainsAnOldHeartbeat() {
        useHeartbeatAndCapacity();
        startStore();
        one.number = 30;
        assertLagIsReportedAsLostPrimary(false);
        assertThat(isPrimaryFailing()).isFalse();

        failPrimary(ProbeFailureKind.TIMEOUT);
        assertLagIsReportedAsLostPrimary(true);
    }

    @Test
    void primaryThatWasNeverReachedExplainsAnOldHeartbeatOnlyIfTheReplicaHasLostItToo() {
        useHeartbeatAndCapacity();
        failPrimary(ProbeFailureKind.CONNECT);
        one.number = 30;
        startStore();
        assertLagIsReportedAsLostPrimary(false);

        one.sources = List.of(new SourceChannel(primary.address, primary.id, false));
        assertLagIsReportedAsLostPrimary(true);
    }

    @Test
    void refusedLoginDoesNotExplainAnOldHeartbeatButStillBreaksTheCapacity() {
        useHeartbeatAndCapacity();
        startStore();
        failPrimary(ProbeFailureKind.AUTH);
        one.number = 30;

        assertLagIsReportedAsLostPrimary(false);
        assertThat(isPrimaryFailing()).isTrue();
    }

    @Test
    void lagThatAReplicaReportsIsNotBlamedOnAPrimaryThatNeverAcceptedTheLogin() {
        setup.lag = LagMethod.BY_POSITION_IF_POSSIBLE;
        failPrimary(ProbeFailureKind.AUTH);
        one.number = 30;
        startStore();

        assertLagIsReportedAsLostPrimary(false);
        assertThat(isPrimaryFailing()).isFalse();
    }
}
