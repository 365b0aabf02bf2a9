package dev.freno.server.group;

import dev.freno.core.rules.Rules;
import java.util.Set;

/**
 * Receives changes of the group's leadership, rules and members. Methods are called one at a time, on a thread of the
 * group. They must return quickly, and must not call the group's blocking methods.
 */
public interface GroupListener {
    /** Called when this node gains or loses leadership. */
    void leadershipChanged(boolean leading);

    /**
     * Called when the rules (throttles, skipped hosts, exemptions) have changed, whether through a command, a raft
     * snapshot or another node.
     */
    void rulesChanged(Rules rules);

    /**
     * Called when nodes were added to the raft group or removed from it.
     *
     * @param before the raft addresses of the voting members before the change
     * @param after the raft addresses of the voting members after the change
     */
    default void membersChanged(Set<String> before, Set<String> after) {}

    /**
     * Called on the raft leader when a follower becomes unreachable, or reachable again.
     *
     * @param member the raft address of the follower
     */
    default void memberReachabilityChanged(String member, boolean isReachable) {}
}
