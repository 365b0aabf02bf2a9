package dev.freno.cli.jobs;

import dev.freno.change.checkpoint.JobRegistry;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.PostgreSqlDialect;
import dev.freno.cli.change.JobIdentity;
import dev.freno.server.net.MySqlSessionId;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A session of {@code freno change} in the database, as far as the account can see it. Immutable.
 *
 * @param number the pid on PostgreSQL, or the connection id on MySQL
 * @param jobId empty for a release before 1.5
 * @param query the session's running or last statement, without freno's comments; empty if it is hidden
 * @param isOwnedByJob whether the session is proved to serve only the job. A pooler's session also serves the application
 */
record JobSession(long number, String jobId, String account, String host, String query, boolean isOwnedByJob) {
    private static final String ID = "(?<id>[0-9a-f]{" + JobIdentity.ID_DIGITS + "})";
    private static final Pattern NAME = Pattern.compile(JobIdentity.SESSION_NAME + "(?: " + ID + ")?");

    /** Behind a pooler, another comment of freno comes first. */
    private static final Pattern COMMENTS = Pattern.compile(
            "(?<pooled>/\\* freno \\w+ \\*/ )?(?:/\\* " + JobIdentity.SESSION_NAME + " " + ID + " \\*/ )?");

    private static final String HOLDS_LOCK =
            "pid IN (SELECT pid FROM pg_catalog.pg_locks WHERE locktype = 'advisory' AND classid = objid"
                    + " AND objid = " + JobIdentity.OWN_BACKEND_LOCK + ")";

    /**
     * A job with an id uses its session several times a second. One that has been idle for longer belongs to a pooler, which
     * keeps the name of the last client.
     */
    private static final String POSTGRES_SESSIONS = "SELECT (" + HOLDS_LOCK + ")::int AS direct, " + """
            pid AS number, application_name AS name, usename AS account, host(client_addr) AS host,
              CASE WHEN state IS NOT NULL THEN query END AS query
            FROM pg_stat_activity
            WHERE datname = current_database() AND pid <> pg_backend_pid()
              AND (application_name = 'freno change'
                OR (application_name LIKE 'freno change %' OR query LIKE '/* freno %')
                  AND (state IS DISTINCT FROM 'idle' OR state_change > clock_timestamp() - interval '2 s'))
            ORDER BY state_change""";

    /** The backend may have ended since it was listed, and another one may have its pid. */
    private static final String POSTGRES_TERMINATE = """
            SELECT pg_terminate_backend(pid) FROM pg_stat_activity
            WHERE pid = ? AND pid <> pg_backend_pid() AND (application_name = ? OR strpos(query, ?) > 0)""" + " AND " + HOLDS_LOCK;

    private static final String MYSQL_SESSIONS = """
            SELECT id AS number, user AS account, SUBSTRING_INDEX(host, ':', 1) AS host, LEFT(info, 1000) AS query
            FROM information_schema.processlist WHERE db = DATABASE() AND id <> CONNECTION_ID()""";

    /** MySQL's process list has the comment only while a statement runs, so it is read for longer than a job's pauses. */
    private static final int MYSQL_SAMPLES = 30;

    private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(20);
    private static final int NO_SUCH_THREAD_IN_MYSQL = 1094;

    static List<JobSession> findAll(Connection connection) throws SQLException, InterruptedException {
        Map<Long, JobSession> sessions = new LinkedHashMap<>();
        if (Dialect.of(connection) instanceof PostgreSqlDialect) {
            addJobSessions(queryRows(connection, POSTGRES_SESSIONS), Map.of(), sessions);
            return List.copyOf(sessions.values());
        }
        Map<String, String> names = readProgramNames(connection);
        addJobSessions(queryRows(connection, MYSQL_SESSIONS), names, sessions);
        for (int sample = 1; sample < MYSQL_SAMPLES; sample++) {
            Thread.sleep(SAMPLE_INTERVAL);
            addJobSessions(queryRows(connection, MYSQL_SESSIONS + " AND info LIKE '/* freno %'"), names, sessions);
        }
        return List.copyOf(sessions.values());
    }

    private static List<Map<String, String>> queryRows(Connection connection, String sql) throws SQLException {
        return JobRegistry.inTransaction(connection, open -> Sql.queryRows(open, sql));
    }

    /** Returns the names of freno's sessions by their connection id; none if {@code performance_schema} is off or hidden. */
    private static Map<String, String> readProgramNames(Connection connection) throws SQLException {
        Map<String, String> names = new HashMap<>();
        for (String table : List.of("session_connect_attrs", "session_account_connect_attrs")) {
            try {
                for (Map<String, String> row : queryRows(
                        connection,
                        "SELECT processlist_id AS number, attr_value AS name FROM performance_schema." + table
                                + " WHERE attr_name = 'program_name' AND attr_value LIKE 'freno change%'")) {
                    names.put(row.getOrDefault("number", ""), row.getOrDefault("name", ""));
                }
                break;
            } catch (SQLException denied) {
                if (SqlFailure.of(denied).kind() != SqlFailure.Kind.FINAL) {
                    throw denied;
                }
            }
        }
        return names;
    }

    private static void addJobSessions(
            List<Map<String, String>> rows, Map<String, String> names, Map<Long, JobSession> sessions) {
        for (Map<String, String> row : rows) {
            String number = row.getOrDefault("number", "");
            String query = row.getOrDefault("query", "");
            Matcher name = NAME.matcher(row.getOrDefault("name", names.getOrDefault(number, "")));
            Matcher comments = COMMENTS.matcher(query);
            boolean isNamed = name.matches();
            String id = comments.lookingAt() && comments.group("id") != null
                    ? comments.group("id")
                    : isNamed ? name.group("id") : null;
            if (id != null || isNamed) {
                JobSession session = new JobSession(
                        Long.parseLong(number),
                        id == null ? "" : id,
                        row.getOrDefault("account", ""),
                        row.getOrDefault("host", ""),
                        query.substring(comments.end()),
                        comments.group("pooled") == null && !"0".equals(row.get("direct")));
                sessions.merge(session.number(), session, JobSession::moreTelling);
            }
        }
    }

    /** Prefers the session whose statement changes rows to one that reads the catalog or sets a timeout. */
    static JobSession moreTelling(JobSession one, JobSession other) {
        return other.changesRows() && !one.changesRows() ? other : one;
    }

    boolean changesRows() {
        return query.matches("(?is)\\s*(DELETE|UPDATE|INSERT|REPLACE|WITH)\\b.*") && !query.contains("freno_jobs");
    }

    /** Ends the session, unless it has ended by itself. The server decides whether the account may. */
    void terminate(Connection connection) throws SQLException {
        try {
            if (Dialect.of(connection) instanceof PostgreSqlDialect) {
                String name = JobIdentity.SESSION_NAME + " " + jobId;
                Sql.queryRows(connection, POSTGRES_TERMINATE, number, name, "/* " + name + " */ ");
            } else {
                if (MySqlSessionId.of(connection, System::nanoTime) == null) {
                    throw new SQLException(
                            "a proxy could take that number for another session. Connect to the server directly");
                }
                Sql.execute(connection, "KILL CONNECTION " + number);
            }
        } catch (SQLException failed) {
            if (failed.getErrorCode() != NO_SUCH_THREAD_IN_MYSQL) {
                throw failed;
            }
        }
    }
}
