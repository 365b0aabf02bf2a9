package dev.freno.server.trials;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.DatabaseServer;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Routine maintenance on real servers. Each scenario runs with an idle and with a busy primary. One node watches
 * throughout, and another is started in the middle.
 */
abstract class MaintenanceScenarios extends MaintenanceFixture {
    /**
     * Regression: the relay was mistaken for the primary because it had written last, and a quarter of the checks were
     * allowed.
     */
    @ParameterizedTest
    @EnumSource
    void checkIsRefusedWhenARelayWithItsOwnHeartbeatLosesItsLink(Workload workload) {
        servers.replicate(otherReplica, replica);
        servers.setReadOnly(replica, false);
        runApplication(workload, primary);
        try (RepeatedWrite heartbeat = new RepeatedWrite();
                WatchingNodes nodes = watchWithAndWithoutPrimary()) {
            heartbeat.start(() -> servers.insertHeartbeat(replica));
            replica.execute("stop replica io_thread");
            servers.insertOrder(primary);
            nodes.addRestartedNode();
            nodes.assertLastingRefusal();
            replica.execute("start replica");
            nodes.awaitLastingPermission();
        }
    }

    /** Regression: all jobs were stopped for as long as the passive server was down, and skip-host did not help. */
    @ParameterizedTest
    @EnumSource
    void checkIsAllowedWhenASkippedPassivePrimaryIsDown(Workload workload) {
        servers.replicate(primary, replica);
        runApplication(workload, primary);
        try (WatchingNodes nodes = watchWithAndWithoutPrimary()) {
            nodes.skip(replica);
            servers.shutDown(replica);
            assertThrottlesNormally(nodes, primary);
        }
    }

    /**
     * Regression: the new primary was mistaken for a stopped replica. Some Kubernetes operators never add ALL to RESET
     * REPLICA.
     */
    @ParameterizedTest
    @EnumSource
    void checkIsAllowedWhenTheNewPrimaryKeepsAChannelToTheStoppedOldOne(Workload workload) {
        runApplication(workload, primary);
        try (WatchingNodes nodes = watchReplicas()) {
            application.pause();
            servers.setReadOnly(primary, true);
            servers.awaitCaughtUp(primary, replica, otherReplica);
            replica.execute("stop replica", "reset replica");
            servers.setReadOnly(replica, false);
            servers.replicate(otherReplica, replica);
            runApplication(workload, replica);
            nodes.awaitLastingPermission();
            servers.shutDown(primary);
            assertThrottlesNormally(nodes, replica);
        }
    }

    /**
     * Regression: after a restart of the primary, two ANALYZE TABLE statements on a replica stopped all jobs with "its
     * primary is read-only".
     */
    @ParameterizedTest
    @EnumSource
    void checkIsAllowedWhenAReadOnlyReplicaHasErrantTransactions(Workload workload) {
        try (WatchingNodes nodes = watchWithAndWithoutPrimary()) {
            servers.shutDown(primary);
            nodes.awaitRefusal();
            primary.start();
            servers.awaitConnected(replica);
            servers.awaitConnected(otherReplica);
            runApplication(workload, primary);
            replica.execute("analyze table app.orders");
            nodes.awaitLastingPermission();
            replica.execute("analyze table app.heartbeats");
            assertThrottlesNormally(nodes, primary);
        }
    }

    /**
     * Regression: the dead server was mistaken for the successor of the new primary, so an idle store refused writes
     * indefinitely.
     */
    @ParameterizedTest
    @EnumSource
    void checkIsAllowedAfterAPromotionThatLosesATransaction(Workload workload) {
        runApplication(workload, primary);
        try (WatchingNodes nodes = watchReplicas()) {
            application.pause();
            servers.awaitCaughtUp(primary, replica, otherReplica);
            replica.execute("stop replica io_thread");
            otherReplica.execute("stop replica io_thread");
            servers.insertOrder(primary);
            nodes.assertLastingRefusal();
            primary.kill();
            replica.execute("stop replica", "reset replica all");
            servers.setReadOnly(replica, false);
            servers.replicate(otherReplica, replica);
            runApplication(workload, replica);
            assertThrottlesNormally(nodes, replica);
        }
    }

    /**
     * Regression: the half-loaded replica was mistaken for a new primary, and freno advised making the true primary its
     * replica.
     */
    @ParameterizedTest
    @EnumSource
    void replicaBeingRestoredFromADumpIsReportedAsLaggingAndNotAsAPrimary(Workload workload) {
        servers.insertOrder(primary);
        servers.insertOrder(primary);
        ReplicaSet.Dump dump = servers.dump(primary);
        runApplication(workload, primary);
        try (WatchingNodes nodes = watchWithAndWithoutPrimary()) {
            replica.execute("stop replica", "truncate table app.orders");
            servers.insertOrder(primary);
            nodes.addRestartedNode();
            nodes.assertLastingRefusal();
            for (String order : dump.orders()) {
                replica.execute("insert into app.orders values (" + order + ")");
                nodes.awaitLagOf(replica);
                assertThat(nodes.explanations())
                        .noneMatch(text -> text.contains("new primary") || text.contains("another primary"));
            }
            servers.setPosition(replica, dump);
            servers.replicate(replica, primary);
            nodes.awaitLastingPermission();
        }
    }

    /**
     * Regression: a replica's position from before the reset was remembered, and writes were refused until a reload.
     */
    @ParameterizedTest
    @EnumSource
    void checkIsAllowedAfterTheBinaryLogsOfAllServersAreReset(Workload workload) {
        // The primary must not reach its old position again during the test.
        servers.insertOrders(primary, 500);
        servers.awaitCaughtUp(primary, replica, otherReplica);
        try (WatchingNodes nodes = watchWithAndWithoutPrimary()) {
            replica.execute("stop replica");
            otherReplica.execute("stop replica");
            servers.resetBinaryLogs(primary);
            servers.insertOrder(primary);
            runApplication(workload, primary);
            nodes.awaitRefusal();
            for (DatabaseServer server : List.of(replica, otherReplica)) {
                server.execute("reset replica");
                servers.resetBinaryLogs(server);
                servers.replicate(server, primary);
            }
            assertThrottlesNormally(nodes, primary);
        }
    }
}
