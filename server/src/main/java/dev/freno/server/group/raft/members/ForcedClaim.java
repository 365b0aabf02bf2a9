package dev.freno.server.group.raft.members;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.Moments;
import dev.freno.server.group.GroupReport;
import dev.freno.server.group.PeerState;
import dev.freno.server.group.raft.ratis.Membership;
import dev.freno.server.group.raft.ratis.RaftNode;
import dev.freno.server.group.raft.ratis.RaftPeerClient;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code ForceLeadership}: this node acts as leader without an election, but only while the rest of the
 * group is down. As soon as this node sees a leader or a majority, forced leadership ends until the next restart. The
 * node polls the other members at its start and then every second, and watches their incoming raft messages, so it
 * notices an election before another node acts as leader.
 *
 * <p>Thread-safe. Only {@link #pollMembers} blocks, for at most two seconds.
 */
public final class ForcedClaim {
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    /**
     * How long forced leadership stays valid after a poll of the other members. A process that was frozen for longer
     * must poll again before it acts as leader, because the group may have elected one meanwhile.
     */
    private static final Duration HOLDS = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(ForcedClaim.class);

    private final Membership configured;
    private final RaftNode node;
    private final RaftPeerClient port;
    private final Moments moments;
    private final AtomicBoolean isPolling = new AtomicBoolean();

    /** The monotonic time of the last contact with each other member, by member name. */
    private final Map<String, Long> lastContactNanos = new ConcurrentHashMap<>();

    private volatile boolean isOver;
    private volatile long polledNanos;
    private volatile boolean hasPolled;

    public ForcedClaim(boolean forced, Membership configured, RaftNode node, RaftPeerClient port, Moments moments) {
        this.isOver = !forced;
        this.configured = configured;
        this.node = node;
        this.port = port;
        this.moments = moments;
    }

    /**
     * Returns whether {@code ForceLeadership} does not apply: it is not configured, or this node has since seen a
     * leader or a majority of its group.
     */
    public boolean isOver() {
        return isOver;
    }

    public boolean isValid() {
        return !isOver && hasPolled && moments.now().nanos() - polledNanos < HOLDS.toNanos();
    }

    /** Polls the other members on a background thread, unless forced leadership has ended or a poll is running. */
    public void pollInBackground() {
        if (!isOver && isPolling.compareAndSet(false, true)) {
            RaftPeerClient.THREADS
                    .newThread(() -> {
                        try {
                            pollMembers();
                        } finally {
                            isPolling.set(false);
                        }
                    })
                    .start();
        }
    }

    /** Polls the other members, and ends forced leadership if a leader or a majority is reachable. */
    public void pollMembers() {
        if (isOver) {
            return;
        }
        long begun = moments.now().nanos();
        GroupReport report = port.look(others());
        report.nodes().forEach((member, state) -> {
            if (state instanceof PeerState.Member answer) {
                recordContact(member.toString(), answer.leads());
            }
        });
        polledNanos = begun;
        hasPolled = true;
    }

    /** Returns the other members of the current raft membership, or of the configuration if raft is not running. */
    private List<InstanceKey> others() {
        Collection<InstanceKey> inForce;
        try {
            inForce = node.members();
        } catch (UncheckedIOException closed) {
            inForce = List.of();
        }
        return (inForce.isEmpty() ? configured.all() : inForce)
                .stream().filter(member -> !member.equals(configured.self())).toList();
    }

    /** Inspects an incoming raft message, and ends forced leadership if it reveals a leader or a live majority. */
    public void onRaftMessage(Object message) {
        if (!isOver) {
            switch (message) {
                case AppendEntriesRequestProto entries ->
                    recordContact(name(entries.getServerRequest().getRequestorId()), true);
                case RequestVoteRequestProto vote ->
                    recordContact(name(vote.getServerRequest().getRequestorId()), false);
                default -> {}
            }
        }
    }

    private static String name(ByteString id) {
        return id.toStringUtf8();
    }

    private void recordContact(String member, boolean leads) {
        Set<String> others = others().stream().map(InstanceKey::toString).collect(Collectors.toSet());
        if (!others.contains(member)) {
            return;
        }
        long now = moments.now().nanos();
        lastContactNanos.put(member, now);
        lastContactNanos.values().removeIf(at -> now - at > HOLDS.toNanos());
        boolean isMajority = lastContactNanos.size() + 1 > (others.size() + 1) / 2;
        if ((leads || isMajority) && !isOver) {
            isOver = true;
            LOG.warn(
                    "{} {} again: this node no longer answers as leader because of ForceLeadership, and takes part in its"
                            + " group. Take ForceLeadership out of its configuration",
                    member,
                    leads ? "leads the group" : "answers, and with it a majority of the group");
        }
    }
}
