package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import dev.freno.server.group.raft.ratis.RaftNode;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a node which gives leadership away is not elected again. */
@Tag("slow")
final class RaftHandoverIT {
    @TempDir
    private Path directory;

    private RaftNodes nodes;

    @BeforeEach
    void open() throws Exception {
        nodes = RaftNodes.openThreeNodes(directory, SingleNodeRaftFixture.STEADY);
    }

    @AfterEach
    void close() {
        nodes.close();
        assertThat(nodes.fatalErrors).isEmpty();
    }

    /** Regression: a stopping node could win an election, and checks then had to wait for a second handover. */
    @Test
    void stoppingNodeStartsNoElection() throws Exception {
        int stopping = nodes.awaitLeader();
        nodes.runningNode(stopping).handOverLeadership();
        RaftGroup successor = nodes.runningNode(nodes.awaitLeaderOtherThan(stopping));
        RaftNode ratis = (RaftNode) RatisInternals.readField(successor, "node");

        var reply = ratis.transferLeadership(peerIdOf(stopping), Duration.ofSeconds(1))
                .get();

        assertThat(reply.isSuccess()).isFalse();
    }

    /** Regression: the old leader won leadership back if its successor was slow to send the first heartbeat. */
    @Test
    void oldLeaderGetsNoPreVoteUntilTheHandoverHasEnded() throws Exception {
        int oldLeader = nodes.awaitLeader();
        assertThat(nodes.runningNode(oldLeader).queryStateMachine("transfer").get())
                .isEqualTo("ok");
        int successor = nodes.awaitLeaderOtherThan(oldLeader);
        int voter = 3 - oldLeader - successor;
        RaftGroup voterGroup = nodes.runningNode(voter);
        eventually(
                "the successor has announced itself",
                () -> RaftNodes.httpAddressOf(successor)
                        .equals(voterGroup.status().leaderHttp()));
        nodes.commitThrottle("a");
        nodes.awaitEqualRules();
        assertThat(requestPreVote(oldLeader, voter).hasServerReply()).isTrue();

        // Reopen the handover without a deadline, so that the test does not depend on the speed of the machine.
        RatisInternals.writeField(RatisInternals.readField(voterGroup, "handover"), "endNanos", Long.MAX_VALUE);

        assertThatThrownBy(() -> requestPreVote(oldLeader, voter)).hasMessageContaining("is handing over");
        assertThat(requestPreVote(successor, voter).hasServerReply()).isTrue();
    }

    /** Sends a pre-vote, and repeats it if it exceeds the request timeout. */
    private RequestVoteReplyProto requestPreVote(int candidate, int voter) throws Exception {
        RequestVoteRequestProto request = RequestVoteRequestProto.newBuilder()
                .setPreVote(true)
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(ConfiguredMembers.GROUP))
                        .setRequestorId(peerIdOf(candidate).toByteString())
                        .setReplyId(peerIdOf(voter).toByteString()))
                .build();
        while (true) {
            try {
                return RatisInternals.serverOf(nodes.runningNode(candidate))
                        .getServerRpc()
                        .requestVote(request);
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() != Status.Code.DEADLINE_EXCEEDED) {
                    throw e;
                }
            }
        }
    }

    private RaftPeerId peerIdOf(int node) {
        return RaftPeerId.valueOf(nodes.raftAddressOf(node));
    }
}
