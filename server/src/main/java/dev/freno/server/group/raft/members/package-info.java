/**
 * Raft membership: how a node enters its group. {@code RaftNodeStarter} contains the steps of a node's start.
 * {@code RaftJoinPlanner} decides what a node without raft data does next, and {@code RaftJoinLoop} executes the
 * decision.
 *
 * <p>For example, node C of the group A, B, C restarts with an empty disk. C must not vote, because it has lost entries
 * that it acknowledged. So C asks the leader to remove it, starts raft as a non-member, and asks to be added again. C
 * becomes a voter after it has caught up with the log.
 */
@NullMarked
package dev.freno.server.group.raft.members;

import org.jspecify.annotations.NullMarked;
