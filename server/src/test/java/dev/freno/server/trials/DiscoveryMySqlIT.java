package dev.freno.server.trials;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The routines on MySQL, which identifies replicas by UUID, and lists no address unless {@code report_host} is set. */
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

    /** {@code SHOW REPLICAS} lists one replica for each server_id, and the other one was not watched. */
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
