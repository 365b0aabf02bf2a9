package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static dev.freno.server.group.raft.RatisInternals.currentTermOf;
import static dev.freno.server.group.raft.RatisInternals.readField;
import static dev.freno.server.group.raft.RatisInternals.serverOf;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a follower that answers heartbeats but gets no log entries. A leader has two connections to each follower, one
 * for heartbeats and one for entries, and either can fail alone. The Ratis hook that this uses is global to the JVM.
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

    /**
     * Regression: a new leader replaced no connection before its first entry was committed. If its only follower could
     * not get that entry, no node acted as leader.
     */
    @Test
    void newLeaderTakesOfficeAfterItsConnectionToTheOnlyFollowerBreaks() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory)) {
            int oldLeader = nodes.awaitLeader();
            long oldTerm = currentTermOf(nodes.runningNode(oldLeader));
            AtomicBoolean broken = new AtomicBoolean();
            CodeInjectionForTesting.put(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST, (sender, _, arguments) -> {
                if (arguments[0] instanceof AppendEntriesRequestProto request && request.getLeaderTerm() > oldTerm) {
                    String receiver = request.getServerRequest().getReplyId().toStringUtf8();
                    if (!receiver.equals(nodes.raftAddressOf(oldLeader)) && broken.compareAndSet(false, true)) {
                        breakConnectionForEntries(nodes.runningNodeAt(sender.toString()), receiver);
                    }
                }
                return true;
            });

            nodes.close(oldLeader);

            nodes.commitThrottle("archiver");
            assertThat(broken).isTrue();
        } finally {
            CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
        }
    }

    private static void breakConnectionForEntries(RaftGroup leader, String follower) {
        try {
            GrpcServicesImpl transport = (GrpcServicesImpl) serverOf(leader).getServerRpc();
            Object connections = transport.getProxies().getProxy(RaftPeerId.valueOf(follower));
            ((ManagedChannel) readField(connections, "channel")).shutdownNow();
        } catch (ReflectiveOperationException | IOException e) {
            throw new IllegalStateException(e);
        }
    }
}
