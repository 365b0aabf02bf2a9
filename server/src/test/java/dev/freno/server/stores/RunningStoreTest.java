package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.Aggregate;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.Reading;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.Measure;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.core.store.StoreSpec;
import dev.freno.server.config.Secret;
import dev.freno.server.config.SignalSettings;
import dev.freno.server.events.Event;
import dev.freno.server.net.Retry;
import dev.freno.server.sources.StoreInventory.InventoryState;
import dev.freno.server.stores.check.Dormancy;
import dev.freno.server.stores.check.Refusal;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.stores.report.StoreReport;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a store does as time passes. */
class RunningStoreTest {
    private static final Duration SECOND = Duration.ofSeconds(1);

    private final SteppedStore.Setup setup = new SteppedStore.Setup();
    private final ScriptedServer server = new ScriptedServer(1);
    private SteppedStore store = setup(false);

    private SteppedStore setup(boolean sleeps) {
        setup.lag = ServerSettings.Lag.OF_THE_SERVER;
        setup.sleeps = sleeps;
        return setup.store();
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void hang() {
        server.breaks = ScriptedServer.failure(FailureKind.TIMEOUT, Retry.SOON);
        server.refuses = server.breaks;
    }

    private Aggregate found() {
        return store.live.state().aggregates().getFirst();
    }

    private HostStatus status() {
        return store.live.hosts(0).getFirst().status();
    }

    /** It would be judged by those that are well, and the one that is behind may be the last to answer. */
    @Test
    void hostsChanged_atFirst_waitsForAllOfThemAndLaterForNone() {
        ScriptedServer silent = new ScriptedServer(2) {
            @Override
            void answer(String question) throws ServerException {
                super.answer(question);
                if (asked.size() == 1) {
                    store.pass(Duration.ofMillis(500));
                }
            }
        };
        CompletableFuture<Void> read = store.store.read(Duration.ofMinutes(1));
        store.lists(server, silent);
        List<Aggregate> meanwhile = new ArrayList<>();
        store.world = () -> meanwhile.add(found());
        store.pass(Duration.ofMillis(2));
        store.world = () -> {};
        assertThat(meanwhile).hasSizeGreaterThan(499).containsOnly(Aggregate.NOT_COLLECTED);
        store.pass(Duration.ofMillis(100));
        assertThat(store.allows()).isTrue();
        assertThat(read).isCompleted();

        ScriptedServer late = new ScriptedServer(3) {
            @Override
            void answer(String question) throws ServerException {
                super.answer(question);
                if (asked.size() == 1) {
                    store.pass(Duration.ofMillis(500));
                    assertThat(store.allows()).as("while a host joins").isTrue();
                }
            }
        };
        store.lists(server, silent, late).pass(SECOND);
        assertThat(late.asked).hasSizeGreaterThan(1);
    }

    @Test
    void tick_whenRefusedForLong_countsFromTheFirstRefusal() {
        store.lists(server).pass(SECOND);
        assertThat(store.live.refusedNanos(store.now)).isZero();
        server.number = 7;
        store.pass(SECOND);
        hang();
        store.pass(Duration.ofSeconds(30));
        assertThat(found()).isInstanceOf(Aggregate.Failed.class);
        assertThat(Duration.ofNanos(store.live.refusedNanos(store.now)))
                .isBetween(Duration.ofMillis(30_400), Duration.ofSeconds(31));
        server.breaks = null;
        server.refuses = null;
        server.number = 0;
        store.pass(SECOND);
        assertThat(store.live.refusedNanos(store.now)).isZero();
    }

    @Test
    void tick_whenNobodyAsks_fallsAsleepUntilTheFirstCheck() {
        store.close();
        store = setup(true);
        store.lists(server).pass(Dormancy.AFTER.plusSeconds(5));
        assertThat(store.live.isDormant()).isTrue();
        long before = server.count("ask 0");
        store.pass(Duration.ofSeconds(30));
        assertThat(server.count("ask 0") - before).isLessThan(5);
        assertThat(store.live.needsNewReadings(null, store.now))
                .as("the first check waits")
                .isTrue();
        store.tick();
        store.tick();
        assertThat(store.live.needsNewReadings(null, store.now))
                .as("for a reading")
                .isFalse();
        assertThat(store.allows()).isTrue();
        assertThat(store.events).hasAtLeastOneElementOfType(Event.StoreAwake.class);
    }

    @Test
    void tick_whenAWakeBringsNothing_endsItAtItsLimit() {
        store.close();
        store = setup(true);
        store.lists(server).pass(Dormancy.AFTER.plusSeconds(5));
        ScriptedServer gone = new ScriptedServer(1) {
            @Override
            void answer(String question) throws ServerException {
                store.pass(Duration.ofSeconds(1));
                throw failure(FailureKind.TIMEOUT, Retry.SOON);
            }
        };
        store.has(gone);
        server.breaks = ScriptedServer.failure(FailureKind.QUERY, Retry.SOON);
        long began = store.now;
        assertThat(store.live.needsNewReadings(null, began)).isTrue();
        long[] ended = {0};
        store.world = () -> ended[0] = ended[0] == 0 && !store.live.readings().isUnderWay() ? store.now : ended[0];
        store.pass(SECOND);
        assertThat(Duration.ofNanos(ended[0] - began))
                .isBetween(Dormancy.WAKE_LIMIT, Dormancy.WAKE_LIMIT.plusMillis(5));
    }

    /** It began with what had been read of it before it left. */
    @Test
    void hostsChanged_whenAHostComesBack_doesNotCountAsItWas() {
        ScriptedServer away = new ScriptedServer(2);
        away.number = 600;
        store.lists(server, away).pass(SECOND);
        assertThat(store.allows()).isFalse();
        store.lists(server).pass(SECOND);
        assertThat(store.allows()).isTrue();
        away.number = 0;
        store.lists(server, away);
        for (int i = 0; i < 1_000; i++) {
            assertThat(store.allows()).as("%s ms later", i).isTrue();
            store.tick();
        }
        assertThat(store.live.hosts(0))
                .allSatisfy(host -> assertThat(host.reading()).isInstanceOf(Reading.Value.class));
    }

    @Test
    void rulesChanged_whenAHostIsSkippedForAWhile_countsItAfterwards() {
        store.lists(server).pass(SECOND);
        Expiry soon = new Expiry(store.moment().epochMillis() + 1_000);
        store.store.rulesChanged(Rules.of(List.of(new SkippedHost(server.address.toString(), soon, RuleOrigin.at(0)))));
        assertThat(status()).isEqualTo(HostStatus.SKIPPED);
        store.pass(Duration.ofMillis(1_300));
        assertThat(status()).isEqualTo(HostStatus.COUNTED);
    }

    /** A slot of this name was left out of all stores, although only one of them was meant. */
    @Test
    void rulesChanged_whenAHostOfAnotherStoreIsSkipped_countsIt() {
        store.lists(server).pass(SECOND);
        for (String name : List.of(server.address.host(), server.address.toString())) {
            skip(name + "@other");
            assertThat(status()).isEqualTo(HostStatus.COUNTED);
            skip(name + "@" + store.live.key().name());
            assertThat(status()).isEqualTo(HostStatus.SKIPPED);
        }
    }

    private void skip(String host) {
        store.store.rulesChanged(Rules.of(List.of(new SkippedHost(host, Expiry.NEVER, RuleOrigin.at(0)))));
    }

    /** What was asked when a host left may be answered later. */
    @Test
    void hostsChanged_whenAServerIsAskedJustThen_itsAnswerChangesNothing() {
        ScriptedServer leaving = new ScriptedServer(2) {
            @Override
            void answered() {
                if (count("ask 0") == 3) {
                    store.lists(server);
                    number = 100;
                }
            }
        };
        store.lists(server, leaving).pass(SECOND);
        assertThat(store.live.hosts(0)).hasSize(1);
        assertThat(leaving.open).isZero();
        assertThat(store.loops()).isEqualTo(1);
    }

    @Test
    void stop_endsAllConnectionsAndSaysNothing() {
        store.lists(server).pass(SECOND);
        store.events.clear();
        hang();
        store.store.stop();
        store.pass(Duration.ofMillis(100));
        assertThat(server.open).isZero();
        assertThat(store.events).isEmpty();
    }

    /** The time in which a store slept counted as one in which it refused, so that the first client that asked was sent away for long. */
    @Test
    void refusedNanos_ofAStoreThatWasDormant_countFromItsWake() {
        for (double asleep : new double[] {0, 5}) {
            store.close();
            store = setup(true);
            server.number = asleep;
            store.lists(server).pass(Duration.ofMinutes(5));
            assertThat(store.live.isDormant()).isTrue();
            server.number = 5;
            assertThat(store.live.needsNewReadings(null, store.now)).isTrue();
            store.pass(Duration.ofMillis(100));
            assertThat(store.allows()).isFalse();
            assertThat(Duration.ofNanos(store.live.refusedNanos(store.now)))
                    .isBetween(Duration.ofMillis(1), Duration.ofMillis(100));
        }
    }

    /** After nearly each failover, an event and a webhook said that stores refused writes. They only had readings of a node that stood by. */
    @Test
    void leadershipChanged_whenANodeTakesOverAHealthyStore_publishesNoRefusal() {
        setup.lag = ServerSettings.Lag.BY_POSITION;
        ScriptedServer primary = new ScriptedServer(2);
        for (int offset = 0; offset < 1_000; offset += 97) {
            setup.threshold = offset % 2 == 0 ? 1 : 0.2;
            store.close();
            store = setup.store();
            store.lists(primary, server.follows(primary)).pass(SECOND);
            store.store.leadershipChanged(false);
            store.pass(Duration.ofSeconds(5).plusMillis(offset));
            store.events.clear();
            store.store.leadershipChanged(true);
            store.pass(Duration.ofMillis(100));
            assertThat(store.live.refusedNanos(store.now)).isZero();
            store.pass(SECOND);
            assertThat(store.events).as("offset %s", offset).isEmpty();
        }
    }

    /** After a failover, or the first check for a while, clients of healthy stores were told to wait until these had recovered. */
    @Test
    void recovering_whenHostsWereAskedRarely_isNoHealthyStore() {
        setup.lag = ServerSettings.Lag.BY_POSITION;
        setup.recovery = new StoreSpec.Recovery(0.2, Duration.ofMinutes(1).toNanos());
        setup.threshold = 0.2;
        setup.sleeps = true;
        ScriptedServer primary = new ScriptedServer(2);
        for (int offset = 0; offset < 1_000; offset += 97) {
            store.close();
            store = setup.store();
            store.lists(primary, server.follows(primary)).pass(SECOND);
            store.store.leadershipChanged(false);
            store.pass(Duration.ofSeconds(5).plusMillis(offset));
            store.store.leadershipChanged(true);
            store.pass(SECOND);
            assertThat(store.allows()).as("after a failover, offset %s", offset).isTrue();

            store.pass(Duration.ofMinutes(2).plusMillis(offset));
            assertThat(store.live.isDormant()).isTrue();
            assertThat(store.live.needsNewReadings(null, store.now)).isTrue();
            store.pass(SECOND);
            assertThat(store.allows()).as("after a rest, offset %s", offset).isTrue();
        }
    }

    /** Replicas without any lag kept a store closed, since their lag was only known to within half a second. */
    @Test
    void recovering_whenItsThresholdIsLow_ends() {
        setup.lag = ServerSettings.Lag.BY_POSITION;
        setup.recovery = new StoreSpec.Recovery(0.1, Duration.ofSeconds(5).toNanos());
        setup.threshold = 10;
        store = setup.store();
        ScriptedServer primary = new ScriptedServer(2);
        store.lists(primary, server.follows(primary)).pass(SECOND);
        hang();
        store.pass(Duration.ofSeconds(5));
        assertThat(store.allows()).isFalse();
        server.breaks = null;
        server.refuses = null;
        store.pass(Duration.ofSeconds(10));
        assertThat(store.allows()).isTrue();
    }

    /** A series of Prometheus that got another label closed its store for as long as a recovery takes. */
    @Test
    void recovering_whenTheOnlySeriesChangesItsName_doesNotBegin() {
        URI url = URI.create("http://prometheus");
        setup.others = List.of(new MetricSpec("queue", 5, SECOND.toNanos(), Measure.NUMBER, false, Ask.ELSEWHERE));
        setup.signals = Map.of("queue", new SignalSettings(url, Secret.NONE, null, 1));
        setup.recovery = new StoreSpec.Recovery(1, Duration.ofMinutes(1).toNanos());
        store = setup.store();
        store.lists(server);
        for (String series : List.of("a", "a", "b")) {
            store.store.acceptSignal(1, Map.of(new InstanceKey(series, 1), new Reading.Value(0, store.now)));
            store.pass(Duration.ofMillis(500));
            assertThat(store.allows()).as(series).isTrue();
        }
    }

    /** An overloaded replica that had left its pool no longer held jobs once it had no connection left for freno. */
    @Test
    void answers_whenTheLoginIsRefused_isTrue() {
        store.lists(server).pass(SECOND);
        assertThat(store.store.answers(server.address)).isTrue();
        server.breaks = ScriptedServer.failure(FailureKind.AUTH, Retry.SLOWLY);
        server.refuses = server.breaks;
        store.pass(SECOND);
        assertThat(store.store.answers(server.address)).isTrue();
        assertThat(store.store.isConnected(server.address)).isFalse();
        hang();
        store.pass(Duration.ofSeconds(10));
        assertThat(store.store.answers(server.address)).isFalse();
    }

    /** It was published by the node that led before. */
    @Test
    void leadershipChanged_whileAStoreRefuses_publishesItAgainAndItsEnd() {
        server.number = 5;
        store.lists(server).pass(SECOND);
        store.store.leadershipChanged(false);
        store.pass(Duration.ofSeconds(5));
        store.events.clear();
        store.store.leadershipChanged(true);
        store.pass(SECOND);
        server.number = 0;
        store.pass(Duration.ofSeconds(2));
        assertThat(store.events).hasSize(2);
        assertThat(store.events.getFirst()).isInstanceOf(Event.StoreRefuses.class);
        assertThat(((Event.StoreTakes) store.events.getLast()).refusedFor())
                .as("since before it led")
                .isGreaterThan(Duration.ofSeconds(5));
    }

    @Test
    void report_tellsSinceWhenAHostFailsAndTheStoreRefuses() {
        store.lists(server).pass(Duration.ofSeconds(2));
        long fails = store.now;
        hang();
        store.pass(Duration.ofSeconds(7));
        StoreReport report = store.store.report(new InventoryState("static list", 1, 0L, null, null));
        assertThat(report.failsSinceNanos(report.state().spec().metrics().getFirst(), server.address))
                .isBetween(fails, fails + SECOND.toNanos());
        assertThat(report.refusal().sinceNanos()).isBetween(fails, fails + SECOND.toNanos());

        server.breaks = null;
        server.refuses = null;
        store.pass(Duration.ofSeconds(10));
        report = store.store.report(new InventoryState("static list", 1, 0L, null, null));
        assertThat(report.failsSinceNanos(report.state().spec().metrics().getFirst(), server.address))
                .isNull();
        assertThat(report.refusal()).isEqualTo(Refusal.NONE);
    }
}
