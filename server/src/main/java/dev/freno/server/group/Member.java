package dev.freno.server.group;

import dev.freno.core.store.InstanceKey;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The status of one group member, as seen by this node. Only the raft leader has all of these values.
 *
 * @param http the member's HTTP address for other nodes, or null if unknown
 * @param answers whether the member is reachable within the group, or null if unknown
 * @param entriesBehind the number of committed log entries that the member lacks (0 or more), or null if unknown
 * @param sinceAnswer the time since the member's last response, or null if unknown
 * @param about the member's freno version and clock offset, if known
 */
public record Member(
        String name,
        @Nullable InstanceKey http,
        boolean self,
        boolean leads,
        @Nullable Boolean answers,
        @Nullable Long entriesBehind,
        @Nullable Duration sinceAnswer,
        PeerAbout about) {
    /** Creates the status of a group member whose freno version and clock offset are unknown. */
    public Member(
            String name,
            @Nullable InstanceKey http,
            boolean self,
            boolean leads,
            @Nullable Boolean answers,
            @Nullable Long entriesBehind,
            @Nullable Duration sinceAnswer) {
        this(name, http, self, leads, answers, entriesBehind, sinceAnswer, PeerAbout.UNKNOWN);
    }
}
