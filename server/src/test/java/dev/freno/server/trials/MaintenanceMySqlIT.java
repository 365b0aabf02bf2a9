package dev.freno.server.trials;

import org.junit.jupiter.api.Tag;

/** Routine maintenance on MySQL with GTIDs. */
@Tag("mysql")
class MaintenanceMySqlIT extends MaintenanceScenarios {
    @Override
    ReplicaSet startServers() {
        return ReplicaSet.ofMySql();
    }
}
