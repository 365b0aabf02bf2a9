package dev.freno.server.group.raft;

import static dev.freno.lab.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.CommandResult;
import dev.freno.server.group.GroupStartException;
import dev.freno.server.group.raft.disk.RulesSnapshot;
import dev.freno.server.group.raft.disk.RulesSnapshotTest;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Regression: any client of the raft port could write files outside the data directory, through the file names in a
 * snapshot request.
 */
@Tag("slow")
final class ForgedSnapshotIT {
    @TempDir
    private Path directory;

    @Test
    void snapshotWithAPathOutsideTheDataDirectoryIsRefused() throws Exception {
        RaftNodes nodes = new RaftNodes(1, directory.resolve("nodes"), SingleNodeRaftFixture.FAST);
        try (nodes) {
            nodes.openAll();
            nodes.commitThrottles("app", 1);
            List<Path> before = everything();
            String up = "/..".repeat(30) + directory;

            for (InstallSnapshotRequestProto forged : List.of(
                    request(nodes.raftAddressOf(0), up + "/by-request", "sm/snapshot.999_999"),
                    request(nodes.raftAddressOf(0), "1", "sm/../../../../by-file"),
                    request(nodes.raftAddressOf(0), "1", directory + "/by-absolute-file"),
                    request(nodes.raftAddressOf(0), "1", "current/log_0-999"))) {
                Throwable answer = answer(nodes.raftAddressOf(0), forged);
                assertThat(everything()).isEqualTo(before);
                assertThat(Status.fromThrowable(answer).getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
            }
            eventually("it leads", () -> nodes.runningNode(0).isLeader());
            assertThat(nodes.throttleApp(0, "after")).isEqualTo(new CommandResult.Committed());
        }
    }

    /** A leader of a later freno version might send such a snapshot to a node that was down for a long time. */
    @Test
    void snapshotOfANewerVersionStopsTheNodeWithAnExplanation() throws Exception {
        try (RaftNodes nodes = new RaftNodes(1, directory, SingleNodeRaftFixture.FAST)) {
            nodes.openAll();
            nodes.commitThrottles("app", 1);

            InstallSnapshotRequestProto newer = request(
                    nodes.raftAddressOf(0),
                    "1",
                    "sm/snapshot.999_999",
                    RulesSnapshotTest.ofVersion(RulesSnapshot.VERSION + 1));
            FutureTask<Throwable> sent = new FutureTask<>(() -> answer(nodes.raftAddressOf(0), newer));
            Thread.startVirtualThread(sent);
            eventually("it has stopped", () -> !nodes.fatalErrors.isEmpty());
            sent.cancel(true); // a node that has stopped does not answer
            assertThat(nodes.fatalErrors.getFirst())
                    .contains("snapshot that the leader has sent: it is of version " + (RulesSnapshot.VERSION + 1));
            nodes.close(0);
            assertThatThrownBy(() -> nodes.open(0))
                    .isInstanceOf(GroupStartException.class)
                    .hasMessageContaining("run the freno that wrote it");
        }
    }

    private List<Path> everything() throws Exception {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.sorted().toList();
        }
    }

    private static Throwable answer(String node, InstallSnapshotRequestProto request) throws Exception {
        InstanceKey address = InstanceKey.parse(node, 1);
        ManagedChannel channel = NettyChannelBuilder.forAddress(address.host(), address.port())
                .usePlaintext()
                .build();
        CompletableFuture<Throwable> answered = new CompletableFuture<>();
        try {
            StreamObserver<InstallSnapshotRequestProto> requests = RaftServerProtocolServiceGrpc.newStub(channel)
                    .installSnapshot(new StreamObserver<>() {
                        @Override
                        public void onNext(InstallSnapshotReplyProto reply) {
                            answered.complete(new AssertionError("accepted: " + reply));
                        }

                        @Override
                        public void onError(Throwable error) {
                            answered.complete(error);
                        }

                        @Override
                        public void onCompleted() {
                            answered.complete(new AssertionError("no answer"));
                        }
                    });
            requests.onNext(request);
            return answered.get(60, TimeUnit.SECONDS);
        } finally {
            channel.shutdownNow();
        }
    }

    /** Builds a snapshot request from a leader of a much later term. */
    private static InstallSnapshotRequestProto request(String node, String requestId, String file)
            throws NoSuchAlgorithmException {
        return request(node, requestId, file, "forged".getBytes(StandardCharsets.US_ASCII));
    }

    private static InstallSnapshotRequestProto request(String node, String requestId, String file, byte[] content)
            throws NoSuchAlgorithmException {
        return InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(ByteString.copyFromUtf8("stranger:1"))
                        .setReplyId(ByteString.copyFromUtf8(node))
                        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(ConfiguredMembers.GROUP.toByteString())))
                .setLeaderTerm(1000)
                .setSnapshotChunk(SnapshotChunkProto.newBuilder()
                        .setRequestId(requestId)
                        .setDone(true)
                        .setTermIndex(TermIndexProto.newBuilder().setTerm(999).setIndex(999))
                        .addFileChunks(FileChunkProto.newBuilder()
                                .setFilename(file)
                                .setTotalSize(content.length)
                                .setDone(true)
                                .setFileDigest(ByteString.copyFrom(
                                        MessageDigest.getInstance("MD5").digest(content)))
                                .setData(ByteString.copyFrom(content))))
                .build();
    }
}
