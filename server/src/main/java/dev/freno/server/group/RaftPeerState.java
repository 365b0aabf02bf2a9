package dev.freno.server.group;

import dev.freno.core.store.InstanceKey;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The state of one node, as found by querying its raft port. */
public sealed interface RaftPeerState {
    /**
     * The node could not be queried, or belongs to a different raft group.
     *
     * @param why a short reason for the operator
     */
    record Unreachable(String why) implements RaftPeerState {}

    /**
     * The node is running but has no raft data: it is new, or waits to be added to the group.
     *
     * @param ready whether the node can be added now; false while it is still searching for its group
     */
    record WithoutRaftData(boolean ready) implements RaftPeerState {}

    /**
     * The node participates in the raft group, and holds at least one log entry.
     *
     * @param role {@code leader}, {@code follower} or {@code candidate}
     * @param term the highest raft term known to the node
     * @param committed the node's commit index, or −1
     * @param applied the index of the last entry that the node has applied, or −1
     * @param members the node's latest membership, which may not be committed yet
     * @param settled false while a membership change is in progress
     * @param leader the leader known to the node, or null
     */
    record Member(
            String role,
            long term,
            long committed,
            long applied,
            Set<InstanceKey> members,
            boolean settled,
            @Nullable InstanceKey leader)
            implements RaftPeerState {
        public Member {
            members = Set.copyOf(members);
        }

        /** Returns whether the node reported itself as raft leader. A newer leader may have been elected since. */
        public boolean isLeader() {
            return role.equals("leader");
        }
    }
}
