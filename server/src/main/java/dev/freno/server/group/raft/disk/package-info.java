/**
 * The files in a node's raft data directory, and their formats. Every version of freno reads what earlier versions
 * wrote. Data that cannot be read reliably stops the node, with a message that includes the remedy.
 *
 * <ul>
 *   <li>Formats: {@code RuleCommandCodec} and {@code LeadershipLogEntry} for log entries, and {@code RulesSnapshot}.
 *   <li>Files: {@code RaftDataDirectory}, {@code SnapshotStore}, and the Ratis log, which {@code RaftLogFiles}
 *       validates before Ratis opens it.
 * </ul>
 *
 * <p>For example, a node finds {@code snapshot.3_2000} damaged at its start. If {@code snapshot.3_1000} is intact and
 * the log still has the entries 1001 to 2000, the node recovers from those. Otherwise it refuses to start.
 */
@NullMarked
package dev.freno.server.group.raft.disk;

import org.jspecify.annotations.NullMarked;
