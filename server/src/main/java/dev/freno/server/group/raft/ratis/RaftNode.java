package dev.freno.server.group.raft.ratis;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.LeaderElectionManagementRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.nio.NioEventLoopGroup;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.DefaultThreadFactory;
import org.apache.ratis.util.AtomicFileOutputStream;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps this node's Ratis server and its single raft group. Until the server has started and found its group, the node
 * reports itself as a follower without a leader.
 *
 * <p>Thread-safe. It can be started and closed only once.
 */
public final class RaftNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RaftNode.class);
    // The gRPC handshake timeout of the raft port. A client that never completes its handshake occupies a
    // connection for this long.
    private static final int HANDSHAKE_SECONDS = 20;
    private static final long SNAPSHOT_TIMEOUT_MILLIS = 30_000;

    // How long to wait at shutdown for Ratis to close its files. It is long because a write may be waiting for a slow
    // disk.
    private static final Duration CLOSE_FILES = Duration.ofSeconds(10);
    private static final Duration CLOSE_CONNECTIONS = Duration.ofMillis(500);
    private static final Duration POLL = Duration.ofMillis(5);

    private final ConfiguredMembers members;
    private final Parameters parameters;
    private final RaftTuning tuning;
    private final Predicate<String> isHandingOver;
    private final TimeSource moments;
    private final VotePromise promise;
    private final TermFileMonitor termFile;
    private final ClientId client = ClientId.randomId();
    private final AtomicLong calls = new AtomicLong();
    private final ElectionControl elections = new ElectionControl(this);
    private volatile boolean started;

    private volatile @Nullable StateMachine stateMachine;
    private volatile Runnable stopWatchingTermFile = () -> {};
    private volatile @Nullable EventLoopGroup eventLoop;
    private volatile @Nullable RaftServer server;
    private volatile @Nullable DivisionInfo info;

    /**
     * Creates the raft node without starting its server.
     *
     * @param parameters the TLS settings of the raft port
     * @param isHandingOver whether the named member is giving leadership away; must not block
     */
    public RaftNode(
            ConfiguredMembers members,
            Parameters parameters,
            RaftTuning tuning,
            Predicate<String> isHandingOver,
            TimeSource moments) {
        this.members = members;
        this.parameters = parameters;
        this.tuning = tuning;
        this.isHandingOver = isHandingOver;
        this.moments = moments;
        promise = new VotePromise(tuning.electionTimeout(), this::currentTerm, this::isLeaderReady, moments);
        termFile = new TermFileMonitor(
                failure -> Objects.requireNonNull(stateMachine).event().notifyLogFailed(failure, null), moments);
    }

    /**
     * Prevents Ratis from calling {@code System.exit}. By default Ratis exits if it cannot bind its port, and installs
     * a handler that exits on any uncaught exception in any thread.
     */
    public static void disableRatisSystemExit() {
        Thread.UncaughtExceptionHandler previousHandler = Thread.getDefaultUncaughtExceptionHandler();
        ExitUtils.disableSystemExit();
        Thread.setDefaultUncaughtExceptionHandler(previousHandler);
    }

    /**
     * Opens the raft storage and starts the server, which resumes the stored group if there is one.
     *
     * @param group the members to bootstrap if nothing is stored; null if the node must find its group first
     * @param onMessage receives each message from another node before Ratis handles it; must not block
     */
    public void start(
            @Nullable RaftGroup group,
            Path storage,
            StateMachine machine,
            QuorumTracker quorum,
            Consumer<Object> onMessage)
            throws IOException {
        stateMachine = machine;
        stopWatchingTermFile = AtomicFileOutputStream.watch(
                storage.resolve(ConfiguredMembers.GROUP.getUuid().toString(), "current", "raft-meta"), termFile);
        server = buildServer(group, storage, machine, quorum, onMessage);
        server().start();
        for (RaftGroupId stored : server().getGroupIds()) {
            info = server().getDivision(stored).getInfo();
        }
        started = true;
    }

    private RaftServer buildServer(
            @Nullable RaftGroup group,
            Path storage,
            StateMachine machine,
            QuorumTracker quorum,
            Consumer<Object> onMessage)
            throws IOException {
        // Give Ratis a single Netty event loop. By default it starts several threads, and takes two seconds to shut
        // down.
        EventLoopGroup loop =
                new NioEventLoopGroup(1, new DefaultThreadFactory("freno-raft-net", true, Thread.NORM_PRIORITY));
        eventLoop = loop;
        GrpcConfigKeys.Server.setServicesCustomizer(parameters, new GrpcServices.Customizer() {
            @Override
            public NettyServerBuilder customize(NettyServerBuilder builder, EnumSet<GrpcServices.Type> types) {
                return builder.intercept(new RaftPortInterceptor(
                                promise,
                                new FailedCandidate(tuning.maxElectionTimeout(), moments),
                                elections::handleAsFollower,
                                RaftNode.this::lastFlushedIndex,
                                onMessage,
                                isHandingOver))
                        .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
                        .channelType(NioServerSocketChannel.class)
                        .bossEventLoopGroup(loop)
                        .workerEventLoopGroup(loop);
            }
        });
        RaftRpc.installGrpcFactory(parameters, quorum, moments);
        return RaftServer.newBuilder()
                .setServerId(members.peerId())
                .setGroup(group)
                .setStateMachine(machine)
                .setProperties(RatisSettings.buildProperties(members, storage, tuning))
                .setParameters(parameters)
                .setOption(RaftStorage.StartupOption.RECOVER)
                .build();
    }

    private RaftServer server() {
        return Objects.requireNonNull(server, "not started");
    }

    public ElectionControl elections() {
        return elections;
    }

    /** Returns null until this node runs the raft group. */
    @Nullable DivisionInfo divisionInfo() {
        return info;
    }

    RaftServer.Division ratisServerForGroup() {
        try {
            return server().getDivision(ConfiguredMembers.GROUP);
        } catch (IOException closed) {
            throw new UncheckedIOException(closed);
        }
    }

    /**
     * Returns the index of the last log entry flushed to disk, up to which this node may acknowledge entries. Returns
     * {@link RaftLog#INVALID_LOG_INDEX} if that index is unknown, or if the term could not be saved.
     */
    private long lastFlushedIndex() {
        if (termFile.hasFailed()) {
            return RaftLog.INVALID_LOG_INDEX;
        }
        try {
            return ratisServerForGroup().getRaftLog().getFlushIndex();
        } catch (UncheckedIOException noPart) {
            return RaftLog.INVALID_LOG_INDEX;
        }
    }

    /**
     * Creates the raft group on this node's running server. Blocks until its storage is on disk.
     *
     * @param group the initial members; empty if this node waits to be added to an existing group
     */
    public void createGroup(RaftGroup group) throws IOException {
        RaftClientReply reply = server().groupManagement(
                        GroupManagementRequest.newAdd(client, members.peerId(), calls.incrementAndGet(), group, false));
        if (!reply.isSuccess()) {
            throw new IOException("cannot make this node's part of the group: " + reply.getException());
        }
        info = ratisServerForGroup().getInfo();
    }

    /** Returns whether this node's server runs the raft group, as a voter or not. */
    public boolean isRaftGroupRunning() {
        return info != null;
    }

    /** Returns whether this node is a voter in its current raft membership, with no membership change in progress. */
    public boolean isVoter() {
        DivisionInfo divisionInfo = info;
        if (divisionInfo == null || divisionInfo.getLifeCycleState() != LifeCycle.State.RUNNING) {
            return false;
        }
        RaftConfiguration membership = ratisServerForGroup().getRaftConf();
        return membership.getPreviousPeers().isEmpty() && membership.getPeer(members.peerId()) != null;
    }

    /** Returns all members of the current raft membership; empty if this node does not run the group yet. */
    public Set<InstanceKey> members() {
        return !isRaftGroupRunning()
                ? Set.of()
                : ratisServerForGroup().getRaftConf().getAllPeers().stream()
                        .map(peer -> InstanceKey.parse(peer.getAddress(), ConfiguredMembers.DEFAULT_PORT))
                        .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns whether this node is the only member of the current raft membership. */
    public boolean isOnlyMember() {
        return members().equals(Set.of(members.self()));
    }

    public boolean isAlive() {
        DivisionInfo divisionInfo = info;
        return divisionInfo == null || divisionInfo.isAlive();
    }

    /** Returns whether Ratis considers this node the leader and has applied all earlier commits. May be out of date. */
    public boolean isLeaderReady() {
        DivisionInfo divisionInfo = info;
        return divisionInfo != null && divisionInfo.isLeaderReady();
    }

    public boolean isFollower() {
        DivisionInfo divisionInfo = info;
        return divisionInfo == null || divisionInfo.isFollower();
    }

    /**
     * Returns the name of the leader according to Ratis; null if there is none, or this node's raft server has stopped.
     */
    public @Nullable String leaderName() {
        DivisionInfo divisionInfo = info;
        RaftPeerId leader = divisionInfo == null || !divisionInfo.isAlive() ? null : divisionInfo.getLeaderId();
        return leader == null ? null : leader.toString();
    }

    private long currentTerm() {
        DivisionInfo divisionInfo = info;
        return divisionInfo == null ? Long.MAX_VALUE : divisionInfo.getCurrentTerm();
    }

    /** Returns the time until this node may vote again, which is negative if it may. */
    public Duration remainingPromise() {
        return promise.remaining();
    }

    /** Returns how long this node's latest write of its term and vote took, or has taken so far. */
    public Duration voteWriteTime() {
        return termFile.latestWriteTime();
    }

    /**
     * Tests the connection that carries votes and log entries to a member, with a request that needs neither a lock nor
     * the disk there. The result is true for any answer of the member, even an error.
     */
    CompletableFuture<Boolean> ping(InstanceKey member) {
        ReadIndexRequestProto request = ReadIndexRequestProto.newBuilder()
                .setServerRequest(RaftRpcRequestProto.newBuilder()
                        .setRequestorId(members.peerId().toByteString())
                        .setReplyId(ConfiguredMembers.peerId(member).toByteString())
                        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(ConfiguredMembers.GROUP)))
                .build();
        try {
            return server().getServerRpc()
                    .async()
                    .readIndexAsync(request)
                    .handle((_, error) ->
                            error == null || Status.fromThrowable(error).getCode() == Status.Code.INTERNAL);
        } catch (IOException | RuntimeException e) {
            LOG.debug("cannot ping {}", member, e);
            return CompletableFuture.completedFuture(false);
        }
    }

    /** Replaces the connection to a member, resolving its host name again. Blocks while the old one closes. */
    void reconnect(String member) {
        server().getServerRpc().handleException(RaftPeerId.valueOf(member), new IOException("no answer"), true);
    }

    /** Proposes a raft log entry. Blocks until Ratis accepts it; the future completes when the entry is applied. */
    public CompletableFuture<RaftClientReply> appendEntry(byte[] entry) {
        RaftClientRequest request = RaftClientRequest.newBuilder()
                .setClientId(client)
                .setServerId(members.peerId())
                .setGroupId(ConfiguredMembers.GROUP)
                .setCallId(calls.incrementAndGet())
                .setType(RaftClientRequest.writeRequestType())
                .setMessage(Message.valueOf(ByteString.copyFrom(entry)))
                .build();
        try {
            return server().submitClientRequestAsync(request);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Asks another node to start an election immediately, so that it becomes the raft leader. If this node has released
     * its lease in the raft log, the lease must already have ended.
     *
     * @param limit the timeout after which the transfer fails, and this node remains the Ratis leader
     */
    public CompletableFuture<RaftClientReply> transferLeadership(RaftPeerId target, Duration limit) {
        try {
            return server().transferLeadershipAsync(new TransferLeadershipRequest(
                    client,
                    members.peerId(),
                    ConfiguredMembers.GROUP,
                    calls.incrementAndGet(),
                    target,
                    limit.toMillis()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Asks Ratis to start no further election on this node, without waiting for the result. */
    void requestPauseOfElections() {
        var _ = server().leaderElectionManagementAsync(LeaderElectionManagementRequest.newPause(
                client, members.peerId(), ConfiguredMembers.GROUP, calls.incrementAndGet()));
    }

    /** Requests a snapshot if the log has any entry after the latest snapshot. */
    public void takeSnapshot() {
        var _ = server().snapshotManagementAsync(SnapshotManagementRequest.newCreate(
                client,
                members.peerId(),
                ConfiguredMembers.GROUP,
                calls.incrementAndGet(),
                SNAPSHOT_TIMEOUT_MILLIS,
                1));
    }

    /** Stops the raft server. Waits until its files are closed, and briefly for its connections to close. */
    @Override
    public void close() {
        EventLoopGroup loop = eventLoop;
        if (loop == null) {
            return;
        }
        // Close in the background: after closing its files, Ratis waits three seconds for each unreachable node.
        Thread end = Thread.ofPlatform().name("freno-raft-end").daemon().start(() -> shutDownServer(loop));
        // Poll until Ratis has closed its files, because a failed server closes them on a thread that cannot be joined.
        Duration left = CLOSE_FILES;
        while (!isClosed() && left.isPositive()) {
            LockSupport.parkNanos(POLL.toNanos());
            left = left.minus(POLL);
        }
        if (!isClosed()) {
            LOG.warn("the files of the raft server are not closed after {} s", CLOSE_FILES.toSeconds());
        }
        try {
            // A server that failed to start does not report closed files, so wait for its whole shutdown.
            if (!end.join(started ? CLOSE_CONNECTIONS : CLOSE_FILES)) {
                LOG.debug("some connections of the raft server end later");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void shutDownServer(EventLoopGroup loop) {
        try {
            RaftServer running = server;
            if (running != null) {
                running.close();
            }
        } catch (IOException | RuntimeException e) {
            LOG.warn("raft did not close cleanly", e);
        }
        stopWatchingTermFile.run();
        loop.shutdownGracefully(0, 500, TimeUnit.MILLISECONDS).awaitUninterruptibly(1, TimeUnit.SECONDS);
    }

    private boolean isClosed() {
        DivisionInfo divisionInfo = info;
        return divisionInfo == null || divisionInfo.getLifeCycleState() == LifeCycle.State.CLOSED;
    }
}
