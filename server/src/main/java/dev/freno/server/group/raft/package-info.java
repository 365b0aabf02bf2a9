/**
 * Leader election and rule replication with raft, built on Apache Ratis. For example, when an operator throttles an app
 * in a group of three nodes:
 *
 * <ol>
 *   <li>{@code RaftGroup.submitCommand} accepts the command on the leader, and {@code RaftCommandSubmitter} has Ratis append
 *       it to the logs of all members.
 *   <li>When two nodes have the entry on disk, each node's {@code RulesStateMachine} applies it to the rules, and the
 *       operator gets the response.
 * </ol>
 *
 * <p>{@code RaftLeadership} decides when a node may act as leader, and describes a failover. {@code RaftAdmin} inspects
 * and changes a group from outside. The subpackages are internal: {@code members} depends on {@code disk}, and both
 * depend on {@code ratis}.
 */
@NullMarked
package dev.freno.server.group.raft;

import org.jspecify.annotations.NullMarked;
