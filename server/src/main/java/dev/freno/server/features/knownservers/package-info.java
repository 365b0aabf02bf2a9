/**
 * Lets a node that has just started learn which database servers the other nodes of its group have found by replication.
 *
 * <p>For example, the replica db3 is added and loses its connection while the node freno1 is down. The primary no longer
 * lists db3 when freno1 returns, so freno1 learns of db3 from {@code /known-servers} on the other nodes. If freno1
 * becomes the leader, db3 still holds the jobs.
 */
@NullMarked
package dev.freno.server.features.knownservers;

import org.jspecify.annotations.NullMarked;
