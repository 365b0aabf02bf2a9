package dev.freno.server.group.raft.ratis;

import dev.freno.core.store.InstanceKey;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Reconnects to raft members that do not respond. TCP retransmits less and less often to a machine that has vanished,
 * and neither Ratis nor gRPC closes such connections. The machine may also return with a new IP address.
 *
 * <p>Not thread-safe.
 */
public final class PeerReconnector {
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    private final InstanceKey self;
    private final RaftNode node;
    private final QuorumTracker quorum;
    private Set<String> unresponsive = Set.of();

    public PeerReconnector(InstanceKey self, RaftNode node, QuorumTracker quorum) {
        this.self = self;
        this.node = node;
        this.quorum = quorum;
    }

    /** Reconnects to the raft members that were unresponsive at both this call and the previous one. */
    public void reconnectUnresponsiveMembers() {
        if (!node.isRaftGroupRunning() || !node.isAlive()) {
            return;
        }
        Set<String> before = unresponsive;
        unresponsive = new HashSet<>();
        boolean leads = node.isLeaderReady();
        if (!leads && node.leaderName() != null) {
            // A raft follower communicates only with its leader, so while it has one, it need not reconnect to other
            // members.
            return;
        }
        Map<String, QuorumTracker.FollowerProgress> followers = quorum.replicationProgress();
        for (InstanceKey member : node.members()) {
            String name = member.toString();
            QuorumTracker.FollowerProgress follower = followers.get(name);
            boolean answered =
                    leads && follower != null && follower.sinceAnswer().compareTo(INTERVAL) < 0;
            if (answered || member.equals(self)) {
                continue;
            }
            if (before.contains(name)) {
                node.reconnect(name);
            } else {
                unresponsive.add(name);
            }
        }
    }
}
