package dev.freno.server.group.raft.ratis;

import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A gRPC interceptor on the raft port that keeps this node's {@link VotePromise}, makes a {@link FailedCandidate} wait,
 * and works around five defects of Ratis 3.3.0:
 *
 * <ul>
 *   <li>Ratis checks a leader's term and appends its entries without holding one lock over both steps. This node could
 *       vote for a new leader in between; the old leader would then count entries that the new leader lacks, or
 *       overwrite entries acknowledged to the new leader. So appends and votes are serialized.
 *   <li>Ratis acknowledges resent entries immediately, even while they are still being written or after the write
 *       failed on a full disk. So that acknowledgement is withheld until the entries are on disk.
 *   <li>If a request names no previous entry, Ratis commits one entry more than the request proves. That entry may
 *       come from a deposed leader, and this node would then refuse the new leader's log. So the commit index of such a
 *       request is limited to the entries in it.
 *   <li>Ratis uses the sender's file and directory names for a snapshot, which allows path traversal. So all other
 *       names than those of snapshots are rejected, even from members.
 *   <li>A leader that transfers leadership starts an election if its successor's first heartbeat is late, and can win
 *       leadership back. So the pre-votes of that node are rejected until the handover has ended.
 * </ul>
 */
final class RaftPortInterceptor implements ServerInterceptor {
    private static final Logger LOG = LoggerFactory.getLogger(RaftPortInterceptor.class);

    /**
     * The names of Ratis' election RPCs, which must not run concurrently with log appends. They are unary calls, so
     * gRPC runs their handlers when the caller half-closes the call.
     */
    private static final Set<String> VOTES = Set.of("requestVote", "startLeaderElection");

    /**
     * The allowed ids of snapshot requests. Ratis uses the id in a directory name; a real leader sends a random UUID.
     */
    private static final Pattern SNAPSHOT_REQUEST = Pattern.compile("[0-9A-Za-z-]{1,64}");

    /** The allowed paths of snapshot files: Ratis' file names, inside the state machine's directory. */
    private static final Pattern SNAPSHOT_FILE = Pattern.compile("sm/snapshot\\.[0-9]{1,19}_[0-9]{1,19}");

    private final ReentrantLock lock = new ReentrantLock();
    private final AtomicBoolean refusedBefore = new AtomicBoolean();
    private final VotePromise promise;
    private final FailedCandidate failedCandidate;
    private final BiConsumer<Object, Runnable> asFollower;
    private final LongSupplier onDisk;
    private final Consumer<Object> onMessage;
    private final Predicate<String> isHandingOver;

    /**
     * Creates the interceptor of the raft port.
     *
     * @param asFollower runs the handler of a message that may make this node a follower
     * @param onDisk supplies the index of the last log entry that is flushed to disk
     * @param onMessage receives each message from another node before Ratis handles it; must not block
     * @param isHandingOver whether the named member is giving leadership away; must not block
     */
    RaftPortInterceptor(
            VotePromise promise,
            FailedCandidate failedCandidate,
            BiConsumer<Object, Runnable> asFollower,
            LongSupplier onDisk,
            Consumer<Object> onMessage,
            Predicate<String> isHandingOver) {
        this.promise = promise;
        this.failedCandidate = failedCandidate;
        this.asFollower = asFollower;
        this.onDisk = onDisk;
        this.onMessage = onMessage;
        this.isHandingOver = isHandingOver;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        boolean votes = VOTES.contains(String.valueOf(call.getMethodDescriptor().getBareMethodName()));
        AckOnlyIfFlushedCall<Q, A> answers = new AckOnlyIfFlushedCall<>(call);
        return new SimpleForwardingServerCallListener<>(next.startCall(answers, headers)) {
            private boolean refused;
            // The request of a unary call.
            private Object lastMessage = "";

            @Override
            public void onMessage(Q message) {
                if (refused) {
                    return;
                }
                onMessage.accept(message);
                if (votes) {
                    lastMessage = message;
                }
                if (message instanceof AppendEntriesRequestProto request) {
                    promise.onAppendEntries(request);
                    failedCandidate.onMessageFromLeader();
                }
                if (message instanceof InstallSnapshotRequestProto snapshot && hasUnsafeSnapshotPath(snapshot)) {
                    refused = true;
                    answers.close(Status.INVALID_ARGUMENT.withDescription("no name of a snapshot"), new Metadata());
                    // Log a rejected snapshot path only once, because an attacker could flood the log by repeating the
                    // request.
                    if (refusedBefore.compareAndSet(false, true)) {
                        LOG.warn("refused a snapshot with files outside the snapshot directory: somebody attacks the"
                                + " raft port");
                    }
                } else if (isPreVoteOf(message, failedCandidate::mustWait)) {
                    refused = true;
                    answers.close(Status.ABORTED.withDescription("the candidate has just failed"), new Metadata());
                } else if (isPreVoteOf(message, isHandingOver)) {
                    refused = true;
                    answers.close(Status.ABORTED.withDescription("the candidate is handing over"), new Metadata());
                } else if (message instanceof AppendEntriesRequestProto request && request.getEntriesCount() == 0) {
                    // Raft heartbeats write nothing, so they skip the lock that serializes appends and votes. They must
                    // still arrive while a snapshot is being written.
                    asFollower.accept(message, () -> super.onMessage(withProvenCommitIndex(message)));
                } else if (votes) {
                    super.onMessage(message);
                } else {
                    runUnderLock(
                            () -> asFollower.accept(message, () -> super.onMessage(withProvenCommitIndex(message))));
                }
            }

            @Override
            public void onHalfClose() {
                if (refused) {
                    return;
                }
                if (lastMessage instanceof RequestVoteRequestProto vote && vote.getPreVote()) {
                    runUnderLock(super::onHalfClose);
                } else if (votes) {
                    answers.isRealVote = true;
                    runUnderLock(() -> {
                        if (!promise.runUnlessPromised(() -> asFollower.accept(lastMessage, super::onHalfClose))) {
                            answers.close(
                                    Status.ABORTED.withDescription("this node still follows its leader"),
                                    new Metadata());
                        }
                    });
                } else {
                    super.onHalfClose();
                }
            }
        };
    }

    private static boolean isPreVoteOf(Object message, Predicate<String> candidate) {
        return message instanceof RequestVoteRequestProto vote
                && vote.getPreVote()
                && candidate.test(vote.getServerRequest().getRequestorId().toStringUtf8());
    }

    private void runUnderLock(Runnable step) {
        lock.lock();
        try {
            step.run();
        } finally {
            lock.unlock();
        }
    }

    /** Lowers the commit index of an AppendEntries request that has no previous entry to the request's last entry. */
    @SuppressWarnings("unchecked") // The rebuilt AppendEntries request has the type of the original.
    private static <Q> Q withProvenCommitIndex(Q message) {
        if (!(message instanceof AppendEntriesRequestProto request) || request.hasPreviousLog()) {
            return message;
        }
        long lastProvenIndex = request.getEntriesCount() == 0
                ? RaftLog.INVALID_LOG_INDEX
                : request.getEntriesList().getLast().getIndex();
        return (Q) request.toBuilder()
                .setLeaderCommit(Math.min(request.getLeaderCommit(), lastProvenIndex))
                .build();
    }

    private static boolean hasUnsafeSnapshotPath(InstallSnapshotRequestProto request) {
        SnapshotChunkProto chunk = request.getSnapshotChunk();
        return request.hasSnapshotChunk()
                && !(SNAPSHOT_REQUEST.matcher(chunk.getRequestId()).matches()
                        && chunk.getFileChunksList().stream()
                                .allMatch(file -> SNAPSHOT_FILE
                                        .matcher(file.getFilename())
                                        .matches()));
    }

    /**
     * Fails an AppendEntries call instead of acknowledging entries that are not on disk yet. The leader then resends
     * them. Also reports each vote that this node grants.
     */
    private final class AckOnlyIfFlushedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private boolean isClosed;
        private volatile boolean isRealVote;

        AckOnlyIfFlushedCall(ServerCall<Q, A> call) {
            super(call);
        }

        @Override
        @SuppressWarnings("unchecked") // The rebuilt AppendEntries reply has the type of the original.
        public synchronized void sendMessage(A message) {
            if (isClosed) {
                return;
            }
            if (isRealVote
                    && message instanceof RequestVoteReplyProto vote
                    && vote.getServerReply().getSuccess()) {
                failedCandidate.onVoteGranted(
                        vote.getServerReply().getRequestorId().toStringUtf8());
            }
            if (!(message instanceof AppendEntriesReplyProto reply)) {
                super.sendMessage(message);
                return;
            }
            long flushedIndex = onDisk.getAsLong();
            if (reply.getResult() == AppendResult.SUCCESS && reply.getMatchIndex() > flushedIndex) {
                close(Status.UNAVAILABLE.withDescription("not on disk yet"), new Metadata());
                return;
            }
            // Never report a commit index above the last entry on disk. The other nodes remember the reported index,
            // and after a failed write this node's data would be mistaken for an outdated backup.
            AppendEntriesReplyProto truthful = reply.toBuilder()
                    .setFollowerCommit(Math.min(reply.getFollowerCommit(), flushedIndex))
                    .build();
            super.sendMessage((A) PromiseFields.withPromiseLength(truthful, promise.length()));
        }

        @Override
        public synchronized void close(Status status, Metadata trailers) {
            if (!isClosed) {
                isClosed = true;
                super.close(status, trailers);
            }
        }
    }
}
