package dev.freno.change.checkpoint;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Saves the values that a stopped script needs again: the MySQL user variables that it sets before a job, and the time of
 * its conditions. Each list of values is stored in one row of {@code freno_jobs}, one value per line of the column
 * {@code done_to}. An empty {@code ends_at} distinguishes that row from a checkpoint.
 *
 * <p>Connections must be in auto-commit mode.
 */
public final class UserVariableStore {
    /** The capacity of a MySQL {@code TEXT} column. */
    private static final int MAX_CHARACTERS = 65_535;

    private UserVariableStore() {}

    private static String jobsTableRowName(String job) {
        return String.format(Locale.ROOT, "%.100s %08x variables", job, job.hashCode());
    }

    /** Reads the saved variable values of a job; null if there are none, or if {@code freno_jobs} is not readable. */
    public static @Nullable List<String> read(Connection connection, String job) throws SQLException {
        List<Map<String, String>> rows = findRows(connection, job);
        return rows.isEmpty()
                ? null
                : rows.get(0).getOrDefault("done_to", "").lines().toList();
    }

    private static List<Map<String, String>> findRows(Connection connection, String job) throws SQLException {
        try {
            return Sql.queryRows(
                    connection,
                    "SELECT name, done_to FROM freno_jobs WHERE " + RowNames.HAS_NAME
                            + " AND done_to <> '' ORDER BY started_at, name",
                    RowNames.valuesToFind(jobsTableRowName(job)));
        } catch (SQLException failed) {
            rethrowIfRetryable(failed);
            return List.of();
        }
    }

    /**
     * Saves the values of a job's variables, and returns the stored values. If the account cannot use {@code freno_jobs},
     * returns null; the job reports that problem later.
     *
     * @param table the table that the job changes, whose users get access to a new {@code freno_jobs}; can be empty
     * @param values the values, which must not contain line breaks
     * @param replaces false to keep any values that are already saved, as by a concurrent run of the same script
     */
    public static @Nullable List<String> write(
            Connection connection,
            String job,
            String table,
            List<String> values,
            boolean replaces,
            Consumer<String> notices)
            throws SQLException {
        Dialect dialect = Dialect.of(connection);
        String text = String.join("\n", values);
        if (text.length() > MAX_CHARACTERS) {
            throw new RefusedException(
                    Reason.INPUT_TOO_LARGE,
                    "the variables of this script are too long to be saved for a restart."
                            + " Write their values into the statements");
        }
        try {
            if (JobsTable.ensureUsable(connection, dialect, table)) {
                notices.accept(JobsTable.CREATED);
            }
        } catch (SQLException failed) {
            rethrowIfRetryable(failed);
            return null;
        }
        String origin = RowNames.readOrigin(connection, dialect);
        if (replaces) {
            for (Map<String, String> row : findRows(connection, job)) {
                if (!row.getOrDefault("name", "").endsWith(origin)) {
                    empty(connection, row.getOrDefault("name", ""));
                }
            }
        }
        Sql.execute(
                connection,
                "INSERT INTO freno_jobs (name, done_to, work, ends_at, about, chunks, seen, changed, finished)"
                        + " VALUES (?, ?, '', '', 0, 0, 0, 0, TRUE)"
                        + " " + JobsTableDialect.of(dialect).upsertClause()
                        + (replaces ? " done_to = ?" : " done_to = COALESCE(freno_jobs.done_to, ?)"),
                RowNames.stem(jobsTableRowName(job)) + origin,
                text,
                text);
        List<String> saved = replaces ? values : read(connection, job);
        return saved == null ? values : saved;
    }

    /** Deletes the saved variables of a job. Empties the row instead if the account or this server may not delete it. */
    public static void remove(Connection connection, String job) throws SQLException {
        Dialect dialect = Dialect.of(connection);
        for (Map<String, String> row : findRows(connection, job)) {
            String name = row.getOrDefault("name", "");
            if (!RowNames.mayDelete(dialect, name, RowNames.readOrigin(connection, dialect))
                    || !tryDelete(connection, name)) {
                empty(connection, name);
            }
        }
    }

    /** Empties the saved values of a job, unless a concurrent run has replaced them. */
    public static void discardIfUnchanged(Connection connection, String job, List<String> values) throws SQLException {
        List<Map<String, String>> rows = findRows(connection, job);
        if (rows.isEmpty()
                || !rows.get(0).getOrDefault("done_to", "").lines().toList().equals(values)) {
            return;
        }
        // After a failover, the job has a row from each server.
        for (Map<String, String> row : rows) {
            Sql.execute(
                    connection,
                    "UPDATE freno_jobs SET done_to = NULL WHERE name = ? AND done_to = ?",
                    row.getOrDefault("name", ""),
                    row.getOrDefault("done_to", ""));
        }
    }

    private static void empty(Connection connection, String name) throws SQLException {
        Sql.execute(connection, "UPDATE freno_jobs SET done_to = NULL WHERE name = ?", name);
    }

    private static boolean tryDelete(Connection connection, String name) throws SQLException {
        try {
            Sql.execute(connection, "DELETE FROM freno_jobs WHERE name = ?", name);
            return true;
        } catch (SQLException denied) {
            rethrowIfRetryable(denied);
            return false;
        }
    }

    private static void rethrowIfRetryable(SQLException failure) throws SQLException {
        if (SqlFailure.of(failure).kind() != SqlFailure.Kind.FINAL) {
            throw failure;
        }
    }
}
