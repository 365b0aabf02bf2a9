package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static dev.freno.server.group.raft.RatisInternals.readField;
import static dev.freno.server.group.raft.RatisInternals.serverOf;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a follower that answers heartbeats but gets no log entries. A leader has two connections to each follower, one
 * for heartbeats and one for entries, and either can fail alone.
 */
@Tag("slow")
final class BrokenLogConnectionIT {
    @TempDir
    private Path directory;

    /** Regression: the leader kept the broken connection, because the follower's heartbeat replies still arrived. */
    @Test
    void followerGetsANewRuleAfterItsConnectionForEntriesBreaks() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, SingleNodeRaftFixture.STEADY)) {
            int follower = nodes.findFollower();
            breakConnectionForEntries(nodes.runningNode(nodes.awaitLeader()), nodes.raftAddressOf(follower));

            nodes.commitThrottle("archiver");

            eventually(
                    "the follower has the rule",
                    () -> !nodes.runningNode(follower).rules().throttles().isEmpty());
        }
    }

    private static void breakConnectionForEntries(RaftGroup leader, String follower)
            throws ReflectiveOperationException, IOException {
        GrpcServicesImpl transport = (GrpcServicesImpl) serverOf(leader).getServerRpc();
        Object connections = transport.getProxies().getProxy(RaftPeerId.valueOf(follower));
        ((ManagedChannel) readField(connections, "channel")).shutdownNow();
    }
}
