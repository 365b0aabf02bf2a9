package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.CheckReason;
import dev.freno.core.position.ReplicationPosition;
import dev.freno.core.reading.HostReading;
import dev.freno.core.reading.HostStatus;
import dev.freno.core.reading.KnownProblem;
import dev.freno.core.reading.MetricAggregate;
import dev.freno.core.reading.MetricReading;
import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.ProbeTarget;
import dev.freno.core.store.MetricUnitKind;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.sources.StoreHostInventory.DiscoveryStatus;
import dev.freno.server.stores.mysql.GtidSet;
import dev.freno.server.stores.mysql.MariaDbPosition;
import dev.freno.server.stores.postgresql.WalPosition;
import dev.freno.server.stores.probe.DatabaseSession.StandbyOrSlotReading;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.stores.report.StoreReport;
import dev.freno.server.stores.topology.ServerStatus.SourceChannel;
import dev.freno.server.stores.topology.ServerStatus.Timeline;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the lag is when another server takes the writes, or an address leads to another server. */
class FailoverTest extends ThreeServerFixture {
    /** What was said until then: "not a replica", forever. */
    @Test
    void promotionWithinTheHostListIsRecognizedWithinSeconds() {
        store.listHosts(primary, one, two).advanceTime(MOMENT);
        primary.refuses = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
        primary.breaks = primary.refuses;
        one.replicatingFrom();
        one.position = ScriptedPosition.of("p", 0).withTransactions("one", 1);
        two.replicatingFrom(one);
        two.position = one.position;
        store.advanceTime(Duration.ofSeconds(2));
        assertThat(failureKind()).as("the old primary is listed, and dead").isEqualTo(ProbeFailureKind.CONNECT);
        store.listHosts(one, two).advanceTime(MOMENT);
        assertThat(store.allowsWrites()).isTrue();
        assertThat(store.live.hostReadings(0))
                .extracting(host -> host.status().name())
                .containsExactly("PRIMARY", "COUNTED");
    }

    /**
     * The old primary takes no writes any more, and is idle. Who has all of it may lack all of the new one, and was
     * taken for up to date until it was asked again.
     */
    @Test
    void replicaCaughtUpWithTheOldPrimaryIsMeasuredAgainstTheNewOne() {
        restartWithCache(Duration.ZERO);
        store.listHosts(one, two).addUnlistedServer(primary).advanceTime(Duration.ofSeconds(5));
        primary.isReadOnly = true;
        store.advanceTime(MOMENT);
        assertThat(store.check(null).reason()).isEqualTo(CheckReason.READ_ONLY);
        one.replicatingFrom();
        one.position = ScriptedPosition.of("p", 0).withTransactions("one", 1);
        store.advanceTime(Duration.ofSeconds(2));
        two.replicatingFrom(one);
        assertRefusesFor(Duration.ofMillis(3_000));
        two.position = one.position;
        store.advanceTime(MOMENT);
        assertThat(store.allowsWrites()).isTrue();
    }

    /** The cache kept a lag that the failover had disproved, so that jobs were refused until it ended. */
    @Test
    void failoverInvalidatesTheCachedLag() {
        setup.threshold = 60;
        restartWithCache(Duration.ofSeconds(30));
        store.listHosts(one, two).addUnlistedServer(primary).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();
        one.replicatingFrom();
        two.replicatingFrom(one);
        one.position = two.position = ScriptedPosition.of("p", 0).withTransactions("one", 1);
        store.advanceTime(Duration.ofSeconds(2));
        assertThat(store.allowsWrites()).isTrue();
    }

    /** The first was never counted again once the second took writes, too: a yes while it was 16 s behind. */
    @Test
    void primaryPairMeasuresLagBothWaysOnceBothAreWritable() {
        primary.replicatingFrom(one);
        one.isReadOnly = true;
        long[] written = {0, 0};
        boolean[] isStuck = {false};
        store.world = () -> {
            written[0]++;
            written[1] += one.isReadOnly ? 0 : 1;
            one.position = ScriptedPosition.of("p", written[0]).withTransactions("one", written[1]);
            primary.position = isStuck[0] ? ScriptedPosition.of("p", written[0]) : one.position;
        };
        store.listHosts(primary, one).advanceTime(Duration.ofSeconds(5));
        assertThat(store.allowsWrites()).isTrue();
        one.isReadOnly = false;
        store.advanceTime(Duration.ofSeconds(5));
        assertThat(store.allowsWrites()).isTrue();
        isStuck[0] = true;
        store.advanceTime(Duration.ofMillis(1_100));
        assertThat(store.allowsWrites()).isFalse();
    }

    /**
     * When one caught up after the last write, the other one passed for a server with another history: jobs were
     * refused until somebody wrote.
     */
    @Test
    void primaryPairAllowsWritesWhenOneCatchesUpAfterTheLastWrite() {
        primary.replicatingFrom(one);
        primary.position = parseGtids("id1:1-100,id2:1-50");
        store.listHosts(primary, one);
        for (int applied = 10; applied <= 100; applied += 10) {
            one.position = parseGtids("id1:1-" + applied + ",id2:1-50");
            store.advanceTime(MOMENT);
        }
        store.advanceTime(Duration.ofSeconds(2));
        assertThat(store.allowsWrites()).isTrue();

        for (int written = 1; written <= 10; written++) {
            one.position = parseGtids("id1:1-100,id2:1-" + written);
            store.advanceTime(MOMENT);
        }
        assertThat(failureKind()).as("its log was reset").isEqualTo(ProbeFailureKind.REPLICATION_BROKEN);
    }

    /**
     * Nobody had reset the channel of the new primary, and the old one was up again: a yes for as long as it ran,
     * although the replica of the new primary applied nothing.
     */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void newPrimarysWritesAreMeasuredAlthoughItsOldChannelWasNotReset(boolean isMariaDb) {
        Function<Long, ReplicationPosition> written = isMariaDb
                ? number -> MariaDbPosition.parse("0-id2-" + number + ";0-id1-18", false)
                : number -> parseGtids("id1:1-18,id2:1-" + number);
        ReplicationPosition old = isMariaDb ? MariaDbPosition.parse("0-id1-18;", false) : parseGtids("id1:1-18");
        for (ScriptedServer listed : List.of(one, primary)) {
            restart();
            long[] transactions = {100};
            boolean[] isStuck = {false};
            primary.position = old;
            one.sources = List.of(new SourceChannel(primary.address, primary.id, true, false));
            two.replicatingFrom(one);
            store.world = () -> {
                transactions[0]++;
                one.position = written.apply(transactions[0]);
                two.position = isStuck[0] ? two.position : one.position;
            };
            store.addUnlistedServer(primary)
                    .addUnlistedServer(one)
                    .listHosts(listed, two)
                    .advanceTime(Duration.ofSeconds(3));
            assertThat(store.allowsWrites())
                    .as("an old primary that is listed lacks what the new one writes")
                    .isEqualTo(listed == one);
            isStuck[0] = true;
            store.advanceTime(Duration.ofMillis(1_100));
            assertRefusesFor(Duration.ofSeconds(5));
        }
    }

    /**
     * The old primary was up again, and the new one got its connection there back, since nobody had ended that: a yes
     * for as long as the old one lacked what the new one wrote.
     */
    @Test
    void newPrimaryReconnectingToTheOldOneDoesNotUndoTheFailover() {
        long[] written = {0};
        primary.position = one.position = two.position = parseGtids("id1:1-18");
        two.replicatingFrom(one);
        store.listHosts(primary, one, two).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();

        primary.refuses = primary.breaks = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
        one.sources = List.of(new SourceChannel(primary.address, primary.id, true, false));
        store.world = () -> one.position = two.position = parseGtids("id1:1-18,id2:1-" + ++written[0]);
        store.advanceTime(Duration.ofSeconds(3));
        primary.refuses = primary.breaks = null;
        one.replicatingFrom(primary);
        store.advanceTime(Duration.ofMillis(1_500));
        assertRefusesFor(Duration.ofSeconds(5));
        assertThat(((MetricAggregate.Failed) lagAggregate()).failure().cause())
                .isEqualTo(KnownProblem.TWO_POSSIBLE_PRIMARIES);
        assertThat(report().hosts().getFirst().get(1).reading())
                .as("what it said as a replica is of no interest")
                .isNull();

        reload();
        store.world = () -> one.position = two.position = parseGtids("id1:1-18,id2:1-" + ++written[0]);
        store.listHosts(primary, one, two).advanceTime(Duration.ofMillis(1_500));
        assertRefusesFor(Duration.ofSeconds(5));

        store.world = () -> {
            written[0]++;
            primary.position = parseGtids("id1:1-" + (18 + written[0]));
            one.position = two.position = parseGtids("id1:1-" + (18 + written[0]) + ",id2:1-" + written[0]);
        };
        store.advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites())
                .as("it writes again, and all others have that")
                .isTrue();
    }

    /** The new primary took no writes any more, since a switchover was to follow: the old one counted as one again. */
    @Test
    void newPrimaryTurningReadOnlyDoesNotUndoTheFailover() {
        for (int millis = 0; millis < 1_000; millis += 83) {
            restart();
            one.isReadOnly = false;
            long[] written = {0};
            primary.position = one.position = two.position = parseGtids("id1:1-18");
            store.listHosts(primary, one, two).advanceTime(Duration.ofSeconds(3));
            primary.refuses = primary.breaks = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
            one.sources = List.of(new SourceChannel(primary.address, primary.id, true, false));
            two.replicatingFrom(one);
            store.world = () -> one.position = two.position = parseGtids("id1:1-18,id2:1-" + ++written[0]);
            store.advanceTime(Duration.ofSeconds(3));
            primary.refuses = primary.breaks = null;
            store.advanceTime(Duration.ofMillis(millis));
            one.isReadOnly = true;
            store.world = () -> {};
            assertRefusesFor(Duration.ofSeconds(3));
        }
    }

    /**
     * The new primary was down, and what names the hosts did so no longer: the old one counted as the primary again,
     * although it lacked all that the new one had written.
     */
    @Test
    void oldPrimaryStaysReplacedUntilItWritesWhenTheNewOneIsDownAndUnlisted() {
        long[] written = {0};
        primary.position = one.position = two.position = parseGtids("id1:1-18");
        store.listHosts(primary, one, two).advanceTime(Duration.ofSeconds(3));
        primary.refuses = primary.breaks = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
        one.replicatingFrom();
        two.replicatingFrom(one);
        store.world = () -> one.position = two.position = parseGtids("id1:1-18,id2:1-" + ++written[0]);
        store.advanceTime(Duration.ofSeconds(3));
        store.world = () -> {};
        primary.refuses = primary.breaks = null;
        two.replicatingFrom(primary);
        store.advanceTime(Duration.ofSeconds(1));
        one.refuses = one.breaks = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
        store.advanceTime(Duration.ofSeconds(1));
        store.listHosts(primary, two);
        assertRefusesFor(Duration.ofSeconds(5));

        primary.position = parseGtids("id1:1-19");
        two.position = parseGtids("id1:1-19,id2:1-" + written[0]);
        store.advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).as("it is the primary again").isTrue();
    }

    /** A replica was lost in a failover: a yes for as long as the old primary ran, as if both were shards. */
    @Test
    void replicaStrandedOnTheOldPrimaryIsMeasuredAgainstTheNewOne() {
        long[] written = {0};
        primary.position = parseGtids("id1:1-18");
        one.replicatingFrom();
        two.replicatingFrom(primary);
        two.position = primary.position;
        ScriptedServer three = new ScriptedServer(4).replicatingFrom(one);
        store.world = () -> {
            written[0]++;
            one.position = three.position = parseGtids("id1:1-18,id2:1-" + written[0]);
        };
        store.addUnlistedServer(primary)
                .addUnlistedServer(one)
                .listHosts(two, three)
                .advanceTime(Duration.ofMillis(1_500));
        assertRefusesFor(Duration.ofSeconds(5));
        two.replicatingFrom(one);
        store.world = () -> {
            written[0]++;
            one.position = two.position = three.position = parseGtids("id1:1-18,id2:1-" + written[0]);
        };
        store.advanceTime(MOMENT);
        assertThat(store.allowsWrites()).isTrue();
    }

    /**
     * The same as long as the new primary still named a server from which it once got its writes, and which follows it
     * now.
     */
    @Test
    void strandedReplicaIsDetectedWhenTheNewPrimaryHasAStaleChannelToItsOwnReplica() {
        long[] written = {0};
        primary.position = parseGtids("id1:1-18");
        two.replicatingFrom(primary);
        two.position = primary.position;
        ScriptedServer three = new ScriptedServer(4).replicatingFrom(one);
        one.sources = List.of(new SourceChannel(three.address, three.id, true, false));
        store.world = () -> {
            written[0]++;
            one.position = three.position = parseGtids("id1:1-18,id2:1-" + written[0]);
        };
        store.addUnlistedServer(primary)
                .addUnlistedServer(one)
                .listHosts(two, three)
                .advanceTime(Duration.ofMillis(1_500));
        assertRefusesFor(Duration.ofSeconds(5));
    }

    /** Two shards write side by side, and share no history. */
    @Test
    void replicasOfTwoShardsAreEachMeasuredAgainstTheirOwnPrimary() {
        long[] written = {0};
        one.replicatingFrom();
        ScriptedServer three = new ScriptedServer(4).replicatingFrom(one);
        store.world = () -> {
            written[0]++;
            primary.position = two.position = parseGtids("id1:1-" + 2 * written[0]);
            one.position = three.position = parseGtids("id2:1-" + written[0]);
        };
        store.listHosts(primary, one, two, three).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();
    }

    /**
     * The address that the replica uses leads to another database for freno, and people give the same number to both
     * primaries: a yes for as long as that one stood still.
     */
    @Test
    void writesAreRefusedWhenThePrimarysAddressLeadsFrenoToAnotherDatabase() {
        long[] written = {4_000};
        primary.id = "1";
        primary.position = MariaDbPosition.parse("0-1-6;0-1-6", false);
        one.replicatingFrom(primary);
        store.world = () -> one.position = MariaDbPosition.parse("0-1-" + ++written[0] + ";", false);
        store.listHosts(one).addUnlistedServer(primary).advanceTime(Duration.ofMillis(1_500));
        assertRefusesFor(Duration.ofSeconds(5));
        assertThat(((MetricAggregate.Failed) lagAggregate()).failure().detail())
                .startsWith("freno reaches a server at db:1");
    }

    /** A replica that was written to by mistake is no primary: its own replicas may lack what the primary writes. */
    @Test
    void relayWithErrantTransactionsIsStillMeasuredAgainstThePrimary() {
        long[] written = {100};
        boolean[] isCutOff = {false};
        two.replicatingFrom(one);
        store.world = () -> {
            written[0]++;
            primary.position = parseGtids("id1:1-" + written[0]);
            one.position = two.position = isCutOff[0] ? one.position : parseGtids("id1:1-" + written[0] + ",id2:1-3");
        };
        store.listHosts(primary, one, two).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();
        one.sources = List.of(new SourceChannel(primary.address, primary.id, true, false));
        isCutOff[0] = true;
        store.advanceTime(Duration.ofMillis(1_100));
        assertRefusesFor(Duration.ofSeconds(5));
        isCutOff[0] = false;
        one.replicatingFrom(primary);
        store.advanceTime(MOMENT);
        assertThat(store.allowsWrites()).isTrue();
    }

    /** It was written to by mistake long ago, and has lost its connection: the idle primary was called replaced. */
    @Test
    void disconnectedReadOnlyReplicaWithErrantTransactionsIsNotAFailover() {
        primary.position = two.position = parseGtids("id1:1-18");
        one.position = parseGtids("id1:1-18,id2:1-3");
        one.isReadOnly = true;
        store.listHosts(primary, one, two).advanceTime(Duration.ofSeconds(3));
        one.sources = List.of(new SourceChannel(primary.address, primary.id, true, false));
        store.advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();
    }

    /** It led while freno stood still, and takes no writes now: a yes by what the old primary has. */
    @Test
    void failoverDuringAPauseOfFrenoStillRefusesWrites() {
        primary.position = one.position = two.position = parseGtids("id1:1-18");
        store.listHosts(primary, one, two).advanceTime(Duration.ofSeconds(3));
        store.now += Duration.ofSeconds(5).toNanos();
        one.position = parseGtids("id1:1-18,id2:1-3");
        one.isReadOnly = true;
        one.sources = List.of(new SourceChannel(primary.address, primary.id, true, false));
        store.advanceTime(Duration.ofSeconds(3));
        assertRefusesFor(Duration.ofSeconds(1));
    }

    /**
     * A service's address leads new connections to the new primary, and freno's stayed with the old one: a yes by what
     * that does not write, and then a no forever.
     */
    @Test
    void failoverBehindAServiceAddressReconnectsToTheNewPrimary() {
        store.listHosts(two);
        pointServiceAddressTo(primary);
        store.advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();

        one.replicatingFrom();
        one.position = ScriptedPosition.of("p", 0).withTransactions("one", 1);
        pointServiceAddressTo(one);
        store.advanceTime(Duration.ofSeconds(1).plus(MOMENT));
        for (int i = 0; i < 3_000; i++) {
            store.advanceOneMillisecond();
            assertThat(store.allowsWrites())
                    .as("it lacks what was written %s ms ago", 1_300 + i)
                    .isFalse();
        }
        two.position = one.position;
        store.advanceTime(MOMENT);
        assertThat(store.allowsWrites()).isTrue();
        assertThat(primary.open).isZero();
    }

    /** Where the old connection stays, it is tried again every few seconds, and never believed. */
    @Test
    void serviceAddressThatStillLeadsToTheOldPrimaryIsNamedInTheRefusal() {
        two.sources = List.of(new SourceChannel(SERVICE, one.id, true));
        store.listHosts(two);
        store.servers.put(SERVICE, primary);
        store.advanceTime(Duration.ofSeconds(60));
        assertThat(store.allowsWrites()).isFalse();
        assertThat(((MetricAggregate.Failed) lagAggregate()).failure().detail()).contains("db:9", "another server");
        assertThat(primary.countRequests("connect")).isBetween(5L, 15L);
    }

    /**
     * The source of hosts is silent, and the address of a pod that is gone belongs to another team's: its lag decided
     * about the store.
     */
    @Test
    void foreignDatabaseAtAKnownAddressCountsOnlyOnceDiscoveryConfirmsIt() {
        ScriptedServer foreign = new ScriptedServer(2).replicatingFrom(new ScriptedServer(7));
        foreign.id = "foreign";
        store.listHosts(one, two)
                .addUnlistedServer(primary)
                .addUnlistedServer(new ScriptedServer(7))
                .advanceTime(MOMENT);
        store.store.setHostDiscoveryFailing(true);
        one.breaks = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
        store.servers.put(one.address, foreign);
        store.advanceTime(Duration.ofSeconds(20));
        assertThat(store.allowsWrites()).isFalse();
        assertThat(((MetricAggregate.Failed) lagAggregate()).failure().detail()).contains("another database");
        assertThat(foreign.countRequests("connect")).isLessThan(10);

        store.store.setHostDiscoveryFailing(false);
        store.advanceTime(MOMENT);
        assertThat(store.allowsWrites()).as("it belongs to the store").isTrue();
    }

    /** After a reload, the other team's database would have passed for the replica that had the address. */
    @Test
    void foreignDatabaseAtAKnownAddressStaysRejectedAfterAReload() {
        for (Duration known : List.of(Duration.ZERO, Duration.ofSeconds(20))) {
            restart();
            ScriptedServer foreign = new ScriptedServer(2).replicatingFrom(new ScriptedServer(7));
            foreign.id = "foreign";
            store.listHosts(one, two)
                    .addUnlistedServer(primary)
                    .addUnlistedServer(new ScriptedServer(7))
                    .advanceTime(MOMENT);
            store.store.setHostDiscoveryFailing(true);
            one.breaks = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
            store.servers.put(one.address, foreign);
            store.advanceTime(known);

            SteppedStore before = store;
            store = setup.buildStore();
            store.store.prepareToReplace(before.store);
            before.close();
            store.listHosts(foreign, two)
                    .addUnlistedServer(primary)
                    .addUnlistedServer(new ScriptedServer(7))
                    .advanceTime(Duration.ofSeconds(20));
            assertThat(((MetricAggregate.Failed) lagAggregate()).failure().detail())
                    .contains("another database");
            store.store.setHostDiscoveryFailing(false);
            store.advanceTime(MOMENT);
            assertThat(store.allowsWrites()).isTrue();
            one.breaks = null;
        }
    }

    /** A replica that was set up again, or another one of the same primary. */
    @Test
    void rebuiltReplicaAtAKnownAddressCountsWhileDiscoveryIsFailing() {
        ScriptedServer rebuilt = new ScriptedServer(2).replicatingFrom(primary);
        rebuilt.id = "rebuilt";
        store.listHosts(one, two).addUnlistedServer(primary).advanceTime(MOMENT);
        store.store.setHostDiscoveryFailing(true);
        one.breaks = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
        store.servers.put(one.address, rebuilt);
        store.advanceTime(Duration.ofSeconds(5));
        assertThat(store.allowsWrites()).isTrue();
    }

    /**
     * A replica that joined later was not known to follow the old primary, so that what was read of it before went on
     * to count.
     */
    @Test
    void switchoverInvalidatesTheLastReadingOfAReplicaThatJoinedLater() {
        for (int offset = 0; offset < 1_000; offset += 83) {
            restart();
            primary.replicatingFrom();
            one.replicatingFrom(primary);
            two.replicatingFrom(primary);
            long[] written = {0, 0};
            store.world = () -> {
                written[0]++;
                primary.position = one.position = two.position = ScriptedPosition.of("p", written[0]);
            };
            store.listHosts(primary, one).advanceTime(Duration.ofSeconds(3));
            store.listHosts(primary, one, two).advanceTime(Duration.ofSeconds(3).plusMillis(offset));
            assertThat(store.allowsWrites()).isTrue();
            one.replicatingFrom();
            primary.replicatingFrom(one);
            two.replicatingFrom(one);
            store.world = () -> {
                written[1]++;
                primary.position =
                        one.position = ScriptedPosition.of("p", written[0]).withTransactions("one", written[1]);
            };
            long since = store.now;
            long lastYes = 0;
            for (int i = 0; i < 2_000; i++) {
                store.advanceOneMillisecond();
                lastYes = store.allowsWrites() ? store.now - since : lastYes;
            }
            assertThat(Duration.ofNanos(lastYes)).as("offset %s", offset).isLessThan(Duration.ofMillis(600));
        }
    }

    /**
     * What the old primary had said at its own address counted although it does not answer there any more, and says
     * something else at the service's: by that it led on, and its replicas were up to date.
     */
    @Test
    void switchoverOfAPrimaryWithTwoAddressesUsesItsLatestStatus() {
        ScriptedServer service = new ScriptedServer(9);
        service.id = primary.id;
        one.sources = two.sources = List.of(new SourceChannel(service.address, primary.id, true));
        store.addUnlistedServer(service).listHosts(primary, one, two).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();

        primary.breaks = primary.refuses = ScriptedServer.failure(ProbeFailureKind.TIMEOUT, ReconnectPolicy.SOON);
        one.replicatingFrom();
        long[] written = {0};
        store.world = () -> one.position = ScriptedPosition.of("p", 0).withTransactions("one", ++written[0]);
        service.isReadOnly = true;
        store.advanceTime(MOMENT);
        service.sources = List.of(new SourceChannel(service.address, one.id, true));
        long lastYes = 0;
        for (int i = 0; i < 5_000; i++) {
            store.advanceOneMillisecond();
            lastYes = store.allowsWrites() ? i : lastYes;
        }
        assertThat(lastYes).isLessThan(700);
    }

    /**
     * While a primary took no writes, another one could lead for a moment. What its replicas lacked of that one was
     * forgotten.
     */
    @Test
    void transactionsThePrimaryReceivedWhileReadOnlyCountAsLag() {
        setup.threshold = 0.3;
        restart();
        setPrimaryPosition(1);
        one.position = primary.position;
        store.listHosts(primary, one).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();
        primary.isReadOnly = true;
        store.advanceTime(Duration.ofMillis(400));
        primary.position = ScriptedPosition.of("p", 1).withTransactions("other", 1);
        primary.isReadOnly = false;
        assertRefusesFor(Duration.ofMillis(1_000));
        one.position = primary.position;
        store.advanceTime(MOMENT);
        assertThat(store.allowsWrites()).isTrue();
    }

    /**
     * After a failover behind the service's address, the new primary was taken for another team's database: jobs were
     * refused until the source answered.
     */
    @Test
    void failoverBehindAServiceAddressIsRecognizedWhileDiscoveryIsFailing() {
        store.listHosts(two);
        pointServiceAddressTo(primary);
        store.advanceTime(Duration.ofSeconds(3));
        store.store.setHostDiscoveryFailing(true);
        one.replicatingFrom();
        pointServiceAddressTo(one);
        store.advanceTime(Duration.ofSeconds(5));
        assertThat(store.allowsWrites()).isTrue();
    }

    /**
     * What a replica had said at its former address made an old primary one of two, although that replica had taken
     * over: a yes while the old one was silent.
     */
    @Test
    void failoverToAReplicaWithANewAddressRefusesWritesWhileTheOldPrimaryIsUnreachable() {
        ScriptedServer moved = new ScriptedServer(12).replicatingFrom(primary);
        moved.id = one.id;
        store.listHosts(primary, one, two).advanceTime(MOMENT);
        one.refuses = ScriptedServer.failure(ProbeFailureKind.TIMEOUT, ReconnectPolicy.SOON);
        one.breaks = one.refuses;
        skipHost(one);
        store.listHosts(primary, one, moved, two).advanceTime(MOMENT);
        assertThat(store.allowsWrites()).isTrue();

        primary.refuses = one.refuses;
        primary.breaks = one.refuses;
        moved.replicatingFrom();
        moved.position = ScriptedPosition.of("p", 0).withTransactions("moved", 1);
        two.replicatingFrom(moved);
        two.position = moved.position;
        store.advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isFalse();
    }

    /**
     * When its last replica joined again, an old primary counted as one that takes writes until it was asked: a yes for
     * as long.
     */
    @Test
    void replicaOfAReadOnlyOldPrimaryRefusesWritesFromTheMomentItJoins() {
        ScriptedServer old = new ScriptedServer(4);
        old.isReadOnly = true;
        one.replicatingFrom(old);
        setPrimaryPosition(1);
        two.position = primary.position;
        store.listHosts(primary, two, old).advanceTime(MOMENT);
        for (int i = 0; i < 3; i++) {
            store.listHosts(primary, two, old, one);
            for (int tick = 0; tick < 300; tick++) {
                store.advanceOneMillisecond();
                assertThat(store.allowsWrites()).as("%s ms later", tick).isFalse();
            }
            store.listHosts(primary, two, old).advanceTime(MOMENT);
        }
    }

    /**
     * A primary that says by itself that it leads was asked every half second at first: too rarely for a threshold
     * below that.
     */
    @Test
    void postgresPrimaryIsProbedOftenEnoughForALowThresholdFromTheStart() {
        setup.threshold = 0.3;
        restart();
        primary.term = new Timeline(true, 1, "c");
        one.term = new Timeline(false, 1, "c");
        store.listHosts(primary, one).advanceTime(Duration.ofMillis(100));
        for (int i = 0; i < 1_000; i++) {
            store.advanceOneMillisecond();
            assertThat(store.allowsWrites()).as("%s ms later", i).isTrue();
        }
    }

    /** Its successor may be back under another address. Once that one has not answered either, nobody else leads. */
    @Test
    void oldPostgresPrimaryCountsAgainOnceItsSuccessorIsGone() {
        primary.term = new Timeline(true, 1, "c");
        two.term = new Timeline(false, 1, "c");
        one.term = new Timeline(true, 2, "c");
        store.listHosts(primary, one.replicatingFrom(), two).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isFalse();

        ScriptedServer moved = new ScriptedServer(9);
        moved.refuses = ServerException.unreachable(new SocketTimeoutException("Connect timed out"));
        skipHost(moved);
        store.listHosts(primary, moved, two).advanceTime(Duration.ofSeconds(10));
        assertThat(store.allowsWrites()).isTrue();
    }

    /**
     * A store had two clusters, and what one primary told of its slots was forgotten when the other one answered: jobs
     * wrote while a slot was over its limit.
     */
    @Test
    void replicationSlotsOfBothClustersInAStoreCount() {
        setup.ask = ProbeTarget.ALL;
        setup.others = List.of(
                new MetricSpec("slots", 0.5, 5_000_000_000L, MetricUnitKind.SHARE, false, ProbeTarget.FOLLOWERS));
        restart();
        InstanceKey slot = new InstanceKey("slot.s", InstanceKey.NO_PORT);
        primary.term = new Timeline(true, 1, "a");
        one.replicatingFrom().term = new Timeline(true, 1, "b");
        one.followers = Map.of(slot, new StandbyOrSlotReading(new Value(0.1, store.now), false));
        store.world =
                () -> primary.followers = Map.of(slot, new StandbyOrSlotReading(new Value(1.19, store.now), false));
        store.listHosts(primary, one).advanceTime(Duration.ofSeconds(1));
        assertRefusesFor(Duration.ofSeconds(5));
        store.world = () -> primary.followers =
                one.followers = Map.of(slot, new StandbyOrSlotReading(new Value(0.1, store.now), false));
        store.advanceTime(Duration.ofSeconds(2));
        assertThat(store.allowsWrites()).isTrue();
    }

    /** A logical subscriber leads a cluster of its own. It counted with 0 s while it had been stuck for a minute. */
    @Test
    void logicalSubscriberIsReportedAsNotMeasuredAndDoesNotCount() {
        setup.ask = ProbeTarget.ALL;
        restart();
        primary.term = new Timeline(true, 1, "a");
        one.term = new Timeline(false, 1, "a");
        two.replicatingFrom().term = new Timeline(true, 1, "b");
        store.listHosts(primary, one, two).advanceTime(Duration.ofSeconds(1));
        assertThat(store.allowsWrites()).isTrue();
        assertThat(store.live.hostReadings(0))
                .extracting(HostReading::status)
                .containsExactly(HostStatus.PRIMARY, HostStatus.COUNTED, HostStatus.PRIMARY);
        assertThat(store.live.hostReadings(0).getLast().reading())
                .asString()
                .contains("the lag between them" + " is not measured");
    }

    /** The defect: after an upgrade of the primary, freno said of an old standby only that it follows no server. */
    @Test
    void standbyOfAnotherClusterRefusesWritesWithThatCause() {
        setup.ask = ProbeTarget.ALL;
        restart();
        primary.term = new Timeline(true, 1, "new");
        one.replicatingFrom().term = new Timeline(false, 1, "old");
        store.listHosts(primary, one).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isFalse();
        assertThat(store.live.hostReadings(0).getLast().reading())
                .isNotNull()
                .extracting(MetricReading::cause)
                .isEqualTo(KnownProblem.OTHER_CLUSTER);
    }

    /**
     * freno saw that the primary feeds standbys which the store does not list, and only said so in its answer to
     * explain.
     */
    @Test
    void primaryWithUnlistedStandbysCausesAWarning() {
        setup.ask = ProbeTarget.ALL;
        restart();
        primary.term = new Timeline(true, 1, "c");
        primary.standbys = 2;
        one.term = new Timeline(false, 1, "c");
        store.listHosts(primary, one).advanceTime(MOMENT);
        assertThat(store.allowsWrites()).isTrue();
        assertThat(store.live.hostReadings(0).getFirst().reading())
                .isInstanceOfSatisfying(
                        Value.class,
                        lag -> assertThat(lag.note())
                                .asString()
                                .startsWith("it feeds 2 standbys, and the store lists 1"));
        assertThat(report().unlistedReplicasWarning()).startsWith("db:1 feeds 2 standbys, and the store lists 1");
        setup.ignored = List.of("db:3");
        restart();
        store.listHosts(primary, one, two).advanceTime(MOMENT);
        assertThat(report().unlistedReplicasWarning())
                .as("a standby that is ignored is known")
                .isNull();
    }

    private StoreReport report() {
        return store.store.report(new DiscoveryStatus("static", 2, 0L, null, null));
    }

    /**
     * A standby was promoted by mistake. An operator had it left out, and it still was the primary: jobs were refused.
     */
    @Test
    void skippingAStandbyPromotedByMistakeAllowsWritesAgain() {
        primary.term = new Timeline(true, 1, "c");
        one.term = new Timeline(false, 1, "c");
        two.replicatingFrom().term = new Timeline(true, 2, "c");
        store.listHosts(primary, one, two).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).as("any of them may be right").isFalse();
        skipHost(two);
        store.advanceTime(MOMENT);
        assertThat(store.allowsWrites()).isTrue();
        two.refuses = two.breaks = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
        store.advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();
    }

    /** After a restart of freno, a standby that was skipped and promoted for a drill counted as the primary. */
    @Test
    void skippedPromotedStandbyDoesNotReplaceAnUnlistedPrimary() {
        setup.ask = ProbeTarget.ALL;
        restart();
        primary.term = new Timeline(true, 1, "c");
        one.term = new Timeline(false, 1, "c");
        two.replicatingFrom().term = new Timeline(true, 2, "c");
        two.position = ScriptedPosition.of("p", 0).withTransactions("two", 1);
        skipHost(two);
        store.addUnlistedServer(primary).listHosts(one, two).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();
        setPrimaryPosition(1);
        store.advanceTime(Duration.ofMillis(1_100));
        assertRefusesFor(Duration.ofSeconds(1));
    }

    /** Without GTIDs, Seconds_Behind_Source is 0 just after START REPLICA: one check was allowed. */
    @Test
    void secondsBehindSourceIsNotTrustedRightAfterStartReplica() {
        setup.lag = ServerSettings.LagMethod.BY_POSITION_IF_POSSIBLE;
        restart();
        primary.position = parseGtids("id1:1-18");
        one.position = GtidSet.parse("", true);
        one.sources = List.of(new SourceChannel(primary.address, primary.id, true, false));
        one.hasNoNumber = ProbeFailureKind.REPLICATION_BROKEN;
        store.addUnlistedServer(primary).listHosts(one).advanceTime(Duration.ofSeconds(3));
        one.hasNoNumber = null;
        assertRefusesFor(MOMENT);
        one.replicatingFrom(primary);
        assertRefusesFor(Duration.ofSeconds(2));
        store.advanceTime(Duration.ofSeconds(2));
        assertThat(store.allowsWrites())
                .as("the positions stay incomparable, so the replica's value counts")
                .isTrue();
    }

    /** The new primary applied its relay log, and seemed to have been reset: checks were refused until a write. */
    @Test
    void primaryThatCatchesUpWithItsReplicaIsNotABinlogReset() {
        primary.position = parseGtids("id9:1-10");
        one.position = parseGtids("id9:1-100");
        store.addUnlistedServer(primary).listHosts(one);
        for (int applied = 10; applied <= 100; applied += 10) {
            primary.position = parseGtids("id9:1-" + applied);
            store.advanceTime(MOMENT);
        }
        store.advanceTime(Duration.ofSeconds(1));
        assertThat(store.allowsWrites()).isTrue();
    }

    /** The binary log of the primary alone had been reset: checks were allowed for a moment after freno started. */
    @Test
    void replicaAheadOfItsPrimaryAtStartupRefusesWrites() {
        primary.position = parseGtids("id1:1-2");
        one.position = parseGtids("id1:1-18");
        store.addUnlistedServer(primary).listHosts(one);
        assertRefusesFor(Duration.ofSeconds(2));
    }

    /**
     * An operator skipped the primary while the one before it was down, which had led when it last answered: a yes,
     * although that one had no replica that was measured.
     */
    @Test
    void skippingTheOnlyReachablePostgresPrimaryDoesNotAllowWrites() {
        primary.term = new Timeline(true, 1, "c");
        one.replicatingFrom().term = new Timeline(true, 2, "c");
        ScriptedServer other = new ScriptedServer(4);
        other.term = new Timeline(true, 1, "other");
        two.replicatingFrom(other).term = new Timeline(false, 1, "other");
        store.listHosts(primary, one, two, other).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).as("the old primary follows nobody").isFalse();
        primary.refuses = primary.breaks = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
        store.advanceTime(Duration.ofSeconds(1));
        skipHost(one);
        assertRefusesFor(Duration.ofSeconds(3));
    }

    /** An operator skipped the new primary while the old one was down, which counted again: a yes. */
    @Test
    void skippingTheNewPrimaryWhileTheOldOneIsDownDoesNotAllowWrites() {
        long[] written = {0};
        ScriptedServer other = new ScriptedServer(4);
        primary.position = one.position = parseGtids("id1:1-18");
        two.replicatingFrom(other).position = other.position = parseGtids("id4:1-7");
        store.listHosts(primary, one, two, other).advanceTime(Duration.ofSeconds(3));
        primary.refuses = primary.breaks = ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);
        one.sources = List.of(new SourceChannel(primary.address, primary.id, true, false));
        store.world = () -> one.position = parseGtids("id1:1-18,id2:1-" + ++written[0]);
        store.advanceTime(Duration.ofSeconds(3));
        skipHost(one);
        assertRefusesFor(Duration.ofSeconds(3));
    }

    /** An old primary was kept, and took no writes: jobs were refused for as long as the new one named it. */
    @Test
    void oldPrimaryKeptReadOnlyAllowsWritesAfterTheFailover() {
        long[] written = {0};
        primary.position = parseGtids("id1:1-18");
        primary.isReadOnly = true;
        one.sources = List.of(new SourceChannel(primary.address, primary.id, true, false));
        two.replicatingFrom(one);
        store.world = () -> one.position = two.position = parseGtids("id1:1-18,id2:1-" + ++written[0]);
        store.addUnlistedServer(primary).listHosts(one, two).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();
    }

    /**
     * An old primary that was started without {@code standby.signal} leads, too. Both were said to give no usable
     * number.
     */
    @Test
    void twoPrimariesOnOneTimelineRefuseWritesWithThatReason() {
        setup.lag = ServerSettings.LagMethod.BY_POSITION_IF_POSSIBLE;
        setup.ask = ProbeTarget.ALL;
        restart();
        primary.term = new Timeline(true, 2, "c");
        primary.hasNoNumber = ProbeFailureKind.PARSE;
        one.term = new Timeline(true, 2, "c");
        one.hasNoNumber = ProbeFailureKind.PARSE;
        store.listHosts(primary, one.replicatingFrom()).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isFalse();
        assertThat(((MetricAggregate.Failed) lagAggregate()).failure().detail())
                .startsWith("several servers report that they are the primary");
    }

    /** The reason was said to be a primary that does not count bytes, with the advice to create an account there. */
    @Test
    void unreplayedWalMetricNamesAStandbyStillOnTheOldTimeline() {
        setup.lag = ServerSettings.LagMethod.TO_COME;
        restart();
        primary.term = new Timeline(true, 2, "c");
        primary.position = new WalPosition("c", 2, 200);
        one.term = new Timeline(false, 1, "c");
        one.position = new WalPosition("c", 1, 100);
        store.listHosts(primary, one).advanceTime(Duration.ofSeconds(3));
        assertThat(failureKind()).isEqualTo(ProbeFailureKind.REPLICATION_BROKEN);
        assertThat(((MetricAggregate.Failed) lagAggregate()).failure().detail())
                .isEqualTo("it is still on timeline 1, and its primary on 2");
        assertThat(((MetricAggregate.Failed) lagAggregate()).failure().cause())
                .as("the advice was for MySQL")
                .isEqualTo(KnownProblem.OLD_TIMELINE);
    }
}
