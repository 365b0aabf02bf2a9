package dev.freno.server.trials;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** MariaDB with its default of {@code log_slave_updates=OFF}: a promoted replica starts with an empty binary log. */
@Tag("slow")
class MaintenanceWithoutReplicaLogIT extends MaintenanceFixture {
    @Override
    ReplicaSet startServers() {
        return ReplicaSet.ofMariaDb(false);
    }

    /** Version 1.2.0 refused a quiet store indefinitely, and reported that the old primary had replaced the new one. */
    @ParameterizedTest
    @EnumSource
    void checkIsAllowedAfterAPromotionByBinlogCoordinates(Workload workload) {
        runApplication(workload, primary);
        try (WatchingNodes nodes = watchReplicas()) {
            application.pause();
            servers.awaitCaughtUp(primary, replica, otherReplica);
            replica.execute("stop replica", "reset replica all");
            servers.setReadOnly(replica, false);
            servers.replicateByFileAndPosition(otherReplica, replica);
            runApplication(workload, replica);
            assertThrottlesNormally(nodes, replica);
        }
    }
}
