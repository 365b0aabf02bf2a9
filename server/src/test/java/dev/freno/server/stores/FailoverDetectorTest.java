package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.FailureKind;
import dev.freno.server.net.Retry;
import dev.freno.server.stores.mysql.MariaDbPosition;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.stores.topology.ServerState.Source;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** After a failover from {@code primary} to {@code one}, which has written what the old primary lacks. */
class FailoverDetectorTest extends ThreeServers {
    private static final ServerException STOPPED = ScriptedServer.failure(FailureKind.CONNECT, Retry.SOON);

    private long written;

    @BeforeEach
    void failOver() {
        primary.position = one.position = two.position = gtids("id1:1-18");
        store.lists(primary, one, two).pass(Duration.ofSeconds(3));
        primary.refuses = primary.breaks = STOPPED;
        one.follows();
        store.world = () -> one.position = gtids("id1:1-18,id2:1-" + ++written);
    }

    private void starts(ScriptedServer server) {
        server.refuses = server.breaks = null;
    }

    private void stops(ScriptedServer server) {
        store.world = () -> {};
        server.refuses = server.breaks = STOPPED;
    }

    /** There was no failover yet. */
    private void replicateOnMariaDb() {
        starts(primary);
        one.follows(primary);
        store.world = () -> primary.position = one.position = two.position = MariaDbPosition.of("0-id1-18", false);
        store.pass(Duration.ofSeconds(3));
    }

    /** Nobody followed it yet, so that freno did not ask whether it writes: a yes once the old one was up again. */
    @Test
    void lag_whenTheNewPrimaryFailsBeforeAnyReplicaFollowsIt_isNotKnown() {
        store.pass(Duration.ofSeconds(3));
        stops(one);
        starts(primary);
        refusesFor(Duration.ofSeconds(5));
        store.lists(primary, two);
        refusesFor(Duration.ofSeconds(5));
    }

    /** What was known of it at its former address held jobs forever. */
    @Test
    void lag_whenTheNewPrimaryMovesAndFollowsTheOldOneAgain_isKnown() {
        store.pass(Duration.ofSeconds(3));
        stops(one);
        ScriptedServer moved = new ScriptedServer(5).follows(primary);
        moved.id = one.id;
        moved.position = gtids("id1:1-18");
        starts(primary);
        store.lists(primary, moved, two).pass(Duration.ofSeconds(3));
        assertThat(store.allows()).isTrue();
    }

    /** It has another address since, and is idle, and the old primary had written more. */
    @Test
    void lag_behindTheOldPrimary_whenTheNewOneHasMoved_isNotKnown() {
        store.pass(Duration.ofSeconds(3));
        stops(one);
        ScriptedServer moved = new ScriptedServer(5);
        moved.id = one.id;
        moved.position = one.position;
        ScriptedServer three = new ScriptedServer(4).follows(moved);
        three.position = one.position;
        primary.position = two.position = gtids("id1:1-20");
        starts(primary);
        store.has(primary).has(moved).lists(two, three).pass(Duration.ofMillis(1_500));
        refusesFor(Duration.ofSeconds(5));
    }

    /** MariaDB numbers do not show whether two servers have a common history if the old primary had written more. */
    @Test
    void lag_behindAnOldPrimaryOfMariaDbThatHadWrittenMore_isNotKnown() {
        replicateOnMariaDb();
        stops(primary);
        primary.position = MariaDbPosition.of("0-id1-20", false);
        one.follows();
        store.world = () -> one.position = MariaDbPosition.of("0-id2-" + (20 + ++written) + ";0-id1-18", false);
        store.pass(Duration.ofSeconds(3));
        starts(primary);
        two.position = primary.position;
        ScriptedServer three = new ScriptedServer(4).follows(one);
        three.position = one.position;
        store.lists(two).has(one).has(primary).has(three);
        refusesFor(Duration.ofSeconds(5));
    }

    /** What is known of it goes with it, even if its former address leaves the list at once. */
    @Test
    void lag_behindAnOldPrimaryOfMariaDb_whenTheNewOneMovedBeforeItWrote_isNotKnown() {
        replicateOnMariaDb();
        ScriptedServer moved = new ScriptedServer(5);
        moved.id = one.id;
        ScriptedServer three = new ScriptedServer(4).follows(moved);
        primary.position = two.position = MariaDbPosition.of("0-id1-20", false);
        store.world = () ->
                moved.position = three.position = MariaDbPosition.of("0-id2-" + (20 + ++written) + ";0-id1-18", false);
        store.has(moved).has(primary).lists(two, three).pass(Duration.ofMillis(1_500));
        refusesFor(Duration.ofSeconds(5));
    }

    /** The old primary leads again, without what the other one had written meanwhile. */
    @Test
    void lag_ofTheReplicaOfAPrimaryThatWasReplacedInTurn_isNotKnown() {
        two.follows(one);
        store.pass(Duration.ofSeconds(3));
        stops(one);
        starts(primary);
        ScriptedServer three = new ScriptedServer(4).follows(primary);
        store.world = () -> primary.position = three.position = gtids("id1:1-" + (18 + ++written));
        store.pass(Duration.ofSeconds(3));
        two.position = one.position;
        starts(one);
        store.has(one).has(primary).lists(two, three).pass(Duration.ofMillis(1_500));
        refusesFor(Duration.ofSeconds(5));
    }

    /** The copy has the UUID of the new primary, and lacks what that one wrote later. */
    @Test
    void lag_behindACopyOfTheNewPrimary_isNotKnown() {
        one.id = "uuid-2";
        one.machine = "two";
        store.world = () -> one.position = gtids("id1:1-18,uuid-2:1-" + ++written);
        ScriptedServer three = new ScriptedServer(4).follows(one);
        store.has(three).pass(Duration.ofSeconds(3));
        primary.id = one.id;
        primary.machine = "one";
        primary.position = two.position = one.position;
        two.follows(primary);
        store.pass(Duration.ofSeconds(1));
        store.world = () -> {};
        three.position = one.position;
        starts(primary);
        store.lists(primary, one, two, three).pass(Duration.ofSeconds(2));
        refusesFor(Duration.ofSeconds(5));
    }

    /** The old primary was once a copy of the one before, and never seen to follow it. */
    @Test
    void lag_behindAnOldPrimaryWithTheChangesOfTheSameFormerOne_isNotKnown() {
        ScriptedServer three = new ScriptedServer(4);
        three.position = two.position = gtids("id1:1-18,id4:1-3");
        two.follows(three);
        ScriptedServer four = new ScriptedServer(5).follows(one);
        store.world = () -> one.position = four.position = gtids("id1:1-18,id2:1-" + ++written);
        store.has(three).lists(one, two, four).pass(Duration.ofSeconds(2));
        refusesFor(Duration.ofSeconds(5));
    }

    /** The same on MariaDB, where the one in between had followed the old primary at the address of a service. */
    @Test
    void lag_ofTheReplicaOfAPrimaryThatFollowedAService_isNotKnown() {
        replicateOnMariaDb();
        ScriptedServer three = new ScriptedServer(4);
        three.sources = List.of(new Source(SERVICE, primary.id, true));
        three.position = primary.position;
        store.servers.put(SERVICE, primary);
        store.has(one).has(primary).lists(two, three).pass(Duration.ofSeconds(3));
        stops(primary);
        two.follows(three.follows());
        store.world = () -> three.position = two.position = MariaDbPosition.of("0-id4-" + (18 + ++written), false);
        store.pass(Duration.ofSeconds(3));
        stops(three);
        starts(primary);
        store.world = () -> primary.position = one.position = MariaDbPosition.of("0-id1-" + (18 + ++written), false);
        store.pass(Duration.ofSeconds(3));
        starts(three);
        store.lists(one, two).pass(Duration.ofMillis(1_500));
        refusesFor(Duration.ofSeconds(5));
    }

    /** Since a reload, nobody knew how far the old one had come: a yes until the new one was asked again. */
    @Test
    void lag_fromTheFirstAnswerOfTheOldPrimaryOnSinceAReload_isNotKnown() {
        ScriptedServer three = new ScriptedServer(4).follows(one);
        primary.position = two.position = gtids("id1:1-18,id3:1-2"); // two has led, too
        store.world = () -> one.position = three.position = gtids("id1:1-18,id3:1-2,id2:1-" + ++written);
        store.has(three).pass(Duration.ofSeconds(3));
        Runnable world = store.world;
        reload();
        store.world = world;
        store.has(primary).has(one).lists(two, three).pass(Duration.ofSeconds(12));
        starts(primary);
        refusesFor(Duration.ofSeconds(3));
    }

    /** An operator skips a server that was promoted by mistake. */
    @Test
    void lag_whenAnOperatorSkipsTheNewPrimary_isThatBehindTheOldOne() {
        starts(primary);
        store.pass(Duration.ofSeconds(3));
        assertThat(store.allows()).isFalse();
        skip(one);
        store.pass(Duration.ofSeconds(1));
        assertThat(store.allows()).isTrue();
    }

    /** Freno never reached the new primary, and its replica lost the connection: a yes behind the old one. */
    @Test
    void lag_whenOnlyAReplicaHasToldOfTheNewPrimary_isNotKnown() {
        one.follows(primary).refuses = one.breaks = STOPPED;
        store.pass(Duration.ofSeconds(3));
        two.follows(one);
        store.world = () -> two.position = gtids("id1:1-18,id2:1-" + ++written);
        store.pass(Duration.ofSeconds(3));
        starts(primary);
        store.world = () -> {};
        store.pass(Duration.ofSeconds(1));
        two.sources = List.of(new Source(primary.address, "", true, false));
        store.lists(primary, two);
        refusesFor(Duration.ofSeconds(5));
    }
}
