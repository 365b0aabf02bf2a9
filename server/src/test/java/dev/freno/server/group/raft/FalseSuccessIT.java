package dev.freno.server.group.raft;

import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.raft.disk.RuleCommandCodec;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Followers told leaders that they had entries which they had not, or did not keep: acknowledged commands were lost. */
@Tag("slow")
final class FalseSuccessIT {
    private static final int ROUNDS = 100;

    /** Later than those in which the nodes have elected each other. */
    private static final long TERM = 1_000;

    private static final long ELECTED = 100;

    private static final AppendEntriesReplyProto NO_SUCCESS = AppendEntriesReplyProto.newBuilder()
            .setResult(AppendResult.INCONSISTENCY)
            .build();

    @TempDir
    private Path directory;

    private long calls;

    private @Nullable RaftNodes nodes;
    private @Nullable ManagedChannel channel;
    private String self = "";
    private String leader = "";

    /** This test is the only one that talks to a follower from then on. */
    @BeforeEach
    void leadAFollower() throws Exception {
        RaftNodes opened = RaftNodes.openThreeNodes(directory);
        nodes = opened;
        opened.commitThrottles("app", 3);
        int follower = opened.findFollower();
        self = opened.raftAddressOf(follower);
        leader = opened.raftAddressOf((follower + 1) % 3);
        opened.open().stream().filter(other -> other != follower).forEach(opened::close);
        InstanceKey address = InstanceKey.parse(self, 1);
        channel = NettyChannelBuilder.forAddress(address.host(), address.port())
                .usePlaintext()
                .build();
    }

    @AfterEach
    void close() {
        if (channel != null) {
            channel.shutdownNow();
        }
        if (nodes != null) {
            nodes.close();
        }
    }

    /** As after a broken connection. The follower kept the first entry only. */
    @Test
    void followerKeepsAllAcknowledgedEntriesWhenAnAppendIsResentWithMore() throws Exception {
        TermIndexProto last = lastEntry(TERM);
        for (int round = 0; round < ROUNDS; round++) {
            var first = send(request(TERM, last, 1));
            AppendEntriesReplyProto again = answer(send(request(TERM, last, 3)));
            answer(first);
            last = requireKept(TERM, again);
        }
    }

    /** What the old one sent could replace what the new one had been told to be safe. */
    @Test
    void appendFromAnOldLeaderDoesNotOverwriteEntriesAcknowledgedToTheNewOne() throws Exception {
        TermIndexProto last = lastEntry(TERM);
        for (int round = 0; round < ROUNDS; round++) {
            long term = TERM + 2L * round;
            var old = send(request(term, last, 3));
            AppendEntriesReplyProto latest = answer(send(request(term + 1, last, 2)));
            answer(old);
            last = requireKept(term + 1, latest);
        }
    }

    /** Returns the last entry that is there. */
    private TermIndexProto requireKept(long term, AppendEntriesReplyProto reply) throws Exception {
        if (reply.getResult() != AppendResult.SUCCESS) {
            return lastEntry(term);
        }
        TermIndexProto told = at(term, reply.getMatchIndex());
        assertThat(answer(send(request(term, told, 0))).getResult())
                .as("whether entry %d of term %d is there, as was told", told.getIndex(), term)
                .isEqualTo(AppendResult.SUCCESS);
        return told;
    }

    /** Found by asking: a follower tells where its log ends, and not of which term that entry is. */
    private TermIndexProto lastEntry(long leaderTerm) throws Exception {
        long index = answer(send(request(leaderTerm, at(leaderTerm, Integer.MAX_VALUE), 0)))
                        .getNextIndex()
                - 1;
        for (long term = leaderTerm; term > 0; term = term > TERM ? term - 1 : Math.min(term, ELECTED) - 1) {
            TermIndexProto last = at(term, index);
            if (answer(send(request(leaderTerm, last, 0))).getResult() == AppendResult.SUCCESS) {
                return last;
            }
        }
        throw new AssertionError("no entry " + index);
    }

    private static AppendEntriesReplyProto answer(CompletableFuture<AppendEntriesReplyProto> reply) throws Exception {
        return reply.get(60, TimeUnit.SECONDS);
    }

    private static TermIndexProto at(long term, long index) {
        return TermIndexProto.newBuilder().setTerm(term).setIndex(index).build();
    }

    /** On a stream of its own, as after a broken connection. */
    private CompletableFuture<AppendEntriesReplyProto> send(AppendEntriesRequestProto request) {
        CompletableFuture<AppendEntriesReplyProto> answered = new CompletableFuture<>();
        RaftServerProtocolServiceGrpc.newStub(channel)
                .appendEntries(new StreamObserver<>() {
                    @Override
                    public void onNext(AppendEntriesReplyProto reply) {
                        answered.complete(reply);
                    }

                    @Override
                    public void onError(Throwable error) {
                        // It breaks off where it cannot say yet that the entries are on disk.
                        boolean notYet = Status.fromThrowable(error).getCode() == Status.Code.UNAVAILABLE;
                        boolean _ = notYet ? answered.complete(NO_SUCCESS) : answered.completeExceptionally(error);
                    }

                    @Override
                    public void onCompleted() {
                        answered.completeExceptionally(new AssertionError("no answer"));
                    }
                })
                .onNext(request);
        return answered;
    }

    /** From who leads in this term, with so many entries after that one. */
    private AppendEntriesRequestProto request(long term, TermIndexProto previous, int entries) {
        List<LogEntryProto> added = IntStream.rangeClosed(1, entries)
                .mapToObj(i -> LogEntryProto.newBuilder()
                        .setTerm(term)
                        .setIndex(previous.getIndex() + i)
                        .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder()
                                .setClientId(ByteString.copyFrom(new byte[16]))
                                .setLogData(ByteString.copyFrom(
                                        RuleCommandCodec.encode(RaftNodes.throttleCommand("more")))))
                        .build())
                .toList();
        return AppendEntriesRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(ByteString.copyFromUtf8(leader))
                        .setReplyId(ByteString.copyFromUtf8(self))
                        .setCallId(calls++)
                        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(ConfiguredMembers.GROUP.toByteString())))
                .setLeaderTerm(term)
                .setPreviousLog(previous)
                .addAllEntries(added)
                .build();
    }
}
