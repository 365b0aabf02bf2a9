package dev.freno.server.group;

import dev.freno.core.store.InstanceKey;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The status of one group member, as seen by this node. Only the raft leader has all of these values.
 *
 * @param http the member's HTTP address for other nodes, or null if unknown
 * @param reachable whether the member is reachable within the group, or null if unknown
 * @param entriesBehind the number of committed log entries that the member lacks (0 or more), or null if unknown
 * @param sinceLastResponse the time since the member's last response, or null if unknown
 * @param peerInfo the member's freno version and clock offset, if known
 */
public record MemberStatus(
        String name,
        @Nullable InstanceKey http,
        boolean self,
        boolean isLeader,
        @Nullable Boolean reachable,
        @Nullable Long entriesBehind,
        @Nullable Duration sinceLastResponse,
        PeerInfo peerInfo) {
    /** Creates the status of a group member whose freno version and clock offset are unknown. */
    public MemberStatus(
            String name,
            @Nullable InstanceKey http,
            boolean self,
            boolean isLeader,
            @Nullable Boolean reachable,
            @Nullable Long entriesBehind,
            @Nullable Duration sinceLastResponse) {
        this(name, http, self, isLeader, reachable, entriesBehind, sinceLastResponse, PeerInfo.UNKNOWN);
    }
}
