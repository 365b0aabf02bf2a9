package dev.freno.server.group.raft.ratis;

import dev.freno.core.store.InstanceKey;
import dev.freno.core.time.TimeSource;
import dev.freno.server.group.RaftPeerState;
import dev.freno.server.group.raft.ratis.QuorumTracker.FollowerProgress;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Replaces the dead connections to other raft members. TCP retransmits less and less often to a machine that has
 * vanished, and neither Ratis nor gRPC closes such connections. The machine may also return with a new IP address. The
 * leader can also have a dead connection to a node that is being added, for example after the loss of a disk.
 *
 * <p>A connection counts as dead only if the member answers on a new connection, and still not on this one. So a slow
 * member keeps its connection. Followers ping each other, too, so that an election need not begin with TLS handshakes.
 *
 * <p>Call {@link #checkConnections} from one thread. It never blocks.
 */
public final class PeerReconnector {
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    /** While the group has a leader, a member is pinged once in this many intervals, unless it is silent. */
    private static final int QUIET_ROUNDS = 5;

    private final InstanceKey self;
    private final RaftNode node;
    private final QuorumTracker quorum;
    private final RaftPeerClient peerClient;
    private final RaftTuning tuning;
    private final TimeSource moments;
    private final Set<InstanceKey> pendingChecks = ConcurrentHashMap.newKeySet();
    private final Map<InstanceKey, Duration> responseTimes = new ConcurrentHashMap<>();

    private Set<String> nodesBeingAdded = Set.of();
    private int round;

    public PeerReconnector(
            InstanceKey self,
            RaftNode node,
            QuorumTracker quorum,
            RaftPeerClient peerClient,
            RaftTuning tuning,
            TimeSource moments) {
        this.self = self;
        this.node = node;
        this.quorum = quorum;
        this.peerClient = peerClient;
        this.tuning = tuning;
        this.moments = moments;
    }

    /** Returns the response time of each member that answered its latest ping. */
    public Map<InstanceKey, Duration> responseTimes() {
        return Map.copyOf(responseTimes);
    }

    /** Checks, in the background, the connections that are due, and replaces the dead ones. */
    public void checkConnections() {
        if (!node.isRaftGroupRunning() || !node.isAlive()) {
            return;
        }
        Set<InstanceKey> members = node.members();
        reconnectAfterFailedAdditions(members);
        String leader = node.leaderName();
        boolean areAllDue = ++round % QUIET_ROUNDS == 0 || leader == null;
        for (InstanceKey member : members) {
            boolean isDue = areAllDue || isSilentFollower(member, INTERVAL);
            if (isDue && !member.equals(self) && !member.toString().equals(leader) && pendingChecks.add(member)) {
                RaftPeerClient.THREADS.newThread(() -> checkConnection(member)).start();
            }
        }
    }

    private void checkConnection(InstanceKey member) {
        try {
            CompletableFuture<Boolean> firstPing = ping(member);
            if (works(member, firstPing, INTERVAL)) {
                return;
            }
            long begunNanos = moments.now().nanos();
            if (peerClient.queryLocalState(member) instanceof RaftPeerState.Unreachable) {
                return;
            }
            Duration patience = INTERVAL.plusNanos(moments.now().nanos() - begunNanos);
            if (!works(member, firstPing, Duration.ZERO) && !works(member, ping(member), patience)) {
                node.reconnect(member.toString());
            }
        } finally {
            pendingChecks.remove(member);
        }
    }

    private CompletableFuture<Boolean> ping(InstanceKey member) {
        long sentNanos = moments.now().nanos();
        return node.ping(member).thenApply(hasAnswered -> {
            if (hasAnswered) {
                responseTimes.put(member, Duration.ofNanos(moments.now().nanos() - sentNanos));
            } else {
                responseTimes.remove(member);
            }
            return hasAnswered;
        });
    }

    /** Waits for a ping. A leader also needs replies to its heartbeats, whose stream can fail on a live connection. */
    private boolean works(InstanceKey member, CompletableFuture<Boolean> ping, Duration limit) {
        boolean hasAnswered = ping.copy()
                .completeOnTimeout(false, limit.toNanos(), TimeUnit.NANOSECONDS)
                .join();
        return hasAnswered && !isSilentFollower(member, tuning.maxElectionTimeout());
    }

    private boolean isSilentFollower(InstanceKey member, Duration minimum) {
        FollowerProgress follower = quorum.replicationProgress().get(member.toString());
        return follower != null && follower.sinceAnswer().compareTo(minimum) >= 0;
    }

    /**
     * Replaces the connection to each node that Ratis has failed to add to the group, because Ratis would reuse the
     * dead connection for the next attempt. A connection is never closed during an attempt: Ratis could then stop
     * sending the raft log to the new node, and wrongly treat that node as up to date.
     */
    private void reconnectAfterFailedAdditions(Set<InstanceKey> members) {
        Set<String> followers = new HashSet<>(quorum.replicationProgress().keySet());
        Set<String> names = members.stream().map(InstanceKey::toString).collect(Collectors.toSet());
        for (String name : nodesBeingAdded) {
            if (!followers.contains(name) && !names.contains(name)) {
                RaftPeerClient.THREADS.newThread(() -> node.reconnect(name)).start();
            }
        }
        followers.removeAll(names);
        nodesBeingAdded = followers;
    }
}
