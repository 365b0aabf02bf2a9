package dev.freno.server.stores;

import static dev.freno.server.topology.ReplicationSituation.CANNOT_TELL;
import static dev.freno.server.topology.ReplicationSituation.CHANNEL_NOT_RESET;
import static dev.freno.server.topology.ReplicationSituation.CLEAN_PROMOTION;
import static dev.freno.server.topology.ReplicationSituation.CLONED_UUID;
import static dev.freno.server.topology.ReplicationSituation.DETACHED_REPLICA;
import static dev.freno.server.topology.ReplicationSituation.ERRANT_TRANSACTION;
import static dev.freno.server.topology.ReplicationSituation.OLD_PRIMARY_RETURNS;
import static dev.freno.server.topology.ReplicationSituation.PASSIVE_PRIMARY_DOWN;
import static dev.freno.server.topology.ReplicationSituation.PRIMARY_READ_ONLY;
import static dev.freno.server.topology.ReplicationSituation.PRIMARY_UNREACHABLE;
import static dev.freno.server.topology.ReplicationSituation.PROMOTION_WITH_LOST_TRANSACTIONS;
import static dev.freno.server.topology.ReplicationSituation.SPLIT_BRAIN;
import static dev.freno.server.topology.ReplicationSituation.STEADY;
import static dev.freno.server.topology.ReplicationSituation.STRANDED_REPLICA;
import static dev.freno.server.topology.ReplicationSituation.UNCONFIRMED_PROMOTION;
import static dev.freno.server.topology.ReplicationSituation.WRITABLE_RELAY;

import dev.freno.core.reading.KnownProblem;
import dev.freno.server.stores.ScriptedCluster.Flavor;
import dev.freno.server.stores.ScriptedCluster.Interruption;
import dev.freno.server.stores.ScriptedCluster.ScriptedDatabase;
import dev.freno.server.stores.ScriptedCluster.Variant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The situations of the table in {@code docs/mysql.md}, and routine maintenance that once gave a wrong answer. Each
 * runbook runs on MySQL and MariaDB, with an idle and a busy primary, and with a restart of freno in the middle; {@link
 * SituationsWithoutRestartTest} adds the other variants. At first, {@code primary} feeds the read-only replicas {@code first} and {@code second}.
 */
@ParameterizedClass
@MethodSource("variants")
class SituationsTest {
    private final Variant variant;
    private final ScriptedCluster cluster;
    private final ScriptedDatabase primary;
    private final ScriptedDatabase first;
    private final ScriptedDatabase second;

    SituationsTest(Variant variant) {
        this.variant = variant;
        cluster = new ScriptedCluster(variant);
        primary = cluster.addServer().becomeWritablePrimary().write();
        first = cluster.addServer().changeSource(primary);
        second = cluster.addServer().changeSource(primary);
    }

    static List<Variant> variants() {
        return variantsOf(Flavor.MYSQL, Flavor.MARIADB).stream()
                .filter(variant -> variant.interruption() == Interruption.RESTART)
                .toList();
    }

    static List<Variant> variantsOf(Flavor... flavors) {
        List<Variant> variants = new ArrayList<>();
        for (Flavor flavor : flavors) {
            for (Interruption interruption : Interruption.values()) {
                variants.add(new Variant(flavor, false, interruption));
                variants.add(new Variant(flavor, true, interruption));
            }
        }
        return variants;
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    /** Expects that freno measures the lag of a replica against a server, and not against an idle former primary. */
    private void expectMeasured(ScriptedDatabase replica, ScriptedDatabase writer) {
        replica.stallApplier(true);
        writer.write();
        cluster.expectRefused();
        replica.stallApplier(false);
        cluster.expectAllowed();
    }

    private void crashPrimaryWithAnUnreplicatedTransaction() {
        first.stopReplica();
        second.stopReplica();
        primary.write();
        cluster.advanceMillis(1_500);
        primary.shutDown();
        cluster.advanceMillis(1_500);
    }

    private void demotePrimary() {
        primary.setReadOnly(true);
        cluster.advanceMillis(1_500);
    }

    @Test
    void steadyTopologyMeasuresReplicasAgainstThePrimary() {
        cluster.startWatching(primary, first, second);
        cluster.interruptFreno();
        cluster.expectAllowed(STEADY);
        expectMeasured(second, primary);
    }

    @Test
    void readOnlyPrimaryRefusesWritesUntilItIsWritable() {
        cluster.startWatching(first, second);
        demotePrimary();
        cluster.interruptFreno();
        cluster.expectRefused(PRIMARY_READ_ONLY);
        primary.becomeWritablePrimary();
        cluster.expectAllowed(STEADY);
    }

    @Test
    void unreachablePrimaryRefusesWritesUntilItIsBack() {
        cluster.startWatching(first, second);
        primary.shutDown();
        cluster.interruptFreno();
        cluster.expectRefused(PRIMARY_UNREACHABLE);
        primary.start().becomeWritablePrimary();
        cluster.expectAllowed(STEADY);
    }

    /** freno advised looking for a lock on a replica that lacked nothing, or skipping that replica. */
    @Test
    void adviceForAnUnreachablePrimaryPointsToThePrimary() {
        cluster.startWatching(first, second);
        primary.shutDown();
        cluster.expectRefused();
        cluster.expectAdviceFor(KnownProblem.PRIMARY_DOWN);
    }

    @Test
    void cleanPromotionMeasuresReplicasAgainstTheNewPrimary() {
        cluster.startWatching(primary, first, second);
        demotePrimary();
        first.resetReplicaAll().becomeWritablePrimary();
        cluster.interruptFreno();
        second.changeSource(first);
        primary.changeSource(first);
        cluster.expectAllowed(cluster.isRestarted() ? STEADY : CLEAN_PROMOTION);
        expectMeasured(second, first);
    }

    /** The dead primary had more transactions, and was said to have replaced the new one: 500 until others wrote. */
    @Test
    void promotionWithLostTransactionsAllowsWritesBeforeTheFirstNewWrite() {
        cluster.startWatching(first, second);
        crashPrimaryWithAnUnreplicatedTransaction();
        first.resetReplicaAll().becomeWritablePrimary();
        cluster.interruptFreno();
        second.changeSource(first);
        cluster.expectAllowed(cluster.isRestarted() ? STEADY : PROMOTION_WITH_LOST_TRANSACTIONS);
        expectMeasured(second, first);
    }

    @Test
    void promotionWithLostTransactionsAllowsWritesOnceTheListedDeadPrimaryIsSkipped() {
        cluster.startWatching(primary, first, second);
        crashPrimaryWithAnUnreplicatedTransaction();
        first.resetReplicaAll().becomeWritablePrimary();
        second.changeSource(first);
        cluster.interruptFreno();
        cluster.expectRefusedBecauseOf(primary, first);
        cluster.skipHost(primary);
        cluster.expectAllowed();
    }

    /** MOCO never runs RESET REPLICA ALL. Checks were refused whenever the former primary was down. */
    @Test
    void promotionWithResetReplicaAllowsWritesWhileTheOldPrimaryIsDown() {
        cluster.startWatching(first, second);
        demotePrimary();
        first.resetReplica().becomeWritablePrimary();
        second.changeSource(first);
        cluster.expectAllowed(CHANNEL_NOT_RESET);
        primary.switchOffMachine();
        cluster.interruptFreno();
        cluster.expectAllowed(CHANNEL_NOT_RESET);
        expectMeasured(second, first);
    }

    /** After a move to new servers, checks were refused from the shutdown of the old primary on. */
    @Test
    void promotionWithOnlyStopReplicaAllowsWritesWhileTheOldPrimaryIsDown() {
        cluster.startWatching(first, second);
        demotePrimary();
        first.stopReplica().becomeWritablePrimary();
        second.changeSource(first);
        cluster.expectAllowed(CHANNEL_NOT_RESET);
        first.write();
        cluster.advanceMillis(1_500);
        primary.shutDown();
        cluster.interruptFreno();
        cluster.expectAllowed();
        expectMeasured(second, first);
    }

    @Test
    void promotionWithoutResetAfterACrashAllowsWritesOnceAReplicaIsRepointed() {
        cluster.startWatching(first, second);
        crashPrimaryWithAnUnreplicatedTransaction();
        cluster.interruptFreno();
        first.becomeWritablePrimary();
        cluster.expectRefused();
        second.changeSource(first);
        cluster.expectAllowed(CHANNEL_NOT_RESET);
        expectMeasured(second, first);
    }

    /** The new primary reconnects to the old one, and a restarted freno cannot know that it was promoted. */
    @Test
    void newPrimarysWritesAreMeasuredEvenWhenItsOldChannelReconnects() {
        cluster.startWatching(first, second);
        primary.shutDown();
        cluster.advanceMillis(1_500);
        first.becomeWritablePrimary().write();
        second.changeSource(first);
        cluster.advanceMillis(2_500);
        primary.start();
        cluster.interruptFreno();
        cluster.expectAllowed();
        expectMeasured(second, first);
    }

    /** A writable relay whose primary is cut off looks like a new primary. */
    @Test
    void writableRelayWithAnUnreachableSourceRefusesWritesUntilTheSourceIsSkipped() {
        second.changeSource(first.setReadOnly(false).startHeartbeat());
        cluster.startWatching(first, second);
        primary.switchOffMachine();
        cluster.interruptFreno();
        cluster.expectTwoPossiblePrimaries(UNCONFIRMED_PROMOTION, primary, first);
        cluster.skipHost(primary);
        cluster.expectAllowed();
        expectMeasured(second, first);
    }

    @Test
    void idleWritableRelayOfADeadPrimaryRefusesWritesUntilPrimaryIsConfigured() {
        second.changeSource(first.setReadOnly(false));
        cluster.startWatching(first, second);
        primary.shutDown();
        cluster.interruptFreno();
        cluster.expectTwoPossiblePrimaries(UNCONFIRMED_PROMOTION, primary, first);
        cluster.configurePrimary(first);
        cluster.expectAllowed();
    }

    @Test
    void promotionWithARunningChannelRefusesWritesUntilTheOldPrimaryIsSkipped() {
        second.changeSource(first);
        cluster.startWatching(first, second);
        demotePrimary();
        first.becomeWritablePrimary().startHeartbeat();
        cluster.interruptFreno();
        cluster.expectTwoPossiblePrimaries(UNCONFIRMED_PROMOTION, primary, first);
        cluster.skipHost(primary);
        cluster.expectAllowed(CHANNEL_NOT_RESET);
    }

    /** The relay wrote last and its source was read-only, so it counted as the primary although it was behind. */
    @Test
    void laggingWritableRelayOfADemotedPrimaryIsAnUnconfirmedPromotion() {
        second.changeSource(first.setReadOnly(false).startHeartbeat());
        cluster.startWatching(first, second);
        first.stopReplica();
        primary.write();
        demotePrimary();
        cluster.interruptFreno();
        cluster.expectTwoPossiblePrimaries(UNCONFIRMED_PROMOTION, primary, first);
    }

    @Test
    void returningOldPrimaryRefusesWritesUntilItIsSkipped() {
        cluster.startWatching(primary, first, second);
        primary.shutDown();
        cluster.advanceMillis(1_500);
        first.resetReplicaAll().becomeWritablePrimary();
        second.changeSource(first);
        cluster.advanceMillis(1_500);
        first.write();
        cluster.advanceMillis(1_500);
        primary.start();
        cluster.interruptFreno();
        // A restarted freno has not seen the failover, and sees only two writable servers.
        cluster.expectRefused(cluster.isRestarted() ? SPLIT_BRAIN : OLD_PRIMARY_RETURNS);
        cluster.skipHost(primary);
        cluster.expectAllowed();
        expectMeasured(second, first);
    }

    /** The old primary had written during an earlier outage of the new one, and so seemed to have replaced it. */
    @Test
    void oldPrimaryReturningAsAReplicaWithLostTransactionsAllowsWrites() {
        cluster.startWatching(primary, first, second);
        first.shutDown();
        cluster.advanceMillis(1_500);
        first.start();
        cluster.advanceMillis(2_500);
        crashPrimaryWithAnUnreplicatedTransaction();
        first.resetReplicaAll().becomeWritablePrimary();
        second.changeSource(first);
        cluster.interruptFreno();
        primary.start().setReadOnly(true).changeSource(first);
        cluster.expectAllowed();
    }

    @Test
    void unlistedOldPrimaryReturningWithLostTransactionsAllowsWrites() {
        cluster.startWatching(first, second);
        crashPrimaryWithAnUnreplicatedTransaction();
        first.resetReplicaAll().becomeWritablePrimary();
        second.changeSource(first);
        cluster.advanceMillis(2_500);
        primary.start().startHeartbeat();
        cluster.interruptFreno();
        cluster.expectAllowed();
    }

    @Test
    void strandedReplicaRefusesWritesUntilItReplicatesFromTheNewPrimary() {
        ScriptedDatabase third = cluster.addServer().changeSource(primary);
        cluster.startWatching(first, second, third);
        demotePrimary();
        first.resetReplicaAll().becomeWritablePrimary().write();
        second.changeSource(first);
        cluster.interruptFreno();
        cluster.advanceMillis(1_000);
        cluster.expectRefused(STRANDED_REPLICA);
        third.changeSource(first);
        cluster.expectAllowed();
    }

    /** freno advised making the true primary a replica of the half-restored server. */
    @Test
    void detachedReplicaLoadingADumpIsTheOnlyServerBlamed() {
        cluster.startWatching(primary, first, second);
        first.resetReplicaAll().resetBinaryLogsAndGtids().startHeartbeat();
        cluster.interruptFreno();
        cluster.advanceMillis(2_000);
        cluster.expectRefusedBecauseOf(first, primary);
        cluster.expectSituation(DETACHED_REPLICA);
        cluster.skipHost(first);
        cluster.expectAllowed();
    }

    @Test
    void writableDetachedReplicaRefusesWritesUntilItIsSkipped() {
        first.setReadOnly(false);
        cluster.startWatching(primary, first, second);
        first.resetReplicaAll().startHeartbeat();
        cluster.interruptFreno();
        cluster.advanceMillis(2_000);
        if (cluster.isRestarted() && variant.flavor() == Flavor.MARIADB && variant.isBusy()) {
            // MariaDB's GTIDs do not show that two diverged servers have a common history.
            cluster.expectRefused(DETACHED_REPLICA);
        } else {
            cluster.expectTwoPossiblePrimaries(SPLIT_BRAIN, primary, first);
        }
        cluster.skipHost(first);
        cluster.expectAllowed();
    }

    /** After a restart of freno, the passive server counted as the only primary: 500 until it was back. */
    @Test
    void deadPassivePrimaryAllowsWritesOnceItIsSkipped() {
        primary.changeSource(first);
        cluster.startWatching(primary, first, second);
        cluster.skipHost(first);
        first.shutDown();
        cluster.interruptFreno();
        cluster.expectAllowed(PASSIVE_PRIMARY_DOWN);
        expectMeasured(second, primary);
        first.start();
        cluster.recoverHost(first);
        cluster.expectAllowed(STEADY);
    }

    /** MySQL answers with errors while it shuts down. freno read that as "writable, without a binary log". */
    @Test
    void cleanlyStoppedPassivePrimaryAllowsWritesWithoutASkip() {
        primary.changeSource(first);
        cluster.startWatching(second);
        first.answersWithErrors = true;
        cluster.expectAllowed();
        first.shutDown();
        cluster.interruptFreno();
        cluster.expectAllowed(PASSIVE_PRIMARY_DOWN);
    }

    /** skip-host did not apply to a server in its role as a replication source. */
    @Test
    void deadWritablePassivePrimaryAllowsWritesOnceItIsSkipped() {
        primary.changeSource(first.setReadOnly(false).startHeartbeat());
        cluster.startWatching(second);
        first.switchOffMachine();
        cluster.interruptFreno();
        cluster.expectTwoPossiblePrimaries(UNCONFIRMED_PROMOTION, primary, first);
        cluster.skipHost(first);
        cluster.expectAllowed(PASSIVE_PRIMARY_DOWN);
        expectMeasured(second, primary);
    }

    @Test
    void deadActivePrimaryOfAPairRefusesWrites() {
        primary.changeSource(first);
        second.changeSource(first);
        cluster.startWatching(first, second);
        primary.shutDown();
        cluster.interruptFreno();
        cluster.expectRefused();
    }

    /** After a restart of the idle primary, two ANALYZE statements on a replica stopped all jobs. */
    @Test
    void errantTransactionsAfterAPrimaryRestartAllowWrites() {
        cluster.startWatching(primary, first, second);
        primary.shutDown();
        cluster.advanceMillis(1_500);
        primary.start().becomeWritablePrimary();
        cluster.interruptFreno();
        cluster.expectAllowed();
        first.write();
        cluster.advanceMillis(2_000);
        first.write();
        cluster.expectAllowed(ERRANT_TRANSACTION);
    }

    /** Each outage of the passive server counted as a write on the idle primary, until freno reported a binlog reset. */
    @Test
    void errantTransactionAndAFlappingPassivePrimaryAreNotABinlogReset() {
        primary.changeSource(first.write());
        second.write();
        cluster.startWatching(second);
        cluster.interruptFreno();
        for (int outage = 0; outage < 2; outage++) {
            first.shutDown();
            cluster.expectAllowed();
            first.start();
            cluster.expectAllowed();
        }
    }

    /** A nightly backup stops the replication and flushes tables. */
    @Test
    void errantTransactionOnAStoppedReplicaIsNotAPromotion() {
        cluster.startWatching(primary, first, second);
        first.write();
        cluster.advanceMillis(2_000);
        first.stopReplica().write();
        cluster.interruptFreno();
        if (!variant.isBusy()) {
            cluster.expectAllowed();
            primary.write();
        }
        cluster.expectRefusedBecauseOf(first, primary);
        first.startReplica();
        cluster.expectAllowed();
    }

    /** Regression: the message alternated, and at times advised making the primary a replica of the stopped server. */
    @Test
    void heartbeatsOnEveryServerBlameOnlyTheStoppedReplica() {
        List.of(primary, first, second).forEach(ScriptedDatabase::startHeartbeat);
        cluster.startWatching(primary, first, second);
        first.stopReplica();
        cluster.interruptFreno();
        cluster.advanceMillis(1_000);
        cluster.expectRefusedBecauseOf(first, primary);
        cluster.skipHost(first);
        cluster.expectAllowed(ERRANT_TRANSACTION);
    }

    @Test
    void writesOnARelayCountTowardTheLagOfItsReplicas() {
        second.changeSource(first.setReadOnly(false));
        cluster.startWatching(first, second);
        cluster.interruptFreno();
        cluster.advanceMillis(1_000);
        first.write();
        cluster.expectAllowed(WRITABLE_RELAY);
        expectMeasured(second, first);
    }

    /** The heartbeats during the outage made the relay a second primary, until somebody wrote to the true one. */
    @Test
    void writableRelayStaysARelayAcrossARestartOfThePrimary() {
        cluster.addServer().changeSource(first.setReadOnly(false).startHeartbeat());
        cluster.startWatching(cluster.allServers());
        primary.shutDown();
        cluster.advanceMillis(2_500);
        primary.start().becomeWritablePrimary();
        cluster.interruptFreno();
        cluster.expectAllowed(WRITABLE_RELAY);
    }

    /** The relay counted as the primary after each of its heartbeats: 200 with the replicas 46 s behind. */
    @Test
    void stoppedRelayWithAHeartbeatIsASplitBrainUntilItReplicatesAgain() {
        second.changeSource(first.setReadOnly(false).startHeartbeat());
        cluster.startWatching(first, second);
        first.stopReplica();
        primary.write();
        cluster.expectRefused();
        cluster.interruptFreno();
        cluster.expectStillRefused();
        cluster.expectTwoPossiblePrimaries(SPLIT_BRAIN, primary, first);
        first.startReplica();
        cluster.expectAllowed(WRITABLE_RELAY);
    }

    /** Regression: checks returned 200 after each heartbeat of the relay, even though {@code Primary} was set. */
    @Test
    void stoppedRelayWithAHeartbeatIsPlainLagWhenPrimaryIsConfigured() {
        cluster.configurePrimary(primary);
        second.changeSource(first.setReadOnly(false).startHeartbeat());
        cluster.startWatching(first, second);
        first.stopReplica();
        primary.write();
        cluster.expectRefused();
        cluster.interruptFreno();
        cluster.expectStillRefused();
        cluster.expectRefused(WRITABLE_RELAY);
    }

    /** One write on the old primary made it the only primary, and checks got 200 although it lacked newer writes. */
    @Test
    void splitBrainIsStillReportedWhenTheOldPrimaryWritesAfterAnIdlePeriod() {
        cluster.startWatching(primary, first, second);
        primary.shutDown();
        cluster.advanceMillis(1_500);
        first.stopReplica().becomeWritablePrimary().write();
        second.changeSource(first);
        cluster.advanceMillis(1_500);
        primary.start().setReadOnly(false);
        cluster.advanceMillis(4_000);
        primary.write();
        cluster.expectStillRefused();
        cluster.expectTwoPossiblePrimaries(SPLIT_BRAIN, primary, first);
    }

    @Test
    void splitBrainWithTwoActiveWritersRefusesWritesUntilTheOperatorChooses() {
        second.changeSource(first);
        cluster.startWatching(first, second);
        first.stopReplica().becomeWritablePrimary().startHeartbeat();
        primary.startHeartbeat();
        cluster.interruptFreno();
        cluster.advanceMillis(1_000);
        cluster.expectTwoPossiblePrimaries(SPLIT_BRAIN, primary, first);
        cluster.skipHost(primary);
        cluster.expectAllowed();
        cluster.recoverHost(primary);
        cluster.expectRefused();
        cluster.configurePrimary(first);
        cluster.expectAllowed();
        expectMeasured(second, first);
    }

    @Test
    void clonedServerUuidRefusesWritesUntilTheCloneIsSkipped() {
        cluster.startWatching(primary, first, second);
        first.resetReplicaAll().id = primary.id;
        cluster.interruptFreno();
        // Unrelated MariaDB servers often share a server_id.
        cluster.expectRefused(variant.flavor() == Flavor.MYSQL ? CLONED_UUID : DETACHED_REPLICA);
        cluster.skipHost(first);
        cluster.expectAllowed();
    }

    @Test
    void writesAreRefusedWhenNoServerReplicates() {
        cluster.startWatching(first, second);
        primary.shutDown();
        first.resetReplicaAll();
        second.resetReplicaAll();
        cluster.interruptFreno();
        cluster.expectRefused();
        if (cluster.isRestarted()) {
            cluster.expectSituation(CANNOT_TELL);
        }
    }

    /** freno advised looking for an error in the replica's log, which has none. */
    @Test
    void binlogResetOnOnlyThePrimaryIsNamedInTheAdvice() {
        primary.write().write().write().write().write().write().write().write();
        cluster.startWatching(first, second);
        primary.resetBinaryLogsAndGtids();
        for (int writes = 0; writes < 5; writes++) {
            primary.write();
            cluster.advanceMillis(100);
        }
        cluster.advanceMillis(1_500);
        cluster.expectAdviceFor(KnownProblem.PRIMARY_RESET);
    }

    /** The replica's position from before the reset was kept: 500 until the primary had written as much again. */
    @Test
    void binlogResetAllowsWritesOnceTheReplicasAreResetToo() {
        primary.write().write().write();
        cluster.startWatching(first, second);
        first.stopReplica();
        second.stopReplica();
        primary.resetBinaryLogsAndGtids().write();
        cluster.advanceMillis(2_500);
        cluster.interruptFreno();
        cluster.expectStillRefused();
        first.resetBinaryLogsAndGtids().changeSource(primary);
        second.resetBinaryLogsAndGtids().changeSource(primary);
        cluster.expectAllowed();
        expectMeasured(second, primary);
    }

    /** On MariaDB, the replica behind the relay was behind until somebody wrote to a database that is not filtered. */
    @Test
    void transactionsFilteredByARelayAreNotLagOnItsReplicas() {
        second.changeSource(first.filterTables());
        cluster.startWatching(second);
        primary.writeToFilteredDatabase();
        cluster.interruptFreno();
        cluster.expectAllowed();
        expectMeasured(second, primary);
        first.stallApplier(true);
        primary.writeToFilteredDatabase();
        cluster.expectRefused();
    }

    /** The advice for a broken replica was skip-host, after which the store had no hosts: 500. */
    @Test
    void skippingTheOnlyReplicaAllowsWritesWhileTheListedPrimaryIsWritable() {
        cluster.startWatching(primary, first);
        first.shutDown();
        cluster.skipHost(first);
        cluster.interruptFreno();
        cluster.expectAllowed();
        primary.setReadOnly(true);
        cluster.expectRefused();
    }
}
