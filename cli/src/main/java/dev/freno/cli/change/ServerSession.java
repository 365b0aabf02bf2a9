package dev.freno.cli.change;

import dev.freno.change.sql.Sql;
import dev.freno.server.net.MySqlSessionId;
import dev.freno.server.net.MySqlSessions;
import java.io.IOException;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Identifies one of freno's sessions on the database server, so that a second connection can examine the session, and
 * cancel its statement.
 *
 * <p>Immutable.
 */
sealed interface ServerSession {
    void cancel(Connection other) throws SQLException;

    /** Closes this session's connection while another thread waits for a statement. */
    void abort(Connection own) throws IOException, SQLException;

    /** A session behind a proxy such as ProxySQL, where {@code KILL QUERY} could cancel another client's statement. */
    record BehindMySqlProxy() implements ServerSession {
        @Override
        public void cancel(Connection other) {}

        @Override
        public void abort(Connection own) throws IOException, SQLException {
            MySqlSessions.closeSocket(own);
        }
    }

    /** A session on MySQL or MariaDB. */
    record MySql(MySqlSessionId id) implements ServerSession {
        private static final int NOT_OWNER = 1095;
        private static final int MAX_KILL_ATTEMPTS = 2_000;

        boolean waitsForMetadataLock(Connection other) throws SQLException {
            String waiting = "SELECT id FROM information_schema.processlist WHERE id = ? AND state LIKE 'Waiting for%'";
            return !Sql.queryString(other, waiting, id.number()).isEmpty();
        }

        @Override
        public void abort(Connection own) throws IOException, SQLException {
            MySqlSessions.closeSocket(own);
        }

        @Override
        public void cancel(Connection other) throws SQLException {
            if (!id.isValidOn(other, System::nanoTime)) {
                return;
            }
            // During each call of a stored function, the session belongs to the function's definer.
            for (int attempt = 1; ; attempt++) {
                try {
                    Sql.execute(other, "KILL QUERY " + id.number());
                    return;
                } catch (SQLException refused) {
                    if (refused.getErrorCode() != NOT_OWNER || attempt == MAX_KILL_ATTEMPTS) {
                        throw refused;
                    }
                }
            }
        }
    }

    /** A backend of PostgreSQL, which is found by a condition on {@code pg_stat_activity}. */
    record PostgreSql(String condition, List<Object> values) implements ServerSession {
        /** Selects the backend's pid and the start time of its transaction. */
        static final String IDENTITY = "pg_backend_pid() AS pid, extract(epoch FROM now()) AS began";

        /**
         * Identifies a backend by its pid and a start time, so that a later user of that pid is not cancelled.
         *
         * @param identity a row with {@link #IDENTITY}
         */
        static PostgreSql byPid(Map<String, String> identity, String startColumn) {
            return new PostgreSql(
                    "pid = ? AND extract(epoch FROM " + startColumn + ") < ? + 0.001",
                    List.of(
                            Integer.valueOf(Objects.requireNonNull(identity.get("pid"))),
                            new BigDecimal(Objects.requireNonNull(identity.get("began")))));
        }

        /** Identifies whichever backend runs a statement that begins with this comment. */
        static PostgreSql byComment(String comment) {
            return new PostgreSql("state = 'active' AND starts_with(query, ?)", List.of(comment));
        }

        @Override
        public void cancel(Connection other) throws SQLException {
            Sql.queryString(other, "SELECT pg_cancel_backend(pid)" + fromActivity(), values.toArray());
        }

        @Override
        public void abort(Connection own) throws SQLException {
            own.abort(Runnable::run);
        }

        /**
         * Returns whether another session waits for a lock on a table because of this backend, in a mode behind which the
         * application's reads or writes queue up. A waiting query or {@code ANALYZE} holds up nothing else. Needs no privilege.
         */
        boolean blocksTableLock(Connection other) throws SQLException {
            String blockers = "SELECT unnest(pg_blocking_pids(waiter.pid)) FROM pg_locks waiter"
                    + " WHERE locktype = 'relation' AND NOT granted"
                    + " AND mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')";
            return !Sql.queryString(
                            other, "SELECT pid" + fromActivity() + " AND pid IN (" + blockers + ")", values.toArray())
                    .isEmpty();
        }

        private String fromActivity() {
            return " FROM pg_stat_activity WHERE usename = session_user AND " + condition;
        }
    }
}
