/**
 * The integration of Apache Ratis. {@code RaftNode} wraps this node's server, {@code RaftPeerClient} calls the servers
 * of other nodes, and {@code RatisSettings} contains all settings with their reasons.
 *
 * <p>The other classes fill gaps of Ratis 3.3.0: {@code RaftPortInterceptor} and {@code UnacknowledgedEntryResender} work around
 * defects, and {@code QuorumTracker} provides the leader lease. For example, the leader of three nodes sends heartbeats
 * at time T. When one follower replies, a majority still followed the leader at T, and has given its
 * {@code VotePromise}, so the lease lasts until T + 1,150 ms.
 *
 * <p><b>What does freno add to Ratis, its raft library?</b> It works around seven problems:
 *
 * <ul>
 *   <li>Neither a Ratis read nor the response times that Ratis reports prove that a node is still the leader. So
 *       {@code QuorumTracker} counts the followers' answers itself.
 *   <li>Ratis keeps connections to a machine that has vanished, so {@code PeerReconnector} replaces them.
 *   <li>Ratis has one range of timeouts for noticing a dead leader and for awaiting votes. freno sets a wide range, and
 *       {@code ElectionTimer} starts the first election early.
 *   <li>Ratis 3.3.0 does not ask again for an acknowledgement that was lost with a connection, so freno sends the last
 *       log entry again.
 *   <li>Ratis can acknowledge entries that a follower does not keep, for example if the follower votes while it appends
 *       them. So a node handles appends and votes one at a time. {@code FalseSuccessIT} reproduces this defect.
 *   <li>A Ratis follower can commit an entry of a deposed leader, if a request names no previous entry. The follower
 *       then refuses the new leader's log. So freno lowers the commit index in such requests.
 *       {@code DeposedFirstLeaderIT} reproduces this defect.
 *   <li>On a full disk, Ratis replaces the file of its term and vote with an empty one, and continues. So freno has its
 *       own {@link org.apache.ratis.util.AtomicFileOutputStream}, and stops the node. {@code RaftFullDiskIT} reproduces
 *       this defect.
 * </ul>
 */
@NullMarked
package dev.freno.server.group.raft.ratis;

import org.jspecify.annotations.NullMarked;
