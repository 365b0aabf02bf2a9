package dev.freno.server.sources.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.rules.Expiry;
import dev.freno.core.rules.RuleCommand;
import dev.freno.core.rules.RuleOrigin;
import dev.freno.core.rules.Rules;
import dev.freno.core.rules.SkippedHost;
import dev.freno.core.store.InstanceKey;
import dev.freno.core.store.StoreKey;
import dev.freno.core.time.Moment;
import dev.freno.core.time.TimeSource;
import dev.freno.server.config.HostDiscoverySettings.Replication;
import dev.freno.server.config.Secret;
import dev.freno.server.config.TlsSettings;
import dev.freno.server.net.ConnectionBudget;
import dev.freno.server.sources.DiscoveredHosts;
import dev.freno.server.sources.FormerStoreFiles;
import dev.freno.server.sources.ReplicationFindings.Problem;
import dev.freno.server.sources.replication.ScriptedAddress.Server;
import dev.freno.server.stores.mysql.MySqlSettings;
import dev.freno.server.stores.mysql.ScriptedMySqlServer.Answer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which servers host discovery keeps while the servers behind the addresses change. */
@Tag("slow")
class MySqlDiscoveryTest {
    private static final StoreKey STORE = new StoreKey("mysql", "shop");
    private static final StoreKey ADDED = new StoreKey("mysql", "orders");

    private final ScriptedAddress primary = new ScriptedAddress();
    private final ScriptedAddress replica = new ScriptedAddress();
    private final ScriptedAddress spare = new ScriptedAddress();
    private final AtomicLong nowMillis = new AtomicLong();
    private List<InstanceKey> named = List.of();
    private List<String> ignored = List.of();
    private Rules rules = Rules.NONE;
    private ReplicationDiscovery discovery;

    private KnownClusterFile file;

    @TempDir
    private Path directory;

    @BeforeEach
    void startServers() {
        file = new KnownClusterFile(directory, STORE);
        primary.server = new Server(1, "u1", "db1");
        primary.server.hasGhostChangelog = true;
        replica.server = new Server(2, "u2", "db2");
        replica.replicateFrom(primary);
    }

    @AfterEach
    void close() {
        discovery.close();
        List.of(primary, replica, spare).forEach(ScriptedAddress::close);
    }

    private void startDiscovery(ScriptedAddress seed, Duration forgetAfter) {
        createDiscovery(seed, forgetAfter);
        assertThat(findProblems()).isEmpty();
    }

    /** Replaces the discovery by one with the same known servers, as a restart with other flags does. */
    private void restartNaming(ScriptedAddress... replicas) {
        named = Stream.of(replicas).map(ScriptedAddress::key).toList();
        if (discovery != null) {
            discovery.close();
        }
        createDiscovery(primary, Duration.ZERO);
    }

    private void createDiscovery(ScriptedAddress seed, Duration forgetAfter) {
        var login = new MySqlSettings("freno", new Secret("pw"), "", TlsSettings.DISABLED, null, List.of(), null);
        var settings = new Replication(
                List.of(seed.key()),
                named,
                forgetAfter,
                true,
                new Replication.Store(STORE, login, ignored, Duration.ofSeconds(1)));
        TimeSource moments = () -> new Moment(nowMillis.get() * 1_000_000, nowMillis.get());
        discovery =
                new ReplicationDiscovery(settings, file, () -> rules, ConnectionBudget.forService(moments), moments);
    }

    private void startDiscovery(ScriptedAddress seed) {
        startDiscovery(seed, Duration.ZERO);
    }

    /** Runs two rounds, twenty seconds apart, so that the result includes what the first round has saved. */
    private DiscoveredHosts runRounds() {
        var _ = discovery.fetchHosts(Duration.ofMinutes(1));
        nowMillis.addAndGet(20_000);
        return discovery.fetchHosts(Duration.ofMinutes(1));
    }

    private Set<InstanceKey> findHosts() {
        return runRounds().hosts();
    }

    private List<Problem> findProblems() {
        return runRounds().findings().problems();
    }

    private void skip(Object host) {
        RuleOrigin origin = RuleOrigin.ofTimestampOnly(nowMillis.get());
        rules = rules.applyCommand(new RuleCommand.SkipHost(host.toString(), Expiry.NEVER, origin))
                .rules();
    }

    private void forget(Object host) {
        skip(SkippedHost.toForgetCommand(host.toString()));
    }

    private void cutOffReplica() {
        replica.disconnectFrom(primary);
        replica.server = null;
        assertThat(findHosts()).contains(replica.key());
    }

    private void changeSeed(ScriptedAddress seed) {
        discovery.close();
        createDiscovery(seed, Duration.ZERO);
    }

    /** Starts a second store, while the first one stays configured. */
    private void addStore(ScriptedAddress seed) {
        addStore(seed, Set.of(STORE, ADDED));
    }

    private void addStore(ScriptedAddress seed, Set<StoreKey> configured) {
        FormerStoreFiles formerStores = new FormerStoreFiles();
        formerStores.setConfiguredStores(configured);
        file = new KnownServersDirectory(directory, formerStores).openFile(ADDED);
        changeSeed(seed);
    }

    /** Regression: the store forgot the cluster that it had left, and allowed writes beside the replica that was cut off. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void cutOffReplicaIsKnownInTheFirstRoundAfterAnUndoneCutover(boolean isOtherStore) {
        spare.server = new Server(3, "u3", "db3");
        startDiscovery(primary);
        cutOffReplica();
        changeSeed(spare);
        assertThat(findHosts()).containsExactly(spare.key());

        if (isOtherStore) {
            addStore(primary);
        } else {
            changeSeed(primary);
        }

        assertThat(discovery.fetchHosts(Duration.ofMinutes(1)).hosts())
                .contains(replica.key())
                .doesNotContain(spare.key());
        forget(replica.key());
        assertThat(findHosts()).containsExactly(primary.key());
        changeSeed(primary);
        assertThat(findHosts()).as("after a restart").containsExactly(primary.key());
    }

    /** Regression: a store with another seed allowed writes beside a replica that the node knew to be cut off. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void storeWithAnotherSeedOfTheClusterKnowsItsCutOffReplica(boolean isFirstStoreRemoved) {
        spare.server = new Server(3, "u3", "db3");
        spare.replicateFrom(primary);
        startDiscovery(primary);
        cutOffReplica();

        addStore(spare, isFirstStoreRemoved ? Set.of(ADDED) : Set.of(STORE, ADDED));

        assertThat(discovery.fetchHosts(Duration.ofMinutes(1)).hosts()).contains(replica.key());
        forget(replica.key());
        assertThat(findHosts()).doesNotContain(replica.key());
        changeSeed(spare);
        assertThat(findHosts()).as("after a reload").doesNotContain(replica.key());
    }

    @Test
    void addedStoreLearnsOfTheCutOffReplicaOnceThePrimaryAnswers() {
        spare.server = new Server(3, "u3", "db3");
        spare.replicateFrom(primary);
        startDiscovery(primary);
        cutOffReplica();
        Server stopped = primary.server;
        primary.server = null;
        addStore(spare);
        assertThat(findHosts()).contains(primary.key());

        primary.server = stopped;

        assertThat(findHosts()).contains(replica.key());
    }

    @Test
    void addedStoreGetsNoReplicaThatWasRetired() {
        spare.server = new Server(3, "u3", "db3");
        spare.replicateFrom(primary);
        startDiscovery(primary);
        cutOffReplica();
        forget(replica.key());
        assertThat(findHosts()).doesNotContain(replica.key());
        rules = Rules.NONE;

        addStore(spare);

        assertThat(findHosts()).containsExactlyInAnyOrder(primary.key(), spare.key());
    }

    @Test
    void clusterThatWasLeftIsRecalledOnceItsSeedAnswers() {
        spare.server = new Server(3, "u3", "db3");
        startDiscovery(primary);
        cutOffReplica();
        changeSeed(spare);
        assertThat(findHosts()).containsExactly(spare.key());
        Server stopped = primary.server;
        primary.server = null;
        addStore(primary);
        assertThat(findProblems()).isNotEmpty();

        primary.server = stopped;

        assertThat(findHosts()).contains(replica.key());
    }

    @Test
    void newClusterAtTheAddressOfALeftOneGetsNoneOfItsServers() {
        spare.server = new Server(3, "u3", "db3");
        startDiscovery(primary);
        cutOffReplica();
        changeSeed(spare);
        assertThat(findHosts()).containsExactly(spare.key());

        primary.server = new Server(1, "u9", "db9");
        changeSeed(primary);

        assertThat(findHosts()).containsExactly(primary.key());
    }

    @Test
    void copyOfALeftClusterAtAnotherAddressGetsNoneOfItsServers() {
        spare.server = new Server(3, "u3", "db3");
        startDiscovery(primary);
        changeSeed(spare);
        assertThat(findHosts()).containsExactly(spare.key());

        try (ScriptedAddress copy = new ScriptedAddress()) {
            copy.server = new Server(1, "u1", "db1");
            addStore(copy);

            assertThat(findHosts()).containsExactly(copy.key());
        }
    }

    @Test
    void storeForADetachedReplicaGetsNoServerOfTheStoreThatStillWatchesItsFormerCluster() {
        startDiscovery(primary);
        replica.disconnectFrom(primary);
        replica.server.channels = List.of();

        addStore(replica);

        assertThat(findHosts()).containsExactly(replica.key());
    }

    /** Runs one round a second, and returns how often the primary has sent its process list. */
    private long countProcessListsIn(int seconds) {
        long before = primary.countProcessLists();
        for (int second = 0; second < seconds; second++) {
            nowMillis.addAndGet(1000);
            var _ = discovery.fetchHosts(Duration.ofMinutes(1));
        }
        return primary.countProcessLists() - before;
    }

    /** Regression: with 4,000 idle connections, discovery transferred 300 kB a second from each server. */
    @Test
    void longProcessListIsReadRarelyWhileNothingChanges() {
        startDiscovery(primary);
        assertThat(countProcessListsIn(5)).isEqualTo(5);
        primary.server.idleSessions = 1000;
        assertThat(countProcessListsIn(15)).isEqualTo(2);

        spare.server = new Server(3, "u3", "db3");
        spare.replicateFrom(primary);
        assertThat(discovery.fetchHosts(Duration.ofMinutes(1)).hosts()).contains(spare.key());
    }

    @Test
    void longProcessListIsReadInEachRoundWhileAReplicaDoesNotAnswer() {
        primary.server.idleSessions = 1000;
        startDiscovery(primary);
        replica.server = null;
        var _ = countProcessListsIn(1);

        assertThat(countProcessListsIn(3)).isEqualTo(3);
    }

    /** The empty server's problem was put on the primary, where the skip of the replica did not apply. */
    @Test
    void replicaThatIsRebuiltKeepsItsAddressUntilItReplicates() {
        startDiscovery(primary);
        cutOffReplica();
        replica.server = new Server(2, "empty", "container");
        assertThat(findProblems())
                .singleElement()
                .matches(Problem::isSkippable)
                .extracting(Problem::host)
                .isEqualTo(replica.key());
        replica.replicateFrom(primary);
        assertThat(findProblems()).isEmpty();
        assertThat(findHosts()).contains(replica.key());
    }

    @Test
    void skippedReplicaMayBeRebuiltWithNothingButItsAddress() {
        startDiscovery(primary);
        skip(replica.key());
        cutOffReplica();
        replica.server = new Server(7, "empty", "container");
        replica.replicateFrom(primary);
        assertThat(findProblems()).isEmpty();
    }

    @Test
    void replicaWhoseAddressLeadsToAnotherServerIsForgottenByThatAddress() {
        startDiscovery(primary);
        cutOffReplica();
        replica.server = new Server(7, "u7", "staging");
        assertThat(findProblems()).isNotEmpty();
        forget(replica.key());
        assertThat(findProblems()).isEmpty();
        assertThat(findHosts()).containsExactly(primary.key());
    }

    /** The advice was forget-host of the primary, which dropped all missing servers at once. */
    @Test
    void serverWithoutAnAddressIsForgottenByItsOwnName() {
        startDiscovery(primary);
        String port = "" + spare.key().port();
        primary.server.replicas = List.of(List.of("7", "u7", "", port), List.of("8", "u8", "", port));
        assertThat(findProblems()).isNotEmpty();
        primary.server.replicas = List.of();
        forget("server-id-7@shop");
        assertThat(findProblems())
                .singleElement()
                .extracting(Problem::text)
                .asString()
                .contains("'freno forget-host server-id-8@shop'")
                .doesNotContain(primary.key().toString());
    }

    /** A primary that was restored without auto.cnf counted as a new cluster, so its replica was dropped. */
    @Test
    void replicaStaysKnownWhenThePrimaryIsRestoredInPlace() {
        startDiscovery(primary);
        cutOffReplica();
        primary.server = new Server(1, "restored1", "db1");
        assertThat(findHosts()).contains(replica.key());
    }

    @Test
    void replicaThatIsRestoredInANewContainerCountsOnceItHasAChannelToThePrimary() {
        startDiscovery(primary);
        cutOffReplica();
        primary.server = new Server(1, "restored1", "container1");
        replica.server = new Server(2, "restored2", "container2");
        assertThat(findHosts()).containsExactly(primary.key());
        replica.disconnectFrom(primary);
        assertThat(findHosts()).contains(replica.key());
    }

    /** After a cutover to a cluster from the same manifest, the seed still counted as an address of the old primary. */
    @Test
    void equalServersThatAnswerAtTheSameTimeAreTwo() {
        spare.server = primary.server;
        startDiscovery(spare);
        assertThat(findHosts()).containsExactlyInAnyOrder(primary.key(), replica.key());
        spare.server = new Server(1, "u1", "db1");
        assertThat(findHosts()).containsExactlyInAnyOrder(primary.key(), replica.key(), spare.key());
        spare.server = primary.server;
        assertThat(findHosts()).containsExactlyInAnyOrder(primary.key(), replica.key());
    }

    /** The primary died between two polls of one round. It moved to the floating address, and lost its own. */
    @Test
    void primaryThatDiesDuringARoundKeepsItsOwnAddress() {
        spare.server = primary.server;
        startDiscovery(spare);
        primary.server = null;
        var _ = discovery.fetchHosts(Duration.ofMinutes(1));
        replica.server.channels = List.of();
        spare.server = replica.server;
        assertThat(findHosts()).containsExactlyInAnyOrder(primary.key(), replica.key());
    }

    @Test
    void primaryIsProbedAtItsFloatingAddressWhileOnlyThatAnswers() {
        spare.server = primary.server;
        startDiscovery(spare);
        primary.server = null;
        assertThat(findHosts()).containsExactlyInAnyOrder(spare.key(), replica.key());
        primary.server = spare.server;
        assertThat(findHosts()).containsExactlyInAnyOrder(primary.key(), replica.key());
    }

    @Test
    void probesReconnectWhenTheirAddressMovesToAnEqualServer() {
        startDiscovery(primary);
        var before = runRounds().findings();
        primary.server = new Server(1, "u1", "db1");
        assertThat(runRounds().findings().findMovedHosts(before)).containsExactly(primary.key());
    }

    /** A copy that had kept auto.cnf was taken for the original, and stalled unseen once the original reconnected. */
    @Test
    void copyWithTheUuidOfAKnownReplicaIsFound() {
        startDiscovery(primary);
        replica.disconnectFrom(primary);
        spare.server = new Server(3, "u2", "db3");
        spare.replicateFrom(primary);
        assertThat(findHosts()).contains(replica.key(), spare.key());
        spare.disconnectFrom(primary);
        replica.replicateFrom(primary);
        assertThat(findHosts()).contains(replica.key(), spare.key());
    }

    /** A second replica from the same image took the place of the first one, which was cut off. */
    @Test
    void replicaWithOtherIdsDoesNotReplaceOneWithTheSameHostName() {
        startDiscovery(primary);
        cutOffReplica();
        spare.server = new Server(3, "u3", "db2");
        spare.replicateFrom(primary);
        assertThat(findHosts()).contains(replica.key(), spare.key());
    }

    /** A staging copy at the address of a retired seed joined the store, and held jobs. */
    @Test
    void retiredSeedCountsOnlyOnceItsServerReplicates() {
        startDiscovery(replica);
        cutOffReplica();
        forget(replica.key());
        replica.server = new Server(7, "u7", "staging");
        assertThat(findHosts()).containsExactly(primary.key());
        assertThat(findProblems()).isEmpty();

        Server restarting = primary.server;
        primary.server = null;
        assertThat(findHosts()).containsExactly(primary.key());
        primary.server = restarting;
        replica.replicateFrom(primary);
        assertThat(findHosts()).contains(replica.key());
    }

    /** Lets the primary list further readers of its binary log, at an address at which no server answers. */
    private void listReaders(String... serverIds) {
        primary.server.replicas = Stream.concat(
                        Stream.of(primary.server.replicas.getFirst()),
                        Stream.of(serverIds)
                                .map(id -> List.of(
                                        id,
                                        "u" + id,
                                        "127.0.0.1",
                                        "" + spare.key().port())))
                .toList();
    }

    /** Sets the primary's sessions, each as "id user host schema command", with the schema "-" for none. "Idle" sleeps for long. */
    private void listSessions(String... sessions) {
        primary.server.sessions = Stream.concat(Stream.of("2 replica 127.0.0.2 - Binlog Dump"), Stream.of(sessions))
                .map(session -> session.replace(" - ", "  ").split(" ", 5))
                .map(cells -> cells[4].equals("Idle")
                        ? List.of(cells[0], cells[1], cells[2], cells[3], "Sleep", "60", "", "")
                        : List.of(cells[0], cells[1], cells[2], cells[3], cells[4], "0", "", ""))
                .toList();
    }

    /** Two migrations waited for each other's rows, because only the default id of gh-ost was recognised. */
    @Test
    void ghostWithAnyIdHoldsNoJobsDuringOrAfterItsRun() {
        startDiscovery(primary);
        listReaders("99999", "1000004711");
        String[] dumpThreads = {"7 ghost 127.0.0.9 - Binlog Dump", "8 ghost 127.0.0.9 - Binlog Dump"};
        listSessions(dumpThreads[0], dumpThreads[1], "9 ghost 127.0.0.9 shop Sleep");
        assertThat(findProblems()).isEmpty();
        // An idle server keeps the dump threads of aborted runs.
        listSessions(dumpThreads);
        assertThat(findProblems()).isEmpty();
        listReaders();
        listSessions();
        assertThat(findProblems()).isEmpty();
        assertThat(findHosts()).containsExactlyInAnyOrder(primary.key(), replica.key());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            the default id of gh-ost        | 99999 | 7 replica 127.0.0.9 - Binlog Dump
            an account of its own           | 3     | 7 own 127.0.0.9 - Binlog Dump
            that account on another host    | 3     | 7 own 127.0.0.9 - Binlog Dump; 8 own 127.0.0.8 shop Sleep
            the replicas' account in use    | 3     | 7 replica 127.0.0.9 - Binlog Dump; 8 replica 127.0.0.9 shop Sleep
            freno's account                 | 3     | 7 freno 127.0.0.9 - Binlog Dump; 8 freno 127.0.0.9 - Sleep
            freno's probe                   | 3     | 7 freno 127.0.0.9 - Binlog Dump; 6 freno 127.0.0.9 information_schema Sleep
            that probe, the id of gh-ost    | 99999 | 7 freno 127.0.0.9 - Binlog Dump; 6 freno 127.0.0.9 information_schema Sleep
            freno's job                     | 3     | 7 freno 127.0.0.9 - Binlog Dump; 8 freno 127.0.0.9 shop Query
            an operator's open client       | 3     | 7 own 127.0.0.9 - Binlog Dump; 6 own 127.0.0.9 shop Idle
            a backup that starts later      | 3     | 7 own 127.0.0.9 - Binlog Dump; 90 own 127.0.0.9 shop Query
            listed at its client address    | 3     | 7 own 127.0.0.1 - Binlog Dump; 8 own 127.0.0.1 shop Sleep
            the same with the id of gh-ost  | 99999 | 7 own 127.0.0.1 - Binlog Dump; 8 own 127.0.0.1 shop Sleep
            beside a program without a row  | 3     | 7 own 127.0.0.9 - Binlog Dump; 8 cdc c - Binlog Dump; 9 cdc c shop Sleep
            """)
    void unreachableReplicaIsNotTakenForAProgram(String resemblance, String serverId, String sessions) {
        startDiscovery(primary);
        listReaders(serverId);
        listSessions(sessions.split("; "));
        assertThat(findProblems()).as(resemblance).isNotEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            with freno's account      | 7 freno g - Binlog Dump; 6 freno g shop Sleep
            with a pool that grows    | 7 ghost g - Binlog Dump; 6 ghost g shop Idle; 90 ghost g shop Query
            beside an unlisted reader | 7 ghost g - Binlog Dump; 6 ghost g shop Sleep; 9 cdc c - Binlog Dump; 8 cdc c - Idle
            """)
    void ghostIsRecognised(String circumstance, String sessions) {
        startDiscovery(primary);
        listReaders("1000004711");
        listSessions(sessions.split("; "));
        assertThat(findProblems()).as(circumstance).isEmpty();
    }

    /** Checks got 200 beside a stalled replica, because a monitor on its host used the replica's account. */
    @Test
    void readerWithABusySessionHoldsJobsUntilGhostHasCreatedItsChangelog() {
        primary.server.hasGhostChangelog = false;
        startDiscovery(primary);
        listReaders("3");
        listSessions("7 own 127.0.0.9 - Binlog Dump", "6 own 127.0.0.9 shop Query");
        assertThat(findProblems()).singleElement().asString().contains("server_id 3");
        primary.server.hasGhostChangelog = true;
        assertThat(findProblems()).isEmpty();
        // gh-ost drops its changelog before it disconnects.
        primary.server.hasGhostChangelog = false;
        assertThat(findProblems()).isEmpty();
    }

    @Test
    void changelogIsLookedUpAtDoublingIntervalsAndOnlyForAReaderWithABusySession() {
        primary.server.hasGhostChangelog = false;
        startDiscovery(primary);
        listReaders("3");
        listSessions("7 own 127.0.0.9 - Binlog Dump");
        var _ = countProcessListsIn(3);
        assertThat(primary.countChangelogLookups()).isZero();
        listSessions("7 own 127.0.0.9 - Binlog Dump", "6 own 127.0.0.9 shop Query");
        var _ = countProcessListsIn(20);
        assertThat(primary.countChangelogLookups()).isBetween(4L, 6L);
    }

    @Test
    void ignoredProgramDoesNotExplainAnUnreachableReplica() {
        ignored = List.of("server_id=5");
        startDiscovery(primary);
        listReaders("5", "3");
        listSessions("7 ghost g - Binlog Dump", "8 ghost g shop Sleep", "9 own 127.0.0.9 - Binlog Dump");
        assertThat(findProblems()).singleElement().asString().contains("server_id 3");
    }

    /** An operator tries the account of a new replica with the mysql client. */
    @Test
    void sessionWithoutASchemaExcusesAReaderOnlyWhileItLasts() {
        startDiscovery(primary);
        listReaders("3");
        listSessions("7 own 127.0.0.9 - Binlog Dump", "8 own 127.0.0.9 - Sleep");
        assertThat(findProblems()).isEmpty();
        listSessions("7 own 127.0.0.9 - Binlog Dump");
        assertThat(findProblems()).isNotEmpty();
    }

    @Test
    void replicaWithTheIdOfGhostIsWatched() {
        spare.server = new Server(99999, "u3", "db3");
        spare.replicateFrom(primary);
        primary.server.replicas =
                List.of(List.of("99999", "u3", "127.0.0.1", "" + spare.key().port()));
        startDiscovery(primary);
        assertThat(findHosts()).contains(spare.key());
    }

    /** Lets the primary list the replica at an address at which no server answers, as on Amazon RDS. */
    private void listReplicaAtAPrivateAddress() {
        primary.server.replicas =
                List.of(List.of("2", "u2", "127.0.0.1", "" + spare.key().port()));
    }

    /** With --replica, a replica that was added later stalled unseen. */
    @Test
    void replicaThatIsNotNamedCountsToo() {
        restartNaming(replica);
        assertThat(findProblems()).isEmpty();
        spare.server = new Server(3, "u3", "db3");
        spare.replicateFrom(primary);
        assertThat(findHosts()).containsExactlyInAnyOrder(primary.key(), replica.key(), spare.key());
        spare.disconnectFrom(primary);
        assertThat(findHosts()).contains(spare.key());
    }

    @Test
    void namedReplicaExplainsItsRowAtAPrivateAddressButNoOtherRow() {
        listReplicaAtAPrivateAddress();
        restartNaming();
        var _ = runRounds();
        var _ = runRounds();
        assertThat(findHosts()).contains(spare.key());

        restartNaming(replica);
        assertThat(findProblems()).isEmpty();
        assertThat(findHosts()).containsExactlyInAnyOrder(primary.key(), replica.key());

        primary.server.replicas = List.of(
                primary.server.replicas.getFirst(),
                List.of("3", "u3", "", "" + spare.key().port()));
        assertThat(findProblems()).singleElement().asString().contains("server_id 3");
    }

    @Test
    void privateAddressOfThePrimaryHoldsNoJobsOnceTheNamedReplicaHasConnected() {
        String port = "" + spare.key().port();
        replica.server.channels = List.of(List.of("127.0.0.1", port, "0", "", "Connecting", "replica"));
        restartNaming(replica);
        var _ = runRounds();
        replica.server.channels = List.of(List.of("127.0.0.1", port, "1", "u1", "Yes", "replica"));
        assertThat(findProblems()).isEmpty();
        assertThat(findHosts()).containsExactlyInAnyOrder(primary.key(), replica.key());
    }

    @Test
    void replicaAtAPrivateAddressIsIgnoredByItsNamedAddress() {
        listReplicaAtAPrivateAddress();
        ignored = List.of("=" + replica.key());
        restartNaming(replica);
        assertThat(findProblems()).isEmpty();
        assertThat(findHosts()).containsExactly(primary.key());
    }

    @Test
    void mistypedReplicaHoldsJobsOnlyWhileItIsNamed() {
        restartNaming(spare);
        assertThat(findProblems()).singleElement().extracting(Problem::host).isEqualTo(spare.key());
        restartNaming(replica);
        assertThat(findProblems()).isEmpty();
    }

    @Test
    void namedReplicaThatIsForgottenCountsAgainOnceItReplicates() {
        restartNaming(replica);
        var _ = runRounds();
        Server server = replica.server;
        cutOffReplica();
        forget(replica.key());
        assertThat(findProblems()).isEmpty();
        assertThat(findHosts()).containsExactly(primary.key());
        replica.server = server;
        replica.replicateFrom(primary);
        assertThat(findHosts()).contains(replica.key());
    }

    @Test
    void onlyTheReplicaThatIsNotNamedIsForgottenAfterTheConfiguredTime() {
        spare.server = new Server(3, "u3", "db3");
        spare.replicateFrom(primary);
        named = List.of(replica.key());
        startDiscovery(primary, Duration.ofSeconds(2));
        for (ScriptedAddress gone : List.of(replica, spare)) {
            gone.disconnectFrom(primary);
            gone.close();
        }
        var _ = runRounds();
        assertThat(findHosts()).containsExactlyInAnyOrder(primary.key(), replica.key());
    }

    @Test
    void accountThatMayNotListReplicasSufficesWhileAllAreNamed() {
        primary.server.mayListReplicas = false;
        restartNaming(replica);
        assertThat(findProblems()).isEmpty();
        spare.server = new Server(3, "u3", "db3");
        spare.replicateFrom(primary);
        assertThat(findProblems()).first().asString().contains("has 2 replicas", "GRANT REPLICATION SLAVE");
        restartNaming(replica, spare);
        assertThat(findProblems()).isEmpty();
    }

    @Test
    void readerThatWasOnlyCountedHoldsJobsUntilItIsForgotten() {
        primary.server.mayListReplicas = false;
        restartNaming(replica);
        listReaders("3");
        assertThat(findProblems()).isNotEmpty();
        listReaders();
        assertThat(findProblems()).singleElement().asString().contains("freno forget-host unlisted-replicas@shop");
        forget("unlisted-replicas@shop");
        assertThat(findProblems()).isEmpty();
    }

    /** The session that a quiet primary kept for a skipped, stopped replica held jobs until forget-host. */
    @Test
    void sessionOfASkippedReplicaThatHasStoppedHoldsJobsOnlyWhileItLasts() {
        primary.server.mayListReplicas = false;
        restartNaming(replica);
        assertThat(findProblems()).isEmpty();
        skip(replica.key());
        replica.disconnectFrom(primary);
        primary.server.replicas = List.of(List.of("2", "u2", "", "3306"));
        assertThat(findProblems()).as("the session may be another replica's").isNotEmpty();
        primary.server.replicas = List.of();
        assertThat(findProblems()).isEmpty();
        replica.replicateFrom(primary);
        assertThat(findProblems()).isEmpty();
    }

    @Test
    void readerThatNoSkippedReplicaCanExplainIsRemembered() {
        primary.server.mayListReplicas = false;
        restartNaming(replica);
        skip(replica.key());
        listReaders("3");
        assertThat(findProblems()).isNotEmpty();
        listReaders();
        assertThat(findProblems()).singleElement().asString().contains("freno forget-host unlisted-replicas@shop");
    }

    /** The replicas of a relay stalled unseen if the account had fewer privileges there than on the primary. */
    @Test
    void replicaThatMayHideItsOwnReplicasHoldsJobs() {
        replica.server.mayListReplicas = false;
        startDiscovery(primary);
        replica.server.maySeeSessions = false;
        assertThat(findProblems())
                .singleElement()
                .matches(Problem::isSkippable)
                .asString()
                .contains(replica.key() + " may have replicas", "GRANT REPLICATION SLAVE");
        replica.server.logReplicaUpdates = "OFF";
        assertThat(findProblems()).isEmpty();
    }

    /** Makes the primary and the replica a replication group, which reports the second member at an address. */
    private void formGroup(ScriptedAddress reported) {
        primary.server.replicas = List.of();
        replica.server.channels = List.of();
        primary.server.groupMembers = List.of(
                List.of("127.0.0.1", "" + primary.key().port(), "u1", "PRIMARY"),
                List.of("127.0.0.1", "" + reported.key().port(), "u2", "SECONDARY"));
        replica.server.groupMembers = primary.server.groupMembers;
    }

    @Test
    void membersOfAGroupAreFoundFromAnyMember() {
        formGroup(replica);
        startDiscovery(replica);
        assertThat(findHosts()).containsExactlyInAnyOrder(primary.key(), replica.key());
        assertThat(runRounds().findings().replicas()).containsExactly(replica.key());
    }

    @Test
    void memberAtAPrivateAddressHoldsJobsUntilItIsNamed() {
        formGroup(spare);
        restartNaming();
        assertThat(findProblems()).singleElement().extracting(Problem::host).isEqualTo(spare.key());
        restartNaming(replica);
        assertThat(findProblems()).isEmpty();
        assertThat(findHosts()).containsExactlyInAnyOrder(primary.key(), replica.key());
    }

    /** The advice for an account that may not list replicas also hid a member that the group had reported. */
    @Test
    void memberThatTheGroupReportsIsNoUnlistedReplica() {
        formGroup(spare);
        ignored = List.of("=unlisted-replicas");
        restartNaming();
        assertThat(findProblems()).singleElement().extracting(Problem::host).isEqualTo(spare.key());
    }

    /** A running replica that answered with an error counted as unreachable, and was forgotten. */
    @Test
    void replicaThatAnswersWithAnErrorIsNotForgottenUntilItIsDown() {
        startDiscovery(primary, Duration.ofSeconds(2));
        replica.disconnectFrom(primary);
        replica.server.refusal = new Answer.Refusal(3032, "HY000", "The server is currently in offline mode");
        assertThat(findHosts()).contains(replica.key());
        replica.close();
        var _ = runRounds();
        assertThat(findHosts()).containsExactly(primary.key());
    }
}
