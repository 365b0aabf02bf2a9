package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.MetricAggregate;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.ProbeTarget;
import dev.freno.core.store.MetricUnitKind;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.config.HttpMetricSettings;
import dev.freno.server.config.Secret;
import dev.freno.server.events.Event;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.sources.HostSighting;
import dev.freno.server.sources.StoreHostInventory.DiscoveryStatus;
import dev.freno.server.stores.check.Checker;
import dev.freno.server.stores.check.StoreRegistry;
import dev.freno.server.stores.check.WriteRefusalPeriod;
import dev.freno.server.stores.probe.DatabaseSession.StandbyOrSlotReading;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.stores.report.StoreReport;
import dev.freno.server.stores.schedule.IdleStoreSettings;
import dev.freno.server.stores.turn.ReplicaProgress;
import dev.freno.server.topology.ServerStatus.Timeline;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the behaviour of a running store over time, with a simulated clock. */
class RunningStoreTest {
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final SteppedStore.Setup setup = new SteppedStore.Setup();
    private final ScriptedServer server = new ScriptedServer(1);
    private SteppedStore store = setup(false);

    private SteppedStore setup(boolean sleeps) {
        setup.lag = ServerSettings.LagMethod.OF_THE_SERVER;
        setup.sleeps = sleeps;
        return setup.buildStore();
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void hang() {
        server.breaks = ScriptedServer.failure(ProbeFailureKind.TIMEOUT, ReconnectPolicy.SOON);
        server.refuses = server.breaks;
    }

    private MetricAggregate found() {
        return store.live.state().aggregates().getFirst();
    }

    private HostStatus status() {
        return store.readings.hostReadings(0).getFirst().status();
    }

    /** Otherwise the healthy hosts would decide alone, although the lagging host may be the last to respond. */
    @Test
    void storeWaitsForAllInitialHostsButNotForLaterOnes() {
        ScriptedServer silent = new ScriptedServer(2) {
            @Override
            void beforeAnswer(String question) throws ServerException {
                super.beforeAnswer(question);
                if (requests.size() == 1) {
                    store.advanceTime(Duration.ofMillis(500));
                }
            }
        };
        CompletableFuture<Void> read = store.store.awaitFirstReadings(Duration.ofMinutes(1));
        store.listHosts(server, silent);
        List<MetricAggregate> meanwhile = new ArrayList<>();
        store.world = () -> meanwhile.add(found());
        store.advanceTime(Duration.ofMillis(2));
        store.world = () -> {};
        assertThat(meanwhile).hasSizeGreaterThan(499).containsOnly(MetricAggregate.NOT_COLLECTED);
        store.advanceTime(Duration.ofMillis(100));
        assertThat(store.allowsWrites()).isTrue();
        assertThat(read).isCompleted();

        ScriptedServer late = new ScriptedServer(3) {
            @Override
            void beforeAnswer(String question) throws ServerException {
                super.beforeAnswer(question);
                if (requests.size() == 1) {
                    store.advanceTime(Duration.ofMillis(500));
                    assertThat(store.allowsWrites()).as("while a host joins").isTrue();
                }
            }
        };
        store.listHosts(server, silent, late).advanceTime(SECOND);
        assertThat(late.requests).hasSizeGreaterThan(1);
    }

    @Test
    void refusalDurationCountsFromTheFirstRefusal() {
        store.listHosts(server).advanceTime(SECOND);
        assertThat(store.live.writeRefusalDurationNanos(store.now)).isZero();
        server.number = 7;
        store.advanceTime(SECOND);
        hang();
        store.advanceTime(Duration.ofSeconds(30));
        assertThat(found()).isInstanceOf(MetricAggregate.Failed.class);
        assertThat(Duration.ofNanos(store.live.writeRefusalDurationNanos(store.now)))
                .isBetween(Duration.ofMillis(30_400), Duration.ofSeconds(31));
        server.breaks = null;
        server.refuses = null;
        server.number = 0;
        store.advanceTime(SECOND);
        assertThat(store.live.writeRefusalDurationNanos(store.now)).isZero();
    }

    @Test
    void uncheckedStoreIsDormantUntilTheNextCheck() {
        store.close();
        store = setup(true);
        store.listHosts(server).advanceTime(IdleStoreSettings.DEFAULT_IDLE_TIMEOUT.plusSeconds(5));
        assertThat(store.live.rounds().isDormant()).isTrue();
        long before = server.countRequests("ask 0");
        store.advanceTime(Duration.ofSeconds(30));
        assertThat(server.countRequests("ask 0") - before).isLessThan(5);
        assertThat(store.live.signals().needsNewReadings(null, store.live.state(), store.now))
                .as("the first check waits")
                .isTrue();
        store.advanceOneMillisecond();
        store.advanceOneMillisecond();
        assertThat(store.live.signals().needsNewReadings(null, store.live.state(), store.now))
                .as("for a reading")
                .isFalse();
        assertThat(store.allowsWrites()).isTrue();
        assertThat(store.events).hasAtLeastOneElementOfType(Event.StoreBecameActive.class);
    }

    /** Regression: beside a replica that was 20 ms behind, the time since the last dormant probe counted as lag. */
    @ParameterizedTest
    @CsvSource({"20, , true", "20, 0.5, true", "3000, , false"})
    void wakingCheckWaitsForTheReplicaToReachTheNewPosition(
            int lagMillis, @Nullable Double threshold, boolean isAllowed) {
        store.close();
        SteppedStore.Setup byPosition = new SteppedStore.Setup();
        byPosition.sleeps = true;
        store = byPosition.buildStore();
        ScriptedServer replica = new ScriptedServer(2).replicatingFrom(server);
        store.world = () -> {
            long millis = store.now / SteppedStore.MILLI;
            server.position = ScriptedPosition.of("p", millis + lagMillis);
            replica.position = ScriptedPosition.of("p", millis);
        };
        store.addUnlistedServer(server)
                .listHosts(replica)
                .advanceTime(IdleStoreSettings.DEFAULT_IDLE_TIMEOUT.plusSeconds(5));
        long began = store.now;
        assertThat(store.live.signals().needsNewReadings(threshold, store.live.state(), began))
                .isTrue();
        while (store.live.rounds().holdsFirstCheck()) {
            store.advanceOneMillisecond();
        }
        assertThat(store.live.state().isProvenWithinThresholds(threshold, store.now))
                .isEqualTo(isAllowed);
        assertThat(store.now - began)
                .isLessThanOrEqualTo(IdleStoreSettings.WAKE_LIMIT.plusMillis(5).toNanos());
    }

    /** Regression: the second probe of PostgreSQL's standbys came only after the waking check had been refused. */
    @Test
    void wakingStoreProbesStandbysAtTheFullRate() {
        store.close();
        setup.others = List.of(new MetricSpec(
                "standbys", 1, 5 * SECOND.toNanos(), MetricUnitKind.AGE, false, MetricSpec.ProbeTarget.FOLLOWERS));
        setup.lag = ServerSettings.LagMethod.BY_POSITION;
        setup.ask = MetricSpec.ProbeTarget.ALL;
        setup.sleeps = true;
        store = setup.buildStore();
        server.term = new Timeline(true, 1, "a");
        store.world = () -> reportStandbyLag(5);
        store.listHosts(server).advanceTime(IdleStoreSettings.DEFAULT_IDLE_TIMEOUT.plusSeconds(5));
        assertThat(store.live.signals().needsNewReadings(null, store.live.state(), store.now))
                .isTrue();
        store.advanceTime(Duration.ofMillis(20));
        assertThat(store.live.signals().needsNewReadings(null, store.live.state(), store.now))
                .isTrue();
        store.world = () -> reportStandbyLag(0.02);
        store.advanceTime(Duration.ofMillis(100));
        assertThat(store.allowsWrites()).isTrue();
    }

    /** Regression: the primary's own lag of 0 grew past the threshold between two probes, because those were too rare. */
    @ParameterizedTest
    @CsvSource({"0.3, 1700", "0.5, 1700", "1, 1700", "1, 8000"})
    void primaryWithoutStandbysAllowsEachCheck(double threshold, long freshnessMillis) {
        store.close();
        setup.others = List.of(new MetricSpec(
                "standbys",
                threshold,
                Duration.ofMillis(freshnessMillis).toNanos(),
                MetricUnitKind.AGE,
                false,
                MetricSpec.ProbeTarget.FOLLOWERS));
        setup.lag = ServerSettings.LagMethod.BY_POSITION;
        setup.ask = MetricSpec.ProbeTarget.ALL;
        store = setup.buildStore();
        server.term = new Timeline(true, 1, "a");
        store.listHosts(server).advanceTime(SECOND);

        for (int millis = 0; millis < 10_000; millis += 10) {
            assertThat(store.advanceTime(Duration.ofMillis(10)).allowsWrites())
                    .as("after %d ms", millis)
                    .isTrue();
        }
    }

    private void reportStandbyLag(double seconds) {
        server.followers = Map.of(
                new InstanceKey("standby.db2", InstanceKey.NO_PORT),
                new StandbyOrSlotReading(new MetricReading.Value(seconds, store.now), false));
    }

    @Test
    void wakeUpWithoutAReadingEndsAtItsTimeLimit() {
        store.close();
        store = setup(true);
        store.listHosts(server).advanceTime(IdleStoreSettings.DEFAULT_IDLE_TIMEOUT.plusSeconds(5));
        ScriptedServer gone = new ScriptedServer(1) {
            @Override
            void beforeAnswer(String question) throws ServerException {
                store.advanceTime(Duration.ofSeconds(1));
                throw failure(ProbeFailureKind.TIMEOUT, ReconnectPolicy.SOON);
            }
        };
        store.addUnlistedServer(gone);
        server.breaks = ScriptedServer.failure(ProbeFailureKind.QUERY, ReconnectPolicy.SOON);
        long began = store.now;
        assertThat(store.live.signals().needsNewReadings(null, store.live.state(), began))
                .isTrue();
        long[] ended = {0};
        store.world = () -> ended[0] = ended[0] == 0 && !store.live.rounds().holdsFirstCheck() ? store.now : ended[0];
        store.advanceTime(SECOND);
        assertThat(Duration.ofNanos(ended[0] - began))
                .isBetween(IdleStoreSettings.WAKE_LIMIT, IdleStoreSettings.WAKE_LIMIT.plusMillis(5));
    }

    /** Regression: a returning host started with its reading from before it was removed. */
    @Test
    void returningHostDoesNotCountWithItsOldReading() {
        ScriptedServer away = new ScriptedServer(2);
        away.number = 600;
        store.listHosts(server, away).advanceTime(SECOND);
        assertThat(store.allowsWrites()).isFalse();
        store.listHosts(server).advanceTime(SECOND);
        assertThat(store.allowsWrites()).isTrue();
        away.number = 0;
        store.listHosts(server, away);
        for (int i = 0; i < 1_000; i++) {
            assertThat(store.allowsWrites()).as("%s ms later", i).isTrue();
            store.advanceOneMillisecond();
        }
        assertThat(store.readings.hostReadings(0))
                .allSatisfy(host -> assertThat(host.reading()).isInstanceOf(MetricReading.Value.class));
    }

    @Test
    void skippedHostCountsAgainWhenTheRuleExpires() {
        store.listHosts(server).advanceTime(SECOND);
        Expiry soon = new Expiry(store.currentMoment().epochMillis() + 1_000);
        store.store.rulesChanged(
                Rules.of(List.of(new SkippedHost(server.address.toString(), soon, RuleOrigin.ofTimestampOnly(0)))));
        assertThat(status()).isEqualTo(HostStatus.SKIPPED);
        store.advanceTime(Duration.ofMillis(1_300));
        assertThat(status()).isEqualTo(HostStatus.COUNTED);
    }

    /** Regression: skipping a replication slot in one store excluded the slots of that name from all stores. */
    @Test
    void skipRuleForAnotherStoreDoesNotAffectTheHost() {
        store.listHosts(server).advanceTime(SECOND);
        for (String name : List.of(server.address.host(), server.address.toString())) {
            skip(name + "@other");
            assertThat(status()).isEqualTo(HostStatus.COUNTED);
            skip(name + "@" + store.live.key().name());
            assertThat(status()).isEqualTo(HostStatus.SKIPPED);
        }
    }

    private void skip(String host) {
        store.store.rulesChanged(Rules.of(List.of(new SkippedHost(host, Expiry.NEVER, RuleOrigin.ofTimestampOnly(0)))));
    }

    /** A probe that is running when its host is removed may still complete afterwards. */
    @Test
    void lateProbeResultOfARemovedHostIsIgnored() {
        ScriptedServer leaving = new ScriptedServer(2) {
            @Override
            void afterAnswer() {
                if (countRequests("ask 0") == 3) {
                    store.listHosts(server);
                    number = 100;
                }
            }
        };
        store.listHosts(server, leaving).advanceTime(SECOND);
        assertThat(store.readings.hostReadings(0)).hasSize(1);
        assertThat(leaving.open).isZero();
        assertThat(store.loopCount()).isEqualTo(1);
    }

    @Test
    void stopClosesAllConnectionsAndPublishesNoEvent() {
        store.listHosts(server).advanceTime(SECOND);
        store.events.clear();
        hang();
        store.store.stop();
        store.advanceTime(Duration.ofMillis(100));
        assertThat(server.open).isZero();
        assertThat(store.events).isEmpty();
    }

    /** Regression: dormant time counted as time of refusal, so the first client was told to wait for a long time. */
    @Test
    void refusalDurationExcludesTheTimeAStoreWasDormant() {
        store.close();
        store = setup(true);
        server.number = 0;
        store.listHosts(server).advanceTime(Duration.ofMinutes(5));
        assertThat(store.live.rounds().isDormant()).isTrue();
        server.number = 5;
        assertThat(store.live.signals().needsNewReadings(null, store.live.state(), store.now))
                .isTrue();
        store.advanceTime(IdleStoreSettings.WAKE_LIMIT.plusMillis(100));
        assertThat(store.allowsWrites()).isFalse();
        assertThat(Duration.ofNanos(store.live.writeRefusalDurationNanos(store.now)))
                .isBetween(Duration.ofMillis(1), IdleStoreSettings.WAKE_LIMIT.plusMillis(100));
    }

    /**
     * Regression: after nearly every change of leader, an event and a webhook reported refusals that came only from the
     * follower's infrequent readings.
     */
    @Test
    void newLeaderPublishesNoRefusalForAHealthyStore() {
        setup.lag = ServerSettings.LagMethod.BY_POSITION;
        ScriptedServer primary = new ScriptedServer(2);
        for (int offset = 0; offset < 1_000; offset += 97) {
            setup.threshold = offset % 2 == 0 ? 1 : 0.2;
            store.close();
            store = setup.buildStore();
            store.listHosts(primary, server.replicatingFrom(primary)).advanceTime(SECOND);
            store.store.leadershipChanged(false);
            store.advanceTime(Duration.ofSeconds(5).plusMillis(offset));
            store.events.clear();
            store.store.leadershipChanged(true);
            store.advanceTime(Duration.ofMillis(100));
            assertThat(store.live.writeRefusalDurationNanos(store.now)).isZero();
            store.advanceTime(SECOND);
            assertThat(store.events).as("offset %s", offset).isEmpty();
        }
    }

    /**
     * Regression: after a change of leader, or on the first check after an idle period, clients of healthy stores had
     * to wait for a recovery period.
     */
    @Test
    @Tag("slow")
    void rareProbesOnAFollowerOrDormantStoreStartNoRecoveryPeriod() {
        setup.lag = ServerSettings.LagMethod.BY_POSITION;
        setup.recovery = new StoreSpec.RecoveryPeriod(0.2, Duration.ofMinutes(1).toNanos());
        setup.threshold = 0.2;
        setup.sleeps = true;
        ScriptedServer primary = new ScriptedServer(2);
        for (int offset = 0; offset < 1_000; offset += 97) {
            store.close();
            store = setup.buildStore();
            store.listHosts(primary, server.replicatingFrom(primary)).advanceTime(SECOND);
            store.store.leadershipChanged(false);
            store.advanceTime(Duration.ofSeconds(5).plusMillis(offset));
            store.store.leadershipChanged(true);
            store.advanceTime(SECOND);
            assertThat(store.allowsWrites())
                    .as("after a failover, offset %s", offset)
                    .isTrue();

            store.advanceTime(Duration.ofMinutes(2).plusMillis(offset));
            assertThat(store.live.rounds().isDormant()).isTrue();
            assertThat(store.live.signals().needsNewReadings(null, store.live.state(), store.now))
                    .isTrue();
            store.advanceTime(SECOND);
            assertThat(store.allowsWrites())
                    .as("after a rest, offset %s", offset)
                    .isTrue();
        }
    }

    /**
     * Regression: replicas without any lag never ended the recovery period, because their lag was measured only to
     * within half a second.
     */
    @Test
    void recoveryPeriodEndsEvenWithALowRecoveryThreshold() {
        setup.lag = ServerSettings.LagMethod.BY_POSITION;
        setup.recovery = new StoreSpec.RecoveryPeriod(0.1, Duration.ofSeconds(5).toNanos());
        setup.threshold = 10;
        store = setup.buildStore();
        ScriptedServer primary = new ScriptedServer(2);
        store.listHosts(primary, server.replicatingFrom(primary)).advanceTime(SECOND);
        hang();
        store.advanceTime(Duration.ofSeconds(5));
        assertThat(store.allowsWrites()).isFalse();
        server.breaks = null;
        server.refuses = null;
        store.advanceTime(Duration.ofSeconds(10));
        assertThat(store.allowsWrites()).isTrue();
    }

    /**
     * Regression: a Prometheus series that got another label made its store refuse writes for a whole recovery period.
     */
    @Test
    void renamedPrometheusSeriesStartsNoRecoveryPeriod() {
        URI url = URI.create("http://prometheus");
        setup.others = List.of(
                new MetricSpec("queue", 5, SECOND.toNanos(), MetricUnitKind.NUMBER, false, ProbeTarget.ELSEWHERE));
        setup.signals = Map.of("queue", new HttpMetricSettings(url, Secret.NONE, null, 1));
        setup.recovery = new StoreSpec.RecoveryPeriod(1, Duration.ofMinutes(1).toNanos());
        store = setup.buildStore();
        store.listHosts(server);
        for (String series : List.of("a", "a", "b")) {
            store.store.acceptExternalMetric(
                    1, Map.of(new InstanceKey(series, 1), new MetricReading.Value(0, store.now)));
            store.advanceTime(Duration.ofMillis(500));
            assertThat(store.allowsWrites()).as(series).isTrue();
        }
    }

    /**
     * Regression: an overloaded replica that had left its proxy's pool stopped throttling jobs once it had no
     * connection left for freno.
     */
    @Test
    void serverThatRefusesTheLoginCountsAsReachable() {
        store.listHosts(server).advanceTime(SECOND);
        assertThat(store.store.describeHost(server.address).state()).isNotEqualTo(HostSighting.State.UNREACHABLE);
        server.breaks = ScriptedServer.failure(ProbeFailureKind.AUTH, ReconnectPolicy.SLOWLY);
        server.refuses = server.breaks;
        store.advanceTime(SECOND);
        assertThat(store.store.describeHost(server.address).state()).isNotEqualTo(HostSighting.State.UNREACHABLE);
        assertThat(store.store.isConnectedToServer(server.address)).isFalse();
        hang();
        store.advanceTime(Duration.ofSeconds(10));
        assertThat(store.store.describeHost(server.address).state()).isEqualTo(HostSighting.State.UNREACHABLE);
    }

    /** The previous leader has published the start of the refusal too. */
    @Test
    void newLeaderPublishesAnOngoingRefusalAgainAndThenItsEnd() {
        server.number = 5;
        store.listHosts(server).advanceTime(SECOND);
        store.store.leadershipChanged(false);
        store.advanceTime(Duration.ofSeconds(5));
        store.events.clear();
        store.store.leadershipChanged(true);
        store.advanceTime(SECOND);
        server.number = 0;
        store.advanceTime(Duration.ofSeconds(2));
        assertThat(store.events).hasSize(2);
        assertThat(store.events.getFirst()).isInstanceOf(Event.StoreRefusesWrites.class);
        assertThat(((Event.StoreAllowsWrites) store.events.getLast()).refusedFor())
                .as("since before it led")
                .isGreaterThan(Duration.ofSeconds(5));
    }

    @Test
    void reportShowsWhenAHostFailureAndTheRefusalBegan() {
        store.listHosts(server).advanceTime(Duration.ofSeconds(2));
        long fails = store.now;
        hang();
        store.advanceTime(Duration.ofSeconds(7));
        StoreReport report = store.store.report(new DiscoveryStatus("static list", 1, 0L, null, null));
        assertThat(report.failureStartNanos(report.state().spec().metrics().getFirst(), server.address))
                .isBetween(fails, fails + SECOND.toNanos());
        assertThat(report.refusal().sinceNanos()).isBetween(fails, fails + SECOND.toNanos());

        server.breaks = null;
        server.refuses = null;
        store.advanceTime(Duration.ofSeconds(10));
        report = store.store.report(new DiscoveryStatus("static list", 1, 0L, null, null));
        assertThat(report.failureStartNanos(report.state().spec().metrics().getFirst(), server.address))
                .isNull();
        assertThat(report.refusal()).isEqualTo(WriteRefusalPeriod.NONE);
    }

    /** A heartbeat on a logical subscriber limited no turns, because that server reports itself as a primary. */
    @Test
    void ageThatAPrimaryReportsLimitsTurnsButItsOwnPositionDoesNot() {
        store.close();
        setup.lag = ServerSettings.LagMethod.BY_POSITION;
        setup.findsAllReplicas = true;
        store = setup.buildStore().listHosts(server).advanceTime(SECOND);
        assertThat(replicaProgress()).isEqualTo(ReplicaProgress.Unmeasured.NO_REPLICAS);

        store.close();
        setup.others =
                List.of(new MetricSpec("heartbeat", 1, SECOND.toNanos(), MetricUnitKind.AGE, false, ProbeTarget.ALL));
        server.number = 0.4;
        store = setup.buildStore().listHosts(server).advanceTime(SECOND.multipliedBy(3));
        assertThat(replicaProgress())
                .isInstanceOfSatisfying(
                        ReplicaProgress.Measured.class,
                        progress -> assertThat(progress.lag()).isBetween(0.4, 1.0));
    }

    private ReplicaProgress replicaProgress() {
        return new Checker(
                        new StoreRegistry(Set.of("mysql"), List.of(store.live)),
                        new ScriptedGroup(),
                        store::currentMoment,
                        () -> 0)
                .turnPolicy()
                .replicaProgress(store.live, store.currentMoment());
    }
}
