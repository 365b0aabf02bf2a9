package dev.freno.change.upkeep;

import java.util.Optional;

/** MySQL and MariaDB, where InnoDB's purge removes dead rows by itself. */
public final class MySqlUpkeep implements Upkeep {
    /** Needs the privilege PROCESS. Below REPEATABLE READ, only a running statement has a snapshot. */
    private static final String OLDEST_SNAPSHOT = """
            SELECT p.id AS id, CONCAT(p.user, '@', p.host) AS name, CONCAT(p.id, ' ', trx_started) AS snapshot,
              TIMESTAMPDIFF(SECOND, trx_started, CONVERT_TZ(SYSDATE(), @@time_zone, 'SYSTEM')) AS seconds
            FROM information_schema.innodb_trx JOIN information_schema.processlist p ON p.id = trx_mysql_thread_id
            WHERE p.id <> CONNECTION_ID() AND (trx_isolation_level NOT LIKE 'READ%' OR p.info IS NOT NULL AND p.time >= 60)
            ORDER BY trx_started LIMIT 1""";

    @Override
    public String removerOfDeadRows() {
        return "InnoDB";
    }

    @Override
    public String adviceOnShrinking() {
        return "OPTIMIZE TABLE returns the space to the disk, but rebuilds the table and delays the replicas.";
    }

    @Override
    public Optional<Snapshot> findOldestSnapshot(JobQuery query) {
        return query.rowsIfPossible(OLDEST_SNAPSHOT).map(Snapshot::fromRow).findFirst();
    }
}
