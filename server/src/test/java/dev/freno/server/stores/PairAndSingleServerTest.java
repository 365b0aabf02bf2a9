package dev.freno.server.stores;

import dev.freno.core.reading.KnownProblem;
import dev.freno.server.stores.ScriptedCluster.Flavor;
import dev.freno.server.stores.ScriptedCluster.Interruption;
import dev.freno.server.stores.ScriptedCluster.ScriptedDatabase;
import dev.freno.server.stores.ScriptedCluster.Variant;
import dev.freno.server.topology.ReplicationSituation;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.FieldSource;

/** Runbooks for one or two MySQL servers that freno has found from one address. No third server shows their roles. */
@ParameterizedClass
@FieldSource("VARIANTS")
class PairAndSingleServerTest {
    static final List<Variant> VARIANTS = Stream.of(Flavor.values())
            .flatMap(flavor -> Stream.of(
                    new Variant(flavor, true, Interruption.NONE), new Variant(flavor, false, Interruption.RESTART)))
            .toList();

    private final ScriptedCluster cluster;
    private final ScriptedDatabase primary;
    private final ScriptedDatabase replica;

    PairAndSingleServerTest(Variant variant) {
        cluster = new ScriptedCluster(variant);
        primary = cluster.addServer().becomeWritablePrimary().write();
        replica = cluster.addServer().changeSource(primary);
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    @Test
    void primaryWithoutReplicasAllowsWritesOnlyWhileItIsWritable() {
        cluster.startWatchingDiscovered(primary);
        primary.setReadOnly(true);
        cluster.expectRefused(ReplicationSituation.PRIMARY_READ_ONLY);
        cluster.interruptFreno();
        cluster.expectStillRefused();
        primary.becomeWritablePrimary();
        cluster.expectAllowed(ReplicationSituation.STEADY);
    }

    @Test
    void primaryWithoutReplicasThatRestartsReadOnlyNeverAllowsWrites() {
        cluster.startWatchingDiscovered(primary);
        primary.shutDown();
        cluster.expectRefused();
        cluster.interruptFreno();
        primary.setReadOnly(true).start();
        cluster.expectStillRefused();
        cluster.expectStillRefused();
    }

    @Test
    void switchoverToASkippedReplicaMeasuresTheOldPrimaryAsItsReplica() {
        cluster.startWatchingDiscovered(primary, replica);
        cluster.skipHost(replica);
        cluster.expectAllowed();
        primary.setReadOnly(true);
        cluster.expectRefused(ReplicationSituation.PRIMARY_READ_ONLY);
        replica.stopReplica().resetReplicaAll().becomeWritablePrimary().write();
        cluster.expectStillRefused();
        primary.changeSource(replica);
        cluster.interruptFreno();
        cluster.expectAllowed();
        primary.stallApplier(true);
        replica.write();
        cluster.expectRefusedBecauseOf(primary, replica);
    }

    @Test
    void failoverWithResetReplicaAllowsWritesOnceTheOldPrimaryIsSkipped() {
        cluster.startWatchingDiscovered(primary, replica);
        primary.shutDown();
        replica.stopReplica().resetReplicaAll().becomeWritablePrimary();
        cluster.expectRefused();
        cluster.expectAdviceFor(KnownProblem.FORMER_PRIMARY_DOWN);
        cluster.interruptFreno();
        cluster.expectRefused();
        cluster.skipHost(primary);
        cluster.expectAllowed();
    }

    @Test
    void failoverWithoutResetReplicaAllowsWritesOnceTheOldPrimaryIsSkipped() {
        cluster.startWatchingDiscovered(primary, replica);
        primary.shutDown();
        cluster.advanceMillis(1_500);
        replica.stopReplica().becomeWritablePrimary().write();
        cluster.expectRefused();
        cluster.expectAdviceFor(KnownProblem.FORMER_PRIMARY_DOWN);
        cluster.skipHost(primary);
        cluster.interruptFreno();
        cluster.expectAllowed();
    }

    @Test
    void idleWritableReplicaOfADeadSkippedPrimaryDoesNotCountAsPromoted() {
        replica.setReadOnly(false);
        cluster.startWatchingDiscovered(primary, replica);
        primary.shutDown();
        cluster.skipHost(primary);
        cluster.interruptFreno();
        cluster.expectRefused();
    }

    @Test
    void formerPrimaryThatStopsReplicatingFromASkippedPrimaryRefusesWrites() {
        cluster.startWatchingDiscovered(primary, replica);
        cluster.skipHost(replica);
        replica.stopReplica().resetReplicaAll().becomeWritablePrimary().write();
        primary.changeSource(replica);
        cluster.expectAllowed();
        primary.stopReplica();
        replica.write();
        cluster.interruptFreno();
        cluster.expectRefused();
    }
}
