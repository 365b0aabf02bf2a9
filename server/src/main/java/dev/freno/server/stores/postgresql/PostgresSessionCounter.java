package dev.freno.server.stores.postgresql;

import dev.freno.server.net.SqlConnection;
import dev.freno.server.stores.probe.ProbeResult.ActiveSessions;
import java.sql.SQLException;

/** Counts the sessions of a PostgreSQL primary that are at work, or that wait for a lock. */
final class PostgresSessionCounter {
    /**
     * On a machine without a free core, much of the queue is between two statements of a transaction. A transaction that
     * has only read does not count: with psycopg or SQLAlchemy, a worker that has selected its next rows waits for its turn
     * in such a transaction, and would look like the application's queue.
     */
    private static final String IS_BETWEEN_STATEMENTS =
            "backend_xid is not null and state_change > clock_timestamp() - interval '250 ms'";

    /** A queue's consumer polls with {@code pg_sleep}. A session that has written sleeps with its locks, and counts. */
    private static final String IS_SLEEPING = "wait_event = 'PgSleep' and backend_xid is null";

    /** A spare scheduler waits for an advisory lock for days, but a request does not. */
    private static final String IS_PARKED =
            "wait_event = 'advisory' and state_change < clock_timestamp() - interval '5 s'";

    /**
     * Without {@code pg_monitor}, the state and type of another role's session are null, but not its snapshot and its
     * transaction id. Autovacuum then differs by having no role, and a standby's WAL sender by having no database.
     */
    private static final String QUERY = """
            select count(*) from pg_catalog.pg_stat_get_activity(null)
            where case
              when state = 'idle' or backend_type <> 'client backend' or usesysid is null or datid is null then false
              when pid = pg_backend_pid() or application_name = 'freno' or query like '/* freno probe %%' then false
              when state is null or state = 'disabled' then backend_xmin is not null or backend_xid is not null
              when state like 'idle in transaction%%' then %s
              else ((%s) or (%s)) is not true end
            """.formatted(IS_BETWEEN_STATEMENTS, IS_SLEEPING, IS_PARKED);

    private PostgresSessionCounter() {}

    static ActiveSessions countSessions(SqlConnection connection) throws SQLException {
        return new ActiveSessions(Integer.parseInt(connection.queryValue(QUERY)), false);
    }
}
