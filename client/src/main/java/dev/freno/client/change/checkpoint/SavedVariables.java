package dev.freno.client.change.checkpoint;

import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlFailure;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the values of the MySQL user variables that a script sets before a job, so that a resumed script does not
 * compute {@code SET @cutoff = NOW()} again. They are one row of {@code freno_jobs}, with one line for each value in
 * {@code done_to}. Its {@code ends_at} is empty, since it is no checkpoint.
 *
 * <p>Connections must be in auto-commit mode.
 */
public final class SavedVariables {
    /** What a {@code TEXT} column holds. */
    private static final int MOST_CHARACTERS = 65_535;

    private SavedVariables() {}

    private static String rowName(String job) {
        return String.format(Locale.ROOT, "%.100s %08x variables", job, job.hashCode());
    }

    /** Returns null if no values are saved for this job, or if the account cannot read {@code freno_jobs}. */
    public static @Nullable List<String> read(Connection connection, String job) throws SQLException {
        try {
            String values = Sql.text(connection, "SELECT done_to FROM freno_jobs WHERE name = ?", rowName(job));
            return values.isEmpty() ? null : values.lines().toList();
        } catch (SQLException failed) {
            throwUnlessFinal(failed);
            return null;
        }
    }

    /**
     * Saves values, unless a concurrent run of the same script has done so. Returns the values that are saved. If the
     * account can have no checkpoint, which the job reports, it returns the given ones.
     *
     * @param values without line breaks
     */
    public static List<String> writeIfAbsent(
            Connection connection, String job, List<String> values, Consumer<String> notices) throws SQLException {
        String text = String.join("\n", values);
        if (text.length() > MOST_CHARACTERS) {
            throw new IllegalArgumentException("the variables of this script are too long to be saved for a restart."
                    + " Write their values into the statements");
        }
        try {
            if (JobsTable.prepare(connection, Dialect.of(connection), "")) {
                notices.accept(JobsTable.CREATED);
            }
        } catch (SQLException failed) {
            throwUnlessFinal(failed);
            return values;
        }
        Sql.execute(
                connection,
                "INSERT INTO freno_jobs (name, done_to, work, ends_at, about, chunks, seen, changed, finished)"
                        + " VALUES (?, ?, '', '', 0, 0, 0, 0, TRUE)"
                        + " ON DUPLICATE KEY UPDATE done_to = COALESCE(done_to, ?)",
                rowName(job),
                text,
                text);
        List<String> saved = read(connection, job);
        return saved == null ? values : saved;
    }

    /** An account without the right {@code DELETE} empties the row instead. */
    public static void remove(Connection connection, String job) throws SQLException {
        if (read(connection, job) == null) {
            return;
        }
        try {
            Sql.execute(connection, "DELETE FROM freno_jobs WHERE name = ?", rowName(job));
        } catch (SQLException denied) {
            throwUnlessFinal(denied);
            Sql.execute(connection, "UPDATE freno_jobs SET done_to = NULL WHERE name = ?", rowName(job));
        }
    }

    private static void throwUnlessFinal(SQLException failure) throws SQLException {
        if (SqlFailure.of(failure).kind() != SqlFailure.Kind.FINAL) {
            throw failure;
        }
    }
}
