/**
 * Probes MySQL and MariaDB servers. A {@code MySqlSession} is a connection to one server. {@code ServerDialect} detects
 * which statements the server accepts, {@code ReplicationReader} reads its replication sources and position, and
 * {@code MySqlMetricReader} reads all other metrics. Classes such as {@code ReplicationStatus} and {@code GtidSet}
 * parse the results.
 *
 * <p>For example, {@code SHOW REPLICA STATUS} on a replica returns the source {@code db1:3306} and the GTID set
 * {@code a:1-110}. The store then probes {@code db1}, whose {@code @@gtid_executed} is {@code a:1-120}, and computes
 * the lag from the two sets.
 *
 * <h2>Lag from the replication status</h2>
 *
 * <p>On a server that does not replicate, the probe fails instead of returning 0. Of several channels, the worst one
 * counts. {@code replication-lag} ignores a channel that was never started if another channel is in use, whereas
 * {@code performance-schema-lag} fails on it. The latter subtracts the commit time, which comes from the primary's
 * clock, from the replica's time, and fails if the result is below −1 s.
 *
 * <h2>Unlisted replicas</h2>
 *
 * <p>Without the right to list replicas, the warning about replicas that a list of hosts lacks can only count them, and
 * only on MariaDB.
 */
@NullMarked
package dev.freno.server.stores.mysql;

import org.jspecify.annotations.NullMarked;
