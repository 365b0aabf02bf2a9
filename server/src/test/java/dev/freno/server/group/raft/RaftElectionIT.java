package dev.freno.server.group.raft;

import static dev.freno.server.group.raft.RatisInternals.currentTermOf;
import static dev.freno.server.group.raft.RatisInternals.serverOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import dev.freno.server.group.raft.ratis.RaftNode;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests elections with slow votes, and the followers' promises on which the leader lease rests. */
@Tag("slow")
final class RaftElectionIT {
    private static final String VOTE_HOOK = "RaftServerImpl.requestVote";

    @TempDir
    private Path directory;

    /** Regression: no vote came in time, and the nodes closed their connections to each other every two seconds. */
    @Test
    void votesThatTakeASecondElectALeaderOverTheSameConnection() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, RaftTuning.DEFAULT)) {
            int oldLeader = nodes.awaitLeader();
            int follower = nodes.findFollower();
            int other = 3 - oldLeader - follower;
            Object connection = connection(nodes, follower, other);
            CodeInjectionForTesting.put(VOTE_HOOK, (_, _, _) -> {
                LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
                return true;
            });

            nodes.close(oldLeader);
            nodes.commitThrottle("archiver");

            assertThat(connection(nodes, follower, other)).isSameAs(connection);
            assertThat(nodes.fatalErrors).isEmpty();
        } finally {
            CodeInjectionForTesting.remove(VOTE_HOOK);
        }
    }

    /** Ratis alone would vote for any candidate with a higher term, and stand at once if its leader asks. */
    @Test
    void followerTakesPartInNoElectionWhileItsLeaderRenewsTheLease() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, SingleNodeRaftFixture.STEADY)) {
            int leader = nodes.awaitLeader();
            int candidate = nodes.findFollower();
            int voter = 3 - leader - candidate;
            long term = currentTermOf(nodes.runningNode(leader));
            RequestVoteRequestProto vote = RequestVoteRequestProto.newBuilder()
                    .setCandidateTerm(term + 1)
                    .setServerRequest(RaftRpcRequestProto.newBuilder()
                            .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(ConfiguredMembers.GROUP))
                            .setRequestorId(peerIdOf(nodes, candidate).toByteString())
                            .setReplyId(peerIdOf(nodes, voter).toByteString()))
                    .build();

            assertThatThrownBy(() -> serverOf(nodes.runningNode(candidate))
                            .getServerRpc()
                            .requestVote(vote))
                    .hasMessageContaining("still follows its leader");
            RaftNode ratis = (RaftNode) RatisInternals.readField(nodes.runningNode(leader), "node");
            var transfer = ratis.transferLeadership(peerIdOf(nodes, candidate), Duration.ofSeconds(1));

            assertThat(transfer.get().isSuccess()).isFalse();
            assertThat(currentTermOf(nodes.runningNode(voter))).isEqualTo(term);
            assertThat(currentTermOf(nodes.runningNode(candidate))).isEqualTo(term);
        }
    }

    private static Object connection(RaftNodes nodes, int from, int to) throws Exception {
        return RatisInternals.connectionOf(nodes.runningNode(from), nodes.raftAddressOf(to));
    }

    private static RaftPeerId peerIdOf(RaftNodes nodes, int node) {
        return RaftPeerId.valueOf(nodes.raftAddressOf(node));
    }
}
