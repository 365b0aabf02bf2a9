package dev.freno.cli.change;

import dev.freno.change.ChangeJob;
import dev.freno.change.RetryPolicy;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.cli.change.status.Slowdowns;
import dev.freno.cli.terminal.DisplayFormat;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * Implements {@code --vacuum} for one PostgreSQL table, including its partitions. Once the table has grown by a tenth, it is
 * vacuumed each time that it grows again, so that the job's further updates reuse the space. Not thread-safe.
 */
final class TableVacuum {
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
    private final RunContext run;
    private long limitBytes = -1;
    private long rowsSinceVacuum;
    private long nextSizeNanos = System.nanoTime();

    private TableVacuum(String table, List<String> partitions, RunContext run) {
        this.table = table;
        this.partitions = partitions;
        this.run = run;
    }

    /**
     * Finds the partitions of a table.
     *
     * @param table a name that does not depend on the search path
     */
    static TableVacuum prepare(ChangeJob job, String table, RunContext run) throws SQLException {
        List<String> partitions = BetweenChunks.queryRows(job, PARTITIONS, table).stream()
                .map(row -> row.getOrDefault("name", ""))
                .toList();
        return new TableVacuum(table, partitions, run);
    }

    /**
     * Throws an {@link IllegalArgumentException} if the account may not vacuum the table or one of its partitions. The check
     * does not use the job's connection, because a script's SET ROLE does not apply to VACUUM.
     */
    static void requireRight(String table, RunContext run) throws SQLException {
        Connection connection = run.sessions().open();
        try {
            String owner = Sql.queryString(connection, FORBIDDEN_OWNERS, table);
            if (!owner.isEmpty()) {
                throw new IllegalArgumentException("--vacuum: this account may not vacuum " + table + ". Log in as "
                        + owner + ", which owns the table, or leave out --vacuum. From PostgreSQL 17 on, the privilege"
                        + " MAINTAIN on the table and its partitions is enough.");
            }
        } finally {
            run.sessions().release(connection);
        }
    }

    /** Records the rows that a chunk has changed in this table, and vacuums the table if it has grown. */
    void vacuumIfGrown(ChangeJob job, long changedRows) throws SQLException, InterruptedException {
        rowsSinceVacuum += changedRows;
        long startNanos = System.nanoTime();
        if (startNanos - nextSizeNanos < 0) {
            return;
        }
        List<Map<String, String>> size = BetweenChunks.queryRowsIfPossible(job, SIZE, table);
        nextSizeNanos = startNanos + INTERVAL_IN_QUERY_TIMES * (System.nanoTime() - startNanos);
        if (size.isEmpty()) {
            return;
        }
        long bytes = Long.parseLong(size.getFirst().getOrDefault("bytes", "0"));
        long rows = Long.parseLong(size.getFirst().getOrDefault("rows", "0"));
        if (limitBytes < 0) {
            limitBytes = bytes + Math.max(LEAST_GROWTH_BYTES, (long) (GROWTH * bytes));
        } else if (bytes > limitBytes && rowsSinceVacuum > LEAST_CHANGED_SHARE * rows) {
            limitBytes = bytes;
            rowsSinceVacuum = 0;
            run.view()
                    .printLine("Vacuuming " + table + ", which has grown to "
                            + DisplayFormat.valueWithUnit((double) bytes, "B") + ".");
            vacuum("");
        }
    }

    /** Vacuums the table after the last job, and updates its statistics. */
    void vacuumAtEnd() throws SQLException, InterruptedException {
        run.view().printLine("Vacuuming " + table + ".");
        vacuum(", ANALYZE");
    }

    /** A failure is only a warning, because the job's result does not depend on VACUUM. */
    private void vacuum(String moreOptions) throws SQLException, InterruptedException {
        RetryPolicy retries = new RetryPolicy();
        for (int i = 0; i < partitions.size(); ) {
            run.stop().runInterruptibly(() -> run.throttler().awaitPermission(Duration.ZERO));
            long startNanos = System.nanoTime();
            try {
                execute("VACUUM (" + OPTIONS + moreOptions + ") " + partitions.get(i));
                i++;
            } catch (GaveWayException gaveWay) {
                SqlFailure failure = SqlFailure.of(gaveWay);
                run.pauseBeforeRetry(retries, failure, "vacuuming again: " + failure.message());
            } catch (SQLException failed) {
                run.stop().throwIfStopRequested();
                run.view()
                        .printLineOnce("Warning: VACUUM of " + table + " has failed: "
                                + SqlFailure.of(failed).message());
                return;
            } finally {
                run.tracker().onSlowedDown(Slowdowns.Cause.VACUUM, Duration.ofNanos(System.nanoTime() - startNanos));
            }
        }
    }

    private void execute(String sql) throws SQLException {
        Connection connection = run.sessions().open();
        CancellableSession session = CancellableSession.fromProxiedConnection(connection);
        // Behind a pooler, a setting would stay with a server connection that the application uses next.
        boolean isOwnSession = session != null && !session.isBehindPooler();
        try (connection;
                Statement statement = connection.createStatement()) {
            connection.setNetworkTimeout(Runnable::run, TIMEOUT_MILLIS);
            if (isOwnSession) {
                statement.execute(SESSION_SETTINGS);
            }
            statement.execute(sql);
            SQLWarning skipped = statement.getWarnings();
            if (skipped != null) {
                run.view().printLineOnce("Warning: " + skipped.getMessage());
            }
        }
    }
}
