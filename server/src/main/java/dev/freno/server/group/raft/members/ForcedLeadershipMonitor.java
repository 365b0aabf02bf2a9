package dev.freno.server.group.raft.members;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.group.RaftGroupReport;
import dev.freno.server.group.RaftPeerState;
import dev.freno.server.group.raft.ratis.ConfiguredMembers;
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
public final class ForcedLeadershipMonitor {
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    /**
     * How long forced leadership stays valid after a poll of the other members. A process that was frozen for longer
     * must poll again before it acts as leader, because the group may have elected one meanwhile.
     */
    private static final Duration VALID_AFTER_POLL = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(ForcedLeadershipMonitor.class);

    private final ConfiguredMembers configured;
    private final RaftNode node;
    private final RaftPeerClient peerClient;
    private final TimeSource moments;
    private final AtomicBoolean isPolling = new AtomicBoolean();

    /** The monotonic time of the last contact with each other member, by member name. */
    private final Map<String, Long> lastContactNanos = new ConcurrentHashMap<>();

    private volatile boolean hasEnded;
    private volatile long polledNanos;
    private volatile boolean hasPolled;

    public ForcedLeadershipMonitor(
            boolean forced,
            ConfiguredMembers configured,
            RaftNode node,
            RaftPeerClient peerClient,
            TimeSource moments) {
        this.hasEnded = !forced;
        this.configured = configured;
        this.node = node;
        this.peerClient = peerClient;
        this.moments = moments;
    }

    /**
     * Returns whether {@code ForceLeadership} does not apply: it is not configured, or this node has since seen a
     * leader or a majority of its group.
     */
    public boolean hasForcedLeadershipEnded() {
        return hasEnded;
    }

    public boolean isActive() {
        return !hasEnded && hasPolled && moments.now().nanos() - polledNanos < VALID_AFTER_POLL.toNanos();
    }

    /** Polls the other members on a background thread, unless forced leadership has ended or a poll is running. */
    public void pollInBackground() {
        if (!hasEnded && isPolling.compareAndSet(false, true)) {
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
        if (hasEnded) {
            return;
        }
        long begun = moments.now().nanos();
        RaftGroupReport report = peerClient.queryNodeStates(otherMembers());
        report.nodes().forEach((member, state) -> {
            if (state instanceof RaftPeerState.Member answer) {
                recordContactWithMember(member.toString(), answer.isLeader());
            }
        });
        polledNanos = begun;
        hasPolled = true;
    }

    /** Returns the other members of the current raft membership, or of the configuration if raft is not running. */
    private List<InstanceKey> otherMembers() {
        Collection<InstanceKey> currentMembers;
        try {
            currentMembers = node.members();
        } catch (UncheckedIOException closed) {
            currentMembers = List.of();
        }
        return (currentMembers.isEmpty() ? configured.all() : currentMembers)
                .stream().filter(member -> !member.equals(configured.self())).toList();
    }

    /** Inspects an incoming raft message, and ends forced leadership if it reveals a leader or a live majority. */
    public void onRaftMessage(Object message) {
        if (!hasEnded) {
            switch (message) {
                case AppendEntriesRequestProto entries ->
                    recordContactWithMember(
                            memberName(entries.getServerRequest().getRequestorId()), true);
                case RequestVoteRequestProto vote ->
                    recordContactWithMember(memberName(vote.getServerRequest().getRequestorId()), false);
                default -> {}
            }
        }
    }

    private static String memberName(ByteString id) {
        return id.toStringUtf8();
    }

    private void recordContactWithMember(String member, boolean isLeader) {
        Set<String> others = otherMembers().stream().map(InstanceKey::toString).collect(Collectors.toSet());
        if (!others.contains(member)) {
            return;
        }
        long now = moments.now().nanos();
        lastContactNanos.put(member, now);
        lastContactNanos.values().removeIf(at -> now - at > VALID_AFTER_POLL.toNanos());
        boolean isMajority = lastContactNanos.size() + 1 > (others.size() + 1) / 2;
        if ((isLeader || isMajority) && !hasEnded) {
            hasEnded = true;
            LOG.warn(
                    "{} {} again: this node no longer answers as leader because of ForceLeadership, and takes part in its"
                            + " group. Take ForceLeadership out of its configuration",
                    member,
                    isLeader ? "leads the group" : "answers, and with it a majority of the group");
        }
    }
}
