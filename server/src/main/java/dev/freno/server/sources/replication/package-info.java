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
 *
 * <h2>Reasons</h2>
 *
 * <p><b>Why does no single value identify a server?</b> Some container images draw a new {@code server_id} at each
 * start, a cloned disk keeps the {@code server_uuid}, and pods swap addresses. So {@code ServerMatcher} weighs all of
 * them, and in doubt the known server stays. A cluster counts as new only if the server at the seed lacks the known
 * history: on PostgreSQL, it has another system identifier; on MySQL, it shares no UUID in its GTID set; on MariaDB, no
 * {@code server_id} in its GTIDs is known, or it has far fewer transactions. A MySQL or MariaDB server with a known
 * host name, port and data directory is never a new cluster, because {@code RESET MASTER} and a restore erase the
 * history, too. freno keeps polling the address of a server that seems to have moved or to be gone, because its
 * successor may be only a clone.
 *
 * <p><b>Why does discovery call {@code UUID()}?</b> Two MariaDB clusters from one manifest agree in every setting, and
 * can start in the same second. The last two groups of a {@code UUID()} stay the same within a server process and
 * differ between processes. Reading them needs no privilege, and leaves nothing on the server.
 *
 * <p><b>Why does a seed that rejects the account hold jobs, while the open connections still work?</b> Logical
 * replication copies no roles, so after a cutover the seed often leads to a cluster that lacks freno's account. From
 * outside, that looks like a changed password. A connection limit is different: every busy server reaches one now and
 * then, and it ends by itself. MySQL and MariaDB send a connection id before they reject a login. If the server of the
 * open connection has just issued that id, the seed has not moved, and jobs continue.
 *
 * <p><b>Why a named lock before a login with a password that may be outdated?</b> MySQL counts wrong passwords in a
 * row, however far apart they are, so no pause protects the account. Three nodes that each try once reach a limit of
 * three, and nodes of {@code serve --database} share nothing but the database.
 *
 * <p><b>Why is {@code forget-host} stored as a skip rule?</b> Each node has its own file of known servers, so the
 * command must reach all nodes, including one that is down. Rules already do that, with raft and with a MySQL backend,
 * and older nodes of the group can store such a rule.
 */
@NullMarked
package dev.freno.server.sources.replication;

import org.jspecify.annotations.NullMarked;
