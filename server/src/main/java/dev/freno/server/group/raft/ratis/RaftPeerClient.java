package dev.freno.server.group.raft.ratis;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.GroupReport;
import dev.freno.server.group.PeerAbout;
import dev.freno.server.group.PeerState;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.client.RaftClient;
import org.apache.ratis.client.RaftClientConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LogInfoProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.retry.RetryPolicies;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.IOUtils;
import org.apache.ratis.util.function.CheckedFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client for the raft ports of other nodes. Each call has a timeout, is never retried, and opens a new connection,
 * because gRPC backs off for up to two minutes on a connection that has failed.
 *
 * <p>Thread-safe. All calls block.
 */
public final class RaftPeerClient {
    private static final Logger LOG = LoggerFactory.getLogger(RaftPeerClient.class);

    /** The query for a node's HTTP address. The reply is empty if the node has none to announce. */
    public static final String HTTP = "http";

    /**
     * The query for the highest log entry and snapshot versions that a node can read. The leader checks all members
     * before it writes a newer format, because an older node would stop on reading it.
     */
    public static final String FORMAT = "format";

    /** The query for a node's freno version, clock and forced leadership: see {@link PeerAbout}. */
    public static final String ABOUT = "about";

    /** The query for a node's rules. The reply is an encoded snapshot. */
    public static final String RULES = "rules";

    /**
     * The request {@code transfer} or {@code transfer host:port}, which makes the leader hand over leadership. Ratis'
     * own transfer request is not used, because it would not end the leader's lease first.
     */
    public static final String TRANSFER = "transfer";

    /**
     * Creates platform threads for calls to raft ports. Virtual threads could deadlock the process: loading gRPC's
     * classes pins their carriers, while the thread that holds the class lock waits for a carrier.
     */
    public static final ThreadFactory THREADS =
            Thread.ofPlatform().daemon().name("freno-raft-port-", 0).factory();

    private static final Duration CONNECT = Duration.ofMillis(500);
    private static final Duration ASK = Duration.ofSeconds(1);
    private static final Duration QUERY = Duration.ofSeconds(5);

    /** The longer query timeout for command-line tools, whose slow JVM start must not make a node look unreachable. */
    private static final Duration ASK_PATIENTLY = Duration.ofSeconds(4);

    /** The maximum length of a failure reason, which {@code freno group status} prints in a table. */
    private static final int MAX_REASON = 200;

    private static final int MAX_CAUSES = 20;

    /**
     * The timeout of a membership change, which includes the new node's catch-up. Ratis gives up earlier on a node that
     * makes no progress for 3 s.
     */
    private static final Duration CHANGE = Duration.ofSeconds(60);

    private final Membership configured;
    private final Parameters security;
    private final Duration ask;

    /**
     * Creates a client with the default query timeout.
     *
     * @param security the TLS settings of the raft ports; empty if they are unprotected
     */
    public RaftPeerClient(Membership configured, Parameters security) {
        this(configured, security, ASK);
    }

    private RaftPeerClient(Membership configured, Parameters security, Duration ask) {
        this.configured = configured;
        this.security = security;
        RaftRpc.prepare(security);
        this.ask = ask;
    }

    /** Creates a client with a longer query timeout, for a process that has just started. */
    public static RaftPeerClient patient(Membership configured, Parameters security) {
        return new RaftPeerClient(configured, security, ASK_PATIENTLY);
    }

    /** Queries the raft state of the given nodes, and then of any further members and leaders that they report. */
    public GroupReport look(Collection<InstanceKey> first) {
        Map<InstanceKey, PeerState> nodes = askAll(first, this::ask);
        Set<InstanceKey> named = new TreeSet<>();
        for (PeerState state : nodes.values()) {
            if (state instanceof PeerState.Member member) {
                named.addAll(member.members());
                if (member.leader() != null) {
                    named.add(member.leader());
                }
            }
        }
        named.removeAll(nodes.keySet());
        nodes.putAll(askAll(named, this::ask));
        return new GroupReport(List.copyOf(first), nodes, null);
    }

    /** Queries all nodes in parallel. Takes at most the query timeout, plus half a second for connecting. */
    private static <T> Map<InstanceKey, T> askAll(
            Collection<InstanceKey> addresses, Function<InstanceKey, T> question) {
        try (ExecutorService threads = Executors.newThreadPerTaskExecutor(THREADS)) {
            Map<InstanceKey, CompletableFuture<T>> asked = new TreeMap<>();
            addresses.forEach(address ->
                    asked.put(address, CompletableFuture.supplyAsync(() -> question.apply(address), threads)));
            Map<InstanceKey, T> answers = new TreeMap<>();
            asked.forEach((address, answer) -> answers.put(address, answer.join()));
            return answers;
        }
    }

    /**
     * Returns the highest raft commit index that any other member has recorded for this node, or −1 if none has. If
     * this node's log ends before that index, its data is an outdated backup. Members lose this information when they
     * restart.
     */
    public long committedBefore(Collection<InstanceKey> others) {
        return askAll(others, this::rememberedCommit).values().stream()
                .mapToLong(Long::longValue)
                .max()
                .orElse(-1);
    }

    private long rememberedCommit(InstanceKey other) {
        try {
            connect(other);
            ByteString self = configured.id().toByteString();
            return call(
                    other,
                    // Use the long timeout: if the query times out, a start from an outdated backup goes undetected and
                    // could lose rules.
                    ASK_PATIENTLY,
                    client ->
                            client
                                    .getGroupManagementApi(Membership.id(other))
                                    .info(Membership.GROUP)
                                    .getCommitInfos()
                                    .stream()
                                    .filter(member -> member.getServer().getId().equals(self))
                                    .mapToLong(CommitInfoProto::getCommitIndex)
                                    .max()
                                    .orElse(-1));
        } catch (IOException | RuntimeException e) { // Failed gRPC calls throw unchecked exceptions.
            LOG.debug("{} remembers nothing of this node", other, e);
            return -1;
        }
    }

    public PeerState ask(InstanceKey address) {
        Duration deadline = CONNECT;
        try {
            connect(address);
            deadline = ask;
            return call(address, ask, client -> readPeerState(client, address));
        } catch (IOException | RuntimeException e) { // Failed gRPC calls throw unchecked exceptions.
            return new PeerState.Unreachable(reason(e, deadline));
        }
    }

    /** Tests whether the raft port accepts TCP connections, which is much cheaper than creating a Ratis client. */
    private void connect(InstanceKey address) throws IOException {
        try (Socket socket = new Socket()) {
            InetSocketAddress port =
                    new InetSocketAddress(configured.connectAddress(address).host(), address.port());
            socket.connect(port, (int) CONNECT.toMillis());
        }
    }

    /**
     * Summarizes a failed call in one short line with its root cause, such as an untrusted certificate. gRPC's own
     * messages about a timeout or a wrong port run to pages.
     */
    static String reason(Exception e, Duration deadline) {
        String message = firstLine(e);
        if (message.contains("DEADLINE_EXCEEDED")) {
            return "no answer within " + deadline.toMillis() + " ms";
        }
        if (message.contains("Network closed for unknown reason")) {
            return "it closes the connection: it may have a GroupSecret, or TLS, that this configuration lacks";
        }
        Throwable root = e;
        for (int depth = 0; root.getCause() != null && depth < MAX_CAUSES; depth++) {
            root = root.getCause();
        }
        String cause = firstLine(root);
        String all = message.contains(cause) ? message : message + ": " + cause;
        return all.length() <= MAX_REASON ? all : all.substring(0, MAX_REASON) + "…";
    }

    private static String firstLine(Throwable e) {
        String message = e.getMessage();
        return message == null
                ? e.getClass().getSimpleName()
                : message.lines().findFirst().orElse("");
    }

    private static PeerState readPeerState(RaftClient client, InstanceKey address) throws IOException {
        var groups = client.getGroupManagementApi(Membership.id(address));
        List<?> ids = groups.list().getGroupIds();
        if (ids.isEmpty()) {
            return new PeerState.Empty(false);
        }
        if (!ids.contains(Membership.GROUP)) {
            return new PeerState.Unreachable("it belongs to another raft group");
        }
        GroupInfoReply info = groups.info(Membership.GROUP);
        LogInfoProto log = info.getLogInfoProto();
        RaftConfigurationProto conf = info.getConf().orElse(RaftConfigurationProto.getDefaultInstance());
        if (!log.hasLastEntry() && !log.hasLastSnapshot()) {
            return new PeerState.Empty(conf.getPeersCount() == 0);
        }
        RoleInfoProto role = info.getRoleInfoProto();
        long logged =
                Math.max(log.getLastEntry().getTerm(), log.getLastSnapshot().getTerm());
        RaftPeerProto leader = role.getRole() == RaftPeerRole.LEADER
                ? role.getSelf()
                : role.getFollowerInfo().getLeaderInfo().getId();
        return new PeerState.Member(
                role.getRole().name().toLowerCase(Locale.ROOT),
                Math.max(logged, role.getLeaderInfo().getTerm()),
                log.getCommitted().getIndex(),
                log.getApplied().getIndex(),
                conf.getPeersList().stream().map(RaftPeerClient::address).collect(Collectors.toSet()),
                conf.getOldPeersCount() == 0,
                leader.getAddress().isEmpty() ? null : address(leader));
    }

    private static InstanceKey address(RaftPeerProto peer) {
        return InstanceKey.parse(peer.getAddress(), Membership.DEFAULT_PORT);
    }

    /**
     * Changes the raft membership by compare-and-set. Returns when majorities of both the old and the new members have
     * committed the change; an added node has caught up by then.
     *
     * @throws IOException if the node is not the leader, the membership is no longer {@code from}, or the change timed
     *     out. The change may still take effect
     */
    public void change(InstanceKey leader, Collection<InstanceKey> from, Collection<InstanceKey> to)
            throws IOException {
        SetConfigurationRequest.Arguments change = SetConfigurationRequest.Arguments.newBuilder()
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .setServersInCurrentConf(from.stream().map(Membership::peer).toList())
                .setServersInNewConf(to.stream().map(Membership::peer).toList())
                .build();
        var _ = call(leader, CHANGE, client -> requireContent(client.admin().setConfiguration(change)));
    }

    /** Sends log entries to the leader one at a time. After a failure, some of the entries may have been applied. */
    public void submit(InstanceKey leader, List<byte[]> entries) throws IOException {
        call(leader, CHANGE, client -> {
            for (byte[] entry : entries) {
                Message message = Message.valueOf(ByteString.copyFrom(entry));
                String refusal = requireContent(client.io().send(message)).toStringUtf8();
                if (!refusal.isEmpty()) {
                    throw new IOException(refusal);
                }
            }
            return entries;
        });
    }

    /** Sends a linearizable query to a node's state machine: a majority must confirm that the reply is current. */
    public ByteString query(InstanceKey node, String message) throws IOException {
        Message question = Message.valueOf(message);
        return call(node, QUERY, client -> requireContent(client.io().sendReadOnly(question, Membership.id(node))));
    }

    /** Queries a node's local state, without involving the leader or a majority. */
    public String ask(InstanceKey node, String message) throws IOException {
        connect(node);
        Message question = Message.valueOf(message);
        return call(node, ASK, client -> requireContent(client.io().sendStaleRead(question, 0, Membership.id(node))))
                .toStringUtf8();
    }

    /** Queries the freno version and forced leadership of the given nodes. Clock offsets are left unknown. */
    public Map<InstanceKey, PeerAbout> aboutAll(Collection<InstanceKey> nodes) {
        return askAll(nodes, node -> {
            try {
                PeerAbout reported = PeerAbout.read(ask(node, ABOUT), 0, 0);
                return new PeerAbout(reported.version(), null, reported.forced());
            } catch (IOException | RuntimeException e) { // Failed gRPC calls throw unchecked exceptions.
                LOG.debug("{} does not say what it is", node, e);
                return PeerAbout.UNKNOWN;
            }
        });
    }

    /** Queries a node's HTTP address. Returns null if the node is unreachable or reports none. */
    public @Nullable InstanceKey http(InstanceKey node) {
        try {
            String answer = ask(node, HTTP);
            return answer.isEmpty() ? null : InstanceKey.parse(answer, node.port());
        } catch (IOException | RuntimeException e) { // Failed gRPC calls throw unchecked exceptions.
            LOG.debug("{} does not say where it serves HTTP", node, e);
            return null;
        }
    }

    private static ByteString requireContent(RaftClientReply reply) throws IOException {
        if (!reply.isSuccess()) {
            throw new IOException(String.valueOf(reply.getException()));
        }
        return reply.getMessage().getContent();
    }

    private <T> T call(InstanceKey address, Duration deadline, CheckedFunction<RaftClient, T, IOException> call)
            throws IOException {
        RaftProperties properties = new RaftProperties();
        RaftConfigKeys.Rpc.setType(properties, new RaftRpc());
        GrpcConfigKeys.setUseEpoll(properties, false);
        RaftClientConfigKeys.Rpc.setRequestTimeout(properties, RatisSettings.time(deadline));
        RaftPeer peer = RaftPeer.newBuilder(Membership.peer(address))
                .setAddress(configured.connectAddress(address).toString())
                .build();
        RaftClient client = RaftClient.newBuilder()
                .setRaftGroup(RaftGroup.valueOf(Membership.GROUP, peer))
                .setLeaderId(peer.getId())
                .setRetryPolicy(RetryPolicies.noRetry())
                .setProperties(properties)
                .setParameters(security)
                .build();
        try {
            return call.apply(client);
        } finally {
            // Close in the background, because closing a Ratis client waits three seconds for an unreachable node.
            THREADS.newThread(() -> IOUtils.cleanup(LOG, client)).start();
        }
    }
}
