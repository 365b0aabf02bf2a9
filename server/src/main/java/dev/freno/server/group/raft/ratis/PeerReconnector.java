package dev.freno.server.group.raft.ratis;

import dev.freno.core.store.InstanceKey;
import dev.freno.server.group.raft.ratis.QuorumTracker.FollowerProgress;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reconnects to raft members that do not respond. TCP retransmits less and less often to a machine that has vanished,
 * and neither Ratis nor gRPC closes such connections. The machine may also return with a new IP address. The leader
 * can also have a dead connection to a node that is being added to the group, for example after the loss of a disk.
 *
 * <p>Heartbeats and log entries use separate connections, and either can die alone. So a follower also counts as
 * unresponsive if it answers heartbeats but lacks the same log entry as a second before.
 *
 * <p>Not thread-safe.
 */
public final class PeerReconnector {
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    private final InstanceKey self;
    private final RaftNode node;
    private final QuorumTracker quorum;
    private Set<String> unresponsive = Set.of();
    private Map<String, FollowerProgress> previousProgress = Map.of();
    private Set<String> nodesBeingAdded = Set.of();

    public PeerReconnector(InstanceKey self, RaftNode node, QuorumTracker quorum) {
        this.self = self;
        this.node = node;
        this.quorum = quorum;
    }

    /**
     * Reconnects to the raft members that were unresponsive at both this call and the previous one, and to the nodes
     * that this leader has failed to add since the previous call.
     */
    public void reconnectUnresponsiveMembers() {
        if (!node.isRaftGroupRunning() || !node.isAlive()) {
            return;
        }
        reconnectAfterFailedAdditions();
        Set<String> before = unresponsive;
        unresponsive = new HashSet<>();
        Map<String, FollowerProgress> previous = previousProgress;
        Map<String, FollowerProgress> followers = quorum.replicationProgress();
        previousProgress = followers;
        if (followers.isEmpty() && node.leaderName() != null) {
            // A raft follower communicates only with its leader, so while it has one, it need not reconnect to other
            // members.
            return;
        }
        for (InstanceKey member : node.members()) {
            String name = member.toString();
            if (member.equals(self) || isResponsive(followers.get(name), previous.get(name))) {
                continue;
            }
            if (before.contains(name)) {
                node.reconnect(name);
            } else {
                unresponsive.add(name);
            }
        }
    }

    private static boolean isResponsive(@Nullable FollowerProgress now, @Nullable FollowerProgress previous) {
        if (now == null || now.sinceAnswer().compareTo(INTERVAL) >= 0) {
            return false;
        }
        Long missingIndex = now.missingIndex();
        return missingIndex == null || previous == null || !missingIndex.equals(previous.missingIndex());
    }

    /**
     * Replaces the connection to each node that Ratis has failed to add to the group, because Ratis would reuse the
     * dead connection for the next attempt. A connection is never closed during an attempt: Ratis could then stop
     * sending the raft log to the new node, and wrongly treat that node as up to date.
     */
    private void reconnectAfterFailedAdditions() {
        Set<String> followers = new HashSet<>(quorum.replicationProgress().keySet());
        Set<String> members = node.members().stream().map(InstanceKey::toString).collect(Collectors.toSet());
        for (String name : nodesBeingAdded) {
            if (!followers.contains(name) && !members.contains(name)) {
                node.reconnect(name);
            }
        }
        followers.removeAll(members);
        nodesBeingAdded = followers;
    }
}
