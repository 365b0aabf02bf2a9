/**
 * Host discovery from one address, the seed: it asks the database servers themselves who replicates from whom.
 * {@link dev.freno.server.sources.replication.ReplicationDiscovery} is the entry point. This package only finds
 * servers; the store's topology decides which of them is the primary. Where the search depends on roles, as when a
 * replica is pointed at another cluster, it gets them from {@link dev.freno.server.topology.ChannelRoles}.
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
 * <p><b>What is followed.</b> Of a seed and another address of the same MySQL server, freno keeps the other address,
 * because a seed may lead elsewhere after a switchover; only {@code localhost} is kept. With {@code Primary}, seeds
 * are kept, and replication is followed only downwards. The other sources of a multi-source replica, ignored servers,
 * and skipped servers without replication with the store are not followed. Discovery stays connected to a skipped
 * server, which after a failover may be the only one that reports the new primary. On PostgreSQL,
 * {@code pg_stat_wal_receiver} leads to the primary. Standbys that receive no WAL are looked for at the seeds, and
 * after a promotion at the former primary, the former standbys, and the hosts in {@code primary_conninfo}. A refused
 * login is repeated after at most 8 seconds.
 *
 * <p>{@code --replica} only adds addresses ({@code NamedMySqlReplicas}). {@code ClusterMemberFinder} adds the members of a
 * Galera cluster or replication group.
 *
 * <p><b>Identity.</b> A server's location is its host name, port and data directory. A MariaDB server is recognised
 * by its {@code server_id} or its location, and a MySQL server by its {@code server_uuid}, or by both of those. So a
 * server that loses its history by {@code RESET MASTER} or a restore keeps its cluster's known servers. Two servers
 * that look alike and answer at the same time, as pods of one manifest do, count as two. A seed that rejects the
 * login holds no jobs if its connection id shows that it is still the same server.
 *
 * <p><b>Programs that read the binary log</b> are listed like replicas. {@code BinlogPrograms} recognises gh-ost by its
 * other sessions and its changelog table, and it holds no jobs. Any other one holds jobs while it is listed. It is forgotten when it
 * disconnects if it had another account than the known replicas, or was listed for less than 30 seconds and without a
 * {@code Replica_UUID}. In the search for replicas that share a {@code server_id},
 * only threads with the account and the command of a known replica count.
 *
 * <p><b>Forgetting.</b> The time of {@code ForgetAfterSeconds} stands still while freno cannot query the primary, a
 * relay or a running server. A MySQL server is kept while it refuses the login, fails its queries, or is the source
 * of a channel. No PostgreSQL standby is forgotten while a former standby runs without streaming. Ignored servers
 * stay known, and a renamed store keeps its servers if it keeps its seeds. {@code freno serve --database} also adopts
 * the servers that were saved for other addresses of the cluster. It starts in any state of the cluster, unless the
 * login is refused, or a folder with saved servers is not writable.
 *
 * <h2>Rare problems and their remedies</h2>
 *
 * <p>On MySQL and MariaDB, a disconnected server without a known address is skipped or forgotten by a name such as
 * {@code server-id-7@shop}. A known address that leads to a server with other data is skipped until that server is
 * rebuilt. A replica that replicates from an unknown server is pointed at the primary or forgotten; if the unknown
 * server is the new primary, the operator skips the old one. A source to which freno has never logged in, such as a
 * mistyped address, must be forgotten.
 *
 * <p>If a replica is pointed at another cluster while the store's primary is down, two primaries have replicas, and one
 * has no seed. The operator repoints the replicas, and forgets the other primary and the replicas that stay with it. If
 * MySQL has more replication threads than listed replicas, two replicas share a {@code server_id}, or a program such as
 * {@code mysqlbinlog} needs an account of its own.
 *
 * <p>On PostgreSQL, checks are refused for a standby that receives no WAL, until its {@code primary_conninfo} is
 * corrected; for a seed that is a standby with another system identifier; and for a seed that leads to another cluster
 * while the known primary still runs. Each can also be skipped or forgotten.
 *
 * <p>The time of {@code ForgetAfterSeconds} starts anew when freno restarts.
 *
 * <h2>Aurora's status table</h2>
 *
 * <p>A reader's lag is the reported lag plus the age of its row. A row that is older than 10 seconds holds jobs until
 * it is updated or removed, unless it was 5 minutes old when freno connected. A lag of 900,000 ms marks a deleted reader, which is left out.
 * If the writer has no row, the account may not read the table, or the address leads to a reader, checks are refused,
 * and {@code freno change} does not start.
 *
 * <h2>The file of known servers</h2>
 *
 * <p>{@code known-servers/STORE.json} has the {@code Version}, the {@code Seeds}, the {@code Servers} with their
 * addresses and identities, the {@code Forgotten} addresses, the {@code AppliedCommands}, and for PostgreSQL the
 * {@code Timeline}, the {@code Standbys}, the {@code UsedSlots}, the {@code Subscriptions}, the {@code Exclusions}
 * and the {@code LastConnections}.
 * A PostgreSQL store without seeds keeps those in {@code known-servers/standbys-SYSTEMID/STORE.json}. A node replaces
 * the file atomically within a second of a change, and when it stops.
 *
 * <p>{@code freno forget-host db3} is stored for 30 days as a skip of {@code db3@/forgotten}, which matches no host.
 * Each node carries out such a rule once, and notes that in {@code AppliedCommands}.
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
 * command must reach all nodes, including one that is down. Rules already do that, with raft and with a MySQL backend.
 */
@NullMarked
package dev.freno.server.sources.replication;

import org.jspecify.annotations.NullMarked;
