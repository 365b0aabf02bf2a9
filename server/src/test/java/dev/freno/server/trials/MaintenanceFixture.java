package dev.freno.server.trials;

import dev.freno.lab.DatabaseServer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;

/** Real servers that all tests of a class share. Each test starts with a primary that feeds two read-only replicas. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class MaintenanceFixture {
    enum Workload {
        /** The only writers are jobs, which wait for freno. */
        IDLE,
        BUSY
    }

    ReplicaSet servers;
    DatabaseServer primary;
    /** The replica that a scenario promotes, turns into a relay, or takes down for maintenance. */
    DatabaseServer replica;

    DatabaseServer otherReplica;
    RepeatedWrite application;

    abstract ReplicaSet startServers();

    @BeforeAll
    void start() {
        servers = startServers();
        primary = servers.first;
        replica = servers.second;
        otherReplica = servers.third;
    }

    @BeforeEach
    void reset() {
        application = new RepeatedWrite();
        servers.reset();
    }

    @AfterEach
    void stopApplication() {
        application.close();
    }

    @AfterAll
    void stop() {
        servers.close();
    }

    /** Watches two stores: one lists only the replicas, and the other lists all servers. */
    WatchingNodes watchWithAndWithoutPrimary() {
        return watch(Map.of("replicas", List.of(replica, otherReplica), "all", servers.all()));
    }

    /** Watches only the replicas, for scenarios in which the primary goes down and is not skipped. */
    WatchingNodes watchReplicas() {
        return watch(Map.of("replicas", List.of(replica, otherReplica)));
    }

    private static WatchingNodes watch(Map<String, List<DatabaseServer>> stores) {
        WatchingNodes nodes = new WatchingNodes(stores);
        try {
            nodes.awaitFirstPermission();
            return nodes;
        } catch (RuntimeException | Error e) {
            nodes.close();
            throw e;
        }
    }

    void runApplication(Workload workload, DatabaseServer target) {
        if (workload == Workload.BUSY) {
            application.start(() -> servers.insertOrder(target));
        }
    }

    /**
     * Asserts that checks are allowed, also after a restart of freno, and refused again when a replica falls behind
     * this primary.
     */
    void assertThrottlesNormally(WatchingNodes nodes, DatabaseServer currentPrimary) {
        nodes.addRestartedNode();
        nodes.awaitLastingPermission();
        otherReplica.execute("stop replica sql_thread");
        servers.insertOrder(currentPrimary);
        nodes.assertLastingRefusal();
    }
}
