package dev.freno.server.trials;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.DatabaseAccount;
import dev.freno.lab.DatabaseServer;
import dev.freno.lab.FreePorts;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests routine DBA operations on MariaDB and MySQL, with a node that discovers its servers from one seed address. If
 * the node refuses checks, the test follows the node's advice and then expects a 200.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class DiscoveryScenarios {
    ReplicaSet set;
    DatabaseServer first;
    DatabaseServer second;
    DatabaseServer third;
    Path directory;

    abstract ReplicaSet startServers();

    /** Returns the privilege to list replicas. */
    abstract String listingPrivilege();

    @BeforeAll
    void start() {
        set = startServers();
        first = set.first;
        second = set.second;
        third = set.third;
        set.all()
                .forEach(server -> server.execute(
                        "set sql_log_bin = 0", "grant " + listingPrivilege() + ", process on *.* to watcher"));
    }

    @BeforeEach
    void reset(@TempDir Path temporary) {
        directory = temporary;
        set.reset();
    }

    @AfterAll
    void stop() {
        set.close();
    }

    SeededNode startNode() {
        return SeededNode.ofMySql(directory, first.address());
    }

    /** Takes a replica out of replication, and waits until its source no longer lists it. */
    void detach(DatabaseServer replica, DatabaseServer source) {
        replica.execute("stop replica", "reset replica all");
        awaitUnlisted(replica, source);
    }

    void awaitUnlisted(DatabaseServer replica, DatabaseServer source) {
        eventually(source + " no longer lists " + replica, () -> {
            set.insertOrder(source); // a source notices a closed connection when it sends something
            return !set.listedPorts(source).contains(Integer.toString(replica.port()));
        });
    }

    void promote(DatabaseServer replica) {
        replica.execute("stop replica", "reset replica all");
        set.setReadOnly(replica, false);
    }

    /** Asserts that checks are refused while the replica's applier is stopped, and allowed again afterwards. */
    void expectWatched(SeededNode node, DatabaseServer replica, DatabaseServer primary) {
        node.awaitAllowed();
        replica.execute("stop replica sql_thread");
        set.insertOrder(primary);
        node.awaitRefusal(replica.address());
        replica.execute("start replica");
        node.awaitAllowed();
    }

    @Test
    void backlogOfAStalledReplicaHoldsJobsLongBeforeItsLagDoes() {
        first.execute(
                "create table app.filler (content longblob)",
                "create table app.beat (ts datetime(6), server_id int primary key)",
                "grant select on app.beat to watcher");
        Runnable heartbeat = () -> first.execute("replace into app.beat values (utc_timestamp(6), 1)");
        set.insertOrder(first);
        set.awaitCaughtUp(first, second, third);
        try (BacklogScenario scenario = BacklogScenario.ofMySql(directory, first, second)) {
            scenario.awaitAllAllowed(heartbeat);
            second.execute("stop replica sql_thread");
            scenario.writeUntilJobsAreHeld(bytes -> first.execute(
                    "set binlog_format = row", "insert into app.filler values (repeat('x', " + bytes + "))"));
            second.execute("start replica");
            scenario.awaitAllAllowed(heartbeat);
        }
    }

    @Test
    void firstStartAfterASwitchoverFindsTheNewPrimaryAndItsOtherReplica() {
        set.setReadOnly(first, true);
        promote(second);
        set.replicate(third, second);
        set.replicate(first, second);
        try (SeededNode node = startNode()) {
            expectWatched(node, third, second);
        }
    }

    @Test
    void nodeRestartedAfterAFailoverDoesNotTrustTheOldPrimary() {
        try (SeededNode node = startNode()) {
            node.awaitAllowed();
            set.shutDown(first);
            promote(second);
            set.replicate(third, second);
            set.insertOrder(second);
            node.restartAndExpectRefusal(first.address());
            first.start();
            set.setReadOnly(first, false);
            node.restartAndExpectRefusal(first.address(), "freno skip-host");
            node.run("forget-host", first.address());
            node.awaitAllowed();
            node.restart();
            expectWatched(node, third, second);
        }
    }

    /** Regression: the advice named only a skip, which ends after an hour. */
    @Test
    void stagingCopyThatIsDetachedGetsAdviceThatLasts() {
        try (SeededNode node = startNode()) {
            node.awaitAllowed();
            promote(third);
            eventually("both servers may be the primary", () -> {
                set.insertOrder(first);
                third.execute("create database if not exists staging", "drop database staging");
                return node.explain().contains("freno cannot tell whether");
            });
            node.awaitRefusal("freno cannot tell whether", third.address(), "freno forget-host");
            awaitUnlisted(third, first);
            node.run("forget-host", third.address());
            expectWatched(node, second, first);
        }
    }

    @Test
    void serversThatAreGoneAreForgottenAfterTheConfiguredTimeAndCountAgainIfTheyAnswer() {
        String stores = SeededNode.forgettingAfterTwoSeconds(SeededNode.mySqlStores(first.address(), ""));
        try (SeededNode node = SeededNode.startAlone(directory, stores)) {
            node.awaitAllowed();
            detach(third, first);
            set.shutDown(third);
            node.awaitEvent("has forgotten " + third.address());
            node.awaitAllowed();

            set.shutDown(first);
            promote(second);
            node.awaitEvent("has forgotten " + first.address());
            node.restart();
            node.awaitAllowed();

            third.start();
            node.awaitHost(third.address());
            node.awaitRefusal();
        }
    }

    @Test
    void replacedReplicaRefusesChecksUntilForgetHostAndItsSuccessorIsProbed() {
        detach(third, first);
        try (SeededNode node = startNode()) {
            node.awaitAllowed();
            set.shutDown(second);
            set.replicate(third, first);
            node.awaitHost(third.address());
            node.awaitRefusal(second.address(), "freno forget-host", "ReplicationSettings.ForgetAfterSeconds");
            node.run("forget-host", second.address());
            expectWatched(node, third, first);
        }
    }

    @Test
    void replicaThatWasConnectedOnlyWhileListingWasRevokedRefusesChecksUntilForgetHost() {
        detach(third, first);
        try (SeededNode node = startNode()) {
            node.awaitAllowed();
            first.execute("set sql_log_bin = 0", "revoke " + listingPrivilege() + " on *.* from watcher");
            try {
                node.restartAndExpectRefusal("lacks the privilege to list replicas");
                set.replicate(third, first);
                node.awaitRefusal("has 2 replicas");
                detach(third, first);
            } finally {
                first.execute("set sql_log_bin = 0", "grant " + listingPrivilege() + " on *.* to watcher");
            }
            node.restartAndExpectRefusal("has disconnected while", "freno forget-host unlisted-replicas@app");
            node.run("forget-host", "unlisted-replicas@app");
            expectWatched(node, second, first);
        }
    }

    @Test
    void replicaThatIsPointedAtAnUnrelatedPrimaryRefusesChecksUntilForgetHost() {
        detach(third, first);
        third.execute("set sql_log_bin = 0", "delete from app.orders");
        set.resetBinaryLogs(third);
        set.setReadOnly(third, false);
        try (SeededNode node = startNode()) {
            node.awaitAllowed();
            detach(second, first);
            set.resetBinaryLogs(second);
            set.replicate(second, third);
            node.restartAndExpectRefusal("replicates from " + third.address(), "freno forget-host " + second.address());
            node.run("forget-host", second.address());
            node.awaitAllowed();
            assertThat(node.hasHost(third.address())).isFalse();
        }
    }

    @Test
    void binlogReaderRefusesChecksOnlyWhileConnectedAndNotSkipped() throws SQLException {
        int port = FreePorts.allocate();
        try (SeededNode node = startNode()) {
            node.awaitAllowed();
            try (var _ = new BinlogReader(first, 5401, port)) {
                assertThat(node.awaitRefusal("server_id 5401", "reads the binary log"))
                        .doesNotContain("GRANT");
            }
            node.awaitAllowed();
            try (var _ = new BinlogReader(first, 6017, port);
                    var _ = new BinlogReader(first, 6018, port)) {
                node.awaitRefusal("127.0.0.1:" + port);
                node.run("skip-host", "127.0.0.1:" + port);
                node.awaitAllowed();
            }
        }
    }

    /** gh-ost with its own server_id held all jobs, including its own. */
    @Test
    void programThatAlsoWorksInASchemaHoldsNoJobsIfItHasAGhostChangelog() throws SQLException {
        detach(second, first);
        detach(third, first);
        DatabaseAccount account = new DatabaseAccount("copier", ReplicaSet.PASSWORD);
        try (SeededNode node = startNode();
                Connection applier = first.connect(account, "&allowPublicKeyRetrieval=true");
                ScheduledExecutorService heartbeat = Executors.newSingleThreadScheduledExecutor()) {
            applier.setCatalog("information_schema");
            var _ = heartbeat.scheduleWithFixedDelay(() -> ping(applier), 0, 100, TimeUnit.MILLISECONDS);
            node.awaitAllowed();
            String uuid = UUID.randomUUID().toString();
            try (var _ = new BinlogReader(first, 79, "127.0.0.9", FreePorts.allocate(), uuid, "copier")) {
                // An unreachable replica looks the same if a monitor on its host uses its account.
                node.restartAndExpectRefusal("server_id 79");
                first.execute("create database migrated", "create table migrated._orders_ghc (id int primary key)");
                // A node that has just started allows nothing before its first round of discovery.
                node.restart();
                node.awaitAllowed();
            }
            node.awaitAllowed();
        } finally {
            first.execute("drop database if exists migrated");
        }
    }

    private static void ping(Connection connection) {
        try (Statement statement = connection.createStatement()) {
            statement.execute("do 1");
        } catch (SQLException failed) {
            throw new IllegalStateException(failed);
        }
    }
}
