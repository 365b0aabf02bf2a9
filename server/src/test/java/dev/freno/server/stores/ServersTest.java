package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.Reason;
import dev.freno.core.check.Verdict;
import dev.freno.core.reading.Aggregate;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.Reading;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.Measure;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.server.config.StoreConfig.ProbeSettings;
import dev.freno.server.net.Retry;
import dev.freno.server.sources.StoreInventory.InventoryState;
import dev.freno.server.stores.check.Dormancy;
import dev.freno.server.stores.topology.ServerState.Term;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What the servers of a store are asked, and what their lag is while all goes on as ever. */
class ServersTest extends ThreeServers {
    @Test
    void lag_whileReplicasHaveAll_isTheTimeSinceThePrimaryWasAsked() {
        store.lists(one, two).has(primary).pass(MOMENT);
        assertThat(store.allows()).isTrue();
        assertThat(((Aggregate.Collected) lag()).value()).isLessThan(0.11);
        assertThat(primary.asked)
                .as("it is not listed: it is asked only for what a primary tells")
                .doesNotContain("ask 0");
    }

    @Test
    void lag_whenAReplicaLacksSomething_growsFromThenOnAndRefuses() {
        store.lists(primary, one, two).pass(MOMENT);
        wrote(1);
        one.position = Applied.of("p", 1);
        long since = store.now;
        while (store.allows()) {
            store.tick();
        }
        assertThat(Duration.ofNanos(store.now - since)).isBetween(Duration.ofMillis(890), Duration.ofMillis(1_001));
        two.position = Applied.of("p", 1);
        store.pass(MOMENT);
        assertThat(store.allows()).isTrue();
    }

    /**
     * After RESET MASTER, or with a backup of yesterday, the primary has lower numbers than a replica that gets nothing
     * any more.
     */
    @Test
    void lag_whenThePrimaryCountsAnew_isAFailureUntilTheReplicaFollows() {
        wrote(1_000);
        one.position = primary.position;
        store.lists(primary, one).pass(MOMENT);
        assertThat(store.allows()).isTrue();
        long[] written = {0};
        store.world = () -> wrote(++written[0] / 10);
        store.pass(Duration.ofSeconds(2));
        assertThat(failure()).isEqualTo(FailureKind.REPLICATION_BROKEN);
        store.pass(Duration.ofSeconds(10));
        assertThat(store.allows()).as("with higher numbers again").isFalse();
        store.world = () -> {
            wrote(++written[0] / 10);
            one.position = primary.position;
        };
        store.pass(MOMENT);
        assertThat(store.allows()).isTrue();
    }

    /**
     * What the replica got from its other primary hid that nothing came from the one that was reset: a yes without end.
     */
    @Test
    void lag_whenOneOfTwoPrimariesCountsAnew_isAFailure() {
        one.follows(primary, two.follows());
        long[] written = {0};
        store.world = () -> {
            wrote(++written[0] / 10);
            two.position = Applied.of("two", written[0]);
            one.position = Applied.of("p", 1_000).and("two", written[0]);
        };
        store.lists(one).has(primary).has(two).pass(Duration.ofSeconds(2));
        assertThat(failure()).isEqualTo(FailureKind.REPLICATION_BROKEN);
        store.pass(Duration.ofSeconds(5));
        assertThat(store.allows()).isFalse();
    }

    /** Its primary was asked seconds ago, which is no lag of the replicas. */
    @Test
    void lag_ofAStoreThatWakes_isKnownOnceThePrimaryWasAskedAnew() {
        setup.sleeps = true;
        restart();
        store.lists(one, two).has(primary).pass(Dormancy.AFTER.plusSeconds(25));
        assertThat(store.live.isDormant()).isTrue();
        for (int i = 0; i < 20; i++) {
            assertThat(store.live.needsNewReadings(null, store.now)).isTrue();
            while (store.live.needsNewReadings(null, store.now)) {
                store.tick();
            }
            assertThat(store.check(null).reason()).as("wake %s", i).isEqualTo(Reason.OK);
            store.pass(Dormancy.AFTER.plusSeconds(5).plusMillis(i * 377L));
        }
    }

    /** The replicas were asked as fast as they answered until the cache ended, and checks were refused meanwhile. */
    @Test
    void lag_whichIsCachedForLongerThanItProvesAnything_isReadInTime() {
        cache(Duration.ofSeconds(5));
        store.lists(one, two).has(primary).pass(MOMENT);
        for (int i = 0; i < 10_000; i++) {
            store.tick();
            assertThat(store.allows()).as("%s ms later", i).isTrue();
        }
        assertThat(one.count("look")).isLessThan(30);
    }

    /**
     * A cached lag was only read again when there was no time left, so that each slow answer refused writes for a
     * moment.
     */
    @Test
    void lag_whichIsCached_leavesTimeForASlowAnswer() {
        cache(Duration.ofSeconds(5));
        store.lists(one, two).has(primary).pass(MOMENT);
        for (int i = 0; i < 10_000; i++) {
            store.tick();
            assertThat(store.live.state().unprovenAtNanos() - store.now)
                    .as("what is left %s ms later", i)
                    .isGreaterThan(Duration.ofMillis(100).toNanos());
        }
    }

    /**
     * The first read check with a low threshold was refused: its primary had been asked long before, and replicas that
     * answered sooner were asked again much later.
     */
    @Test
    void lag_whenACheckBringsALowerThreshold_isMeasuredAnewAtOnce() {
        setup.threshold = 10;
        setup.probe = new ProbeSettings(Duration.ofMillis(300), Duration.ZERO, Duration.ofSeconds(1));
        for (int offset = 0; offset < 500; offset += 37) {
            restart();
            long[] written = {0};
            store.world = () -> primary.position = one.position = two.position = Applied.of("p", ++written[0]);
            store.lists(one, two).has(primary).pass(Duration.ofSeconds(3).plusMillis(offset));
            long asked = store.now;
            while (store.live.needsNewReadings(0.1, store.now)) {
                store.tick();
            }
            assertThat(store.check(0.1).reason()).as("offset %s", offset).isEqualTo(Reason.OK);
            assertThat(Duration.ofNanos(store.now - asked)).isLessThan(Duration.ofMillis(10));
        }
    }

    /** After a reload, the old store had to go after ten seconds, when a steady lag of twelve was not known yet. */
    @Test
    void lag_thatIsSteadyAndWithinTheThreshold_isKnownBeforeTheLimitOfAReload() {
        setup.threshold = 30;
        restart();
        CompletableFuture<Void> read = store.store.read(RunningStores.readLimit(store.store.config()));
        long[] written = {20_000};
        store.world = () -> {
            wrote(++written[0]);
            one.position = Applied.of("p", written[0] - 12_000);
        };
        store.lists(one).has(primary);
        while (!read.isDone()) {
            store.tick();
        }
        assertThat(store.allows()).isTrue();

        setup.threshold = 1e300;
        restart();
        assertThat(RunningStores.readLimit(store.store.config())).isEqualTo(Duration.ofMinutes(5));
    }

    /** Whom it follows was asked once a second, whatever was configured. */
    @Test
    void servers_ofADormantStore_areAskedAsRarelyAsConfigured() {
        setup.sleeps = true;
        restart();
        store.lists(one, two).has(primary).pass(Dormancy.AFTER.plusSeconds(15));
        long before = one.asked.size();
        store.pass(Duration.ofMinutes(1));
        assertThat(one.asked.size() - before).isBetween(5L, 7L);
    }

    /** The page showed a healthy store in red: its lag contained the time since the primary was last asked. */
    @Test
    void report_ofADormantStore_leavesOutTheTimeSinceThePrimaryWasAsked() {
        setup.sleeps = true;
        restart();
        store.lists(one, two).has(primary).pass(Dormancy.AFTER.plusSeconds(25));
        assertThat(store.live.isDormant()).isTrue();
        for (int i = 0; i < 20; i++) {
            store.pass(Duration.ofMillis(977));
            assertThat(lastKnown()).isEqualTo(Reason.OK);
        }
        store.world = () -> wrote(store.now);
        store.pass(Duration.ofSeconds(40));
        assertThat(lastKnown()).isEqualTo(Reason.THRESHOLD_EXCEEDED);
    }

    /**
     * {@code freno status --hosts} and {@code freno explain} said that such a host counts, although the store took
     * writes in spite of it.
     */
    @Test
    void report_ofAHostThatIgnoreHostsCountLeavesOut_saysThatItDoesNotCount() {
        setup.ignoredHosts = 1;
        restart();
        two.refuses = ScriptedServer.failure(FailureKind.CONNECT, Retry.SOON);
        store.lists(one, two).has(primary).pass(Duration.ofSeconds(3));
        assertThat(store.allows()).isTrue();
        assertThat(statuses()).containsExactly(HostStatus.COUNTED, HostStatus.IGNORED);
        one.refuses = two.refuses;
        one.breaks = two.refuses;
        store.pass(Duration.ofSeconds(3));
        assertThat(store.allows()).isFalse();
        assertThat(statuses()).containsExactly(HostStatus.COUNTED, HostStatus.COUNTED);
    }

    private List<HostStatus> statuses() {
        return store
                .store
                .report(new InventoryState("static list", 2, 0L, null, null))
                .hosts(store.live.state().spec().metrics().getFirst(), store.moment())
                .stream()
                .map(HostReading::status)
                .toList();
    }

    private Reason lastKnown() {
        return store.store
                .report(new InventoryState("static list", 2, 0L, null, null))
                .lastKnown(store.moment())
                .verdict(store.moment())
                .reason();
    }

    /** Of Aurora PostgreSQL nobody saw which databases are read-only, nor why its writer is. */
    @Test
    void value_ofAServerThatKnowsItsOwnLag_hasItsNote() {
        one.hasOwnSignal = true;
        one.note = "read-only databases: shop";
        store.lists(one).has(primary).pass(MOMENT);
        assertThat(store.live.hosts(0).getFirst().reading())
                .isInstanceOfSatisfying(
                        Reading.Value.class,
                        value -> assertThat(value.note()).asString().isEqualTo(one.note));
    }

    /** People ignore their primary, since it has no lag; its position is the clock all the same. */
    @Test
    void hosts_whenThePrimaryIsIgnored_itIsAskedWhereItIs() {
        setup.ignored = List.of("db:1");
        restart();
        store.lists(primary, one, two).pass(MOMENT);
        assertThat(store.allows()).isTrue();
        assertThat(primary.asked).contains("written").doesNotContain("ask 0");
    }

    @Test
    void lag_ofAServerThatNobodyFollows_isAFailure() {
        store.lists(primary, one, two.follows()).pass(MOMENT);
        assertThat(failure()).isEqualTo(FailureKind.NOT_A_REPLICA);
    }

    /** A store that lists only its primary never had a value of such a metric, and nobody could ever write. */
    @Test
    void metricOfThePrimary_whenNobodyFollowsIt_isAskedOfTheOnlyServer() {
        setup.others = List.of(
                new MetricSpec("threads", 10, Duration.ofSeconds(2).toNanos(), Measure.NUMBER, false, Ask.PRIMARY));
        restart();
        primary.number = 5;
        store.lists(primary).pass(MOMENT);
        assertThat(store.live.state().aggregates().get(1)).isInstanceOf(Aggregate.Collected.class);
    }

    /** Checks said that it does not answer in time, so people looked for load and firewalls. */
    @Test
    void metricOfThePrimary_whenTheOnlyServerIsAReplicaThatRefusesFreno_failsForThatReason() {
        setup.others = List.of(
                new MetricSpec("threads", 10, Duration.ofSeconds(2).toNanos(), Measure.NUMBER, false, Ask.PRIMARY));
        restart();
        one.refuses = ScriptedServer.failure(FailureKind.AUTH, Retry.LATER);
        store.lists(one).pass(Duration.ofSeconds(5));
        assertThat(((Verdict.Measured) store.check(null)).decisive().failure()).isEqualTo(FailureKind.AUTH);
        restart();
        one.refuses = null;
        one.hidesSources = FailureKind.AUTH;
        store.lists(one).pass(Duration.ofSeconds(5));
        assertThat(((Verdict.Measured) store.check(null)).decisive().failure()).isEqualTo(FailureKind.AUTH);
    }

    @Test
    void metricOfThePrimary_isAskedOfItAlsoWhereItIsNotListedAndAfterAPromotion() {
        setup.others = List.of(
                new MetricSpec("threads", 10, Duration.ofSeconds(2).toNanos(), Measure.NUMBER, false, Ask.PRIMARY));
        restart();
        primary.number = 5;
        one.number = 50;
        store.lists(one, two).has(primary).pass(MOMENT);
        assertThat(store.allows()).isTrue();
        one.follows();
        two.follows(one);
        store.pass(Duration.ofSeconds(2));
        Verdict verdict = store.check(null);
        assertThat(verdict.reason()).isEqualTo(Reason.THRESHOLD_EXCEEDED);
        assertThat(((Verdict.Measured) verdict).decisive().host()).isEqualTo(one.address);
    }

    @Test
    void hostsChanged_whenAllLeave_endsAllConnections() {
        store.lists(primary, one, two).pass(MOMENT);
        store.lists().pass(Duration.ofSeconds(1));
        assertThat(store.loops()).isZero();
        assertThat(List.of(primary.open, one.open, two.open)).containsOnly(0);
    }

    /** freno's sessions kept a database from being dropped or renamed, whatever an operator skipped. */
    @Test
    void skipHost_ofAllHosts_endsTheConnectionsUntilOneCountsAgain() {
        setup.ask = Ask.ALL;
        restart();
        primary.term = new Term(true, 1, "c");
        one.term = new Term(false, 1, "c");
        store.lists(primary, one).pass(MOMENT);
        store.store.rulesChanged(skipping(one));
        store.pass(MOMENT);
        assertThat(primary.open + one.open)
                .as("people see when it is up to date")
                .isEqualTo(2);
        assertThat(store.allows()).isTrue();
        store.store.rulesChanged(skipping(primary, one));
        store.pass(MOMENT);
        assertThat(primary.open + one.open).isZero();
        store.pass(Duration.ofSeconds(10));
        assertThat(store.allows()).isFalse();
        store.store.rulesChanged(Rules.NONE);
        store.pass(MOMENT);
        assertThat(store.allows()).isTrue();
    }

    @Test
    void skipHost_ofAllReplicas_leavesTheConnectionToTheirPrimary() {
        store.lists(one).has(primary).pass(MOMENT);
        store.store.rulesChanged(skipping(one));
        store.pass(MOMENT);
        assertThat(primary.open).as("a metric of the primary still counts").isOne();
    }

    private static Rules skipping(ScriptedServer... servers) {
        return Rules.of(Stream.of(servers)
                .map(server -> new SkippedHost(server.address.toString(), Expiry.NEVER, RuleOrigin.at(0)))
                .toList());
    }
}
