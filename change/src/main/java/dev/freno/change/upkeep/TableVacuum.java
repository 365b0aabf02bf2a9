package dev.freno.change.upkeep;

import dev.freno.change.session.DatabaseSession;
import dev.freno.change.session.JobSessions;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * Implements {@code --vacuum} for one PostgreSQL table, including its partitions. Once the table has grown by a tenth, it is
 * vacuumed each time that it grows again, so that the job's further updates reuse the space. Not thread-safe.
 */
public final class TableVacuum {
    private static final String WITH_PARTITIONS = """
            WITH RECURSIVE tree AS (SELECT to_regclass(?)::oid AS member
              UNION SELECT inhrelid FROM pg_catalog.pg_inherits JOIN tree ON inhparent = member)
            SELECT %s FROM tree JOIN pg_catalog.pg_class c ON c.oid = member WHERE relkind = 'r'""";

    private static final String PARTITIONS =
            WITH_PARTITIONS.formatted("relnamespace::regnamespace || '.' || quote_ident(relname) AS name");

    private static final String SIZE = WITH_PARTITIONS.formatted(
            "coalesce(sum(pg_table_size(c.oid)), 0) AS bytes, coalesce(sum(greatest(reltuples, 0)), 0)::bigint AS rows");

    /** PostgreSQL does not reject a VACUUM without the right, but skips the table with a warning. */
    private static final String FORBIDDEN_OWNERS = WITH_PARTITIONS.formatted("relowner::regrole") + " " + """
             AND NOT pg_has_role(relowner, 'USAGE')
             AND NOT (SELECT pg_has_role(datdba, 'USAGE') FROM pg_catalog.pg_database WHERE datname = current_database())
             AND CASE WHEN current_setting('server_version_num')::int >= 170000
               THEN NOT has_table_privilege(c.oid, 'MAINTAIN') ELSE true END LIMIT 1""";

    /**
     * TRUNCATE would take a lock that blocks all reads. SKIP_LOCKED keeps the statement from waiting for a migration, and from
     * cancelling an autovacuum that does the same work.
     */
    private static final String OPTIONS = "SKIP_LOCKED, TRUNCATE false, PARALLEL 0";

    private static final int TIMEOUT_MILLIS =
            Math.toIntExact(Duration.ofHours(6).toMillis());

    /** Slows VACUUM down as autovacuum is by default, and replaces a role's timeout that is meant for its queries. */
    private static final String SESSION_SETTINGS =
            "SELECT set_config('statement_timeout', '" + TIMEOUT_MILLIS + "', false),"
                    + " CASE WHEN current_setting('vacuum_cost_delay') = '0' THEN set_config('vacuum_cost_delay', '2', false) END";

    private static final double GROWTH = 0.1;
    private static final long LEAST_GROWTH_BYTES = 1 << 20;

    /**
     * The job must change this share of the table's rows before each VACUUM. That limits the number of attempts if they free
     * nothing, as beside an old snapshot, or if the application makes the table grow.
     */
    private static final double LEAST_CHANGED_SHARE = 0.05;

    /** The size is read at most once in this multiple of the time that it takes, which grows with the partitions. */
    private static final int INTERVAL_IN_QUERY_TIMES = 10;

    private final String table;
    private final List<String> partitions;
    private final LongSupplier nanoClock;

    private long limitBytes = -1;
    private long rowsSinceVacuum;
    private long nextSizeNanos;
    private long lastQueryNanos;

    private TableVacuum(String table, List<String> partitions, LongSupplier nanoClock) {
        this.table = table;
        this.partitions = partitions;
        this.nanoClock = nanoClock;
        this.nextSizeNanos = nanoClock.getAsLong();
    }

    /**
     * Finds the partitions of a table.
     *
     * @param table a name that does not depend on the search path
     */
    public static TableVacuum prepare(JobQuery query, String table, LongSupplier nanoClock) throws SQLException {
        List<String> partitions = query.rows(PARTITIONS, table).stream()
                .map(row -> row.getOrDefault("name", ""))
                .toList();
        return new TableVacuum(table, partitions, nanoClock);
    }

    /**
     * Throws an {@link IllegalArgumentException} if the account may not vacuum the table or one of its partitions. The check
     * does not use the job's connection, because a script's SET ROLE does not apply to VACUUM.
     */
    public static void requireRight(String table, JobSessions sessions) throws SQLException {
        Connection connection = sessions.open();
        try {
            String owner = Sql.queryString(connection, FORBIDDEN_OWNERS, table);
            if (!owner.isEmpty()) {
                throw new IllegalArgumentException("--vacuum: this account may not vacuum " + table + ". Log in as "
                        + owner + ", which owns the table, or leave out --vacuum. From PostgreSQL 17 on, the privilege"
                        + " MAINTAIN on the table and its partitions is enough.");
            }
        } finally {
            sessions.release(connection);
        }
    }

    public String table() {
        return table;
    }

    public List<String> partitions() {
        return partitions;
    }

    /** Records the rows that a chunk has changed in this table. Returns the table's bytes if it is time to vacuum it. */
    public OptionalLong recordChangedRows(JobQuery query, long changedRows) {
        rowsSinceVacuum += changedRows;
        long startNanos = nanoClock.getAsLong();
        if (startNanos - nextSizeNanos < 0) {
            return OptionalLong.empty();
        }
        List<Map<String, String>> size = query.rowsIfPossible(SIZE, table).toList();
        long queryNanos = nanoClock.getAsLong() - startNanos;
        // Use the shorter of the last two query times, so that a single stall does not suspend the size checks.
        nextSizeNanos = startNanos + INTERVAL_IN_QUERY_TIMES * Math.min(queryNanos, lastQueryNanos);
        lastQueryNanos = queryNanos;
        if (size.isEmpty()) {
            return OptionalLong.empty();
        }
        long bytes = Long.parseLong(size.get(0).getOrDefault("bytes", "0"));
        long rows = Long.parseLong(size.get(0).getOrDefault("rows", "0"));
        if (limitBytes < 0) {
            limitBytes = bytes + Math.max(LEAST_GROWTH_BYTES, (long) (GROWTH * bytes));
        } else if (bytes > limitBytes && rowsSinceVacuum > LEAST_CHANGED_SHARE * rows) {
            limitBytes = bytes;
            rowsSinceVacuum = 0;
            return OptionalLong.of(bytes);
        }
        return OptionalLong.empty();
    }

    /** Vacuums one of the {@link #partitions} in a session of its own. Returns the server's warning if it skips the table. */
    public static Optional<String> vacuum(JobSessions sessions, String partition, boolean analyzes)
            throws SQLException {
        String sql = "VACUUM (" + OPTIONS + (analyzes ? ", ANALYZE" : "") + ") " + partition;
        try (DatabaseSession session = sessions.open();
                BoundStatement statement = BoundStatement.ofPlainText(session, sql)) {
            session.setNetworkTimeout(Runnable::run, TIMEOUT_MILLIS);
            // Behind a pooler, a setting would stay with a server connection that the application uses next.
            if (!session.isBehindPooler()) {
                Sql.execute(session, SESSION_SETTINGS);
            }
            statement.execute();
            return Optional.ofNullable(statement.getWarnings()).map(skipped -> String.valueOf(skipped.getMessage()));
        }
    }
}
