package dev.freno.server.trials;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.FaultProxy;
import dev.freno.lab.FreePorts;
import dev.freno.lab.PostgresCluster;
import dev.freno.lab.PostgresServer;
import dev.freno.lab.TestClusterConfig;
import dev.freno.server.LocalNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests routine DBA operations with a node that discovers a PostgreSQL primary from one seed address. */
@Tag("slow")
class DiscoveryPostgresIT {
    @TempDir
    private Path directory;

    private static PostgresCluster startCluster(int standbys) {
        PostgresCluster cluster = PostgresCluster.start(TestClusterConfig.ofReplicas(standbys));
        cluster.primary()
                .execute("create role watcher login password 'secret' in role pg_monitor", "create table t (n int)");
        cluster.replicas().forEach(standby -> cluster.awaitCaughtUp(standby, cluster.primary()));
        return cluster;
    }

    private static String findStandbyName(String text) {
        Matcher name = Pattern.compile("standby\\.[\\w.-]*\\w").matcher(text);
        assertThat(name.find()).as(text).isTrue();
        return name.group();
    }

    @Test
    void missingStandbyRefusesChecksAcrossARestartUntilForgetHost() {
        try (PostgresCluster cluster = startCluster(1);
                SeededNode node =
                        SeededNode.ofPostgres(directory, cluster.primary().address())) {
            node.awaitAllowed();
            cluster.standby(0).stop();
            String standby = findStandbyName(node.awaitRefusal("standby.", "freno forget-host"));
            node.restartAndExpectRefusal(standby);
            node.run("forget-host", standby);
            node.awaitAllowed();
            node.restart();
            node.awaitAllowed();
        }
    }

    @Test
    void backlogOfAStalledStandbyHoldsJobsLongBeforeItsLagDoes() {
        try (PostgresCluster cluster = startCluster(1);
                BacklogScenario scenario =
                        BacklogScenario.ofPostgres(directory, cluster.primary(), cluster.standby(0))) {
            scenario.awaitAllAllowed(() -> {});
            cluster.standby(0).pauseReplay();
            scenario.writeUntilJobsAreHeld(bytes -> cluster.primary()
                    .execute("select pg_logical_emit_message(true, 'filler', repeat('x', " + bytes + "))"));
            cluster.standby(0).resumeReplay();
            scenario.awaitAllAllowed(() -> {});
        }
    }

    @Test
    void missingStandbyIsForgottenAfterTheConfiguredTime() {
        try (PostgresCluster cluster = startCluster(2);
                SeededNode node = SeededNode.startAlone(
                        directory,
                        SeededNode.forgettingAfterTwoSeconds(
                                SeededNode.postgresStores(cluster.primary().address())))) {
            node.awaitAllowed();
            cluster.standby(0).stop();
            node.awaitEvent("has forgotten standby.standby0");
            node.awaitAllowed();
            assertThat(node.send("GET", "/events")).doesNotContain("has forgotten standby.standby1");
            node.restart();
            node.awaitAllowed();
        }
    }

    /** Anonymous clients may not read the known servers here, so the nodes have to use the group's secret. */
    @Test
    void returningNodeLearnsOfAStandbyThatConnectedAndStoppedWhileTheNodeWasDown() throws IOException {
        String protection = "\"GroupSecret\": \"%s\", \"Anonymous\": \"ask\",".formatted("5e".repeat(32));
        try (PostgresCluster cluster = startCluster(2)) {
            PostgresServer late = cluster.standby(1);
            late.stop();
            String stores = SeededNode.postgresStores(cluster.primary().address());
            try (SeededGroup group = SeededGroup.start(directory, stores, protection)) {
                SeededNode absent = group.nodes().getLast();
                absent.awaitHost("standby.standby0");
                absent.close();
                late.start();
                group.nodes().getFirst().awaitHost("standby.standby1");
                late.stop();
                absent.restart();
                absent.awaitHost("standby.standby1");
            }
        }
    }

    private static String storeWithList(String name, PostgresServer... hosts) {
        return stores(clusterWithList(name, hosts));
    }

    private static String clusterWithList(String name, PostgresServer... hosts) {
        return LocalNode.clusterJson(
                name, "", Stream.of(hosts).map(PostgresServer::address).toArray(String[]::new));
    }

    private static String stores(String... clusters) {
        return "{\"PostgreSQL\": {\"User\": \"watcher\", \"Password\": \"secret\", \"Clusters\": {%s}}}"
                .formatted(String.join(", ", clusters));
    }

    @Test
    void returningNodeLearnsOfAStoppedStandbyOfAStoreWithAList() throws IOException {
        try (PostgresCluster cluster = startCluster(1)) {
            PostgresServer late = cluster.standby(0);
            late.stop();
            try (SeededGroup group = SeededGroup.start(directory, storeWithList("app", cluster.primary()))) {
                SeededNode absent = group.nodes().getLast();
                absent.close();
                late.start();
                group.nodes().getFirst().awaitHost("standby.standby0");
                late.stop();
                absent.restart();
                absent.awaitHost("standby.standby0");
            }
        }
    }

    @Test
    void renamedStoreWithAListStillExpectsAStoppedStandby() {
        try (PostgresCluster cluster = startCluster(1)) {
            try (SeededNode node = SeededNode.startAlone(directory, storeWithList("app", cluster.primary()))) {
                node.awaitHost("standby.standby0");
            }
            cluster.standby(0).stop();
            try (SeededNode node = SeededNode.startAlone(directory, storeWithList("shop", cluster.primary()))) {
                node.expectRefusalWithoutAny200("standby.standby0");
                node.run("forget-host", "standby.standby0");
                node.awaitAllowed();
            }
        }
    }

    @Test
    void primaryFoundThroughAStandbySeedIsRememberedWhileTheSeedIsDown() {
        try (PostgresCluster cluster = startCluster(2);
                SeededNode node =
                        SeededNode.ofPostgres(directory, cluster.standby(0).address())) {
            node.awaitAllowed();
            PostgresServer other = cluster.standby(1);
            other.pauseReplay();
            cluster.primary().execute("insert into t values (1)");
            node.awaitRefusal("standby.");
            other.resumeReplay();
            node.awaitAllowed();

            cluster.standby(0).stop();
            awaitWalSenders(cluster, 1);
            node.restartAndExpectRefusal("standby.");
            node.run("skip-host", findStandbyName(node.awaitRefusal("standby.", "freno skip-host")));
            node.awaitAllowed();
        }
    }

    /** The primary lists a standby for a moment after the standby has stopped or has been promoted. */
    private static void awaitWalSenders(PostgresCluster cluster, int count) {
        eventually(
                count + " WAL senders",
                () -> cluster.primary().queryLong("select count(*) from pg_stat_replication") == count);
    }

    @Test
    void nodeStartedWhileThePrimaryIsDownRefusesChecksUntilItReturns() {
        try (PostgresCluster cluster = startCluster(0)) {
            cluster.primary().stop();
            try (SeededNode node =
                    SeededNode.ofPostgres(directory, cluster.primary().address())) {
                node.expectRefusalWithoutAny200(cluster.primary().address());
                cluster.primary().start();
                node.awaitAllowed();
            }
        }
    }

    @Test
    void slotThatOnlyABaseBackupHasUsedRefusesChecksAfterTheBackup() {
        try (PostgresCluster cluster = startCluster(1);
                SeededNode node =
                        SeededNode.ofPostgres(directory, cluster.primary().address())) {
            PostgresServer primary = cluster.primary();
            PostgresServer standby = cluster.standby(0);
            String connection = standby.queryText("show primary_conninfo");
            node.awaitAllowed();
            // The standby streams under the name of pg_basebackup, which is all that identifies that program.
            node.run("skip-host", "standby.standby0");
            node.run("skip-host", "standby.pg_basebackup");
            standby.stop();
            primary.execute("select pg_create_physical_replication_slot('db2', true)");
            node.awaitRefusal("slot.db2");
            standby.start();
            standby.alterSystemSetting("primary_conninfo", connection.replace("standby0", "pg_basebackup"));
            standby.alterSystemSetting("primary_slot_name", "db2");
            node.awaitAllowed();
            standby.stop();
            node.awaitRefusal("slot.db2");
        }
    }

    @Test
    void strandedStandbyRefusesChecksAfterThePromotionOfAnUnnamedCascadingStandby() {
        try (PostgresCluster cluster = startCluster(2);
                FaultProxy floating = FaultProxy.startForPort(cluster.primary().port())) {
            PostgresServer cascading = cluster.standby(1);
            String connection = cluster.standby(0).queryText("show primary_conninfo");
            cascading.alterSystemSetting(
                    "primary_conninfo",
                    connection
                            .replaceFirst(" application_name=.*", "")
                            .replaceFirst(
                                    "port=\\d+", "port=" + cluster.standby(0).port()));
            cascading.execute("alter system set cluster_name = ''");
            cascading.stop();
            cascading.start();
            try (SeededNode node = SeededNode.ofPostgres(directory, "127.0.0.1:" + floating.port())) {
                node.awaitAllowed();
                cluster.primary().stop();
                cascading.execute("select pg_promote()");
                floating.redirectToPort(cascading.port());
                node.restartAndExpectRefusal(cluster.standby(0).address(), "receives no WAL", "freno forget-host");
                node.run("forget-host", cluster.standby(0).address());
                node.awaitAllowed();
            }
        }
    }

    @Test
    void formerPrimaryRefusesChecksUntilItReplicatesFromTheNewOne() {
        try (PostgresCluster cluster = startCluster(1);
                SeededNode node = SeededNode.ofPostgres(
                        directory,
                        cluster.primary().address() + "\", \""
                                + cluster.standby(0).address())) {
            PostgresServer former = cluster.primary();
            PostgresServer promoted = cluster.standby(0);
            node.awaitAllowed();
            former.replicateFrom(FreePorts.allocate());
            promoted.execute("select pg_promote()");
            node.restartAndExpectRefusal(former.address(), "primary_conninfo");
            former.replicateFrom(promoted.port());
            node.awaitAllowed();
        }
    }

    @Test
    void formerPrimaryBehindAFloatingAddressRefusesChecksWhileItRunsWithoutReplicating() {
        try (PostgresCluster cluster = startCluster(1);
                FaultProxy floating = FaultProxy.startForPort(cluster.primary().port());
                SeededNode node = SeededNode.ofPostgres(directory, "127.0.0.1:" + floating.port())) {
            PostgresServer former = cluster.primary();
            PostgresServer promoted = cluster.standby(0);
            node.awaitAllowed();
            former.stop();
            former.takeSnapshot();
            promoted.execute("select pg_promote()");
            floating.redirectToPort(promoted.port());
            node.restart();
            node.awaitAllowed();

            former.start();
            node.awaitRefusal(former.address());
            // The former primary has written WAL since the promotion, and could not follow the new timeline.
            former.stop();
            former.restoreSnapshot();
            former.replicateFrom(FreePorts.allocate());
            node.restartAndExpectRefusal(former.address(), "primary_conninfo");
            former.replicateFrom(promoted.port());
            node.awaitAllowed();
        }
    }

    @Test
    void seedThatLeadsToAnotherClusterRefusesChecksWhileTheKnownPrimaryRuns() {
        try (PostgresCluster cluster = startCluster(1);
                PostgresCluster other = startCluster(0);
                FaultProxy seed = FaultProxy.startForPort(cluster.standby(0).port());
                SeededNode node = SeededNode.ofPostgres(directory, "127.0.0.1:" + seed.port())) {
            node.awaitAllowed();
            seed.redirectToPort(other.primary().port());
            node.restart();
            node.awaitRefusal(
                    "another cluster", "freno forget-host " + cluster.primary().address());
            node.run("skip-host", "127.0.0.1:" + seed.port());
            node.awaitAllowed();
            cluster.standby(0).stop();
            node.awaitRefusal("standby.standby0");
            node.run("forget-host", cluster.primary().address());
            node.run("recover-host", "127.0.0.1:" + seed.port());
            node.restart();
            node.awaitAllowed();
        }
    }

    @Test
    void missingStandbyIsStillExpectedAfterTheSeedHasLedToAnotherCluster() {
        try (PostgresCluster cluster = startCluster(1);
                PostgresCluster other = startCluster(0);
                FaultProxy floating = FaultProxy.startForPort(cluster.primary().port());
                SeededNode node = SeededNode.ofPostgres(directory, "127.0.0.1:" + floating.port())) {
            node.awaitAllowed();
            cluster.standby(0).stop();
            floating.redirectToPort(other.primary().port());
            node.restart();
            node.awaitAllowed();
            floating.redirectToPort(cluster.primary().port());
            node.restartAndExpectRefusal("standby.standby0");
        }
    }

    /** Regression: a cutover erased the standbys of the former cluster, so a store that was added for it got 200. */
    @Test
    void storeThatIsAddedForAClusterThatAnotherStoreHasLeftExpectsItsStoppedStandby() {
        try (PostgresCluster cluster = startCluster(1);
                PostgresCluster other = startCluster(0)) {
            try (SeededNode node =
                    SeededNode.ofPostgres(directory, cluster.primary().address())) {
                node.awaitHost("standby.standby0");
            }
            cluster.standby(0).stop();
            try (SeededNode node =
                    SeededNode.ofPostgres(directory, other.primary().address())) {
                node.awaitAllowed();
            }
            String stores =
                    SeededNode.postgresStores(cluster.primary().address()).replace("\"app\"", "\"former\"");
            try (SeededNode node = SeededNode.startAlone(directory, stores)) {
                node.expectRefusalWithoutAny200("standby.standby0");
                node.run("forget-host", "standby.standby0");
                node.awaitAllowed();
                node.restart();
                node.awaitAllowed();
            }
        }
    }

    /** Regression: each store knew only the standbys that it had seen itself, so the changed one got 200. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void storeThatChangesBetweenAListAndSeedsStillExpectsAStoppedStandby(boolean beginsWithList) {
        try (PostgresCluster cluster = startCluster(1)) {
            String list = storeWithList("app", cluster.primary());
            String seeds =
                    SeededNode.postgresStores("localhost:" + cluster.primary().port());
            try (SeededNode node = SeededNode.startAlone(directory, beginsWithList ? list : seeds)) {
                node.awaitHost("standby.standby0");
            }
            cluster.standby(0).stop();
            awaitWalSenders(cluster, 0);
            try (SeededNode node = SeededNode.startAlone(directory, beginsWithList ? seeds : list)) {
                node.expectRefusalWithoutAny200("standby.standby0");
                node.run("forget-host", "standby.standby0");
                node.awaitAllowed();
                node.restart();
                node.awaitAllowed();
            }
        }
    }

    /** Regression: the store with the list got 200, although the node had a file with the stopped standby. */
    @Test
    void storeWithAListThatIsAddedForAClusterThatAnotherStoreHasLeftExpectsItsStoppedStandby() {
        try (PostgresCluster cluster = startCluster(1);
                PostgresCluster other = startCluster(0)) {
            try (SeededNode node = SeededNode.startAlone(directory, storeWithList("app", cluster.primary()))) {
                node.awaitHost("standby.standby0");
            }
            cluster.standby(0).stop();
            awaitWalSenders(cluster, 0);
            try (SeededNode node = SeededNode.startAlone(directory, storeWithList("app", other.primary()))) {
                node.awaitAllowed();
            }
            String stores =
                    stores(clusterWithList("added", cluster.primary()), clusterWithList("app", other.primary()));
            try (SeededNode node = SeededNode.startAlone(directory, stores)) {
                node.expectRefusalWithoutAny200("standby.standby0");
            }
        }
    }

    /** Regression: the file had the standby only as a listed address, so the store with seeds got 200. */
    @Test
    void storeThatReplacesAListOfAllServersBySeedsExpectsAStoppedStandby() {
        try (PostgresCluster cluster = startCluster(2)) {
            String list = storeWithList("app", cluster.primary(), cluster.standby(0), cluster.standby(1));
            try (SeededNode node = SeededNode.startAlone(directory, list)) {
                node.awaitAllowed();
                eventually(
                        "the standbys among the listed hosts",
                        () -> !node.hasHost("standby.standby0") && !node.hasHost("standby.standby1"));
            }
            cluster.standby(0).stop();
            awaitWalSenders(cluster, 1);
            try (SeededNode node =
                    SeededNode.ofPostgres(directory, cluster.primary().address())) {
                node.expectRefusalWithoutAny200("standby.standby0");
                node.run("forget-host", "standby.standby0");
                node.awaitAllowed();
            }
        }
    }

    /** Regression: the store kept the standby only as a host of the former list, which leaves when it stops answering. */
    @Test
    void standbyThatStopsAfterAReloadFromAListToSeedsHoldsJobs() {
        try (PostgresCluster cluster = startCluster(1);
                SeededNode node =
                        SeededNode.startAlone(directory, storeWithList("app", cluster.primary(), cluster.standby(0)))) {
            node.awaitAllowed();
            node.reload(SeededNode.postgresStores(cluster.primary().address()));
            node.awaitEvent("kept while they answer");
            node.awaitAllowed();

            cluster.standby(0).stop();

            eventually(
                    "the end of the listed host",
                    () -> !node.hasHost(cluster.standby(0).address()));
            node.expectRefusalWithoutAny200("standby.standby0");
            node.run("forget-host", "standby.standby0");
            node.awaitAllowed();
        }
    }

    /** Regression: the store read only its outdated file, or gave that file's retired standby to a new store. */
    @Test
    void storeThatHasChangedToSeedsAndBackUsesItsLatestStandbys() {
        try (PostgresCluster cluster = startCluster(2)) {
            String list = storeWithList("app", cluster.primary());
            cluster.standby(1).stop();
            awaitWalSenders(cluster, 1);
            try (SeededNode node = SeededNode.startAlone(directory, list)) {
                node.awaitHost("standby.standby0");
            }
            cluster.standby(1).start();
            try (SeededNode node =
                    SeededNode.ofPostgres(directory, cluster.primary().address())) {
                node.awaitHost("standby.standby1");
                cluster.replicas().forEach(PostgresServer::stop);
                awaitWalSenders(cluster, 0);
                node.run("forget-host", "standby.standby0");
                eventually("the retirement", () -> !node.hasHost("standby.standby0"));
            }
            String seeds = "\"app\": {\"ReplicationSettings\": {\"Seeds\": [\"%s\"]}}"
                    .formatted(cluster.primary().address());
            try (SeededNode node =
                    SeededNode.startAlone(directory, stores(clusterWithList("added", cluster.primary()), seeds))) {
                node.awaitHost("standby.standby1");
                assertThat(node.hasHost("standby.standby0")).isFalse();
            }
            try (SeededNode node = SeededNode.startAlone(directory, list)) {
                node.awaitHost("standby.standby1");
            }
        }
    }

    @Test
    void storeForAPromotedCopyExpectsNoStandbyOfTheOriginal() {
        try (PostgresCluster cluster = startCluster(2)) {
            try (SeededNode node = SeededNode.startAlone(directory, storeWithList("original", cluster.primary()))) {
                node.awaitHost("standby.standby1");
            }
            cluster.standby(0).execute("select pg_promote()");
            try (SeededNode node =
                    SeededNode.ofPostgres(directory, cluster.standby(0).address())) {
                node.awaitAllowed();
                assertThat(node.hasHost("standby.standby1")).isFalse();
            }
        }
    }

    /** Regression: the new store copied from the first one that the slot was explained, but not the standby that explained it. */
    @Test
    void newStoreIsHeldByTheSlotOfAStoppedStandbyThatAnotherStoreNames() {
        try (PostgresCluster cluster = startCluster(1)) {
            PostgresServer standby = cluster.standby(0);
            cluster.primary().execute("select pg_create_physical_replication_slot('reporting')");
            standby.execute("alter system set primary_slot_name = 'reporting'", "select pg_reload_conf()");
            eventually(
                    "the slot in use",
                    () -> cluster.primary()
                                    .queryLong(
                                            "select count(*) from pg_replication_slots where slot_name = 'reporting' and active")
                            == 1);
            String stores = """
                    {"PostgreSQL": {"User": "watcher", "Password": "secret", "Clusters": {%s}}}""";
            String naming = """
                    "naming": {"ReplicationSettings": {"Seeds": ["%s"], "Replicas": ["%s"]}}""".formatted(cluster.primary().address(), standby.address());
            String added = """
                    "added": {"ReplicationSettings": {"Seeds": ["%s"]}}""".formatted(cluster.primary().address());
            try (SeededNode node = SeededNode.startAlone(directory, stores.formatted(naming))) {
                node.awaitAllowed();
                eventually("the standby among the named ones", () -> !node.hasHost("standby.standby0"));
            }
            standby.stop();
            awaitWalSenders(cluster, 0);

            try (SeededNode node = SeededNode.startAlone(directory, stores.formatted(added + "," + naming))) {
                node.awaitHost("slot.reporting");
                node.expectRefusalWithoutAny200();
            }
        }
    }

    /** Regression: a store that was pointed at a cluster whose seed was down kept answering 200 for its former cluster. */
    @Test
    void newSeedThatDoesNotAnswerRefusesChecksUntilASeedAnswers() {
        try (PostgresCluster cluster = startCluster(0)) {
            String primary = cluster.primary().address();
            String dead = "127.0.0.1:" + FreePorts.allocate();
            try (SeededNode node = SeededNode.ofPostgres(directory, primary)) {
                node.awaitAllowed();
            }
            try (SeededNode node = SeededNode.ofPostgres(directory, dead)) {
                node.expectRefusalWithoutAny200("the new seed " + dead, "add one that answers");
            }
            try (SeededNode node = SeededNode.ofPostgres(directory, dead + "\", \"" + primary)) {
                node.awaitAllowed();
            }
            try (SeededNode node = SeededNode.ofPostgres(directory, dead)) {
                node.awaitAllowed(); // the seed has been configured beside one of this cluster
            }
        }
    }

    /** A promoted copy at the address of a retired seed counted as a second primary, and held jobs. */
    @Test
    void copyAtARetiredSeedHoldsNoJobs() {
        try (PostgresCluster cluster = startCluster(1);
                SeededNode node =
                        SeededNode.ofPostgres(directory, cluster.standby(0).address())) {
            PostgresServer copy = cluster.standby(0);
            node.awaitAllowed();
            copy.alterSystemSetting("primary_conninfo", "");
            node.awaitRefusal("receives no WAL", "freno forget-host " + copy.address());
            node.run("forget-host", copy.address());
            node.awaitRefusal("standby.standby0", "forget-host");
            node.run("forget-host", "standby.standby0");
            node.awaitAllowed();
            copy.execute("select pg_promote()");
            node.restart();
            node.awaitAllowed();
            assertThat(node.hasHost(copy.address())).isFalse();
        }
    }

    /** Gives the primary the standby's port at another IP address, as if each server had a machine of its own. */
    private static FaultProxy exposePrimaryAtPortOfStandby(PostgresCluster cluster) {
        return FaultProxy.start(
                new InetSocketAddress(
                        InetAddress.ofLiteral("127.0.0.2"), cluster.standby(0).port()),
                new InetSocketAddress(
                        InetAddress.ofLiteral("127.0.0.1"), cluster.primary().port()));
    }

    /** While the primary restarted, freno took a staging copy at a forgotten standby's address for the new primary. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void copyAtTheAddressOfAForgottenStandbyDoesNotReplaceARestartingPrimary(boolean isForgottenByTimer) {
        try (PostgresCluster cluster = startCluster(1);
                FaultProxy primary = exposePrimaryAtPortOfStandby(cluster)) {
            String seed = "127.0.0.2:" + primary.port();
            String stores = SeededNode.postgresStores(seed);
            try (SeededNode node = SeededNode.startAlone(
                    directory, isForgottenByTimer ? SeededNode.forgettingAfterTwoSeconds(stores) : stores)) {
                PostgresServer copy = cluster.standby(0);
                node.awaitAllowed();
                copy.execute("select pg_promote()");
                if (isForgottenByTimer) {
                    node.awaitEvent("has forgotten standby.standby0");
                } else {
                    awaitWalSenders(cluster, 0);
                    node.restartAndExpectRefusal("standby.standby0");
                    node.run("forget-host", "standby.standby0");
                }
                node.awaitAllowed();

                cluster.primary().stop();
                node.restartAndExpectRefusal(seed);
                cluster.primary().start();
                node.awaitAllowed();
                assertThat(node.hasHost(copy.address())).isFalse();
            }
        }
    }

    @Test
    void forgottenStandbyThatHasConnectedAgainIsFoundAfterItsPromotion() {
        try (PostgresCluster cluster = startCluster(1);
                FaultProxy primary = exposePrimaryAtPortOfStandby(cluster);
                SeededNode node = SeededNode.ofPostgres(directory, "127.0.0.2:" + primary.port())) {
            PostgresServer standby = cluster.standby(0);
            node.awaitAllowed();
            standby.stop();
            node.awaitRefusal("standby.standby0");
            node.run("forget-host", "standby.standby0");
            node.awaitAllowed();
            standby.start();
            eventually(
                    "the standby reports its position",
                    () -> cluster.primary().queryLong("select count(replay_lsn) from pg_stat_replication") == 1);
            node.restart();
            node.awaitAllowed();

            cluster.primary().stop();
            standby.execute("select pg_promote()");
            node.awaitHost(standby.address());
            node.awaitAllowed();
        }
    }

    /** After pg_upgrade, freno forgot the former standbys, although they still served reads. */
    @Test
    void standbyOfTheFormerClusterRefusesChecksOnlyWhileItRuns() {
        int port = FreePorts.allocate();
        try (PostgresCluster cluster = startCluster(1);
                PostgresCluster upgraded = startCluster(0);
                FaultProxy primary = FaultProxy.start(
                        new InetSocketAddress("127.0.0.2", port),
                        new InetSocketAddress("127.0.0.1", cluster.primary().port()));
                FaultProxy standby = FaultProxy.start(
                        new InetSocketAddress("127.0.0.1", port),
                        new InetSocketAddress("127.0.0.1", cluster.standby(0).port()));
                SeededNode node = SeededNode.ofPostgres(directory, "127.0.0.2:" + port)) {
            node.awaitAllowed();
            cluster.primary().stop();
            primary.redirectToPort(upgraded.primary().port());
            node.restartAndExpectRefusal("another system identifier", "freno forget-host 127.0.0.1:" + standby.port());
            node.restartAndExpectRefusal("another system identifier");
            cluster.standby(0).stop();
            node.awaitAllowed();
        }
    }

    /** After pg_upgrade, checks got 200 although a seed was a standby of the former cluster. */
    @Test
    void seedThatIsAStandbyOfTheFormerClusterRefusesChecksUntilForgetHost() {
        try (PostgresCluster cluster = startCluster(1);
                PostgresCluster upgraded = startCluster(0);
                FaultProxy primary = FaultProxy.startForPort(cluster.primary().port());
                SeededNode node = SeededNode.ofPostgres(
                        directory,
                        "127.0.0.1:" + primary.port() + "\", \""
                                + cluster.standby(0).address())) {
            String standby = cluster.standby(0).address();
            node.awaitAllowed();
            cluster.primary().stop();
            primary.redirectToPort(upgraded.primary().port());
            node.restartAndExpectRefusal("another system identifier", "freno forget-host " + standby);
            node.run("forget-host", standby);
            node.awaitAllowed();
        }
    }

    @Test
    void seedThatMovesToAClusterWithoutTheAccountHoldsJobsUntilTheAccountExists() {
        try (PostgresCluster cluster = startCluster(0);
                PostgresCluster other = PostgresCluster.start(TestClusterConfig.ofReplicas(0));
                FaultProxy seed = FaultProxy.startForPort(cluster.primary().port());
                SeededNode node = SeededNode.ofPostgres(directory, "127.0.0.1:" + seed.port())) {
            node.awaitAllowed();
            seed.redirectToPort(other.primary().port());
            eventually("a rejected login", () -> other.primary().logTail().contains("watcher"));
            node.awaitRefusal("refuses new connections", "the new password");
            other.primary().execute("create role watcher login password 'secret' in role pg_monitor");
            node.awaitAllowed();
        }
    }

    /** After a restore to before a failover, jobs waited for the standby that was the primary again. */
    @Test
    void clusterThatIsRestoredToBeforeAFailoverIsWatchedAgain() {
        try (PostgresCluster cluster = startCluster(1)) {
            PostgresServer first = cluster.primary();
            PostgresServer second = cluster.standby(0);
            first.execute("alter system set cluster_name = 'primary'");
            cluster.servers().forEach(PostgresServer::stop);
            cluster.servers().forEach(PostgresServer::takeSnapshot);
            second.start();
            cluster.promote(0);
            first.replicateFrom(second.port());
            try (SeededNode node = SeededNode.ofPostgres(directory, first.address() + "\", \"" + second.address())) {
                node.awaitHost("standby.primary");
                node.awaitAllowed();

                cluster.servers().forEach(PostgresServer::stop);
                cluster.servers().forEach(PostgresServer::restoreSnapshot);
                cluster.servers().forEach(PostgresServer::start);
                node.awaitHost("standby.standby0");
                node.awaitAllowed();

                second.pauseReplay();
                first.execute("insert into t values (1)");
                node.awaitRefusal("standby.standby0");
            }
        }
    }
}
