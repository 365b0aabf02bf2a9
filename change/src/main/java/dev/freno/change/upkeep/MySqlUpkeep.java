package dev.freno.change.upkeep;

import dev.freno.change.sql.MySqlSessionList;
import dev.freno.change.sql.ProcessListRow;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** MySQL and MariaDB, where InnoDB's purge removes dead rows by itself. */
public final class MySqlUpkeep implements Upkeep {
    /** Needs the privilege PROCESS. */
    private static final String TRANSACTIONS = """
            SELECT trx_mysql_thread_id AS id, trx_isolation_level, CONCAT(trx_mysql_thread_id, ' ', trx_started) AS snapshot,
              TIMESTAMPDIFF(SECOND, trx_started, CONVERT_TZ(SYSDATE(), @@time_zone, 'SYSTEM')) AS seconds
            FROM information_schema.innodb_trx WHERE trx_mysql_thread_id <> CONNECTION_ID() ORDER BY trx_started""";

    private static final int LONG_STATEMENT_SECONDS = 60;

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
        try {
            List<Map<String, String>> transactions = query.rows(TRANSACTIONS);
            if (transactions.isEmpty()) {
                return Optional.empty();
            }
            return MySqlSessionList.joinSessions(transactions, MySqlSessionList.readSessions(query::rows)).stream()
                    .filter(MySqlUpkeep::holdsSnapshot)
                    .findFirst()
                    .map(oldest -> Snapshot.fromRow(
                            oldest.columns(),
                            oldest.session().user() + "@" + oldest.session().host()));
        } catch (SQLException unavailable) {
            // The snapshot only serves a warning.
            return Optional.empty();
        }
    }

    /** Below REPEATABLE READ, only a running statement has a snapshot. */
    private static boolean holdsSnapshot(MySqlSessionList.Transaction transaction) {
        ProcessListRow session = transaction.session();
        boolean isInLongStatement = !session.statement().isEmpty() && session.seconds() >= LONG_STATEMENT_SECONDS;
        return isInLongStatement
                || !transaction
                        .columns()
                        .getOrDefault("trx_isolation_level", "")
                        .startsWith("READ");
    }
}
