package dev.freno.server.stores.postgresql;

import dev.freno.server.net.SqlConnection;
import dev.freno.server.net.Table;
import dev.freno.server.stores.probe.ServerSession.Accounts;
import dev.freno.server.stores.probe.ServerSession.NotCounted;
import dev.freno.server.stores.probe.ServerSession.WrittenByAccount;
import dev.freno.server.stores.report.Writers.Unit;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How many bytes of the log each role has written on a primary: by {@code pg_stat_statements}, or else, from PostgreSQL 18 on, by what each
 * session has written, of which the last bit is lost when it ends. Both count a statement when it is over; how far the log itself has come
 * shows what is missing. For one connection.
 */
final class WritingRoles {
    private static final int BY_SESSION = 180_000;

    private static final String SERVER = "select pg_postmaster_start_time(), pg_current_wal_insert_lsn() - '0/0',"
            + " current_setting('server_version_num'),"
            + " (select quote_ident(nspname) from pg_extension join pg_namespace n on n.oid = extnamespace"
            + " where extname = 'pg_stat_statements'), current_user";

    /** Without {@code pg_monitor}, the start of another role's session is null. */
    private static final String SESSIONS = "select usename, concat(pid, ' ', backend_start), wal_bytes"
            + " from pg_stat_activity, pg_stat_get_backend_wal(pid) where usename is not null and wal_bytes > 0";

    private Map<String, Long> sessions = Map.of();

    /** Of all sessions that there were. */
    private final Map<String, Long> written = new HashMap<>();

    Accounts ask(SqlConnection connection) throws SQLException {
        @Nullable Object[] server = connection.query(SERVER).rows().getFirst();
        String started = String.valueOf(server[0]);
        long log = Long.parseLong(String.valueOf(server[1]));
        if (server[3] != null) {
            // Without the texts of the statements, which are in a file.
            Table told = connection.query(
                    "select rolname, sum(wal_bytes) from " + server[3] + ".pg_stat_statements(false) s"
                            + " join pg_roles r on r.oid = s.userid where wal_bytes > 0 group by 1",
                    WrittenByAccount.MAX_ACCOUNTS);
            Map<String, Long> byRole = new HashMap<>();
            told.rows().forEach(row -> byRole.put(String.valueOf(row[0]), Long.valueOf(String.valueOf(row[1]))));
            byRole.remove(String.valueOf(server[4]));
            return told.rowCount() > WrittenByAccount.MAX_ACCOUNTS
                    ? tooMany()
                    : new WrittenByAccount(Unit.BYTES, started, byRole, log);
        }
        if (Integer.parseInt(String.valueOf(server[2])) < BY_SESSION) {
            return new NotCounted("the primary does not count it: add pg_stat_statements to shared_preload_libraries,"
                    + " and create extension pg_stat_statements in the database that freno logs in to");
        }
        Table told = connection.query(SESSIONS, WrittenByAccount.MAX_ACCOUNTS);
        if (told.rowCount() > WrittenByAccount.MAX_ACCOUNTS) {
            return tooMany();
        }
        Map<String, Long> latest = new HashMap<>();
        for (@Nullable Object[] row : told.rows()) {
            String session = String.valueOf(row[1]);
            long bytes = Long.parseLong(String.valueOf(row[2]));
            latest.put(session, bytes);
            written.merge(String.valueOf(row[0]), bytes - sessions.getOrDefault(session, 0L), Long::sum);
        }
        sessions = latest;
        written.remove(String.valueOf(server[4]));
        return new WrittenByAccount(Unit.BYTES, started, written, log);
    }

    private static NotCounted tooMany() {
        return new NotCounted(
                "the primary has more than " + WrittenByAccount.MAX_ACCOUNTS + " roles or sessions that write");
    }
}
