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
    public static final Duration LOOK_EVERY = Duration.ofSeconds(1);

    private final InstanceKey self;
    private final RaftNode node;
    private final Quorum quorum;
    private Set<String> silent = Set.of();

    public PeerReconnector(InstanceKey self, RaftNode node, Quorum quorum) {
        this.self = self;
        this.node = node;
        this.quorum = quorum;
    }

    /** Reconnects to the raft members that were unresponsive at both this call and the previous one. */
    public void reconnect() {
        if (!node.takesPart() || !node.isAlive()) {
            return;
        }
        Set<String> before = silent;
        silent = new HashSet<>();
        boolean leads = node.isLeaderReady();
        if (!leads && node.leader() != null) {
            return; // A follower that has a leader needs no other connections.
        }
        Map<String, Quorum.Progress> followers = quorum.progress();
        for (InstanceKey member : node.members()) {
            String name = member.toString();
            Quorum.Progress follower = followers.get(name);
            boolean answered =
                    leads && follower != null && follower.sinceAnswer().compareTo(LOOK_EVERY) < 0;
            if (answered || member.equals(self)) {
                continue;
            }
            if (before.contains(name)) {
                node.reconnect(name);
            } else {
                silent.add(name);
            }
        }
    }
}
