package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static dev.freno.server.group.raft.RatisInternals.callMethod;
import static dev.freno.server.group.raft.RatisInternals.currentTermOf;
import static dev.freno.server.group.raft.RatisInternals.leaderStateOf;
import static dev.freno.server.group.raft.RatisInternals.readField;
import static dev.freno.server.group.raft.RatisInternals.writeField;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.lab.Eventually;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.thirdparty.io.grpc.stub.CallStreamObserver;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a follower that runs, but gets no log entries from its leader. The Ratis hook that this uses is global to the
 * JVM.
 */
@Tag("slow")
final class BrokenLogConnectionIT {
    @TempDir
    private Path directory;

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

    /** The connection still answers pings, but its stream of entries and heartbeats is dead. */
    @Test
    void followerCatchesUpIfEntriesAreLostWithoutAnErrorWhileRulesKeepChanging() throws Exception {
        try (RaftNodes nodes = RaftNodes.openThreeNodes(directory, SingleNodeRaftFixture.STEADY)) {
            int follower = nodes.findFollower();
            loseEntries(nodes.runningNode(nodes.awaitLeader()), nodes.raftAddressOf(follower));

            eventually("the follower has the rule", () -> {
                nodes.commitThrottle("archiver");
                return !nodes.runningNode(follower).rules().throttles().isEmpty();
            });
        }
    }

    /**
     * Regression: a new leader replaced no connection before its first entry was committed. If its only follower could
     * not get that entry, no node acted as leader.
     */
    @Test
    void newLeaderCommitsARuleAfterItsConnectionToTheOnlyFollowerBreaks() throws Exception {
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
            RatisInternals.connectionOf(leader, follower).shutdownNow();
        } catch (ReflectiveOperationException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Makes the leader's current stream of entries to a follower discard its messages. A new stream works again. */
    private static void loseEntries(RaftGroup leader, String follower)
            throws ReflectiveOperationException, IOException {
        LogAppender appender = ((Stream<?>) callMethod(leaderStateOf(leader), "getLogAppenders"))
                .map(LogAppender.class::cast)
                .filter(each -> each.getFollowerId().toString().equals(follower))
                .findFirst()
                .orElseThrow();
        Object streams = eventually(
                        "the leader has streams to the follower",
                        Eventually.DEFAULT_TIMEOUT,
                        () -> Optional.ofNullable(readField(appender, "appendLogRequestObserver")),
                        Optional::isPresent)
                .orElseThrow();
        writeField(streams, "appendLog", new DiscardingStream());
    }

    private static final class DiscardingStream extends CallStreamObserver<AppendEntriesRequestProto> {
        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void onNext(AppendEntriesRequestProto request) {}

        @Override
        public void onError(Throwable error) {}

        @Override
        public void onCompleted() {}

        @Override
        public void setOnReadyHandler(Runnable handler) {}

        @Override
        public void disableAutoInboundFlowControl() {}

        @Override
        public void request(int count) {}

        @Override
        public void setMessageCompression(boolean enable) {}
    }
}
