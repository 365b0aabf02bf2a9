/**
 * Probes database servers. Each server has a {@link dev.freno.server.stores.probe.ProbeLoop} on a thread of its own,
 * which connects, runs the probe that its store requests, and hands the result to the store. A
 * {@link dev.freno.server.stores.probe.DatabaseSession} hides the SQL of each kind of database.
 *
 * <p>For example, with a threshold of 1 s, the loop of a MySQL primary reads {@code @@gtid_executed} ten times a
 * second, and the loop of each replica reads {@code SHOW REPLICA STATUS} once a second and its GTID set in between.
 */
@NullMarked
package dev.freno.server.stores.probe;

import org.jspecify.annotations.NullMarked;
