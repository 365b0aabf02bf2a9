package dev.freno.server.stores.postgresql;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.MetricReading.Value;
import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.InstanceKey;
import dev.freno.server.net.QueryResult;
import dev.freno.server.sources.KnownStandbys;
import dev.freno.server.stores.postgresql.ExpectedStandbys.FormerRole;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests which rows of {@code pg_stat_replication} count: cascades, listed hosts, namesakes and WAL archivers. */
class UnlistedStandbysTest {
    private static final double FAILED = Double.POSITIVE_INFINITY;
    private static final InstanceKey PRIMARY = host("10.0.0.1");

    private final FakeStandbyPoller poller = new FakeStandbyPoller();
    private final AtomicReference<KnownStandbys> saved = new AtomicReference<>(KnownStandbys.NONE);
    private Set<InstanceKey> listed = Set.of();
    private Set<InstanceKey> seeds = Set.of();
    private StandbyLagReader reader = newReader();

    /** The time of the next probe. The primary's LSN is the same number. */
    private int second = 100;

    /** A client of a WAL sender, which is caught up and has replied just now unless a test changes that. */
    private final class Client {
        final String name;
        final String address;
        final int connectedSecond = second;
        final String pid = String.valueOf(System.identityHashCode(this));

        @Nullable Long stuckAtLsn;

        boolean isAtSegmentStart;
        boolean isFrozen;

        Client(String name, String address) {
            this.name = name;
            this.address = address;
        }

        WalSender toRow(InstanceKey source) {
            long lsn = stuckAtLsn == null ? second : stuckAtLsn;
            return new WalSender(
                    source + "/" + pid,
                    source,
                    5432,
                    name,
                    address,
                    pid,
                    false,
                    lsn,
                    lsn,
                    isFrozen ? "" : "" + second,
                    true,
                    isAtSegmentStart,
                    lsn < second,
                    second - connectedSecond,
                    nanos());
        }
    }

    private static InstanceKey host(String name) {
        return new InstanceKey(name, 5432);
    }

    private StandbyLagReader newReader() {
        return new StandbyLagReader(poller, () -> new StandbyAddresses(listed, seeds), true);
    }

    private long nanos() {
        return Duration.ofSeconds(second).toNanos();
    }

    private static QueryResult row(@Nullable Object... cells) {
        List<@Nullable Object[]> rows = new ArrayList<>();
        rows.add(cells);
        return new QueryResult(List.of(), rows, 1);
    }

    /** Lets a standby answer at an address in the next probe, with the rows of the standbys that it feeds. */
    private void answer(String address, Client standby, boolean isConnected, Client... fed) {
        long lsn = standby.stuckAtLsn == null ? second : standby.stuckAtLsn;
        poller.reports.put(
                host(address),
                new StandbyReport(
                        standby.pid,
                        standby.name,
                        standby.address,
                        isConnected,
                        1,
                        null,
                        standby.connectedSecond,
                        lsn,
                        lsn,
                        List.of(fed).stream()
                                .map(client -> client.toRow(host(address)))
                                .toList(),
                        nanos()));
    }

    /** Probes the primary, lets a second pass, and returns each lag by name. */
    private Map<String, Double> probe(Client... direct) {
        Map<String, Double> lags = new HashMap<>();
        reader.computeLags(
                        PRIMARY,
                        row("7", "1", second, "db1", "10.0.0.1", second, "1:1:", 0),
                        FormerRole.NO_STANDBY,
                        List.of(direct).stream()
                                .map(client -> client.toRow(PRIMARY))
                                .toList(),
                        saved,
                        nanos())
                .forEach((name, lag) ->
                        lags.put(name.toString(), lag.reading() instanceof Value value ? value.value() : FAILED));
        second++;
        return lags;
    }

    /** Checks got 200 while a cascading standby was paused. */
    @Test
    void standbysOfStandbysCountAtAnyDepth() {
        Client db2 = new Client("db2", "10.0.0.2");
        Client db3 = new Client("db3", "10.0.0.3");
        Client db4 = new Client("db4", "10.0.0.4");
        db4.stuckAtLsn = 100L;
        for (double lag = 0; lag < 3; lag++) {
            answer("10.0.0.2", db2, true, db3);
            answer("10.0.0.3", db3, true, db4);
            assertThat(probe(db2)).isEqualTo(Map.of("standby.db2", 0.0, "standby.db3", 0.0, "standby.db4", lag));
        }
    }

    @Test
    void cascadingStandbyStaysMissingWhileItsSourceDoesNotAnswer() {
        Client db2 = new Client("db2", "10.0.0.2");
        answer("10.0.0.2", db2, true, new Client("db3", "10.0.0.3"));
        probe(db2);
        poller.reports.clear();
        reader = newReader();
        assertThat(probe(db2)).isEqualTo(Map.of("standby.db2", 0.0, "standby.db3", FAILED));
    }

    @Test
    void standbyThatMovesFromAnotherStandbyToThePrimaryIsOneStandby() {
        Client db2 = new Client("db2", "10.0.0.2");
        Client db3 = new Client("db3", "10.0.0.3");
        answer("10.0.0.2", db2, true, db3);
        probe(db2);
        answer("10.0.0.2", db2, true, db3);
        second++;
        Client moved = new Client("db3", "10.0.0.3");
        probe(db2, moved);
        answer("10.0.0.2", db2, true);
        assertThat(probe(db2, moved)).isEqualTo(Map.of("standby.db2", 0.0, "standby.db3", 0.0));
    }

    @Test
    void standbyThatRefusesTheLoginIsNamedButHoldsNoJobs() {
        assertThat(probe(new Client("db2", "10.0.0.2"))).isEqualTo(Map.of("standby.db2", 0.0));
        assertThat(reader.unreachableStandbys().toString())
                .isEqualTo("{standby.db2=10.0.0.2:5432: no pg_hba.conf entry}");
    }

    /** Regression: freno advised giving it an address that it had, while the first login there was still running. */
    @Test
    void addressIsCalledUnknownOnlyOnceEachLoginHasEnded() {
        seeds = Set.of(PRIMARY, host("db2"));
        poller.pending = Set.of(host("db2"));
        Client local = new Client("db2", "10.0.0.1");
        probe(local);
        assertThat(reader.unreachableStandbys()).isEmpty();
        poller.pending = Set.of();
        probe(local);
        assertThat(reader.unreachableStandbys().toString()).isEqualTo("{standby.db2=}");
    }

    @Test
    void addressIsNotCalledUnknownBecauseOfAReportFromBeforeAReconnect() {
        Client first = new Client("db2", "10.0.0.2");
        answer("10.0.0.2", first, true);
        probe(first);
        second += 10;
        Client reconnected = new Client("db2", "10.0.0.2");
        probe(reconnected);
        assertThat(reader.unreachableStandbys()).isEmpty();
        answer("10.0.0.2", first, false);
        probe(reconnected);
        assertThat(reader.unreachableStandbys()).hasSize(1);
    }

    @Test
    void loopbackAddressOfAnotherMachineIsNeverTried() {
        probe(new Client("db2", "127.0.0.1"));
        assertThat(poller.polled).isEmpty();
    }

    @Test
    void loginsAreLimited() {
        Client[] many = new Client[2 * CascadeFinder.MAX_FOUND_ADDRESSES];
        for (int i = 0; i < many.length; i++) {
            many[i] = new Client("db" + i, "10.0.1." + i);
        }
        assertThat(probe(many)).hasSize(many.length);
        assertThat(poller.polled).hasSize(CascadeFinder.MAX_FOUND_ADDRESSES);
    }

    @Test
    void seedBehindAStandbyThatRefusesTheLoginIsMeasuredAtItsAddress() {
        seeds = Set.of(PRIMARY, host("db3"));
        Client db3 = new Client("db3", "10.0.0.3");
        db3.stuckAtLsn = 10L;
        answer("db3", db3, true);
        assertThat(probe(new Client("db2", "10.0.0.2"))).isEqualTo(Map.of("standby.db2", 0.0, "db3:5432", FAILED));
    }

    /** A standby that the list omitted did not count. */
    @Test
    void onlyTheStandbyThatTheListOmitsGetsAReading() {
        listed = Set.of(PRIMARY, host("db2"));
        Client db2 = new Client("17/main", "10.0.0.2");
        Client db3 = new Client("17/main", "10.0.0.3");
        answer("db2", db2, true);
        assertThat(probe(db2, db3)).containsOnlyKeys("standby.10.0.0.3");
        poller.reports.clear();
        assertThat(probe(db2, db3)).containsOnlyKeys("standby.10.0.0.3");
        assertThat(probe(db3)).containsOnlyKeys("standby.10.0.0.3");
    }

    @Test
    void listedCascadingStandbyDoesNotHideItsUnlistedSource() {
        listed = Set.of(PRIMARY, host("db3"));
        answer("db3", new Client("17/main", "10.0.0.3"), true);
        assertThat(probe(new Client("17/main", "10.0.0.2"))).containsOnlyKeys("standby.10.0.0.2");
    }

    @Test
    void listedStandbyDoesNotHideItsTwin() {
        listed = Set.of(PRIMARY, host("db2"));
        Client db2 = new Client("db", "10.0.0.9");
        Client db3 = new Client("db", "10.0.0.9");
        answer("db2", db2, true);
        answer("db3", db3, true);
        assertThat(probe(db2, db3)).hasSize(2);
        listed = Set.of(PRIMARY, host("db2"), host("db3"));
        assertThat(probe(db2, db3)).isEmpty();
    }

    @Test
    void standbyThatIsAddedToTheListIsNotMissingUnderItsName() {
        Client db2 = new Client("db2", "10.0.0.2");
        answer("db2", db2, true);
        assertThat(probe(db2)).containsOnlyKeys("standby.db2");
        listed = Set.of(PRIMARY, host("db2"));
        reader = newReader();
        assertThat(probe(db2)).isEmpty();
        listed = Set.of(PRIMARY);
        assertThat(probe(db2)).containsOnlyKeys("standby.db2");
    }

    @Test
    void listedStandbyThatConnectsTwiceBeforeItAcceptsALoginIsNotMissingUnderItsName() {
        listed = Set.of(PRIMARY, host("db2"));
        Client first = new Client("db2", "10.0.0.2");
        answer("db2", first, true);
        probe(first);
        poller.reports.clear();
        probe(new Client("db2", "10.0.0.2"));
        Client last = new Client("db2", "10.0.0.2");
        answer("db2", last, true);
        assertThat(probe(last)).isEmpty();
    }

    /** Lists a standby and cuts it off. Returns its former connection. */
    private Client cutOffListedStandby() {
        listed = Set.of(PRIMARY, host("db2"));
        Client db2 = new Client("db", "10.0.0.2");
        answer("db2", db2, true);
        probe(db2);
        answer("db2", db2, false);
        second += 10;
        probe();
        return db2;
    }

    /** Regression: the standby was also missing under its name, so that jobs waited although its host was skipped. */
    @Test
    void listedStandbyThatIsCutOffAsItReconnectsIsNotMissingUnderItsName() {
        Client db2 = cutOffListedStandby();
        for (int attempt = 0; attempt < 2; attempt++) {
            assertThat(probe(new Client(db2.name, db2.address))).containsOnlyKeys("standby.db");
            assertThat(probe()).isEmpty();
        }
    }

    @Test
    void namesakeOfACutOffListedStandbyIsStillMissed() {
        cutOffListedStandby();
        probe(new Client("db", "10.0.0.3"));
        assertThat(probe()).isEqualTo(Map.of("standby.db", FAILED));
    }

    @Test
    void twinThatHasStreamedBesideACutOffListedStandbyIsStillMissed() {
        Client db2 = cutOffListedStandby();
        Client twin = new Client(db2.name, db2.address);
        probe(twin);
        second += 10;
        probe(twin);
        assertThat(probe()).isEqualTo(Map.of("standby.db", FAILED));
        probe(new Client(db2.name, db2.address));
        assertThat(probe()).isEqualTo(Map.of("standby.db", FAILED));
    }

    @Test
    void promotedHostOfTheListIsNotTakenForTheMissingStandby() {
        listed = Set.of(PRIMARY, host("db2"));
        Client db2 = new Client("17/main", "10.0.0.2");
        answer("db2", db2, true);
        probe(db2, new Client("17/main", "10.0.0.3"));
        QueryResult promoted = row("7", "2", second, "17/main", "10.0.0.2", second, "1:1:", 0);
        assertThat(reader.computeLags(host("db2"), promoted, FormerRole.UNNAMED_STANDBY, List.of(), saved, nanos()))
                .containsOnlyKeys(new InstanceKey("standby.10.0.0.3", InstanceKey.NO_PORT));
    }

    @Test
    void restartDoesNotForgetTheCutOffNamesakeOfAListedStandby() {
        listed = Set.of(PRIMARY, host("db2"));
        Client db2 = new Client("db", "10.0.0.2");
        answer("db2", db2, true);
        probe(db2, new Client("db", "10.0.0.3"));
        reader = newReader();
        assertThat(probe(db2)).isEqualTo(Map.of("standby.db", FAILED));
    }

    @Test
    void podThatLeavesItsInventoryWithADeadSenderHoldsNoJobs() {
        listed = Set.of(PRIMARY, host("10.0.0.2"));
        Client pod = new Client("db2", "10.0.0.2");
        answer("10.0.0.2", pod, true);
        probe(pod);
        poller.reports.clear();
        listed = Set.of(PRIMARY);
        assertThat(probe(pod)).isEmpty();
        assertThat(probe()).isEmpty();
    }

    /** Returns a pod that has left its inventory, as in a smart shutdown, and still answers on freno's open connection. */
    private Client dropAnsweringPodFromInventory() {
        reader = new StandbyLagReader(poller, () -> new StandbyAddresses(listed, seeds), false);
        listed = Set.of(PRIMARY, host("10.0.0.2"));
        Client pod = new Client("db2", "10.0.0.2");
        answer("10.0.0.2", pod, true);
        probe(pod);
        listed = Set.of(PRIMARY);
        assertThat(probe(pod)).containsOnlyKeys("standby.db2");
        return pod;
    }

    /** The pod held all jobs under its name until an operator ran {@code forget-host}. */
    @Test
    void podThatLeavesItsInventoryBeforeItStopsHoldsNoJobsAfterwards() {
        Client pod = dropAnsweringPodFromInventory();
        poller.reports.clear();
        assertThat(probe(pod)).containsOnlyKeys("standby.db2");
        assertThat(probe()).isEmpty();
    }

    @Test
    void podThatHasLeftItsInventoryHoldsJobsWhileItIsCutOffAndAnswers() {
        answer("10.0.0.2", dropAnsweringPodFromInventory(), false);
        assertThat(probe()).isEqualTo(Map.of("standby.db2", FAILED));
        assertThat(probe()).isEqualTo(Map.of("standby.db2", FAILED));
    }

    /** A clone with the same {@code cluster_name} ended the refusal, although the first standby still served old rows. */
    @Test
    void namesakeDoesNotReplaceACutOffStandbyThatStillAnswers() {
        Client first = new Client("db", "10.0.0.2");
        answer("10.0.0.2", first, true);
        probe(first);
        second += 10;
        Client clone = new Client("db", "10.0.0.3");
        probe(clone);
        second += 2;
        answer("10.0.0.2", first, false);
        second += 2;
        assertThat(probe(clone)).isEqualTo(Map.of("standby.db.at.10.0.0.3", 0.0, "standby.db.no2", FAILED));
        saved.updateAndGet(known -> known.withNames(Set.of()));
        assertThat(probe(clone)).isEqualTo(Map.of("standby.db", 0.0));
    }

    /** Lets a standby stream, and restarts freno. Returns that standby. */
    private Client restartAfterOneStandby() {
        Client first = new Client("db", "10.0.0.2");
        answer("10.0.0.2", first, true);
        probe(first);
        poller.reports.clear();
        reader = newReader();
        second += 10;
        return first;
    }

    /** Probes twice, with a report between the probes, in which the server at 10.0.0.2 is not connected. */
    private Map<String, Double> probeBesideCutOff(Client cutOff, Client... direct) {
        second += 2;
        answer("10.0.0.2", cutOff, false);
        probe(direct);
        second += 2;
        return probe(direct);
    }

    /** Regression: after a restart, freno had no address for the first standby, and took the clone for it. */
    @Test
    void namesakeDoesNotReplaceACutOffStandbyAcrossARestart() {
        Client first = restartAfterOneStandby();
        Client clone = new Client("db", "10.0.0.3");
        poller.pending = Set.of(host("10.0.0.2"));
        probe(clone);
        assertThat(probeBesideCutOff(first, clone))
                .isEqualTo(Map.of("standby.db.at.10.0.0.3", 0.0, "standby.db.no2", FAILED));
        forget("standby.db.no2");
        assertThat(probeBesideCutOff(first, clone)).isEqualTo(Map.of("standby.db", 0.0));
    }

    private void forget(String name) {
        saved.updateAndGet(known -> known.withoutForgotten(
                new SkippedHost(name + "@/forgotten", Expiry.NEVER, RuleOrigin.UNKNOWN), "shop"));
    }

    @Test
    void podThatIsRebuiltDuringARestartOfFrenoIsOneStandby() {
        restartAfterOneStandby();
        assertThat(probe(new Client("db", "10.0.0.3"))).isEqualTo(Map.of("standby.db", 0.0));
        assertThat(saved.get().lastConnections()).isEmpty();
    }

    @Test
    void otherPodAtTheSavedAddressIsNotTakenForTheStandby() {
        restartAfterOneStandby();
        assertThat(probeBesideCutOff(new Client("other", "10.0.0.2"), new Client("db", "10.0.0.3")))
                .isEqualTo(Map.of("standby.db", 0.0));
    }

    @Test
    void deadSenderOfACutOffStandbyIsNoNamesakeAfterARestart() {
        Client first = restartAfterOneStandby();
        assertThat(probeBesideCutOff(first, first)).containsOnlyKeys("standby.db");
    }

    @Test
    void forgottenTwinDoesNotReturnWithARestart() {
        Client first = new Client("db", "10.0.0.2");
        Client twin = new Client("db", "10.0.0.3");
        answer("10.0.0.2", first, true);
        probe(first, twin);
        assertThat(probeBesideCutOff(first, twin)).containsOnlyKeys("standby.db.at.10.0.0.3", "standby.db.no2");
        forget("standby.db.no2");
        probe(twin);
        reader = newReader();
        assertThat(probeBesideCutOff(first, twin)).isEqualTo(Map.of("standby.db", 0.0));
    }

    /** Lets another cluster take the primary's address, in a store without seeds. */
    private void replaceCluster() {
        KnownStandbys former = saved.getAndSet(KnownStandbys.NONE);
        reader = newReader();
        reader.expectStandbys(CutOffStandbys.find(poller, former, PRIMARY, nanos()));
        poller.reports.clear();
    }

    /** Regression: checks got 200 after {@code pg_upgrade}, while a standby of the old cluster served outdated rows. */
    @Test
    void standbyThatANewClusterLeavesBehindHoldsJobsUntilItIsRebuilt() {
        Client db2 = new Client("db2", "10.0.0.2");
        answer("10.0.0.2", db2, true);
        probe(db2);
        answer("10.0.0.2", db2, false);
        replaceCluster();
        assertThat(probe()).isEqualTo(Map.of("standby.db2", FAILED));
        reader = newReader();
        assertThat(probe()).isEqualTo(Map.of("standby.db2", FAILED));
        assertThat(probe(new Client("db2", "10.0.0.9"))).isEqualTo(Map.of("standby.db2", 0.0));
    }

    @Test
    void standbysThatAreStoppedOrFollowTheOldPrimaryHoldNoJobsOfANewCluster() {
        Client stopped = new Client("db2", "10.0.0.2");
        Client following = new Client("db3", "10.0.0.3");
        answer("10.0.0.2", stopped, true);
        answer("10.0.0.3", following, true);
        probe(stopped, following);
        poller.reports.remove(host("10.0.0.2"));
        replaceCluster();
        assertThat(probe()).isEmpty();
    }

    /** {@code ForgetAfterSeconds} never forgot a standby while another one of the same name answered. */
    @Test
    void eachNamesakeIsRunningOnlyWhileItIsConnectedOrAnswers() {
        Client first = new Client("db", "10.0.0.2");
        Client second = new Client("db", "10.0.0.3");
        answer("10.0.0.2", first, true);
        answer("10.0.0.3", second, true);
        probe(first, second);
        answer("10.0.0.3", second, false);
        probe(first);
        assertThat(saved.get().running()).hasSize(2).isEqualTo(saved.get().names());
        poller.reports.remove(host("10.0.0.3"));
        probe(first);
        assertThat(saved.get().running()).containsExactly(new InstanceKey("standby.db", InstanceKey.NO_PORT));
    }

    @Test
    void podThatRestartsAtAnotherAddressIsOneStandby() {
        Client first = new Client("db", "10.0.0.2");
        answer("10.0.0.2", first, true);
        probe(first);
        poller.reports.clear();
        Client restarted = new Client("db", "10.0.0.3");
        second += 10;
        assertThat(probe(restarted)).isEqualTo(Map.of("standby.db", 0.0));
    }

    @Test
    void standbyThatReconnectsAfterItsLastReportIsOneStandby() {
        Client first = new Client("db", "10.0.0.2");
        answer("10.0.0.2", first, true);
        probe(first);
        answer("10.0.0.2", first, false);
        probe();
        Client reconnected = new Client("db", "10.0.0.2");
        second += 10;
        assertThat(probe(reconnected)).isEqualTo(Map.of("standby.db", 0.0));
    }

    @Test
    void slotThatPatroniKeepsForACascadingStandbyHoldsNoJobs() {
        Client db2 = new Client("db-2", "10.0.0.2");
        answer("10.0.0.2", db2, true, new Client("DB-3", "10.0.0.3"));
        reader.recordPhysicalSlots(row("db_3", "f"));
        assertThat(probe(db2)).hasSize(2).doesNotContainValue(FAILED);
    }

    /** A node that had never probed the store, such as a new leader, lost the effect of {@code forget-host slot.old}. */
    @Test
    void slotThatWasForgottenBeforeTheFirstProbeHoldsNoJobs() {
        reader.recordPhysicalSlots(row("old", "f"));
        saved.set(KnownStandbys.NONE.withoutForgotten(
                new SkippedHost("slot.old@/forgotten", Expiry.NEVER, RuleOrigin.UNKNOWN), "shop"));
        assertThat(probe()).isEmpty();
        reader.recordPhysicalSlots(row("other", "f"));
        assertThat(probe()).isEqualTo(Map.of("slot.other", FAILED));
    }

    private Client connectAtSegmentStart() {
        Client client = new Client("backup", "10.0.0.9");
        client.isAtSegmentStart = true;
        client.stuckAtLsn = 10L;
        return client;
    }

    /** WAL-G's {@code wal-receive} held all jobs, as a standby that never catches up. */
    @Test
    void clientThatConfirmsOnlyWholeSegmentsIsAnArchiver() {
        Client archiver = connectAtSegmentStart();
        assertThat(probe(archiver)).containsOnlyKeys("standby.backup");
        probe(archiver);
        assertThat(probe(archiver)).isEmpty();
        probe(archiver);
        assertThat(poller.polled).isEmpty();
        assertThat(probe()).isEmpty();
        assertThat(probe(connectAtSegmentStart())).isEmpty();
    }

    @Test
    void frozenStandbyAtTheStartOfASegmentIsNoArchiver() {
        Client standby = connectAtSegmentStart();
        standby.isFrozen = true;
        for (int i = 0; i < 5; i++) {
            assertThat(probe(standby)).containsOnlyKeys("standby.backup");
        }
    }

    @Test
    void clientThatHasOnceReportedAnotherPositionIsNoArchiver() {
        Client standby = connectAtSegmentStart();
        standby.isAtSegmentStart = false;
        probe(standby);
        standby.isAtSegmentStart = true;
        for (int i = 0; i < 5; i++) {
            assertThat(probe(standby)).containsOnlyKeys("standby.backup");
        }
    }

    @Test
    void subscriptionIsForgottenWithItsSlotUnlessAFailoverHasLostTheSlot() {
        assertThat(SubscriptionFinder.record(KnownStandbys.NONE, row("debezium", "f"), "7/1")
                        .subscriptions())
                .isEmpty();
        KnownStandbys known = SubscriptionFinder.record(KnownStandbys.NONE, row("reports", "t"), "7/1");
        assertThat(SubscriptionFinder.record(known, row("reports", "f"), "7/1").subscriptions())
                .containsKey("reports");
        assertThat(SubscriptionFinder.record(known, QueryResult.EMPTY, "7/2").subscriptions())
                .containsKey("reports");
        assertThat(SubscriptionFinder.record(known, QueryResult.EMPTY, "7/1").subscriptions())
                .isEmpty();
    }
}
