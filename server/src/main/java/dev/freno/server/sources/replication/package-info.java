/**
 * Host discovery from one address, the seed: it asks the database servers themselves who replicates from whom.
 * {@link dev.freno.server.sources.replication.ReplicationDiscovery} is the entry point. This package only finds
 * servers; the store's topology decides which of them is the primary. Where the search depends on roles, as when a
 * replica is pointed at another cluster, it gets them from {@link dev.freno.server.stores.topology.ChannelRoles}.
 *
 * <p>For example, the seed db1 has become a replica in a switchover:
 *
 * <ol>
 *   <li>{@code SHOW REPLICA STATUS} on db1 names the source db2, so freno logs in to db2.
 *   <li>{@code SHOW REPLICAS} on db2 lists db1, and {@code server_id} 3 at db3:3306. freno logs in to db3:3306 and
 *       confirms that id, because behind a gateway the address can lead to another server.
 *   <li>db1, db2 and db3 are written to the store's file of known servers.
 *   <li>db3 stops replicating, and db2 no longer lists it. db3 stays a host of the store, also after a restart of freno,
 *       because a replica that has disconnected is the one that falls behind. Only {@code freno forget-host} and
 *       {@code ForgetAfterSeconds} remove it.
 * </ol>
 *
 * <p>Whatever prevents a complete list, such as a missing privilege, is a
 * {@link dev.freno.server.sources.ReplicationFindings.Problem}, and the store refuses checks until it is solved.
 */
@NullMarked
package dev.freno.server.sources.replication;

import org.jspecify.annotations.NullMarked;
