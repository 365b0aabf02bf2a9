package dev.freno.server.trials;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the host discovery scenarios on MySQL, which identifies replicas by UUID and lists no address unless {@code
 * report_host} is set.
 */
@Tag("mysql")
@Tag("slow")
class DiscoveryMySqlIT extends DiscoveryScenarios {
    @Override
    ReplicaSet startServers() {
        return ReplicaSet.ofMySql();
    }

    @Override
    String listingPrivilege() {
        return "replication slave";
    }

    /** Regression: {@code SHOW REPLICAS} lists only one replica per server_id, so the other replica was not probed. */
    @Test
    void replicasWithTheSameServerIdRefuseChecksUntilTheIdsDiffer() {
        detach(third, first);
        third.execute("set global server_id = 2");
        try {
            set.replicate(third, first);
            try (SeededNode node = startNode()) {
                node.expectRefusalWithoutAny200("Give each replica its own server_id");
                third.execute("stop replica", "set global server_id = 3", "start replica");
                second.execute("stop replica", "start replica");
                node.awaitHost(second.address());
                node.awaitHost(third.address());
                expectWatched(node, second, first);
            }
        } finally {
            third.execute("set global server_id = 3");
        }
    }
}
