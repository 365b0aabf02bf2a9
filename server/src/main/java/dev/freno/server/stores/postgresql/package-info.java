/**
 * Probes PostgreSQL servers: their roles and WAL positions, and the consumers of a primary, which are replication
 * slots, the WAL archiver, and snapshots that hold back vacuum.
 *
 * <p>For example, the primary's {@code pg_current_wal_flush_lsn()} is {@code 0/5000} at 12:00:00.0. A standby whose
 * {@code pg_last_wal_replay_lsn()} has reached {@code 0/5000} at 12:00:00.3 lags by at most 0.3 s.
 *
 * <p>Slots are read at most twice a second, the archiver every 5 s, and snapshots every 10 s. A query that a standby
 * cancels for a conflict with recovery is repeated at once, and shows in the standby's log. Each node calls
 * {@code pg_log_standby_snapshot()} at most once for 16 MB of WAL, and after the end of a transaction that has held a
 * slot back.
 *
 * <p>Standbys in {@code pg_stat_replication} that share both name and address are called
 * {@code standby.NAME.pid.PID}, so a skip of one ends when it reconnects. If one of two is missing, no matter which,
 * it is reported as {@code standby.NAME.no2}. After a loss of power, a standby has a dead row until
 * {@code wal_sender_timeout}, which is ignored if a new row has the same name and address.
 *
 * <p>A promoted standby is recognised by the {@code application_name} in its {@code primary_conninfo}, its
 * {@code cluster_name} or its address. Otherwise it is the one that remains when all others have reconnected, unless
 * {@code primary_conninfo} was cleared and the server restarted. A primary that is restored to before a failover is
 * recognised by its {@code cluster_name} or address, once the other server streams from it.
 *
 * <h2>Cascades and listed hosts</h2>
 *
 * <p>{@code CascadeFinder} adds the rows of {@code pg_stat_replication} on each standby to those of the primary, and all are
 * compared with the primary's position. It also finds the rows of the store's listed hosts, which only the metric {@code lag}
 * measures, so that a standby has one name. A standby is polled every two seconds, and with each probe while it feeds an
 * unlisted standby. The first probe waits up to three seconds for those logins.
 *
 * <p>If another cluster takes the primary's address in a store without seeds, {@code CutOffStandbys} asks the standbys of the former
 * cluster once. The new cluster must have a standby with the name of each one that still answers and is cut off.
 *
 * <h2>Slots that hold jobs</h2>
 *
 * <p>The time of a consumer's last progress is kept in memory, so after a restart of freno, an abandoned slot may hold
 * jobs for another ten minutes. A lost slot holds no jobs. A base backup does not count as use of a physical slot.
 */
@NullMarked
package dev.freno.server.stores.postgresql;

import org.jspecify.annotations.NullMarked;
