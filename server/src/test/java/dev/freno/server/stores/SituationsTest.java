package dev.freno.server.stores;

import static dev.freno.server.stores.topology.Situation.CANNOT_TELL;
import static dev.freno.server.stores.topology.Situation.CHANNEL_NOT_RESET;
import static dev.freno.server.stores.topology.Situation.CLEAN_PROMOTION;
import static dev.freno.server.stores.topology.Situation.CLONED_UUID;
import static dev.freno.server.stores.topology.Situation.DETACHED_REPLICA;
import static dev.freno.server.stores.topology.Situation.ERRANT_TRANSACTION;
import static dev.freno.server.stores.topology.Situation.OLD_PRIMARY_RETURNS;
import static dev.freno.server.stores.topology.Situation.PASSIVE_PRIMARY_DOWN;
import static dev.freno.server.stores.topology.Situation.PRIMARY_READ_ONLY;
import static dev.freno.server.stores.topology.Situation.PRIMARY_UNREACHABLE;
import static dev.freno.server.stores.topology.Situation.PROMOTION_WITH_LOST_TRANSACTIONS;
import static dev.freno.server.stores.topology.Situation.SPLIT_BRAIN;
import static dev.freno.server.stores.topology.Situation.STEADY;
import static dev.freno.server.stores.topology.Situation.STRANDED_REPLICA;
import static dev.freno.server.stores.topology.Situation.UNCONFIRMED_PROMOTION;
import static dev.freno.server.stores.topology.Situation.WRITABLE_RELAY;

import dev.freno.server.stores.ScriptedCluster.Db;
import dev.freno.server.stores.ScriptedCluster.Flavor;
import dev.freno.server.stores.ScriptedCluster.Interruption;
import dev.freno.server.stores.ScriptedCluster.Variant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The situations of the table in {@code docs/mysql.md}, and routine maintenance that once gave a wrong answer. Each
 * runbook runs on MySQL and MariaDB, with an idle and a busy primary, and with a restart of freno or a new leader in
 * the middle. At first, {@code primary} feeds the read-only replicas {@code first} and {@code second}.
 */
@ParameterizedClass
@MethodSource("variants")
class SituationsTest {
    private final Variant variant;
    private final ScriptedCluster cluster;
    private final Db primary;
    private final Db first;
    private final Db second;

    SituationsTest(Variant variant) {
        this.variant = variant;
        cluster = new ScriptedCluster(variant);
        primary = cluster.addServer().takeWrites().write();
        first = cluster.addServer().changeSource(primary);
        second = cluster.addServer().changeSource(primary);
    }

    static List<Variant> variants() {
        return variantsOf(Flavor.MYSQL, Flavor.MARIADB);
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
    private void expectMeasured(Db replica, Db writer) {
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
        cluster.pass(1_500);
        primary.shutDown();
        cluster.pass(1_500);
    }

    private void demotePrimary() {
        primary.setReadOnly(true);
        cluster.pass(1_500);
    }

    @Test
    void steady_measuresEachReplica() {
        cluster.watch(primary, first, second);
        cluster.interruptFreno();
        cluster.expectAllowed(STEADY);
        expectMeasured(second, primary);
    }

    @Test
    void primaryReadOnly_refusesUntilItAcceptsWrites() {
        cluster.watch(first, second);
        demotePrimary();
        cluster.interruptFreno();
        cluster.expectRefused(PRIMARY_READ_ONLY);
        primary.takeWrites();
        cluster.expectAllowed(STEADY);
    }

    @Test
    void primaryUnreachable_refusesUntilItIsBack() {
        cluster.watch(first, second);
        primary.shutDown();
        cluster.interruptFreno();
        cluster.expectRefused(PRIMARY_UNREACHABLE);
        primary.start().takeWrites();
        cluster.expectAllowed(STEADY);
    }

    @Test
    void cleanPromotion_isFollowed() {
        cluster.watch(primary, first, second);
        demotePrimary();
        first.resetReplicaAll().takeWrites();
        cluster.interruptFreno();
        second.changeSource(first);
        primary.changeSource(first);
        cluster.expectAllowed(cluster.isRestarted() ? STEADY : CLEAN_PROMOTION);
        expectMeasured(second, first);
    }

    /** The dead primary had more transactions, and was said to have replaced the new one: 500 until others wrote. */
    @Test
    void promotionWithLostTransactions_allowsBeforeAnybodyWrites() {
        cluster.watch(first, second);
        crashPrimaryWithAnUnreplicatedTransaction();
        first.resetReplicaAll().takeWrites();
        cluster.interruptFreno();
        second.changeSource(first);
        cluster.expectAllowed(cluster.isRestarted() ? STEADY : PROMOTION_WITH_LOST_TRANSACTIONS);
        expectMeasured(second, first);
    }

    @Test
    void promotionWithLostTransactions_whenTheDeadPrimaryIsListed_allowsOnceThatIsSkipped() {
        cluster.watch(primary, first, second);
        crashPrimaryWithAnUnreplicatedTransaction();
        first.resetReplicaAll().takeWrites();
        second.changeSource(first);
        cluster.interruptFreno();
        cluster.expectRefusedBecauseOf(primary, first);
        cluster.skipHost(primary);
        cluster.expectAllowed();
    }

    /** MOCO never runs RESET REPLICA ALL. Checks were refused whenever the former primary was down. */
    @Test
    void channelNotReset_afterResetReplica_allowsWhileTheOldPrimaryIsDown() {
        cluster.watch(first, second);
        demotePrimary();
        first.resetReplica().takeWrites();
        second.changeSource(first);
        cluster.expectAllowed(CHANNEL_NOT_RESET);
        primary.switchOffMachine();
        cluster.interruptFreno();
        cluster.expectAllowed(CHANNEL_NOT_RESET);
        expectMeasured(second, first);
    }

    /** After a move to new servers, checks were refused from the shutdown of the old primary on. */
    @Test
    void channelNotReset_afterStopReplica_allowsWhileTheOldPrimaryIsDown() {
        cluster.watch(first, second);
        demotePrimary();
        first.stopReplica().takeWrites();
        second.changeSource(first);
        cluster.expectAllowed(CHANNEL_NOT_RESET);
        first.write();
        cluster.pass(1_500);
        primary.shutDown();
        cluster.interruptFreno();
        cluster.expectAllowed();
        expectMeasured(second, first);
    }

    @Test
    void channelNotReset_afterACrash_allowsOnceAReplicaIsRepointed() {
        cluster.watch(first, second);
        crashPrimaryWithAnUnreplicatedTransaction();
        cluster.interruptFreno();
        first.takeWrites();
        cluster.expectRefused();
        second.changeSource(first);
        cluster.expectAllowed(CHANNEL_NOT_RESET);
        expectMeasured(second, first);
    }

    /** The new primary reconnects to the old one, and a restarted freno cannot know that it was promoted. */
    @Test
    void channelNotReset_whenItRunsAgain_stillMeasuresTheWritesOfTheNewPrimary() {
        cluster.watch(first, second);
        primary.shutDown();
        cluster.pass(1_500);
        first.takeWrites().write();
        second.changeSource(first);
        cluster.pass(2_500);
        primary.start();
        cluster.interruptFreno();
        cluster.expectAllowed();
        expectMeasured(second, first);
    }

    /** A writable relay whose primary is cut off looks like a new primary. */
    @Test
    void unconfirmedPromotion_whenTheSourceTimesOut_refusesUntilTheSourceIsSkipped() {
        second.changeSource(first.setReadOnly(false).startHeartbeat());
        cluster.watch(first, second);
        primary.switchOffMachine();
        cluster.interruptFreno();
        cluster.expectTwoPossiblePrimaries(UNCONFIRMED_PROMOTION, primary, first);
        cluster.skipHost(primary);
        cluster.expectAllowed();
        expectMeasured(second, first);
    }

    @Test
    void unconfirmedPromotion_ofARelayThatNobodyWritesTo_refusesUntilPrimaryIsSet() {
        second.changeSource(first.setReadOnly(false));
        cluster.watch(first, second);
        primary.shutDown();
        cluster.interruptFreno();
        cluster.expectTwoPossiblePrimaries(UNCONFIRMED_PROMOTION, primary, first);
        cluster.configurePrimary(first);
        cluster.expectAllowed();
    }

    @Test
    void unconfirmedPromotion_whenTheChannelStillRuns_refusesUntilTheOldPrimaryIsSkipped() {
        second.changeSource(first);
        cluster.watch(first, second);
        demotePrimary();
        first.takeWrites().startHeartbeat();
        cluster.interruptFreno();
        cluster.expectTwoPossiblePrimaries(UNCONFIRMED_PROMOTION, primary, first);
        cluster.skipHost(primary);
        cluster.expectAllowed(CHANNEL_NOT_RESET);
    }

    /** The relay wrote last and its source was read-only, so it counted as the primary although it was behind. */
    @Test
    void unconfirmedPromotion_whenALaggingRelayOutlastsASwitchover_refuses() {
        second.changeSource(first.setReadOnly(false).startHeartbeat());
        cluster.watch(first, second);
        first.stopReplica();
        primary.write();
        demotePrimary();
        cluster.interruptFreno();
        cluster.expectTwoPossiblePrimaries(UNCONFIRMED_PROMOTION, primary, first);
    }

    @Test
    void oldPrimaryReturns_refusesUntilItIsSkipped() {
        cluster.watch(primary, first, second);
        primary.shutDown();
        cluster.pass(1_500);
        first.resetReplicaAll().takeWrites();
        second.changeSource(first);
        cluster.pass(1_500);
        first.write();
        cluster.pass(1_500);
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
    void oldPrimaryReturns_asAReplicaWithLostTransactions_allows() {
        cluster.watch(primary, first, second);
        first.shutDown();
        cluster.pass(1_500);
        first.start();
        cluster.pass(2_500);
        crashPrimaryWithAnUnreplicatedTransaction();
        first.resetReplicaAll().takeWrites();
        second.changeSource(first);
        cluster.interruptFreno();
        primary.start().setReadOnly(true).changeSource(first);
        cluster.expectAllowed();
    }

    @Test
    void oldPrimaryReturns_withLostTransactionsAndNotListed_changesNothing() {
        cluster.watch(first, second);
        crashPrimaryWithAnUnreplicatedTransaction();
        first.resetReplicaAll().takeWrites();
        second.changeSource(first);
        cluster.pass(2_500);
        primary.start().startHeartbeat();
        cluster.interruptFreno();
        cluster.expectAllowed();
    }

    @Test
    void strandedReplica_refusesUntilItReplicatesFromTheNewPrimary() {
        Db third = cluster.addServer().changeSource(primary);
        cluster.watch(first, second, third);
        demotePrimary();
        first.resetReplicaAll().takeWrites().write();
        second.changeSource(first);
        cluster.interruptFreno();
        cluster.pass(1_000);
        cluster.expectRefused(STRANDED_REPLICA);
        third.changeSource(first);
        cluster.expectAllowed();
    }

    /** freno advised making the true primary a replica of the half-restored server. */
    @Test
    void detachedReplica_whileADumpIsLoaded_blamesOnlyThatReplica() {
        cluster.watch(primary, first, second);
        first.resetReplicaAll().resetBinaryLogsAndGtids().startHeartbeat();
        cluster.interruptFreno();
        cluster.pass(2_000);
        cluster.expectRefusedBecauseOf(first, primary);
        cluster.expectSituation(DETACHED_REPLICA);
        cluster.skipHost(first);
        cluster.expectAllowed();
    }

    @Test
    void detachedReplica_thatIsWritable_namesBothServersUntilItIsSkipped() {
        first.setReadOnly(false);
        cluster.watch(primary, first, second);
        first.resetReplicaAll().startHeartbeat();
        cluster.interruptFreno();
        cluster.pass(2_000);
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
    void passivePrimaryDown_allowsOnceItIsSkipped() {
        primary.changeSource(first);
        cluster.watch(primary, first, second);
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
    void passivePrimaryDown_afterACleanShutdown_allowsWithoutASkip() {
        primary.changeSource(first);
        cluster.watch(second);
        first.answersWithErrors = true;
        cluster.expectAllowed();
        first.shutDown();
        cluster.interruptFreno();
        cluster.expectAllowed(PASSIVE_PRIMARY_DOWN);
    }

    /** skip-host did not apply to a server in its role as a replication source. */
    @Test
    void passivePrimaryDown_whenBothAreWritable_allowsOnceItIsSkipped() {
        primary.changeSource(first.setReadOnly(false).startHeartbeat());
        cluster.watch(second);
        first.switchOffMachine();
        cluster.interruptFreno();
        cluster.expectTwoPossiblePrimaries(UNCONFIRMED_PROMOTION, primary, first);
        cluster.skipHost(first);
        cluster.expectAllowed(PASSIVE_PRIMARY_DOWN);
        expectMeasured(second, primary);
    }

    @Test
    void passivePrimaryDown_whenTheActiveOneFailsInstead_refuses() {
        primary.changeSource(first);
        second.changeSource(first);
        cluster.watch(first, second);
        primary.shutDown();
        cluster.interruptFreno();
        cluster.expectRefused();
    }

    /** After a restart of the idle primary, two ANALYZE statements on a replica stopped all jobs. */
    @Test
    void errantTransaction_afterARestartOfThePrimary_changesNothing() {
        cluster.watch(primary, first, second);
        primary.shutDown();
        cluster.pass(1_500);
        primary.start().takeWrites();
        cluster.interruptFreno();
        cluster.expectAllowed();
        first.write();
        cluster.pass(2_000);
        first.write();
        cluster.expectAllowed(ERRANT_TRANSACTION);
    }

    /** A nightly backup stops the replication and flushes tables. */
    @Test
    void errantTransaction_onAStoppedReplica_doesNotPromoteIt() {
        cluster.watch(primary, first, second);
        first.write();
        cluster.pass(2_000);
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

    /** The text alternated, and at times advised making the primary a replica of the stopped server. */
    @Test
    void errantTransaction_byAHeartbeatOnEachServer_blamesOnlyTheStoppedReplica() {
        List.of(primary, first, second).forEach(Db::startHeartbeat);
        cluster.watch(primary, first, second);
        first.stopReplica();
        cluster.interruptFreno();
        cluster.pass(1_000);
        cluster.expectRefusedBecauseOf(first, primary);
        cluster.skipHost(first);
        cluster.expectAllowed(ERRANT_TRANSACTION);
    }

    @Test
    void writableRelay_addsItsOwnWritesToTheLagOfItsReplicas() {
        second.changeSource(first.setReadOnly(false));
        cluster.watch(first, second);
        cluster.interruptFreno();
        cluster.pass(1_000);
        first.write();
        cluster.expectAllowed(WRITABLE_RELAY);
        expectMeasured(second, first);
    }

    /** The heartbeats during the outage made the relay a second primary, until somebody wrote to the true one. */
    @Test
    void writableRelay_afterARestartOfThePrimary_isStillARelay() {
        cluster.addServer().changeSource(first.setReadOnly(false).startHeartbeat());
        cluster.watch(cluster.allServers());
        primary.shutDown();
        cluster.pass(2_500);
        primary.start().takeWrites();
        cluster.interruptFreno();
        cluster.expectAllowed(WRITABLE_RELAY);
    }

    /** The relay counted as the primary after each of its heartbeats: 200 with the replicas 46 s behind. */
    @Test
    void splitBrain_whenARelayWithAHeartbeatLosesItsLink_refusesUntilItReplicatesAgain() {
        second.changeSource(first.setReadOnly(false).startHeartbeat());
        cluster.watch(first, second);
        first.stopReplica();
        primary.write();
        cluster.expectRefused();
        cluster.interruptFreno();
        cluster.expectStillRefused();
        cluster.expectTwoPossiblePrimaries(SPLIT_BRAIN, primary, first);
        first.startReplica();
        cluster.expectAllowed(WRITABLE_RELAY);
    }

    /** The same wrong 200 came although Primary was set. */
    @Test
    void splitBrain_withPrimarySet_isPlainLag() {
        cluster.configurePrimary(primary);
        second.changeSource(first.setReadOnly(false).startHeartbeat());
        cluster.watch(first, second);
        first.stopReplica();
        primary.write();
        cluster.expectRefused();
        cluster.interruptFreno();
        cluster.expectStillRefused();
        cluster.expectRefused(WRITABLE_RELAY);
    }

    /** One write on the old primary made it the only primary, and checks got 200 although it lacked newer writes. */
    @Test
    void splitBrain_whenTheOldPrimaryWritesAfterAQuietTime_isStillReported() {
        cluster.watch(primary, first, second);
        primary.shutDown();
        cluster.pass(1_500);
        first.stopReplica().takeWrites().write();
        second.changeSource(first);
        cluster.pass(1_500);
        primary.start().setReadOnly(false);
        cluster.pass(4_000);
        primary.write();
        cluster.expectStillRefused();
        cluster.expectTwoPossiblePrimaries(SPLIT_BRAIN, primary, first);
    }

    @Test
    void splitBrain_whenTheOldPrimaryGoesOnWriting_refusesUntilTheOperatorChooses() {
        second.changeSource(first);
        cluster.watch(first, second);
        first.stopReplica().takeWrites().startHeartbeat();
        primary.startHeartbeat();
        cluster.interruptFreno();
        cluster.pass(1_000);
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
    void clonedUuid_refusesUntilTheCloneIsSkipped() {
        cluster.watch(primary, first, second);
        first.resetReplicaAll().id = primary.id;
        cluster.interruptFreno();
        // Unrelated MariaDB servers often share a server_id.
        cluster.expectRefused(variant.flavor() == Flavor.MYSQL ? CLONED_UUID : DETACHED_REPLICA);
        cluster.skipHost(first);
        cluster.expectAllowed();
    }

    @Test
    void cannotTell_whenNoServerReplicates_refuses() {
        cluster.watch(first, second);
        primary.shutDown();
        first.resetReplicaAll();
        second.resetReplicaAll();
        cluster.interruptFreno();
        cluster.expectRefused();
        if (cluster.isRestarted()) {
            cluster.expectSituation(CANNOT_TELL);
        }
    }

    /** The replica's position from before the reset was kept: 500 until the primary had written as much again. */
    @Test
    void resetOfAllBinaryLogs_allowsOnceTheReplicasAreResetToo() {
        primary.write().write().write();
        cluster.watch(first, second);
        first.stopReplica();
        second.stopReplica();
        primary.resetBinaryLogsAndGtids().write();
        cluster.pass(2_500);
        cluster.interruptFreno();
        cluster.expectStillRefused();
        first.resetBinaryLogsAndGtids().changeSource(primary);
        second.resetBinaryLogsAndGtids().changeSource(primary);
        cluster.expectAllowed();
        expectMeasured(second, primary);
    }

    /** On MariaDB, the replica behind the relay was behind until somebody wrote to a database that is not filtered. */
    @Test
    void filteredRelay_doesNotHoldBackItsReplicas() {
        second.changeSource(first.filterTables());
        cluster.watch(second);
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
    void onlyReplicaSkipped_allowsWhileTheListedPrimaryAcceptsWrites() {
        cluster.watch(primary, first);
        first.shutDown();
        cluster.skipHost(first);
        cluster.interruptFreno();
        cluster.expectAllowed();
        primary.setReadOnly(true);
        cluster.expectRefused();
    }
}
