package dev.freno.server.trials;

import org.junit.jupiter.api.Tag;

/** Routine maintenance on MariaDB with GTIDs and {@code log_slave_updates}. */
@Tag("slow")
class MaintenanceMariaDbIT extends MaintenanceScenarios {
    @Override
    ReplicaSet startServers() {
        return ReplicaSet.ofMariaDb(true);
    }
}
