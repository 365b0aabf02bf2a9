package dev.freno.cli.change.pace;

import dev.freno.change.sql.Sql;
import dev.freno.cli.login.Database;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Counts the application's active sessions with queries that need no privilege, and that lock no table. The queries
 * may run within a transaction, which stays open.
 */
public enum SessionCounter {
    /**
     * PostgreSQL hides the state of another role's session, but not whether the session has a snapshot or a transaction id.
     * Autovacuum has no role, and a standby's WAL sender has no database.
     */
    POSTGRESQL {
        private static final String ACTIVE_SESSIONS = """
                SELECT count(*) FROM pg_catalog.pg_stat_get_activity(NULL)
                WHERE (backend_xmin IS NOT NULL OR backend_xid IS NOT NULL) AND usesysid IS NOT NULL AND datid IS NOT NULL
                  AND pid <> pg_backend_pid() AND application_name <> 'freno' AND application_name NOT LIKE 'freno %'
                  AND query NOT LIKE '/* freno %'""";

        // If the state is hidden, a session without a snapshot is idle in its transaction, or is committing.
        private static final String ONLY_WAITING = """
                 AND (coalesce(state <> 'active', backend_xmin IS NULL)
                  OR pid IN (SELECT pid FROM pg_catalog.pg_locks WHERE NOT granted))""";

        @Override
        public double sensitivity() {
            return 1;
        }

        @Override
        public int countActive(Connection connection) throws SQLException {
            return Integer.parseInt(Sql.queryString(connection, ACTIVE_SESSIONS));
        }

        @Override
        public int countWaiting(Connection connection) throws SQLException {
            return Integer.parseInt(Sql.queryString(connection, ACTIVE_SESSIONS + ONLY_WAITING));
        }
    },

    /** MySQL and MariaDB show each account {@code Threads_running}, which includes the session that reads it. */
    MYSQL {
        // Without the privilege PROCESS, the process list has only the account's own sessions.
        private static final String WAITING_SESSIONS = """
                SELECT COUNT(*) FROM information_schema.processlist
                WHERE command LIKE 'Binlog Dump%' OR state = 'User lock' OR state LIKE 'Waiting for%lock'""";

        // Threads_running omits sessions between two statements of a transaction. Most statements that a chunk has
        // delayed have ended before freno reads the variable. RATIONALE.md has the measurement.
        @Override
        public double sensitivity() {
            return 0.5;
        }

        @Override
        public int countActive(Connection connection) throws SQLException {
            return Math.max(0, readStatus(connection, "Threads_running") - 1);
        }

        @Override
        public int countWaiting(Connection connection) throws SQLException {
            return Integer.parseInt(Sql.queryString(connection, WAITING_SESSIONS))
                    + readStatus(connection, "Innodb_row_lock_current_waits");
        }

        private static int readStatus(Connection connection, String variable) throws SQLException {
            String value = Database.queryVariable(connection, "SHOW GLOBAL STATUS LIKE '" + variable + "'");
            // Innodb_row_lock_current_waits is not updated atomically, and can wrap around below 0.
            return value.matches("\\d{1,6}") ? Integer.parseInt(value) : 0;
        }
    };

    /** Returns how much of a chunk's effect a count right after the chunk's statement shows, relative to PostgreSQL. */
    public abstract double sensitivity();

    /**
     * Returns the number of sessions that are running a statement, or waiting within one. On PostgreSQL, sessions count for
     * as long as their transaction has written something. On MySQL and MariaDB, the number includes other jobs.
     */
    public abstract int countActive(Connection connection) throws SQLException;

    /** Returns how many of the active sessions do no work, as far as the account can see. Costs more than counting them all. */
    public abstract int countWaiting(Connection connection) throws SQLException;
}
