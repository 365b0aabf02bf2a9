package dev.freno.server.stores.postgresql;

import dev.freno.server.net.SqlConnection;
import dev.freno.server.stores.probe.ProbeResult.ActiveSessions;
import java.sql.SQLException;
import java.util.OptionalInt;

/**
 * Defines the active sessions of a PostgreSQL primary, and counts them for the service and for the metric {@code busy}. A
 * session is active if it works, or waits for something that the server owns.
 */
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
     * A job that streams its rows leaves its reader blocked on the socket, or in an open portal, whose {@code state_change}
     * begins anew with each fetch. A young transaction counts, because a backend keeps its wait event until it gets a core.
     */
    private static final String WAITS_FOR_ITS_CLIENT =
            "wait_event_type = 'Client' and xact_start < clock_timestamp() - interval '1 s'";

    /**
     * Without {@code pg_monitor}, the state and type of another role's session are null, but not its snapshot and its
     * transaction id. Autovacuum then differs by having no role, and a standby's WAL sender by having no database.
     */
    private static final String ACTIVE_SESSIONS =
            """
            select count(*) from pg_catalog.pg_stat_get_activity(null)
            where case
              when state = 'idle' or backend_type <> 'client backend' or usesysid is null or datid is null then false
              when pid = pg_backend_pid() or application_name = 'freno' or query like '/* freno probe %%' then false
              when state is null or state = 'disabled' then backend_xmin is not null or backend_xid is not null
              when state like 'idle in transaction%%' then %s
              else ((%s) or (%s) or (%s)) is not true end
            """.formatted(IS_BETWEEN_STATEMENTS, IS_SLEEPING, IS_PARKED, WAITS_FOR_ITS_CLIENT);

    /**
     * Leaves out lock waits, and the sessions that count as active only because they may wait for a core. Returns no row,
     * instead of a wrong number, if the account may not see other sessions.
     */
    private static final String BUSY_SESSIONS = ACTIVE_SESSIONS + """
              and state = 'active' and coalesce(wait_event_type, '') not in ('Lock', 'Client')
            having pg_has_role('pg_read_all_stats', 'usage')
            """;

    private PostgresSessionCounter() {}

    static ActiveSessions countSessions(SqlConnection connection) throws SQLException {
        return new ActiveSessions(Integer.parseInt(connection.queryValue(ACTIVE_SESSIONS)), false);
    }

    /** Counts the active sessions that are at work; empty if the account lacks {@code pg_monitor}. */
    static OptionalInt countBusySessions(SqlConnection connection) throws SQLException {
        String count = connection.queryValue(BUSY_SESSIONS);
        return count.isEmpty() ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(count));
    }
}
