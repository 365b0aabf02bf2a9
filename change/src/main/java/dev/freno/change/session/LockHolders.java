package dev.freno.change.session;

import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.sql.MySqlSessionList;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.PostgreSqlDialect;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Names the session whose lock a job has waited for. The wait is over by then, so only PostgreSQL can prove the holder, by
 * the {@code xmax} of a locked row. Otherwise the oldest transaction that holds locks is named as the probable holder.
 */
public final class LockHolders {
    /** Lists the sessions that have written to or locked the table, one of its partitions, or a related table. */
    private static final String POSTGRESQL_SESSIONS = """
            WITH RECURSIVE part (id) AS (
              SELECT to_regclass(?)::oid UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id),
            related (id) AS (SELECT id FROM part
              UNION SELECT conrelid FROM pg_constraint JOIN part ON confrelid = id
              UNION SELECT confrelid FROM pg_constraint JOIN part ON conrelid = id)
            SELECT pid AS id, usename AS account, application_name AS application, state,
              floor(extract(epoch FROM clock_timestamp() - xact_start)) AS seconds,
              CASE WHEN backend_xid::text = ? THEN 'yes' END AS is_proven
            FROM pg_stat_activity
            WHERE pid <> pg_backend_pid() AND datname = current_database() AND usename IS NOT NULL AND pid IN (
              SELECT pid FROM pg_locks JOIN related ON relation = id WHERE granted AND mode <> 'AccessShareLock')
            ORDER BY is_proven, age(backend_xid) DESC NULLS LAST LIMIT 1""";

    private static final String PREPARED_TRANSACTION =
            "SELECT quote_literal(gid) FROM pg_prepared_xacts WHERE transaction::text = ?";

    /** Needs the privilege {@code PROCESS}. */
    private static final String MYSQL_TRANSACTIONS = """
            SELECT trx_mysql_thread_id AS id, DATABASE() AS job_db,
              TIMESTAMPDIFF(SECOND, trx_started, CONVERT_TZ(NOW(), @@time_zone, 'SYSTEM')) AS seconds
            FROM information_schema.innodb_trx WHERE trx_mysql_thread_id <> CONNECTION_ID() AND trx_lock_structs > 0
            ORDER BY trx_started""";

    private LockHolders() {}

    /**
     * Returns a sentence about the holder; empty if there is no candidate. Must be called between transactions.
     *
     * @param lockedRow the key of a row that is probably locked, if one is known
     */
    public static String describe(TransactionRunner transactions, TableKey key, @Nullable RowKey lockedRow) {
        return transactions.dialect() instanceof PostgreSqlDialect
                ? describeOnPostgreSql(transactions, key, lockedRow)
                : describeOnMySql(transactions);
    }

    private static String describeOnMySql(TransactionRunner transactions) {
        try {
            return transactions.runReadOnly(TransactionPurpose.CHANGE, LockHolders::describeMySqlHolder);
        } catch (SQLException hidden) {
            transactions.rollBackOrDisconnect();
            return SqlFailure.of(hidden).kind() == SqlFailure.Kind.FINAL
                            && !MySqlSessionList.isCausedByStatementText(hidden)
                    ? "Without the privilege PROCESS, the account cannot see which session holds the lock."
                    : "";
        }
    }

    /** A session that uses the job's database is the most likely holder. */
    private static String describeMySqlHolder(Connection connection) throws SQLException {
        List<MySqlSessionList.Transaction> candidates = MySqlSessionList.joinSessions(
                Sql.queryRows(connection, MYSQL_TRANSACTIONS),
                MySqlSessionList.readSessions(sql -> Sql.queryRows(connection, sql)));
        return describeFirst(candidates.stream()
                .sorted(Comparator.comparing(holder ->
                        !holder.session().database().equals(holder.columns().get("job_db"))))
                .map(holder -> Map.of(
                        "id", holder.session().id(),
                        "account", holder.session().user(),
                        "state", holder.session().isIdle() ? "idle in transaction" : "active",
                        "seconds", holder.columns().getOrDefault("seconds", "")))
                .toList());
    }

    private static String describeOnPostgreSql(
            TransactionRunner transactions, TableKey key, @Nullable RowKey lockedRow) {
        try {
            String xmax = lockedRow == null ? "" : readXmax(transactions, key, lockedRow);
            return transactions.runReadOnly(
                    TransactionPurpose.CHANGE, connection -> describePostgresHolder(connection, key, xmax));
        } catch (SQLException hidden) {
            transactions.rollBackOrDisconnect();
            return "";
        }
    }

    /** Returns the id of the transaction that has locked a row; empty if the role may read only some columns. */
    private static String readXmax(TransactionRunner transactions, TableKey key, RowKey row) throws SQLException {
        Condition condition = key.chunkCondition(new ChunkRows.ByKeys(List.of(row)));
        String select = "SELECT xmax FROM " + key.table();
        return transactions.runReadOnly(
                TransactionPurpose.CHANGE,
                connection -> Sql.isStatementAllowed(connection, select + " LIMIT 0")
                        ? Sql.queryString(
                                connection,
                                select + " WHERE " + condition.sql(),
                                condition.values().toArray())
                        : "");
    }

    private static String describePostgresHolder(Connection connection, TableKey key, String xmax) throws SQLException {
        String prepared = Sql.queryString(connection, PREPARED_TRANSACTION, xmax);
        return prepared.isEmpty()
                ? describeFirst(Sql.queryRows(connection, POSTGRESQL_SESSIONS, key.table(), xmax))
                : "The lock is held by the prepared transaction " + toPrintable(prepared) + ".";
    }

    private static String describeFirst(List<Map<String, String>> sessions) {
        if (sessions.isEmpty()) {
            return "";
        }
        Map<String, String> session = sessions.get(0);
        List<String> details = new ArrayList<>();
        addDetail(details, "user %s", session.get("account"));
        addDetail(details, "application %s", session.get("application"));
        addDetail(details, "%s", session.get("state"));
        addDetail(details, "transaction open for %s s", session.get("seconds"));
        return "The lock is " + (session.getOrDefault("is_proven", "").isEmpty() ? "probably " : "")
                + "held by session " + session.get("id") + " (" + String.join(", ", details) + ").";
    }

    private static void addDetail(List<String> details, String format, @Nullable String value) {
        if (value != null && !value.isEmpty()) {
            details.add(format.formatted(toPrintable(value)));
        }
    }

    /** Other users choose these names, which must not send control sequences to the terminal. */
    private static String toPrintable(String name) {
        return name.replaceAll("\\p{Cc}", "?");
    }
}
