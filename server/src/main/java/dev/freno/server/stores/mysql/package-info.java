/**
 * Probes MySQL and MariaDB servers. A {@code MySqlSession} is a connection to one server. {@code ServerDialect} detects
 * which statements the server accepts, {@code ReplicationReader} reads its replication sources and position, and
 * {@code MySqlMetricReader} reads all other metrics. Classes such as {@code ReplicationStatus} and {@code GtidSet}
 * parse the results.
 *
 * <p>For example, {@code SHOW REPLICA STATUS} on a replica returns the source {@code db1:3306} and the GTID set
 * {@code a:1-110}. The store then probes {@code db1}, whose {@code @@gtid_executed} is {@code a:1-120}, and computes
 * the lag from the two sets.
 */
@NullMarked
package dev.freno.server.stores.mysql;

import org.jspecify.annotations.NullMarked;
