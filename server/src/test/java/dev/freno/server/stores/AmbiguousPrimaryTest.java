package dev.freno.server.stores;

import static dev.freno.server.topology.ReplicationSituation.CHANNEL_NOT_RESET;
import static dev.freno.server.topology.ReplicationSituation.SPLIT_BRAIN;
import static dev.freno.server.topology.ReplicationSituation.UNCONFIRMED_PROMOTION;

import dev.freno.server.stores.ScriptedCluster.Flavor;
import dev.freno.server.stores.ScriptedCluster.ScriptedDatabase;
import dev.freno.server.stores.ScriptedCluster.Variant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Overlapping incidents after which either of two servers may be the primary, so that freno must refuse checks until an
 * operator chooses one. At first, {@code primary} feeds the read-only replicas {@code first} and {@code second}. The
 * servers are idle, because a steady stream of writes would show which one is the primary.
 */
@ParameterizedClass
@MethodSource("variants")
@Tag("slow")
class AmbiguousPrimaryTest {
    private final ScriptedCluster cluster;
    private final ScriptedDatabase primary;
    private final ScriptedDatabase first;
    private final ScriptedDatabase second;

    AmbiguousPrimaryTest(Variant variant) {
        cluster = new ScriptedCluster(variant);
        primary = cluster.addServer().becomeWritablePrimary().write();
        first = cluster.addServer().changeSource(primary);
        second = cluster.addServer().changeSource(primary);
    }

    static List<Variant> variants() {
        return SituationsTest.variantsOf(Flavor.MYSQL, Flavor.MARIADB).stream()
                .filter(variant -> !variant.isBusy())
                .toList();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** The newest primary had no transactions of its own, so the two primaries passed for two separate clusters. */
    @Test
    void oldPrimaryBackAfterTwoFailoversRefusesWritesUntilItAndItsReplicaAreSkipped() {
        ScriptedDatabase third = cluster.addServer().changeSource(primary);
        ScriptedDatabase stranded = cluster.addServer().changeSource(primary);
        cluster.startWatching(primary, second, third, stranded);
        primary.shutDown();
        first.resetReplicaAll().becomeWritablePrimary().write();
        second.changeSource(first);
        third.changeSource(first);
        cluster.advanceMillis(2_500);
        first.shutDown();
        second.resetReplicaAll().becomeWritablePrimary();
        third.changeSource(second);
        cluster.advanceMillis(2_500);
        primary.start();
        cluster.interruptFreno();
        cluster.expectStillRefused();
        // Without a restart, freno still remembers the writes on the second primary.
        cluster.expectTwoPossiblePrimaries(SPLIT_BRAIN, primary, cluster.isRestarted() ? second : first);
        cluster.skipHost(primary);
        cluster.expectRefused();
        cluster.skipHost(stranded);
        cluster.expectAllowed();
    }

    /** Pointing a replica at the relay passed for a promotion, and the primary's last transaction counted as lost. */
    @Test
    void unfinishedSwitchoverToAWritableRelayRefusesWritesUntilThePrimaryIsSkipped() {
        ScriptedDatabase third = cluster.addServer().changeSource(primary);
        cluster.startWatching(first, second, third);
        List.of(first, second, third).forEach(replica -> replica.stallApplier(true));
        primary.write().setReadOnly(true);
        cluster.advanceMillis(1_500);
        primary.shutDown();
        cluster.advanceMillis(1_500);
        second.changeSource(first.setReadOnly(false).startHeartbeat()).stallApplier(false);
        cluster.expectStillRefused();
        cluster.expectTwoPossiblePrimaries(UNCONFIRMED_PROMOTION, primary, first);
        third.changeSource(first).stallApplier(false);
        cluster.expectStillRefused();
        cluster.skipHost(primary);
        cluster.expectAllowed();
    }

    @Test
    void errantTransactionOnTheOldPrimaryAfterASwitchoverAllowsWrites() {
        cluster.startWatching(first, second);
        primary.write().setReadOnly(true);
        cluster.advanceMillis(1_500);
        first.stopReplica().becomeWritablePrimary();
        second.changeSource(first);
        cluster.expectAllowed(CHANNEL_NOT_RESET);
        primary.write();
        cluster.expectAllowed(CHANNEL_NOT_RESET);
    }

    @Test
    void oldPrimaryReturningReadOnlyWithALostTransactionAllowsWrites() {
        cluster.startWatching(first, second);
        first.stopReplica();
        second.stopReplica();
        primary.write();
        cluster.advanceMillis(1_500);
        primary.shutDown();
        cluster.advanceMillis(1_500);
        first.becomeWritablePrimary();
        second.changeSource(first);
        cluster.expectAllowed(CHANNEL_NOT_RESET);
        primary.setReadOnly(true).start();
        cluster.expectAllowed(CHANNEL_NOT_RESET);
    }

    /** One stray write made the old primary the only primary, although it lacked the writes of the new one. */
    @Test
    void splitBrainPersistsWhenTheNewPrimaryTurnsReadOnlyAndTheOldOneWrites() {
        ScriptedDatabase third = cluster.addServer().changeSource(primary);
        cluster.startWatching(primary, first, second, third);
        primary.shutDown();
        cluster.advanceMillis(1_500);
        first.stopReplica().becomeWritablePrimary().write();
        second.changeSource(first);
        cluster.advanceMillis(1_500);
        primary.start();
        cluster.advanceMillis(2_500);
        first.setReadOnly(true);
        cluster.advanceMillis(1_500);
        primary.write();
        cluster.expectStillRefused();
        cluster.expectTwoPossiblePrimaries(SPLIT_BRAIN, primary, first);
        cluster.skipHost(first);
        cluster.skipHost(second);
        cluster.expectAllowed();
    }

    /** The promoted server passed for a stopped replica, because all of its own transactions had been errant. */
    @Test
    void oldPrimaryReturningAfterPromotionOfAnErrantReplicaIsASplitBrain() {
        cluster.startWatching(primary, first);
        first.write();
        cluster.advanceMillis(2_500);
        primary.switchOffMachine();
        cluster.advanceMillis(1_500);
        first.stopReplica().becomeWritablePrimary();
        cluster.advanceMillis(2_500);
        primary.start();
        cluster.interruptFreno();
        cluster.expectStillRefused();
        cluster.expectTwoPossiblePrimaries(SPLIT_BRAIN, primary, first);
        first.startReplica();
        cluster.expectAllowed();
    }

    @Test
    void primaryRestartWhileAnErrantReadOnlyReplicaIsStoppedAllowsWrites() {
        cluster.startWatching(primary, first);
        first.write();
        cluster.advanceMillis(2_500);
        first.stopReplica();
        primary.shutDown();
        cluster.advanceMillis(2_500);
        primary.start();
        cluster.interruptFreno();
        cluster.expectAllowed();
    }

    /** Moving a second replica below the relay passed for a promotion, although the relay was behind. */
    @Test
    void repointingAReplicaAtALaggingRelayAfterACrashIsAnUnconfirmedPromotion() {
        ScriptedDatabase third = cluster.addServer().changeSource(primary);
        second.changeSource(first.setReadOnly(false).startHeartbeat());
        cluster.startWatching(first, second, third);
        first.stallApplier(true);
        third.stallApplier(true);
        primary.write();
        cluster.advanceMillis(1_500);
        primary.shutDown();
        cluster.advanceMillis(1_500);
        third.changeSource(first).stallApplier(false);
        cluster.expectStillRefused();
        cluster.expectTwoPossiblePrimaries(UNCONFIRMED_PROMOTION, primary, first);
        cluster.skipHost(primary);
        cluster.expectAllowed();
    }

    /** freno had seen no write on the new primary since the promotion, so read_only turned it back into a replica. */
    @Test
    void makingAPromotedErrantReplicaReadOnlyDoesNotEndTheSplitBrain() {
        cluster.startWatching(primary, first, second);
        first.write();
        cluster.advanceMillis(2_500);
        primary.switchOffMachine();
        cluster.advanceMillis(1_500);
        first.stopReplica().becomeWritablePrimary();
        cluster.advanceMillis(2_500);
        primary.start();
        cluster.interruptFreno();
        cluster.expectRefused(SPLIT_BRAIN);
        first.setReadOnly(true);
        cluster.expectStillRefused();
        first.startReplica();
        cluster.expectAllowed();
    }
}
