package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.check.Reason;
import dev.freno.core.check.Verdict;
import dev.freno.core.position.Position;
import dev.freno.core.reading.Aggregate;
import dev.freno.core.reading.Cause;
import dev.freno.core.reading.FailureKind;
import dev.freno.core.reading.Note;
import dev.freno.core.reading.Reading.Failure;
import dev.freno.core.store.Measure;
import dev.freno.core.store.MetricSpec;
import dev.freno.core.store.MetricSpec.Ask;
import dev.freno.server.net.Retry;
import dev.freno.server.sources.StoreInventory.InventoryState;
import dev.freno.server.stores.mysql.GtidSet;
import dev.freno.server.stores.postgresql.WalPosition;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.probe.ServerSettings;
import dev.freno.server.stores.topology.ServerState.Source;
import dev.freno.server.stores.topology.ServerState.Term;
import dev.freno.server.stores.topology.ServerState.View;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What the lag of replicas is while freno cannot ask their primary. */
class UnreachablePrimaryTest extends ThreeServers {
    private static final Position INCOMPARABLE = new Position() {
        @Override
        public boolean covers(Position other) {
            return false;
        }

        @Override
        public boolean isComparableWith(Position other) {
            return false;
        }
    };

    @Test
    void lag_whenThePrimaryFalls_silent_refusesAndSaysWhy() {
        store.lists(one).has(primary).pass(MOMENT);
        primary.breaks = ScriptedServer.failure(FailureKind.TIMEOUT, Retry.SOON);
        primary.refuses = primary.breaks;
        store.pass(Duration.ofSeconds(3));
        Verdict verdict = store.check(null);
        assertThat(verdict.reason()).isEqualTo(Reason.THRESHOLD_EXCEEDED);
        assertThat(store.live.hosts(0).getFirst().reading())
                .asString()
                .contains("its primary " + primary.address + " does not answer");
    }

    /**
     * A primary that had no connection left, or did not know the new password, was said not to answer, as if it were
     * down.
     */
    @ParameterizedTest
    @EnumSource(
            value = ServerSettings.Lag.class,
            names = {"BY_POSITION", "TO_COME"})
    void lag_whenThePrimaryNoLongerLetsFrenoIn_refusesAndSaysWhy(ServerSettings.Lag kind) {
        setup.lag = kind;
        primary.position = new WalPosition("c", 1, 100);
        one.position = primary.position;
        restart();
        store.lists(one).has(primary).pass(Duration.ofSeconds(3));
        assertThat(store.allows()).isTrue();
        primary.breaks = ScriptedServer.failure(FailureKind.AUTH, Retry.SLOWLY);
        primary.refuses = primary.breaks;
        store.pass(Duration.ofSeconds(5));
        assertThat(store.allows()).isFalse();
        assertThat(store.live.hosts(0).getFirst().reading())
                .asString()
                .contains("its primary " + primary.address + " cannot be asked: access denied");
    }

    /** The defect: a misspelt Primary, or one that refuses the password, got the advice for a server that is down. */
    @Test
    void lag_whenThePrimaryCannotBeAsked_hasTheCauseOfThat() {
        for (ServerException refusal : List.of(
                ServerException.unreachable(new UnknownHostException("dbprimry")),
                new ServerException(FailureKind.AUTH, new Note("access denied", Cause.WRONG_PASSWORD), Retry.LATER))) {
            restart();
            primary.refuses = refusal;
            store.lists(one).has(primary).pass(Duration.ofSeconds(3));
            assertThat(store.live.hosts(0).getFirst().reading()).isInstanceOfSatisfying(Failure.class, failure -> {
                assertThat(failure.detail()).contains(primary.address.toString(), refusal.detail());
                assertThat(failure.cause())
                        .isEqualTo(refusal.reading(0).cause())
                        .isNotNull();
            });
        }
    }

    /**
     * After a reload, one of a pair of primaries that was down passed for the primary of all, and was no longer missed:
     * a yes.
     */
    @Test
    void lag_ofAServerThatIsDownSinceBeforeAReload_isMissedAfterIt() {
        setup.lag = ServerSettings.Lag.BY_POSITION_IF_POSSIBLE;
        restart();
        primary.follows(one);
        one.follows(primary);
        one.isReadOnly = true;
        store.lists(one, two).has(primary).pass(Duration.ofSeconds(3));
        assertThat(store.allows()).isTrue();
        one.refuses = ScriptedServer.failure(FailureKind.CONNECT, Retry.SOON);
        one.breaks = one.refuses;
        store.pass(MOMENT);
        assertThat(store.allows()).isFalse();

        reload();
        store.lists(one, two).has(primary).pass(Duration.ofSeconds(20));
        assertThat(store.allows()).isFalse();
    }

    /** It counted as a second primary that takes writes: all were refused until it was back. */
    @Test
    void lag_whileAReadOnlyPrimaryIsDownSinceBeforeAReload_isThatBehindTheOther() {
        setup.lag = ServerSettings.Lag.BY_POSITION_IF_POSSIBLE;
        restart();
        primary.follows(one);
        one.follows(primary);
        one.isReadOnly = true;
        skip(one);
        store.lists(one, two).has(primary).pass(Duration.ofSeconds(3));
        one.refuses = ScriptedServer.failure(FailureKind.CONNECT, Retry.SOON);
        one.breaks = one.refuses;
        store.pass(MOMENT);
        assertThat(store.allows()).isTrue();

        reload();
        skip(one);
        store.lists(one, two).has(primary).pass(Duration.ofSeconds(20));
        assertThat(store.allows()).isTrue();
    }

    /**
     * One of a pair of primaries was down, and a replica of the other one said that it is up to date: a yes, although
     * both lacked its last writes.
     */
    @Test
    void lag_ofAReplicaOfAPrimaryThatIsCutOffFromAnother_isNotWhatItSays() {
        setup.lag = ServerSettings.Lag.BY_POSITION_IF_POSSIBLE;
        restart();
        primary.follows(one);
        one.follows(primary);
        two.follows(one);
        skip(one);
        store.lists(one, two).has(primary).pass(Duration.ofSeconds(3));
        assertThat(store.allows()).isTrue();
        primary.refuses = ScriptedServer.failure(FailureKind.CONNECT, Retry.SOON);
        primary.breaks = primary.refuses;
        one.sources = List.of(new Source(primary.address, primary.id, true, false));
        one.hasNoNumber = FailureKind.REPLICATION_BROKEN;

        reload();
        skip(one);
        store.lists(one, two).has(primary).pass(Duration.ofSeconds(20));
        assertThat(store.allows()).isFalse();
        assertThat(((Aggregate.Failed) lag()).failure().detail()).contains("does not answer");
    }

    /**
     * After a reload, a replica's own word counted while the machine of its primary was down: a yes, although nobody
     * knew what it lacked.
     */
    @Test
    void lag_whileTheMachineOfTheKnownPrimaryIsDown_isNotWhatAReplicaSays() {
        setup.lag = ServerSettings.Lag.BY_POSITION_IF_POSSIBLE;
        restart();
        store.lists(one, two).has(primary).pass(Duration.ofSeconds(3));
        assertThat(store.allows()).isTrue();
        primary.refuses = ServerException.unreachable(new SocketTimeoutException("no answer in time"));
        primary.breaks = primary.refuses;

        reload();
        store.lists(one, two).has(primary).pass(Duration.ofSeconds(70));
        assertThat(store.allows()).isFalse();
    }

    /**
     * While the primary was down, a replica of a skipped replica said that it is up to date: a yes, although both had
     * lost their replication.
     */
    @Test
    void lag_ofAReplicaOfOneThatIsCutOff_isNotWhatItSays() {
        setup.lag = ServerSettings.Lag.BY_POSITION_IF_POSSIBLE;
        restart();
        primary.refuses = ScriptedServer.failure(FailureKind.CONNECT, Retry.SOON);
        two.follows(one);
        one.sources = List.of(new Source(primary.address, primary.id, true, false));
        one.hasNoNumber = FailureKind.REPLICATION_BROKEN;
        skip(one);
        store.lists(one, two).has(primary).pass(Duration.ofSeconds(20));
        assertThat(store.allows()).isFalse();
        assertThat(((Aggregate.Failed) lag()).failure().detail()).contains("whose own replication has stopped");
    }

    /**
     * An old primary that came back was found by a replica before freno tried it again. The replica said that it is up
     * to date, and lacked all that the new primary had written.
     */
    @Test
    void lag_whenAReplicaFindsAPrimaryThatWasDown_isNotWhatItSaysBeforeThatOneWasAsked() {
        setup.lag = ServerSettings.Lag.BY_POSITION_IF_POSSIBLE;
        restart();
        primary.refuses = ScriptedServer.failure(FailureKind.CONNECT, Retry.SOON);
        one.hasNoNumber = FailureKind.REPLICATION_BROKEN;
        store.lists(one).has(primary).pass(Duration.ofSeconds(10));
        assertThat(store.allows()).isFalse();

        one.hasNoNumber = null;
        long attempts = primary.count("connect");
        while (primary.count("connect") == attempts) {
            assertThat(store.allows()).isFalse();
            store.tick();
        }
        store.pass(MOMENT);
        assertThat(store.allows())
                .as("it still lets nobody in: the replica's word is all there is")
                .isTrue();
    }

    @Test
    void lag_whereThePrimaryCannotBeReached_isWhatTheServerSaysOrNothing() {
        primary.refuses = ScriptedServer.failure(FailureKind.CONNECT, Retry.SOON);
        store.lists(one).has(primary).pass(MOMENT);
        assertThat(failure()).isEqualTo(FailureKind.PRIMARY_UNKNOWN);

        setup.lag = ServerSettings.Lag.BY_POSITION_IF_POSSIBLE;
        one.number = 0.5;
        restart();
        store.lists(one).has(primary).pass(MOMENT);
        assertThat(((Aggregate.Collected) lag()).value()).isEqualTo(0.5);
    }

    /** A replica of a dead primary says 0 for a minute, which was a yes after a start of freno. */
    @Test
    void lag_whereThePrimaryIsSilentSinceTheStart_isNotWhatTheServerSaysBeforeItCouldNoticeThat() {
        setup.lag = ServerSettings.Lag.BY_POSITION_IF_POSSIBLE;
        restart();
        primary.refuses = ServerException.unreachable(new SocketTimeoutException("Connect timed out"));
        store.lists(one).has(primary).pass(Duration.ofSeconds(60));
        assertThat(failure()).isEqualTo(FailureKind.TIMEOUT);
        store.pass(Duration.ofSeconds(10));
        assertThat(store.allows()).as("it is a firewall").isTrue();

        restart();
        store.lists(one).has(primary).pass(MOMENT);
        assertThat(store.allows()).isFalse();
        primary.refuses = ScriptedServer.failure(FailureKind.AUTH, Retry.SOON);
        store.pass(Duration.ofSeconds(2));
        assertThat(store.allows()).as("it is there, and does not let freno in").isTrue();

        restart();
        primary.refuses = ServerException.unreachable(new UnknownHostException("db: Name or service not known"));
        store.lists(one).has(primary).pass(Duration.ofSeconds(60));
        assertThat(store.allows()).as("names of dead machines may be gone").isFalse();
    }

    /** A listed primary behind a firewall held jobs forever, and one that was not listed only for 65 s. */
    @Test
    void lag_whereAListedPrimaryIsSilentSinceTheStart_isWhatTheServerSaysInTheEnd() {
        setup.lag = ServerSettings.Lag.BY_POSITION_IF_POSSIBLE;
        restart();
        ScriptedServer silent = new ScriptedServer(9) {
            @Override
            void answer(String question) {
                store.pass(Duration.ofSeconds(1)); // until freno gives up, and the replica answers meanwhile
            }
        };
        silent.refuses = ServerException.unreachable(new SocketTimeoutException("Connect timed out"));
        store.lists(silent, one.follows(silent)).pass(Duration.ofSeconds(75));
        assertThat(store.allows()).isTrue();
    }

    /**
     * The nodes of a cluster follow nobody, and it was said that their replication has stopped: no writes,
     * indefinitely.
     */
    @Test
    void lag_ofAReplicaOfANode_isWhatItSaysWhereItCannotBeCompared() {
        setup.lag = ServerSettings.Lag.BY_POSITION_IF_POSSIBLE;
        restart();
        primary.view = new View(2, 0, "cluster", "a");
        one.view = new View(2, 0, "cluster", "b");
        one.follows();
        two.follows(one);
        two.position = INCOMPARABLE;
        store.lists(primary, one, two).pass(Duration.ofSeconds(5));
        assertThat(store.allows()).isTrue();
    }

    /** A replica of a replica said 0 although its source was ten minutes behind, and not listed: a yes. */
    @Test
    void lag_ofAReplicaOfAReplicaThatCannotBeCompared_includesThatOfItsSource() {
        setup.lag = ServerSettings.Lag.BY_POSITION_IF_POSSIBLE;
        restart();
        two.follows(one);
        two.position = INCOMPARABLE;
        store.lists(two).has(one).has(primary).pass(Duration.ofSeconds(5));
        assertThat(store.allows()).isTrue();

        wrote(1);
        store.pass(Duration.ofSeconds(10));
        assertThat(store.allows()).isFalse();
        assertThat(((Aggregate.Collected) lag()).value()).isBetween(8.0, 11.0);

        one.refuses = ScriptedServer.failure(FailureKind.CONNECT, Retry.SOON);
        one.breaks = one.refuses;
        store.pass(Duration.ofSeconds(5));
        assertThat(store.allows())
                .as("an old lag of a source that is out of reach counts no longer")
                .isTrue();

        one.refuses = null;
        one.breaks = null;
        store.pass(Duration.ofSeconds(5));
        assertThat(store.allows()).isFalse();

        one.position = primary.position;
        store.pass(Duration.ofSeconds(3));
        assertThat(store.allows()).isTrue();
    }

    /** Jobs were refused forever, although all that the replica has was written by the listed primary. */
    @Test
    void lag_whenAServerInTheMiddleLetsNobodyIn_isThatBehindWhoWroteWhatItPassesOn() {
        ScriptedServer middle = new ScriptedServer(4);
        middle.refuses = ScriptedServer.failure(FailureKind.AUTH, Retry.LATER);
        one.follows(middle);
        long[] written = {100};
        boolean[] isStuck = {false};
        store.world = () -> {
            primary.position = GtidSet.ofMySql("id1:1-" + ++written[0], false);
            one.position = isStuck[0] ? one.position : primary.position;
        };
        store.has(middle).lists(primary, one).pass(Duration.ofSeconds(3));
        assertThat(store.allows()).isTrue();
        isStuck[0] = true;
        store.pass(Duration.ofMillis(1_100));
        refusesFor(Duration.ofSeconds(5));

        isStuck[0] = false;
        one.follows(middle, primary);
        store.pass(MOMENT);
        assertThat(failure())
                .as("what it has came from the primary itself, and the other source may write, too")
                .isEqualTo(FailureKind.PRIMARY_UNKNOWN);
    }

    /** All that was said is that the primary is no replica. */
    @Test
    void lag_whenAServerInTheMiddleLetsNobodyIn_andPassesOnWhatOthersWrite_saysWhatToDo() {
        ScriptedServer middle = new ScriptedServer(4);
        middle.refuses = ScriptedServer.failure(FailureKind.AUTH, Retry.LATER);
        one.follows(middle);
        one.position = GtidSet.ofMySql("id7:1-18", false);
        store.has(middle).lists(primary, one).pass(Duration.ofSeconds(3));
        assertThat(store.allows()).isFalse();
        assertThat(((Aggregate.Failed) lag()).failure().detail())
                .endsWith(
                        "follows it; db:4 may, but does not let freno in: set Primary to the server that takes writes");
    }

    /** freno had a way to the standbys only, and the advice was to create an account that was there. */
    @Test
    void slots_ofAPrimaryThatDoesNotLetFrenoIn_saysWhatToDo() {
        setup.ask = Ask.ALL;
        setup.others = List.of(new MetricSpec("slots", 0.5, 5_000_000_000L, Measure.SHARE, false, Ask.FOLLOWERS));
        restart();
        primary.refuses = ScriptedServer.failure(FailureKind.AUTH, Retry.LATER);
        one.term = new Term(false, 1, "c");
        store.has(primary).lists(one).pass(Duration.ofSeconds(3));
        assertThat(store.store
                        .report(new InventoryState("static", 1, 0L, null, null))
                        .hosts()
                        .getLast()
                        .getFirst()
                        .reading())
                .asString()
                .contains("access denied; if it never will, set Watch for the metrics of the primary");
    }
}
