/**
 * The integration of Apache Ratis. {@code RaftNode} wraps this node's server, {@code RaftPeerClient} calls the servers
 * of other nodes, and {@code RatisSettings} contains all settings with their reasons.
 *
 * <p>The other classes fill gaps of Ratis 3.3.0: {@code RaftPortInterceptor} and {@code UnacknowledgedEntryResender} work around
 * defects, and {@code QuorumTracker} provides the leader lease. For example, the leader of three nodes sends heartbeats
 * at time T. When one follower replies, a majority still followed the leader at T, so its lease lasts until T + 250 ms.
 */
@NullMarked
package dev.freno.server.group.raft.ratis;

import org.jspecify.annotations.NullMarked;
