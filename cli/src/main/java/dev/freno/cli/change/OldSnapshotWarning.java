package dev.freno.cli.change;

import dev.freno.change.ChangeJob;
import dev.freno.cli.change.status.ProgressPrinter;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Warns of a session whose snapshot keeps VACUUM or InnoDB's purge from removing the rows that a job deletes or updates.
 * Queries must then read past all those dead rows. Not thread-safe.
 */
final class OldSnapshotWarning {
    /** A snapshot is old from this age on. The warning also looks for one at this interval. */
    private static final Duration OLD = Duration.ofMinutes(1);

    /**
     * Every role can see the snapshots of all sessions, but not when another role's transaction began. Each new snapshot is
     * as old as the oldest transaction that has written, so that transaction comes first. The snapshot of a VACUUM keeps no
     * rows, and neither does that of a session in another database. A WAL sender has the snapshots of its standby.
     */
    private static final String POSTGRES_OLDEST = """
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

    /** Needs the privilege PROCESS. Below REPEATABLE READ, only a running statement has a snapshot. */
    private static final String MYSQL_OLDEST = """
            SELECT p.id AS id, CONCAT(p.user, '@', p.host) AS name, CONCAT(p.id, ' ', trx_started) AS snapshot,
              TIMESTAMPDIFF(SECOND, trx_started, CONVERT_TZ(SYSDATE(), @@time_zone, 'SYSTEM')) AS seconds
            FROM information_schema.innodb_trx JOIN information_schema.processlist p ON p.id = trx_mysql_thread_id
            WHERE p.id <> CONNECTION_ID() AND (trx_isolation_level NOT LIKE 'READ%' OR p.info IS NOT NULL AND p.time >= 60)
            ORDER BY trx_started LIMIT 1""";

    private final ProgressPrinter view;
    private final boolean isPostgres;
    private long nextCheckNanos = System.nanoTime();

    /** Identifies the snapshot that was the oldest at the last check; empty if there was none. */
    private String lastSnapshot = "";

    private String reportedSnapshot = "";

    OldSnapshotWarning(ProgressPrinter view, boolean isPostgres) {
        this.view = view;
        this.isPostgres = isPostgres;
    }

    /** Looks for an old snapshot at the first call, and then once a minute. */
    void warnIfDue(ChangeJob job) {
        if (System.nanoTime() - nextCheckNanos >= 0) {
            nextCheckNanos = System.nanoTime() + OLD.toNanos();
            warn(job);
        }
    }

    /** Names the oldest snapshot, if it is a minute old, or was already the oldest at the last check. */
    void warn(ChangeJob job) {
        List<Map<String, String>> rows =
                BetweenChunks.queryRowsIfPossible(job, isPostgres ? POSTGRES_OLDEST : MYSQL_OLDEST);
        if (rows.isEmpty()) {
            lastSnapshot = "";
            return;
        }
        Map<String, String> session = rows.getFirst();
        String snapshot = session.getOrDefault("snapshot", "");
        String seconds = session.get("seconds");
        Duration age = Duration.ofSeconds(seconds == null || seconds.isEmpty() ? 0 : Long.parseLong(seconds));
        boolean isOld = age.compareTo(OLD) >= 0;
        if ((isOld || snapshot.equals(lastSnapshot)) && !snapshot.equals(reportedSnapshot)) {
            reportedSnapshot = snapshot;
            view.printLine("Warning: session " + session.get("id") + " ("
                    + session.getOrDefault("name", "").replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", " ")
                    + ") has had a snapshot open "
                    + (isOld ? "for " + ProgressPrinter.formatDuration(age) : "while the job ran")
                    + ". Until it ends, " + (isPostgres ? "VACUUM" : "InnoDB")
                    + " cannot remove the dead rows that the job leaves, and queries can get slower.");
        }
        lastSnapshot = snapshot;
    }
}
