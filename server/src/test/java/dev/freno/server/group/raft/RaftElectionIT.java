package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static dev.freno.server.group.raft.RatisInternals.currentTermOf;
import static dev.freno.server.group.raft.RatisInternals.serverOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import dev.freno.server.group.raft.ratis.RaftNode;
import dev.freno.server.group.raft.ratis.RaftTuning;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests elections with slow votes, and the followers' promises on which the leader lease rests. */
@Tag("slow")
final class RaftElectionIT {
    private static final String VOTE_HOOK = "RaftServerImpl.requestVote";
    private static final String START_HOOK = "RaftServerImpl.startLeaderElection";
    private static final String APPEND_HOOK = "RaftServerImpl.appendEntries";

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
            RequestVoteRequestProto vote = voteRequest(nodes, candidate, voter, term + 1);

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

    /** Regression: the candidate answered only after its own election had given up on the frozen leader. */
    @Test
    void candidateVotesWhileItsOwnElectionAwaitsASilentMember() throws Exception {
        CountDownLatch hasAsked = new CountDownLatch(1);
        Semaphore replies = new Semaphore(0);
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, SingleNodeRaftFixture.STEADY)) {
            int oldLeader = nodes.awaitLeader();
            int candidate = nodes.findFollower();
            int rival = 3 - oldLeader - candidate;
            long term = currentTermOf(nodes.runningNode(candidate));
            ((RaftNode) RatisInternals.readField(nodes.runningNode(rival), "node"))
                    .elections()
                    .pauseElections();

            CodeInjectionForTesting.put(VOTE_HOOK, (voter, _, _) -> {
                if (voter.toString().equals(nodes.raftAddressOf(rival))) {
                    hasAsked.countDown();
                    replies.acquireUninterruptibly();
                }
                return true;
            });
            nodes.close(oldLeader);
            assertThat(hasAsked.await(1, TimeUnit.MINUTES)).isTrue();
            Object role = RatisInternals.callMethod(
                    serverOf(nodes.runningNode(candidate)).getDivision(ConfiguredMembers.GROUP), "getRole");
            Object running = ((AtomicReference<?>) RatisInternals.readField(role, "leaderElection")).get();
            // The election now seems never to end, so a vote that waits for it never comes.
            RatisInternals.writeField(running, "stopped", new CompletableFuture<Void>() {
                @Override
                public boolean complete(Void nothing) {
                    return false;
                }
            });

            RequestVoteReplyProto reply = serverOf(nodes.runningNode(rival))
                    .getServerRpc()
                    .requestVote(voteRequest(nodes, rival, candidate, term + 1));

            assertThat(reply.getTerm()).isEqualTo(term + 1);
            replies.release(1000);
        } finally {
            replies.release(1000);
            CodeInjectionForTesting.remove(VOTE_HOOK);
        }
    }

    /** Regression: a node of 1.10 that gave up on its slow votes stood again at once, so no other node ever stood. */
    @Test
    void candidateThatGotAVoteAndFailedMustLetTheOthersStandFirst() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, SingleNodeRaftFixture.STEADY)) {
            int oldLeader = nodes.awaitLeader();
            int candidate = nodes.findFollower();
            int voter = 3 - oldLeader - candidate;
            for (int node : List.of(candidate, voter)) {
                ((RaftNode) RatisInternals.readField(nodes.runningNode(node), "node"))
                        .elections()
                        .pauseElections();
            }
            long term = currentTermOf(nodes.runningNode(voter)) + 1;
            RequestVoteRequestProto vote = voteRequest(nodes, candidate, voter, term).toBuilder()
                    .setCandidateLastEntry(
                            TermIndexProto.newBuilder().setTerm(term).setIndex(1000))
                    .build();
            RaftServerRpc transport = serverOf(nodes.runningNode(candidate)).getServerRpc();
            nodes.close(oldLeader);
            eventually(
                    "the voter's promise has ended",
                    () -> transport.requestVote(vote).getServerReply().getSuccess());

            assertThatThrownBy(() -> transport.requestVote(
                            vote.toBuilder().setPreVote(true).build()))
                    .hasMessageContaining("has just failed");
        }
    }

    /** Regression: each attempt to announce the leader again gave up after a second, so nobody led from then on. */
    @Test
    void leaderResumesAfterAFailedTransferEvenIfCommitsAreSlow() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, SingleNodeRaftFixture.STEADY)) {
            int leader = nodes.awaitLeader();
            RaftGroup group = nodes.runningNode(leader);
            CodeInjectionForTesting.put(START_HOOK, (_, _, _) -> {
                throw new IllegalStateException("the test refuses the transfer");
            });
            CodeInjectionForTesting.put(APPEND_HOOK, (_, _, arguments) -> {
                if (((AppendEntriesRequestProto) arguments[1]).getEntriesCount() > 0) {
                    LockSupport.parkNanos(Duration.ofMillis(1200).toNanos());
                }
                return true;
            });

            assertThat(group.queryStateMachine("transfer").get()).isEqualTo("ok");

            eventually("the lease is suspended", () -> !group.isLeader());
            assertThat(nodes.awaitLeader()).isEqualTo(leader);
        } finally {
            CodeInjectionForTesting.remove(START_HOOK);
            CodeInjectionForTesting.remove(APPEND_HOOK);
        }
    }

    private static RequestVoteRequestProto voteRequest(RaftNodes nodes, int candidate, int voter, long term) {
        return RequestVoteRequestProto.newBuilder()
                .setCandidateTerm(term)
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(ConfiguredMembers.GROUP))
                        .setRequestorId(peerIdOf(nodes, candidate).toByteString())
                        .setReplyId(peerIdOf(nodes, voter).toByteString()))
                .build();
    }

    private static Object connection(RaftNodes nodes, int from, int to) throws Exception {
        return RatisInternals.connectionOf(nodes.runningNode(from), nodes.raftAddressOf(to));
    }

    private static RaftPeerId peerIdOf(RaftNodes nodes, int node) {
        return RaftPeerId.valueOf(nodes.raftAddressOf(node));
    }
}
