package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.raft.disk.RuleCommandCodec;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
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

/**
 * Regression: followers acknowledged log entries that they had not stored or later dropped, so acknowledged commands
 * were lost.
 */
@Tag("slow")
final class FalseSuccessIT {
    private static final int ROUNDS = 100;

    /** A term higher than any that the nodes reach in their own elections. */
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

    /** Prepares a follower to which only this test sends requests. */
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

    /** A leader resends entries after a broken connection. The follower used to keep only the first entry. */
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

    /**
     * Regression: entries from the old leader could overwrite entries that the follower had acknowledged to the new
     * leader.
     */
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

    /** Regression: a follower acknowledged entries of a term that it had failed to save, and would forget. */
    @Test
    void followerAcknowledgesNoEntryInATermThatItCouldNotSave() throws Exception {
        TermIndexProto last = lastEntry(TERM);
        RaftNodes group = Objects.requireNonNull(nodes);
        Path log = group.fixtureOf(group.open().getFirst()).logDirectory();
        Files.createDirectories(log.resolve("raft-meta.tmp/obstacle"));
        var _ = send(request(TERM + 1, last, 0));
        eventually("the follower reports the failure", () -> !group.fatalErrors.isEmpty());

        assertThat(answer(send(request(TERM + 1, last, 1)))).isEqualTo(NO_SUCCESS);
    }

    /** Asserts that the follower has the entry that it acknowledged, and returns the follower's last entry. */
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

    /**
     * Finds the follower's last entry by probing, because a reply contains the index of that entry but not its term.
     */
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

    /** Sends the request on a new gRPC stream, as after a broken connection. */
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
                        // The follower aborts the stream if it cannot yet confirm that the entries are on disk.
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

    /** Builds a request from the leader of the given term, with the given number of entries after {@code previous}. */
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
