package dev.freno.server.stores.postgresql;

import dev.freno.core.reading.ReadingExplanation;
import dev.freno.core.time.TimeSource;
import dev.freno.server.net.SqlConnection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Detects whether {@code default_transaction_read_only} is on for jobs on a PostgreSQL primary. A setting for the
 * database takes precedence, then a setting for all roles, then the server's configuration. freno cannot see a setting
 * for the job's own role.
 *
 * <p>A setting for freno's own role does not apply to jobs, and hides the server's value from freno. One instance per
 * connection.
 */
final class ReadOnlyDetector {
    /**
     * The time between two reads of the read-only setting. The query is costly, because it scans all of
     * {@code pg_settings}.
     */
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(1);

    /**
     * Reads {@code default_transaction_read_only} for the database (unless that is {@code postgres}, freno's default),
     * for all roles, and for the server unless hidden. Further columns: whether a setting hides the server's value from
     * new connections, the read-only databases if none is configured, and whether freno may read the configuration
     * files.
     */
    private static final String SETTINGS = """
            with here as (select oid, datname from pg_database where datname = current_database()),
              configured as (select setdatabase, setrole, split_part(setting, '=', 2)::boolean as is_on
                from pg_db_role_setting, unnest(setconfig) setting
                where split_part(setting, '=', 1) = 'default_transaction_read_only')
            select
              (select is_on from configured where setrole = 0 and setdatabase = here.oid and datname <> 'postgres'),
              (select is_on from configured where setrole = 0 and setdatabase = 0),
              (select setting::boolean from pg_settings where name = 'default_transaction_read_only'
                and source in ('default', 'environment variable', 'configuration file', 'command line')),
              exists (select from configured where setdatabase in (0, here.oid)
                and setrole in (0, (select oid from pg_roles where rolname = session_user))),
              (select left(string_agg(datname, ', ' order by datname), 100) from configured join pg_database other on other.oid = setdatabase
                where setrole = 0 and is_on and here.datname = 'postgres'),
              has_function_privilege('pg_show_all_file_settings()', 'execute')
            from here
            """;

    /**
     * The names of the levels at which read-only can be set, most specific first, in the order of the query's columns.
     */
    private static final List<String> SETTING_LEVELS = List.of("its database", "all roles", "the server");

    private static final String SETTING = "default_transaction_read_only";

    private static final String IN_FILES = """
            select coalesce((select setting::boolean from pg_show_all_file_settings()
              where lower(name) = 'default_transaction_read_only' and error is null order by seqno desc limit 1), false)
            """;

    private final SqlConnection connection;
    private final TimeSource moments;
    /** When the read-only setting was last read; 0 for never. */
    private long readNanos;
    /**
     * Whether the connection still has a {@code default_transaction_read_only} setting that has since been removed from
     * its role or database, as happens with a pooler's long-lived connections.
     */
    private boolean isPooled;

    private ReadOnlyState state = new ReadOnlyState(false, null);

    /**
     * Whether the primary is read-only for jobs.
     *
     * @param note a clause that gives the reason or a caveat; null for none
     */
    record ReadOnlyState(boolean isReadOnly, @Nullable String note) {
        @Nullable ReadingExplanation toExplanation() {
            return note == null ? null : ReadingExplanation.of(note);
        }
    }

    ReadOnlyDetector(SqlConnection connection, TimeSource moments) {
        this.connection = connection;
        this.moments = moments;
    }

    ReadOnlyState currentState() throws SQLException {
        long now = moments.now().nanos();
        if (readNanos == 0 || now - readNanos > REFRESH_INTERVAL.toNanos()) {
            state = parseSettings(connection.query(SETTINGS).rows().getFirst());
            readNanos = now;
        }
        return state;
    }

    private ReadOnlyState parseSettings(@Nullable Object[] row) throws SQLException {
        String others = row[4] == null ? null : "read-only databases: " + row[4];
        for (int level = 0; level < SETTING_LEVELS.size(); level++) {
            if (row[level] != null) {
                boolean isReadOnly = "t".equals(row[level]);
                return new ReadOnlyState(
                        isReadOnly, isReadOnly ? SETTING + " is on for " + SETTING_LEVELS.get(level) : others);
            }
        }
        if ("t".equals(row[5])) {
            boolean isReadOnly = "t".equals(connection.query(IN_FILES).rows().getFirst()[0]);
            return new ReadOnlyState(isReadOnly, isReadOnly ? SETTING + " is on for the server" : others);
        }
        boolean hasOutdatedSetting = "f".equals(row[3]);
        if (hasOutdatedSetting && readNanos != 0 && !isPooled) {
            connection.close();
            throw new SQLException("its settings have changed since the connection was opened");
        }
        isPooled |= hasOutdatedSetting;
        String hidden = "its " + SETTING + " is overridden by a setting of freno's account or database";
        return new ReadOnlyState(false, others == null ? hidden : others + "; " + hidden);
    }
}
