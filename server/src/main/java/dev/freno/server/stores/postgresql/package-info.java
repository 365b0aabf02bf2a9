/**
 * Probes PostgreSQL servers: their roles and WAL positions, and the consumers of a primary, which are replication
 * slots, the WAL archiver, and snapshots that hold back vacuum.
 *
 * <p>For example, the primary's {@code pg_current_wal_flush_lsn()} is {@code 0/5000} at 12:00:00.0. A standby whose
 * {@code pg_last_wal_replay_lsn()} has reached {@code 0/5000} at 12:00:00.3 lags by at most 0.3 s.
 */
@NullMarked
package dev.freno.server.stores.postgresql;

import org.jspecify.annotations.NullMarked;
