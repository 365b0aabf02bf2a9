package dev.freno.client.change.checkpoint;

import dev.freno.client.change.chunk.Chunker.Position;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.SqlFailure;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLNonTransientException;
import java.sql.SQLTransientException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps how far a job is in the table {@code freno_jobs} beside its data, which no other class reads or writes. Each
 * run of a job has a number, and each chunk demands that the position is where the one before it has left it: so of
 * several processes that run a job at the same time, one does each chunk.
 *
 * <p>The row stays when the job is done. A job that comes back each night replaces it, once its end was reported: so a
 * process that was started before that end is done, and does not begin again. Confined to a thread.
 */
public final class CheckpointStore {
    private static final String TABLE = "freno_jobs";

    private static final String INSERT =
            "INSERT INTO freno_jobs (done_to, ends_at, about, chunks, seen, changed, finished, work, name) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)";
    private static final String BEGIN =
            "UPDATE freno_jobs SET done_to = ?, ends_at = ?, about = ?, chunks = ?, seen = ?, changed = ?, finished = ?, work = ?, started_at = CURRENT_TIMESTAMP, updated_at = CURRENT_TIMESTAMP WHERE name = ? AND ends_at = ?";
    private static final String WRITE =
            "UPDATE freno_jobs SET done_to = ?, chunks = ?, seen = ?, changed = ?, finished = ?, updated_at = CURRENT_TIMESTAMP WHERE name = ? AND ends_at = ? AND chunks = ?";

    /** Begins the states of broken constraints, such as a key that is there already. */
    private static final String CONSTRAINT = "23";

    /** PostgreSQL's own state for what has to be prepared first. */
    private static final String NOT_READY = "55000";

    /** Between the parts of {@code ends_at}. No key contains it. */
    private static final String SEPARATOR = " ";

    /** Begins the place of a job whose end was reported, before the time of that. No other place begins with it. */
    private static final String REPORTED = "!";

    private static final long KEPT_MICROS = TimeUnit.DAYS.toMicros(7);
    private static final int LONGEST_WORK = 16_000;
    private static final int LAST_PART = 9_999_999;

    private final Dialect dialect;
    private final String name;
    private final String work;
    private final String table;

    /** What {@code ends_at} contains: the end, the number of this run, and what the table was when it began. */
    private String run = "";

    /**
     * Where PostgreSQL has the row: by its name it would read all of its old versions as long as somebody might need
     * them.
     */
    private @Nullable String address;

    /**
     * Of one job.
     *
     * @param table the {@link Dialect#identity} of its table
     * @param work what it does, so that no other job goes on under its name
     */
    public CheckpointStore(Dialect dialect, String table, String name, String work) {
        this.dialect = dialect;
        this.table = table;
        this.name = name;
        // A list of keys can be longer than the column.
        this.work = work.length() <= LONGEST_WORK
                ? work
                : String.format(Locale.ROOT, "%.1000s … (%d letters, %08x)", work, work.length(), work.hashCode());
    }

    /**
     * What the table has of a job.
     *
     * @param since when it was last at work, as people read it
     * @param isSameTable whether its table is still the one that it began with
     * @param reported how long ago its end was reported, in microseconds; null if it was not
     */
    public record Saved(
            Position position,
            String since,
            boolean isSameTable,
            @Nullable Long reported) {}

    /**
     * Sees to it that the table is there, outside of transactions. Only who must create it needs the right to do so.
     *
     * @throws SQLException if the new table would stop subscribers; its first line says so
     */
    public void prepare(Connection connection) throws SQLException {
        if (dialect.hasTable(connection, TABLE)) {
            return;
        }
        String create = """
                CREATE TABLE IF NOT EXISTS freno_jobs (
                  name VARCHAR(128) NOT NULL PRIMARY KEY,
                  work TEXT NOT NULL,
                  done_to TEXT NULL,
                  ends_at TEXT NOT NULL,
                  about BIGINT NOT NULL,
                  chunks BIGINT NOT NULL,
                  seen BIGINT NOT NULL,
                  changed BIGINT NOT NULL,
                  finished BOOLEAN NOT NULL,
                  started_at %1$s NOT NULL DEFAULT CURRENT_TIMESTAMP,
                  updated_at %1$s NOT NULL DEFAULT CURRENT_TIMESTAMP
                )%2$s""".formatted(dialect.instant(), dialect.tableOptions());
        String publication = dialect.publication(connection);
        if (!publication.isEmpty()) {
            throw new SQLNonTransientException(
                    "subscribers of the publication " + publication + " would stop at a new table " + TABLE
                            + "\nCreate it on the subscribers first, and then here:\n" + create,
                    NOT_READY);
        }
        try {
            Sql.execute(connection, create);
        } catch (SQLException e) {
            // PostgreSQL fails where two create it at the same time.
            if (!dialect.hasTable(connection, TABLE)) {
                throw e;
            }
        }
    }

    /** What is there; null if the job has never begun. */
    public @Nullable Saved read(Connection connection) throws SQLException {
        address = null;
        String question = "SELECT work, done_to, ends_at, about, chunks, seen, changed, finished, updated_at, "
                + dialect.micros() + " AS now_micros FROM freno_jobs WHERE name = ?";
        try (PreparedStatement statement = Sql.prepare(connection, question, name);
                ResultSet row = statement.executeQuery()) {
            return row.next() ? saved(row) : null;
        }
    }

    private Saved saved(ResultSet row) throws SQLException {
        if (!work.equals(row.getString("work"))) {
            throw new IllegalStateException("the job '" + name
                    + "' has done other work before, give this one another name: " + row.getString("work"));
        }
        run = row.getString("ends_at");
        String[] parts = run.split(SEPARATOR, -1);
        String done = row.getString("done_to");
        boolean isReported = done != null && done.startsWith(REPORTED);
        return new Saved(
                new Position(
                        done,
                        parts[0],
                        row.getLong("about"),
                        row.getLong("chunks"),
                        row.getLong("seen"),
                        row.getLong("changed"),
                        row.getBoolean("finished")),
                String.valueOf(row.getString("updated_at")).replaceFirst("\\..*", ""),
                parts.length < 3 || parts[2].equals(table),
                isReported ? row.getLong("now_micros") - Long.parseLong(done.substring(1)) : null);
    }

    /** Takes the name before any work is done, so that of two runs that begin at the same time only one works. */
    public void begin(Connection connection, Position position) throws SQLException {
        String before = run;
        address = null;
        String number = Long.toString(ThreadLocalRandom.current().nextLong(Long.MAX_VALUE), Character.MAX_RADIX);
        run = String.join(SEPARATOR, position.end(), number, table);
        List<@Nullable Object> values = new ArrayList<>();
        values.add(position.at());
        values.addAll(List.of(run, position.about(), position.chunks(), position.seen(), position.changed()));
        values.addAll(List.of(position.finished(), work, name));
        if (!before.isEmpty()) {
            values.add(before);
        }
        try {
            if (Sql.execute(connection, before.isEmpty() ? INSERT : BEGIN, values.toArray()) == 0) {
                throw anotherRun(null);
            }
        } catch (SQLException e) {
            throw String.valueOf(e.getSQLState()).startsWith(CONSTRAINT) ? anotherRun(e) : e;
        }
    }

    private static SQLTransientException anotherRun(@Nullable SQLException cause) {
        return new SQLTransientException("another run of this job is at work, too", SqlFailure.CHANGED, cause);
    }

    /**
     * Writes it within the transaction of the chunk.
     *
     * @throws SQLTransientException if another run has done a chunk in the meantime
     */
    public void write(Connection connection, Position before, Position after) throws SQLException {
        try (PreparedStatement statement = Sql.prepare(
                connection,
                dialect.inPlace(WRITE, address),
                after.at(),
                after.chunks(),
                after.seen(),
                after.changed(),
                after.finished(),
                name,
                run,
                before.chunks())) {
            boolean hasRows = statement.execute();
            if (hasRows) {
                try (ResultSet row = statement.getResultSet()) {
                    address = row.next() ? row.getString(1) : null;
                }
            }
            if (hasRows ? address == null : statement.getUpdateCount() == 0) {
                throw anotherRun(null);
            }
        }
    }

    /** Notes that people know of the end, so that the same work can be done again. */
    public void report(Connection connection) throws SQLException {
        String now = dialect.micros();
        Sql.execute(
                connection,
                "UPDATE freno_jobs SET done_to = CONCAT('" + REPORTED + "', " + now + ") WHERE name = ? AND finished",
                name);
        try {
            Sql.execute(
                    connection,
                    "DELETE FROM freno_jobs WHERE finished AND done_to LIKE '" + REPORTED + "%' AND done_to < CONCAT('"
                            + REPORTED + "', " + now + " - " + KEPT_MICROS + ")");
        } catch (SQLException denied) {
            // Other jobs, of which people have known for long, may stay.
        }
    }

    /** The name of a part of the keys that a job has noted. */
    private String part(int number) {
        return String.format(Locale.ROOT, "%.90s %08x keys %07d", name, name.hashCode(), number);
    }

    /**
     * Keeps the keys that a job has noted. An account may lack the right to delete rows, so there can be some of an
     * earlier job.
     */
    public void writeKeys(Connection connection, List<String> parts) throws SQLException {
        String replace = "UPDATE freno_jobs SET done_to = ?, finished = FALSE WHERE name = ?";
        String insert = "INSERT INTO freno_jobs (done_to, name, work, ends_at, about, chunks, seen, changed, finished)"
                + " VALUES (?, ?, '', '', 0, 0, 0, 0, FALSE)";
        for (int i = 0; i < parts.size(); i++) {
            if (Sql.execute(connection, replace, parts.get(i), part(i)) == 0) {
                Sql.execute(connection, insert, parts.get(i), part(i));
            }
        }
    }

    public String readKeys(Connection connection, int part) throws SQLException {
        List<String> keys =
                Sql.column(connection, "SELECT done_to FROM freno_jobs WHERE name = ? AND NOT finished", part(part));
        if (keys.isEmpty()) {
            // Another run may have done the last chunk. Then the next try finds that in the position.
            throw new SQLTransientException("the keys that this job has noted are gone from freno_jobs."
                    + " Look at the table before you run it again");
        }
        return keys.get(0);
    }

    public void forgetKeys(Connection connection) throws SQLException {
        Sql.execute(
                connection,
                "UPDATE freno_jobs SET done_to = CONCAT('" + REPORTED + "', " + dialect.micros()
                        + "), finished = TRUE WHERE name >= ? AND name <= ?",
                part(0),
                part(LAST_PART));
    }
}
