package dev.freno.change.upkeep;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** PostgreSQL, where dead rows stay until {@code VACUUM}, and where slots and the archiver can keep WAL. */
public final class PostgreSqlUpkeep implements Upkeep {
    /**
     * Every role can see the snapshots of all sessions, but not when another role's transaction began. Each new snapshot is
     * as old as the oldest transaction that has written, so that transaction comes first. The snapshot of a VACUUM keeps no
     * rows, and neither does that of a session in another database. A WAL sender has the snapshots of its standby.
     */
    private static final String OLDEST_SNAPSHOT = """
            SELECT pid AS id, concat_ws(', ', usename, nullif(application_name, '')) AS name,
              floor(extract(epoch FROM clock_timestamp() - xact_start)) AS seconds,
              concat_ws(' ', pid, coalesce(backend_xid, backend_xmin),
                (SELECT min(virtualtransaction) FROM pg_catalog.pg_locks l WHERE l.pid = a.pid)) AS snapshot
            FROM pg_catalog.pg_stat_activity a
            WHERE (backend_xid IS NOT NULL OR backend_xmin IS NOT NULL AND coalesce(datname = current_database(), true))
              AND usesysid IS NOT NULL AND pid <> pg_backend_pid()
              AND pid NOT IN (SELECT pid FROM pg_catalog.pg_stat_progress_vacuum)
            ORDER BY greatest(age(backend_xid), age(backend_xmin)) DESC, age(backend_xid) DESC NULLS LAST, xact_start, pid
            LIMIT 1""";

    private static final String WAL_POSITION =
            "SELECT pg_catalog.pg_wal_lsn_diff(pg_catalog.pg_current_wal_insert_lsn(), '0/0')::bigint AS bytes";

    /** An empty archive_command is no failure, but the server keeps all WAL until a command is set. */
    private static final String WAL_KEEPERS = """
            (SELECT 'the replication slot ' || slot_name || CASE WHEN active
                 THEN ' is ' || pg_size_pretty(pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn)) || ' behind'
                 ELSE ' has no consumer' END AS cause
             FROM pg_catalog.pg_replication_slots
             WHERE wal_status <> 'lost' AND (NOT active OR pg_wal_lsn_diff(pg_current_wal_lsn(), restart_lsn) > 2 ^ 30)
             ORDER BY restart_lsn, slot_name LIMIT 5)
            UNION ALL
            SELECT 'archiving of WAL fails (see pg_stat_archiver)' FROM pg_catalog.pg_stat_archiver
            WHERE current_setting('archive_mode') <> 'off' AND last_failed_time > coalesce(last_archived_time, '-infinity')
            UNION ALL
            SELECT 'archive_mode is on, but archive_command is empty'
            WHERE current_setting('archive_mode') <> 'off' AND current_setting('archive_command') = ''
              AND coalesce(current_setting('archive_library', true), '') = ''""";

    private static final String QUALIFIED_NAME =
            "SELECT relnamespace::regnamespace || '.' || quote_ident(relname) AS name"
                    + " FROM pg_catalog.pg_class WHERE oid = to_regclass(?) AND relkind IN ('r', 'p')";

    @Override
    public String removerOfDeadRows() {
        return "VACUUM";
    }

    @Override
    public String adviceOnShrinking() {
        return "pg_repack returns the space to the disk; so does VACUUM FULL, which blocks all use of the table.";
    }

    @Override
    public boolean growsWithUpdates() {
        return true;
    }

    @Override
    public Optional<Snapshot> findOldestSnapshot(JobQuery query) {
        return query.rowsIfPossible(OLDEST_SNAPSHOT).map(Snapshot::fromRow).findFirst();
    }

    @Override
    public List<String> findWalKeepers(JobQuery query) {
        return query.rowsIfPossible(WAL_KEEPERS)
                .map(row -> row.getOrDefault("cause", ""))
                .toList();
    }

    @Override
    public OptionalLong readWalPosition(JobQuery query) {
        return query.rowsIfPossible(WAL_POSITION)
                .mapToLong(row -> Long.parseLong(row.getOrDefault("bytes", "0")))
                .findFirst();
    }

    @Override
    public Optional<String> findTableToVacuum(JobQuery query, String table) throws SQLException {
        return query.rows(QUALIFIED_NAME, table).stream()
                .map(row -> row.getOrDefault("name", ""))
                .findFirst();
    }
}
