package dev.freno.server.stores.postgresql;

import dev.freno.server.net.QueryResult;
import dev.freno.server.net.SqlConnection;
import dev.freno.server.stores.probe.DatabaseSession.AccountStatistics;
import dev.freno.server.stores.probe.DatabaseSession.StatisticsUnavailable;
import dev.freno.server.stores.probe.DatabaseSession.WritesByAccount;
import dev.freno.server.stores.probe.WriterStatistics.WriteVolumeUnit;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads how many WAL bytes each role has written on a primary, from {@code pg_stat_statements}, or else from the
 * per-session statistics of PostgreSQL 18, which miss a session's last writes. Both count a statement only when it
 * ends; the total WAL growth shows how much is missing. One instance per connection.
 */
final class RoleWalStatsReader {
    private static final int MIN_VERSION_WITH_SESSION_STATS = 180_000;

    private static final String SERVER = "select pg_postmaster_start_time(), pg_current_wal_insert_lsn() - '0/0',"
            + " current_setting('server_version_num'),"
            + " (select quote_ident(nspname) from pg_extension join pg_namespace n on n.oid = extnamespace"
            + " where extname = 'pg_stat_statements'), current_user";

    /**
     * Reads each session's WAL bytes. Without {@code pg_monitor}, {@code backend_start} is null for other roles'
     * sessions.
     */
    private static final String SESSIONS = "select usename, concat(pid, ' ', backend_start), wal_bytes"
            + " from pg_stat_activity, pg_stat_get_backend_wal(pid) where usename is not null and wal_bytes > 0";

    private Map<String, Long> sessions = Map.of();

    /** The WAL bytes of each role, summed over all sessions seen so far. */
    private final Map<String, Long> written = new HashMap<>();

    AccountStatistics readStatistics(SqlConnection connection) throws SQLException {
        @Nullable Object[] server = connection.query(SERVER).rows().getFirst();
        String started = String.valueOf(server[0]);
        long log = Long.parseLong(String.valueOf(server[1]));
        if (server[3] != null) {
            // pg_stat_statements(false) omits the query texts, which the server would have to read from a file.
            QueryResult result = connection.query(
                    "select rolname, sum(wal_bytes) from " + server[3] + ".pg_stat_statements(false) s"
                            + " join pg_roles r on r.oid = s.userid where wal_bytes > 0 group by 1",
                    WritesByAccount.MAX_ACCOUNTS);
            Map<String, Long> byRole = new HashMap<>();
            result.rows().forEach(row -> byRole.put(String.valueOf(row[0]), Long.valueOf(String.valueOf(row[1]))));
            byRole.remove(String.valueOf(server[4]));
            return result.rowCount() > WritesByAccount.MAX_ACCOUNTS
                    ? tooManyRolesResult()
                    : new WritesByAccount(WriteVolumeUnit.BYTES, started, byRole, log);
        }
        if (Integer.parseInt(String.valueOf(server[2])) < MIN_VERSION_WITH_SESSION_STATS) {
            return new StatisticsUnavailable(
                    "the primary does not count writes: add pg_stat_statements to shared_preload_libraries,"
                            + " and create extension pg_stat_statements in the database that freno logs in to");
        }
        QueryResult result = connection.query(SESSIONS, WritesByAccount.MAX_ACCOUNTS);
        if (result.rowCount() > WritesByAccount.MAX_ACCOUNTS) {
            return tooManyRolesResult();
        }
        Map<String, Long> latest = new HashMap<>();
        for (@Nullable Object[] row : result.rows()) {
            String session = String.valueOf(row[1]);
            long bytes = Long.parseLong(String.valueOf(row[2]));
            latest.put(session, bytes);
            written.merge(String.valueOf(row[0]), bytes - sessions.getOrDefault(session, 0L), Long::sum);
        }
        sessions = latest;
        written.remove(String.valueOf(server[4]));
        return new WritesByAccount(WriteVolumeUnit.BYTES, started, written, log);
    }

    private static StatisticsUnavailable tooManyRolesResult() {
        return new StatisticsUnavailable(
                "the primary has more than " + WritesByAccount.MAX_ACCOUNTS + " roles or sessions that write");
    }
}
