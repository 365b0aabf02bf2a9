package dev.freno.server.stores;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.reading.ProbeFailureKind;
import dev.freno.server.net.ReconnectPolicy;
import dev.freno.server.stores.mysql.MariaDbPosition;
import dev.freno.server.stores.probe.ServerException;
import dev.freno.server.topology.ServerStatus.SourceChannel;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Each test starts after a failover from {@code primary} to {@code one}, which has written transactions that the old
 * primary lacks.
 */
class FailoverDetectorTest extends ThreeServerFixture {
    private static final ServerException STOPPED =
            ScriptedServer.failure(ProbeFailureKind.CONNECT, ReconnectPolicy.SOON);

    private long written;

    @BeforeEach
    void failOver() {
        primary.position = one.position = two.position = parseGtids("id1:1-18");
        store.listHosts(primary, one, two).advanceTime(Duration.ofSeconds(3));
        primary.refuses = primary.breaks = STOPPED;
        one.replicatingFrom();
        store.world = () -> one.position = parseGtids("id1:1-18,id2:1-" + ++written);
    }

    private void starts(ScriptedServer server) {
        server.refuses = server.breaks = null;
    }

    private void stops(ScriptedServer server) {
        store.world = () -> {};
        server.refuses = server.breaks = STOPPED;
    }

    /** Resets the servers to MariaDB replication before any failover. */
    private void replicateOnMariaDb() {
        starts(primary);
        one.replicatingFrom(primary);
        store.world = () -> primary.position = one.position = two.position = MariaDbPosition.parse("0-id1-18", false);
        store.advanceTime(Duration.ofSeconds(3));
    }

    /**
     * Regression: freno did not probe a new primary without replicas for writes, so checks returned 200 once the old
     * primary was back.
     */
    @Test
    void writesStayRefusedWhenTheNewPrimaryDiesBeforeItHasReplicas() {
        store.advanceTime(Duration.ofSeconds(3));
        stops(one);
        starts(primary);
        assertRefusesFor(Duration.ofSeconds(5));
        store.listHosts(primary, two);
        assertRefusesFor(Duration.ofSeconds(5));
    }

    /** Regression: the state recorded for the server's former address blocked jobs forever. */
    @Test
    void writesAreAllowedWhenTheNewPrimaryRejoinsAsAReplicaAtAnotherAddress() {
        store.advanceTime(Duration.ofSeconds(3));
        stops(one);
        ScriptedServer moved = new ScriptedServer(5).replicatingFrom(primary);
        moved.id = one.id;
        moved.position = parseGtids("id1:1-18");
        starts(primary);
        store.listHosts(primary, moved, two).advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isTrue();
    }

    /** The new primary has another address and is idle, and the old primary had written more transactions. */
    @Test
    void oldPrimaryStaysReplacedWhenTheNewOneChangesItsAddress() {
        store.advanceTime(Duration.ofSeconds(3));
        stops(one);
        ScriptedServer moved = new ScriptedServer(5);
        moved.id = one.id;
        moved.position = one.position;
        ScriptedServer three = new ScriptedServer(4).replicatingFrom(moved);
        three.position = one.position;
        primary.position = two.position = parseGtids("id1:1-20");
        starts(primary);
        store.addUnlistedServer(primary)
                .addUnlistedServer(moved)
                .listHosts(two, three)
                .advanceTime(Duration.ofMillis(1_500));
        assertRefusesFor(Duration.ofSeconds(5));
    }

    /**
     * MariaDB's GTIDs do not show that two servers have a common history if the old primary had written more
     * transactions.
     */
    @Test
    void oldMariaDbPrimaryStaysReplacedDespiteHigherSequenceNumbers() {
        replicateOnMariaDb();
        stops(primary);
        primary.position = MariaDbPosition.parse("0-id1-20", false);
        one.replicatingFrom();
        store.world = () -> one.position = MariaDbPosition.parse("0-id2-" + (20 + ++written) + ";0-id1-18", false);
        store.advanceTime(Duration.ofSeconds(3));
        starts(primary);
        two.position = primary.position;
        ScriptedServer three = new ScriptedServer(4).replicatingFrom(one);
        three.position = one.position;
        store.listHosts(two).addUnlistedServer(one).addUnlistedServer(primary).addUnlistedServer(three);
        assertRefusesFor(Duration.ofSeconds(5));
    }

    /**
     * The server's recorded history must move to its new address, even if the former address leaves the host list
     * immediately.
     */
    @Test
    void oldMariaDbPrimaryStaysReplacedWhenTheNewOneMovesBeforeItsFirstWrite() {
        replicateOnMariaDb();
        ScriptedServer moved = new ScriptedServer(5);
        moved.id = one.id;
        ScriptedServer three = new ScriptedServer(4).replicatingFrom(moved);
        primary.position = two.position = MariaDbPosition.parse("0-id1-20", false);
        store.world = () -> moved.position =
                three.position = MariaDbPosition.parse("0-id2-" + (20 + ++written) + ";0-id1-18", false);
        store.addUnlistedServer(moved)
                .addUnlistedServer(primary)
                .listHosts(two, three)
                .advanceTime(Duration.ofMillis(1_500));
        assertRefusesFor(Duration.ofSeconds(5));
    }

    /** The old primary is the primary again, but lacks the transactions that the interim primary wrote. */
    @Test
    void writesAreRefusedWhileAReplicaStaysOnThePrimaryFromBeforeAFailback() {
        two.replicatingFrom(one);
        store.advanceTime(Duration.ofSeconds(3));
        stops(one);
        starts(primary);
        ScriptedServer three = new ScriptedServer(4).replicatingFrom(primary);
        store.world = () -> primary.position = three.position = parseGtids("id1:1-" + (18 + ++written));
        store.advanceTime(Duration.ofSeconds(3));
        two.position = one.position;
        starts(one);
        store.addUnlistedServer(one)
                .addUnlistedServer(primary)
                .listHosts(two, three)
                .advanceTime(Duration.ofMillis(1_500));
        assertRefusesFor(Duration.ofSeconds(5));
    }

    /** The clone has the new primary's {@code server_uuid}, but lacks its later transactions. */
    @Test
    void writesAreRefusedWhileAReplicaUsesAnOutdatedCloneOfTheNewPrimary() {
        one.id = "uuid-2";
        one.machine = "two";
        store.world = () -> one.position = parseGtids("id1:1-18,uuid-2:1-" + ++written);
        ScriptedServer three = new ScriptedServer(4).replicatingFrom(one);
        store.addUnlistedServer(three).advanceTime(Duration.ofSeconds(3));
        primary.id = one.id;
        primary.machine = "one";
        primary.position = two.position = one.position;
        two.replicatingFrom(primary);
        store.advanceTime(Duration.ofSeconds(1));
        store.world = () -> {};
        three.position = one.position;
        starts(primary);
        store.listHosts(primary, one, two, three).advanceTime(Duration.ofSeconds(2));
        assertRefusesFor(Duration.ofSeconds(5));
    }

    /** The old primary was once cloned from its own predecessor, and freno never saw it replicate from that server. */
    @Test
    void oldPrimaryIsRecognizedByGtidsSharedWithTheNewOne() {
        ScriptedServer three = new ScriptedServer(4);
        three.position = two.position = parseGtids("id1:1-18,id4:1-3");
        two.replicatingFrom(three);
        ScriptedServer four = new ScriptedServer(5).replicatingFrom(one);
        store.world = () -> one.position = four.position = parseGtids("id1:1-18,id2:1-" + ++written);
        store.addUnlistedServer(three).listHosts(one, two, four).advanceTime(Duration.ofSeconds(2));
        assertRefusesFor(Duration.ofSeconds(5));
    }

    /** On MariaDB, the interim primary had replicated from the old primary through a service address. */
    @Test
    void failbackIsRecognizedWhenTheInterimPrimaryHadReplicatedThroughAServiceAddress() {
        replicateOnMariaDb();
        ScriptedServer three = new ScriptedServer(4);
        three.sources = List.of(new SourceChannel(SERVICE, primary.id, true));
        three.position = primary.position;
        store.servers.put(SERVICE, primary);
        store.addUnlistedServer(one)
                .addUnlistedServer(primary)
                .listHosts(two, three)
                .advanceTime(Duration.ofSeconds(3));
        stops(primary);
        two.replicatingFrom(three.replicatingFrom());
        store.world = () -> three.position = two.position = MariaDbPosition.parse("0-id4-" + (18 + ++written), false);
        store.advanceTime(Duration.ofSeconds(3));
        stops(three);
        starts(primary);
        store.world = () -> primary.position = one.position = MariaDbPosition.parse("0-id1-" + (18 + ++written), false);
        store.advanceTime(Duration.ofSeconds(3));
        starts(three);
        store.listHosts(one, two).advanceTime(Duration.ofMillis(1_500));
        assertRefusesFor(Duration.ofSeconds(5));
    }

    /**
     * Regression: a reload discarded the old primary's position, so checks returned 200 until the new primary was
     * probed again.
     */
    @Test
    void oldPrimaryReturningAfterAReloadNeverAllowsWrites() {
        ScriptedServer three = new ScriptedServer(4).replicatingFrom(one);
        primary.position = two.position = parseGtids("id1:1-18,id3:1-2"); // the server "two" was once the primary, too
        store.world = () -> one.position = three.position = parseGtids("id1:1-18,id3:1-2,id2:1-" + ++written);
        store.addUnlistedServer(three).advanceTime(Duration.ofSeconds(3));
        Runnable world = store.world;
        reload();
        store.world = world;
        store.addUnlistedServer(primary)
                .addUnlistedServer(one)
                .listHosts(two, three)
                .advanceTime(Duration.ofSeconds(12));
        starts(primary);
        assertRefusesFor(Duration.ofSeconds(3));
    }

    /** An operator skips a server that was promoted by mistake. */
    @Test
    void skippingTheNewPrimaryMeasuresLagAgainstTheOldOne() {
        starts(primary);
        store.advanceTime(Duration.ofSeconds(3));
        assertThat(store.allowsWrites()).isFalse();
        skipHost(one);
        store.advanceTime(Duration.ofSeconds(1));
        assertThat(store.allowsWrites()).isTrue();
    }

    /**
     * Regression: freno never reached the new primary, and its replica lost the connection. Checks returned 200 by the
     * lag behind the old primary.
     */
    @Test
    void promotionSeenOnlyInAReplicasGtidsStillRefusesWrites() {
        one.replicatingFrom(primary).refuses = one.breaks = STOPPED;
        store.advanceTime(Duration.ofSeconds(3));
        two.replicatingFrom(one);
        store.world = () -> two.position = parseGtids("id1:1-18,id2:1-" + ++written);
        store.advanceTime(Duration.ofSeconds(3));
        starts(primary);
        store.world = () -> {};
        store.advanceTime(Duration.ofSeconds(1));
        two.sources = List.of(new SourceChannel(primary.address, "", true, false));
        store.listHosts(primary, two);
        assertRefusesFor(Duration.ofSeconds(5));
    }
}
