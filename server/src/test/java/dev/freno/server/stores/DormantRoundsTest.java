package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckReason;
import dev.freno.core.check.CheckVerdict;
import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.store.StoreSpec;
import dev.freno.core.store.TurnSettings;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import dev.freno.server.events.Event;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.sources.StoreHostInventory.DiscoveryStatus;
import dev.freno.server.stores.postgresql.WalPosition;
import dev.freno.server.stores.probe.ProbeResult;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.stores.report.StoreReport;
import dev.freno.server.stores.schedule.IdleStoreSettings;
import dev.freno.server.stores.servers.StoreDiscovery;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One of a large node's stores, whose primary writes in each millisecond, and whose replica follows with a given lag. */
class DormantRoundsTest {
    private static final long MILLI = SteppedStore.MILLI;
    private static final long STALLED = -1;
    private static final Duration PAUSE = Duration.ofSeconds(48);
    private static final DiscoveryStatus INVENTORY = new DiscoveryStatus("static list", 1, 0L, null, null);

    private final ScriptedServer primary = new ScriptedServer(1);
    private final ScriptedServer replica = new ScriptedServer(2).replicatingFrom(primary);
    private final SteppedStore.Setup setup = new SteppedStore.Setup();
    private SteppedStore store;
    private long lagMillis = 20;

    private void start() {
        setup.storesOfNode = 400;
        store = setup.buildStore();
        store.startsRounds = false;
        store.world = () -> {
            long millis = 100_000 + store.now / MILLI;
            primary.position = ScriptedPosition.of("p", millis);
            if (lagMillis != STALLED) {
                replica.position = ScriptedPosition.of("p", millis - lagMillis);
            }
        };
        store.addUnlistedServer(primary).listHosts(replica).advanceTime(Duration.ofSeconds(5));
    }

    @AfterEach
    void stop() {
        store.close();
    }

    /** Runs one round after a pause, and returns its duration. */
    private Duration runRound() {
        store.advanceTime(PAUSE);
        long began = store.now;
        store.store.startRound();
        while (!store.store.isPaused()) {
            store.advanceOneMillisecond();
        }
        return Duration.ofNanos(store.now - began);
    }

    private CheckVerdict.MetricsVerdict reportedVerdict() {
        return store.store.report(INVENTORY).verdict(store.currentMoment());
    }

    private CheckReason sendFirstCheck() {
        assertThat(store.live.signals().needsNewReadings(null, store.live.state(), store.now))
                .isTrue();
        // A timer in real time also ends the wait, which on a busy machine comes before the store's own limit.
        long limitNanos = store.now + IdleStoreSettings.WAKE_LIMIT.toNanos();
        while (store.live.signals().needsNewReadings(null, store.live.state(), store.now)
                || (store.live.rounds().runningRound() != null && store.now < limitNanos)) {
            store.advanceOneMillisecond();
        }
        return store.check(null).reason();
    }

    private void makeProbesLate() {
        store.budget.recordWakeUp(300 * MILLI);
        store.budget.update(2, 2, store.now);
    }

    /** Regression: a job that checked once in a few minutes was refused each time, although the lag was within the threshold. */
    @Test
    void storeThatWakesTooSlowlyStaysAwakeUnlessTheNodeLacksCpu() {
        setup.threshold = 5;
        lagMillis = 2000;
        start();
        runRound();
        store.advanceTime(PAUSE);
        assertThat(sendFirstCheck()).isEqualTo(CheckReason.THRESHOLD_EXCEEDED);

        store.advanceTime(Duration.ofMinutes(2));
        assertThat(store.live.rounds().isDormant()).isFalse();
        assertThat(store.allowsWrites()).isTrue();

        store.advanceTime(Duration.ofMinutes(2));
        store.budget.recordWakeUp(300 * MILLI);
        store.budget.update(2400, 2, store.now);
        store.advanceTime(Duration.ofSeconds(1));
        assertThat(store.live.rounds().isDormant()).isTrue();
    }

    /** Regression: each round restarted the recovery period, so the store refused writes until a client woke it. */
    @Test
    void recoveryPeriodEndsWhileTheStoreIsDormant() {
        setup.recovery = new StoreSpec.RecoveryPeriod(1, Duration.ofMinutes(1).toNanos());
        start();
        runRound();
        lagMillis = STALLED;
        runRound();
        runRound();
        lagMillis = 300;
        runRound();
        assertThat(reportedVerdict().reason()).isEqualTo(CheckReason.RECOVERING);

        runRound();
        runRound();

        assertThat(reportedVerdict().reason()).isEqualTo(CheckReason.OK);
        assertThat(sendFirstCheck()).isEqualTo(CheckReason.OK);
    }

    @Test
    void storeIsNeitherConnectedNorProbedOutsideItsRounds() {
        start();
        assertThat(replica.requests).isEmpty();
        assertThat(store.events).isEmpty();

        runRound();
        int requests = primary.requests.size() + replica.requests.size();
        store.advanceTime(PAUSE);
        assertThat(primary.requests.size() + replica.requests.size()).isEqualTo(requests);
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "1, 20", "1, 600", "300, 20", "30, 20000"})
    void reportKeepsTheLagOfTheLastRoundWithoutThePause(double threshold, long lag) {
        setup.threshold = threshold;
        lagMillis = lag;
        start();
        for (int round = 0; round < 3; round++) {
            assertThat(runRound()).isLessThan(Duration.ofMillis(lag + 700));
            store.advanceTime(Duration.ofSeconds(10));
            assertThat(reportedVerdict().reason()).isEqualTo(CheckReason.OK);
            assertThat(reportedVerdict().decisive().value()).isBetween(lag / 1e3, lag / 1e3 + 0.6);
        }
        assertThat(store.events).noneMatch(Event.StoreRefusesWrites.class::isInstance);
    }

    @Test
    void roundsReportTheStartAndTheEndOfAStall() {
        start();
        runRound();
        lagMillis = STALLED;
        runRound();
        assertThat(reportedVerdict().reason()).isEqualTo(CheckReason.THRESHOLD_EXCEEDED);
        assertThat(store.events).singleElement().isInstanceOf(Event.StoreRefusesWrites.class);
        runRound();
        assertThat(runRound()).as("a known stall needs no proof").isLessThan(Duration.ofMillis(50));

        lagMillis = 20;
        runRound();
        store.advanceTime(Duration.ofSeconds(2));
        assertThat(reportedVerdict().reason()).isEqualTo(CheckReason.OK);
        assertThat(store.events).hasSize(2).last().isInstanceOf(Event.StoreAllowsWrites.class);
    }

    @ParameterizedTest
    @CsvSource({"0, OK", "20, OK", "600, OK", "1100, THRESHOLD_EXCEEDED", "-1, THRESHOLD_EXCEEDED"})
    void firstCheckIsDecidedByThePresentLag(long lag, CheckReason expected) {
        start();
        runRound();
        lagMillis = lag;
        store.advanceTime(PAUSE);
        assertThat(sendFirstCheck()).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({"20, true", "600, true", "1100, false"})
    void firstCheckNeedsNoEarlierRound(long lag, boolean isAllowed) {
        lagMillis = lag;
        start();
        assertThat(sendFirstCheck() == CheckReason.OK).isEqualTo(isAllowed);
    }

    @Test
    void firstCheckNoticesThatThePrimaryHasBecomeReadOnly() {
        start();
        runRound();
        primary.isReadOnly = true;
        store.advanceTime(PAUSE);
        assertThat(sendFirstCheck()).isEqualTo(CheckReason.READ_ONLY);
    }

    @Test
    void firstCheckCountsAReplicaWhoseSkipHasExpiredDuringThePause() {
        start();
        ScriptedServer stalled = new ScriptedServer(3).replicatingFrom(primary);
        stalled.position = ScriptedPosition.of("p", 1);
        store.listHosts(replica, stalled);
        long nowMillis = store.currentMoment().epochMillis();
        store.store.rulesChanged(Rules.NONE
                .applyCommand(new RuleCommand.SkipHost(
                        stalled.address.toString(),
                        new Expiry(nowMillis + 60_000),
                        RuleOrigin.ofTimestampOnly(nowMillis)))
                .rules());
        runRound();
        assertThat(reportedVerdict().reason()).isEqualTo(CheckReason.OK);
        store.advanceTime(PAUSE);

        assertThat(store.live.signals().needsNewReadings(null, store.live.state(), store.now))
                .isTrue();
        assertThat(store.readings.hostReadings(0))
                .extracting(HostReading::status)
                .containsOnly(HostStatus.COUNTED);
    }

    @Test
    void firstCheckIsAllowedIfThePrimaryHasReturnedSinceTheLastRound() {
        start();
        runRound();
        primary.breaks = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
        primary.refuses = primary.breaks;
        runRound();
        assertThat(reportedVerdict().isAllowed()).isFalse();

        primary.breaks = null;
        primary.refuses = null;
        store.advanceTime(PAUSE);
        assertThat(sendFirstCheck()).isEqualTo(CheckReason.OK);
    }

    @Test
    void roundDoesNotWaitForALoginThatIsPaused() {
        replica.refuses = ScriptedServer.failure(ProbeFailureKind.AUTH, ReconnectPolicy.LATER);
        start();
        for (int round = 0; round < 10; round++) {
            assertThat(runRound()).isLessThan(Duration.ofMillis(10));
            assertThat(reportedVerdict().reason()).isEqualTo(CheckReason.PROBE_FAILED);
        }
    }

    @Test
    void firstCheckWaitsForTheHostsOfAnOverdueDiscovery() {
        start();
        runRound();
        long[] fetchedNanos = {Long.MAX_VALUE};
        store.store.setHostDiscovery(new StoreDiscovery() {
            @Override
            public void refreshIfDue() {
                fetchedNanos[0] = store.now + 300 * MILLI;
            }

            @Override
            public boolean wasCurrentAt(long nanos) {
                return store.now >= fetchedNanos[0];
            }
        });
        assertThat(sendFirstCheck()).isEqualTo(CheckReason.OK);
        assertThat(store.now).isGreaterThanOrEqualTo(fetchedNanos[0]);
    }

    /** Regression: the check was allowed at its time limit, although a lagging replica had joined during the pause. */
    @Test
    void firstCheckIsRefusedWhileAnOverdueDiscoveryIsStillRunning() {
        start();
        runRound();
        boolean[] hasFetched = {false};
        store.store.setHostDiscovery(new StoreDiscovery() {
            @Override
            public boolean wasCurrentAt(long nanos) {
                return hasFetched[0];
            }
        });
        assertThat(sendFirstCheck()).isEqualTo(CheckReason.NOT_COLLECTED_YET);
        store.advanceTime(Duration.ofSeconds(12));
        assertThat(store.allowsWrites()).as("after the time limit of a round").isFalse();

        hasFetched[0] = true;
        store.advanceOneMillisecond();
        assertThat(store.allowsWrites()).isTrue();
    }

    /** Regression: the check was allowed at its time limit, although the address had not been confirmed. */
    @Test
    void wokenStoreIsRefusedUntilItsAddressesAreConfirmed() {
        InetAddress address = InetAddress.getLoopbackAddress();
        replica.foundAt = address;
        start();
        runRound();
        CompletableFuture<List<InetAddress>> lookup = store.delayLookups();
        store.advanceTime(PAUSE);
        assertThat(sendFirstCheck()).isEqualTo(CheckReason.NOT_COLLECTED_YET);
        store.advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isFalse();

        lookup.complete(List.of(address));
        store.advanceTime(Duration.ofMillis(20));
        assertThat(store.allowsWrites()).isTrue();
    }

    /** Regression: at the middle step of a shortage, each check of a job waited for new logins, and most were refused. */
    @ParameterizedTest
    @CsvSource({"2, 30, OK", "3, 30, OK", "2, 70, NOT_COLLECTED_YET", "3, 70, NOT_COLLECTED_YET"})
    void onlyACheckAfterAMinuteWithoutOneWaitsForTheAddresses(int shortageSteps, int pauseSeconds, CheckReason reason) {
        replica.foundAt = InetAddress.getLoopbackAddress();
        start();
        assertThat(sendFirstCheck()).isEqualTo(CheckReason.OK);
        for (int step = 0; step < shortageSteps; step++) {
            store.budget.recordWakeUp(60 * MILLI);
            store.budget.update(2400, 2400, store.now);
        }
        store.advanceTime(Duration.ofSeconds(pauseSeconds));
        assertThat(store.live.rounds().isDormant()).isTrue();

        var _ = store.delayLookups();

        assertThat(sendFirstCheck()).isEqualTo(reason);
    }

    @Test
    void outageOfDnsHoldsAWokenStoreOnlyAsLongAsALogin() {
        replica.foundAt = InetAddress.getLoopbackAddress();
        start();
        runRound();
        var _ = store.delayLookups();
        store.advanceTime(PAUSE);
        sendFirstCheck();
        store.advanceTime(Duration.ofSeconds(12));
        assertThat(store.allowsWrites()).isTrue();
    }

    /** Regression: after the first check had stopped waiting, reports and events showed the pause as lag. */
    @Test
    void reportsKeepTheLastRoundUntilTheLagOfAWokenStoreIsKnown() {
        setup.threshold = 5;
        lagMillis = 2_000;
        start();
        runRound();
        store.advanceTime(PAUSE);
        sendFirstCheck();
        for (int millis = 0; millis < 3_000; millis++) {
            store.advanceOneMillisecond();
            assertThat(reportedVerdict().decisive().value()).isLessThan(3);
        }
        assertThat(store.allowsWrites()).isTrue();
    }

    /** Regression: each round waited for the dead primary's position, and a first check found stale values. */
    @Test
    void deadPrimaryEndsARoundAtOnce() {
        start();
        runRound();
        primary.breaks = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
        primary.refuses = primary.breaks;
        assertThat(runRound()).isLessThan(Duration.ofMillis(200));
        store.advanceTime(PAUSE);
        assertThat(sendFirstCheck()).isEqualTo(CheckReason.THRESHOLD_EXCEEDED);
    }

    /** Regression: the round ended with the replica's reading from before the late position, and blamed the primary. */
    @ParameterizedTest
    @CsvSource({"BY_POSITION, 1500", "BY_POSITION, 4000", "TO_COME, 1500", "TO_COME, 4000"})
    void roundWaitsForALatePositionOfThePrimary(ServerSettings.LagMethod method, long delayMillis) {
        setup.lag = method;
        setup.probe = new ProbeSettings(Duration.ofMillis(50), Duration.ZERO, Duration.ofSeconds(10));
        start();
        store.world = () -> {
            primary.position = new WalPosition("cluster", 1, store.now / MILLI);
            replica.position = primary.position;
        };
        runRound();
        primary.duringPositionQuery = () -> {
            primary.duringPositionQuery = () -> {};
            store.advanceTime(Duration.ofMillis(delayMillis));
        };

        assertThat(runRound()).isGreaterThan(Duration.ofMillis(delayMillis));

        assertThat(reportedVerdict().reason()).isEqualTo(CheckReason.OK);
        assertThat(store.events).isEmpty();
    }

    /** Regression: a replica's answer that arrived after the round blamed the primary, whose probes had paused. */
    @Test
    void answerAfterTheEndOfARoundDoesNotBlameThePrimary() {
        setup.lag = ServerSettings.LagMethod.TO_COME;
        setup.probe = new ProbeSettings(Duration.ofMillis(50), Duration.ZERO, Duration.ofSeconds(10));
        start();
        store.world = () -> {
            primary.position = new WalPosition("cluster", 1, store.now / MILLI);
            replica.position = primary.position;
        };
        runRound();
        long lateNanos = store.now + PAUSE.toNanos() + 500 * MILLI;
        boolean[] isAnswerLate = {false};
        store.store.setHostDiscovery(new StoreDiscovery() {
            @Override
            public boolean wasCurrentAt(long nanos) {
                return isAnswerLate[0];
            }
        });
        replica.duringStatusQuery = () -> {
            if (store.now > lateNanos) {
                isAnswerLate[0] = true;
                store.advanceTime(Duration.ofSeconds(3));
            }
        };

        runRound();

        assertThat(isAnswerLate[0]).isTrue();
        assertThat(reportedVerdict().reason()).isEqualTo(CheckReason.OK);
        assertThat(store.events).isEmpty();
    }

    /** Regression: {@code explain} said that the job must wait for a count of sessions. */
    @Test
    void lastRoundKeepsTheCountOfSessionsForACapacity() {
        setup.turns = new TurnSettings(TurnSettings.Mode.ON, Set.of(), 8);
        primary.sessions = new ProbeResult.ActiveSessions(2, false);
        start();
        runRound();
        store.advanceTime(PAUSE);
        assertThat(store.live.reportedState().findCapacityRefusal(false, store.now))
                .isNull();
    }

    /** Regression: one pause of the process took the blame for a replica that had been behind for long. */
    @Test
    void singleDelayDoesNotExplainAnOlderRefusal() {
        lagMillis = 1_500;
        start();
        sendFirstCheck();
        store.advanceTime(Duration.ofSeconds(10));
        makeProbesLate();

        assertThat(store.store.report(INVENTORY).causeOf(reportedVerdict().decisive()))
                .isNull();
    }

    @Test
    void probesBecomeContinuousWhenTheNodeHasFewStoresAgain() {
        start();
        runRound();
        store.budget.setStoreCount(3);
        store.startsRounds = true;
        store.advanceTime(Duration.ofSeconds(2));
        assertThat(store.live.rounds().isDormant()).isFalse();
        assertThat(store.live.signals().needsNewReadings(null, store.live.state(), store.now))
                .isFalse();
        assertThat(store.allowsWrites()).isTrue();
    }

    /** Regression: a starved node reported that a healthy primary does not answer, and advised a promotion. */
    @Test
    void lateProbesAreBlamedOnTheNode() {
        start();
        sendFirstCheck();
        makeProbesLate();
        store.now += 1_500 * MILLI;
        store.store.runTimers(store.currentMoment());

        StoreReport report = store.store.report(INVENTORY);
        assertThat(store.allowsWrites()).isFalse();
        assertThat(report.causeOf(reportedVerdict().decisive())).isEqualTo(KnownProblem.NODE_LACKS_CPU);
        assertThat(report.isPrimaryFailing(reportedVerdict().reason())).isFalse();
        assertThat(store.events)
                .singleElement()
                .extracting(Event::text)
                .asString()
                .contains("the freno node lacks CPU");
    }

    @Test
    void lateProbesDoNotHideAStalledReplica() {
        start();
        sendFirstCheck();
        lagMillis = STALLED;
        store.advanceTime(Duration.ofSeconds(10));
        makeProbesLate();

        assertThat(store.store.report(INVENTORY).causeOf(reportedVerdict().decisive()))
                .isNotEqualTo(KnownProblem.NODE_LACKS_CPU);
    }
}
