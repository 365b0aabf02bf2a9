package dev.freno.change.checkpoint;

import dev.freno.change.checkpoint.Checkpoint.State;
import dev.freno.change.checkpoint.CheckpointFormat.Row;
import dev.freno.change.checkpoint.CheckpointStore.SavedCheckpoint;
import dev.freno.change.sql.BoundStatement;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.Dialect;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Stores a job's checkpoint as a row of {@code freno_jobs}, and each part of the job's key list as a further row.
 *
 * <p>The checkpoint remains after the job has finished. Otherwise a finished job would look like a job that never
 * started, and a concurrent second run would change all rows again.
 *
 * <p>A stopped job continues in its row, whichever server has inserted it. A new job gets a row with this server's origin; see
 * {@link RowNames}.
 */
public final class TableCheckpointStore implements CheckpointStore {
    static final String COLUMNS = "name, done_to, ends_at, about, chunks, seen, changed, finished";

    /** The condition for a row that no run has written for a week. */
    static final String IS_OLD = "updated_at < CURRENT_TIMESTAMP - INTERVAL '7' DAY";

    private static final String SESSION_TABLE = "freno_jobs";

    private static final String INSERT = "INSERT INTO freno_jobs"
            + " (done_to, ends_at, about, chunks, seen, changed, finished, work, name) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)";

    /** The class of SQLSTATEs for violated constraints, such as a duplicate key. */
    private static final String CONSTRAINT = "23";

    /** One of the rows that have the job's name. */
    private record FoundRow(Row row, String work, String savedAt, boolean isOld, long nowMicros) {}

    private final Dialect dialect;
    private final String name;
    private final JobText work;
    private final String table;

    /** The checkpoint's row as this run last read or wrote it; null if the job has no checkpoint. */
    private @Nullable Row stored;

    /** The run id in the stored checkpoint; null if release 1.1 or 1.2 wrote the checkpoint. */
    private @Nullable String storedRun;

    private boolean restarts;

    /** For a restart, the {@link #describeRun runs} in the job's further checkpoints at the first read; null before that read. */
    private @Nullable List<String> surplusRuns;

    /** The rows of those runs at the last read. The next save discards them. */
    private List<Row> surplusRows = List.of();

    /** Whether the next save must also write the column {@code work}, which an older release may have written. */
    private boolean isWorkOutdated;

    /**
     * The {@code ctid} of the checkpoint's row on PostgreSQL. Each chunk updates that row, so during a long transaction
     * of another session, a lookup by name would have to read all dead versions of the row.
     */
    private @Nullable String ctid;

    /**
     * Creates the checkpoint store for one job, without accessing the database.
     * @param work is saved so that a different job cannot resume under the same name
     */
    public TableCheckpointStore(Dialect dialect, String name, JobText work) {
        this(dialect, name, work, SESSION_TABLE);
    }

    private TableCheckpointStore(Dialect dialect, String name, JobText work, String table) {
        this.dialect = dialect;
        this.name = name;
        this.work = work;
        this.table = table;
    }

    /** Returns the name of {@code freno_jobs} that is also valid in a session with another database or search path. */
    public String findQualifiedTableName(Connection connection) throws SQLException {
        return JobsTableDialect.of(dialect).findQualifiedName(connection);
    }

    /** Returns a store that reads and updates the same checkpoint through the {@link #findQualifiedTableName}. */
    public TableCheckpointStore inTable(String qualifiedName) {
        return new TableCheckpointStore(dialect, name, work, qualifiedName);
    }

    /** Also accepts a checkpoint that belongs to other SQL, and several checkpoints, for a job that is about to discard them. */
    public void prepareForRestart() {
        restarts = true;
    }

    @Override
    public boolean isDurable() {
        return true;
    }

    @Override
    public @Nullable SavedCheckpoint read(Connection connection) throws SQLException {
        stored = null;
        storedRun = null;
        isWorkOutdated = false;
        ctid = null;
        List<FoundRow> rows = findRows(connection);
        surplusRows = restarts ? selectSurplusRows(rows) : List.of();
        FoundRow found = selectCurrentRow(rows);
        if (found == null) {
            return null;
        }
        Checkpoint checkpoint = CheckpointFormat.decode(found.row());
        stored = found.row();
        isWorkOutdated = !found.work().equals(work.encode());
        storedRun = JobText.isFormat1(found.work()) ? null : checkpoint.runId();
        return new SavedCheckpoint(checkpoint, JobText.readTable(found.work()), found.savedAt(), found.nowMicros());
    }

    /** Returns the name of the row that was last read or written; without an origin if a new job has no row yet. */
    public String rowName() {
        return stored == null || CheckpointFormat.isReported(stored) ? RowNames.stem(name) : stored.name();
    }

    /** Returns the rows with the job's name, the last written one first. */
    private List<FoundRow> findRows(Connection connection) throws SQLException {
        String select = "SELECT " + COLUMNS + ", work, updated_at, " + IS_OLD + " AS is_old, "
                + dialect.nowMicrosExpression() + " AS now_micros FROM " + table + " WHERE " + RowNames.HAS_NAME
                + " ORDER BY updated_at DESC, name DESC";
        List<FoundRow> rows = new ArrayList<>();
        try (BoundStatement statement = Sql.prepare(connection, select, RowNames.valuesToFind(name));
                ResultSet result = statement.executeQuery()) {
            while (result.next()) {
                rows.add(new FoundRow(
                        readRow(result),
                        result.getString("work"),
                        String.valueOf(result.getString("updated_at")).replaceFirst("\\..*", ""),
                        result.getBoolean("is_old"),
                        result.getLong("now_micros")));
            }
        }
        return rows;
    }

    /**
     * Returns the checkpoints that a restart discards, besides the newest one, which it overwrites. A checkpoint that has
     * appeared or advanced since the first read belongs to a run that is at work, and is not among them.
     */
    private List<Row> selectSurplusRows(List<FoundRow> rows) {
        List<Row> unreported = rows.stream()
                .map(FoundRow::row)
                .filter(row -> !CheckpointFormat.isReported(row))
                .toList();
        List<String> runs = surplusRuns != null
                ? surplusRuns
                : unreported.stream()
                        .skip(1)
                        .map(TableCheckpointStore::describeRun)
                        .toList();
        surplusRuns = runs;
        return unreported.stream()
                .filter(row -> runs.contains(describeRun(row)))
                .toList();
    }

    /** Leaves out the rest of {@code ends_at}, which the restart itself changes when it dismisses an unfinished increment. */
    private static String describeRun(Row row) {
        return row.name() + " " + CheckpointFormat.decode(row).runId() + " " + row.chunks();
    }

    /**
     * Returns the row of the job that has not been reported yet, or else that of the last reported job. After a week, a
     * reported job no longer counts, whether or not {@link CheckpointCleanup} may delete its row.
     */
    private @Nullable FoundRow selectCurrentRow(List<FoundRow> rows) {
        List<FoundRow> current = rows.stream()
                .filter(found -> !CheckpointFormat.isReported(found.row()) && !surplusRows.contains(found.row()))
                .toList();
        if (current.isEmpty()) {
            current = rows.stream().filter(found -> !found.isOld()).limit(1).toList();
        }
        for (FoundRow found : current) {
            if (!restarts && !work.matches(found.work())) {
                throw new JobStoppedException("the job '" + name + "' has a checkpoint for different SQL, so give"
                        + " this job another name, or let freno change discard that checkpoint with --restart: "
                        + JobText.readSql(found.work()));
            }
        }
        if (current.size() > 1) {
            requireEquivalentRows(current.stream().map(FoundRow::row).toList());
        }
        return current.isEmpty() ? null : current.get(0);
    }

    /** A server that merges shards has the checkpoint of each. Any of them will do if it only tells where to begin. */
    private static void requireEquivalentRows(List<Row> rows) {
        if (rows.stream().allMatch(Row::finished)
                || rows.stream().allMatch(row -> CheckpointFormat.decode(row).canStartOver())) {
            return;
        }
        throw new JobStoppedException("freno_jobs has several checkpoints of this job: "
                + rows.stream().map(row -> "'" + row.name() + "'").collect(Collectors.joining(", "))
                + ". The job was started on several servers that replicate to this one, or again by an older release, and"
                + " no single checkpoint shows which rows are done. Finish the job on the servers that have started it."
                + " To change all rows that match now, also those that the job has already changed, stop its other runs,"
                + " and add --restart to freno change, or give the job another name");
    }

    /** Reads a checkpoint's row from a result set that contains the columns in {@link #COLUMNS}. */
    static Row readRow(ResultSet result) throws SQLException {
        return new Row(
                result.getString("name"),
                result.getString("done_to"),
                result.getString("ends_at"),
                result.getLong("about"),
                result.getLong("chunks"),
                result.getLong("seen"),
                result.getLong("changed"),
                result.getBoolean("finished"));
    }

    @Override
    public void save(Connection connection, Checkpoint checkpoint) throws SQLException {
        Row before = stored;
        boolean isNewRun = !checkpoint.runId().equals(storedRun);
        if (before == null || (CheckpointFormat.isReported(before) && checkpoint.state() != State.REPORTED)) {
            stored = saveNewJob(connection, checkpoint);
        } else {
            Row row = CheckpointFormat.encode(before.name(), checkpoint);
            if (table.equals(SESSION_TABLE)) {
                updateCheckpoint(connection, table, before, row, isNewRun);
            } else {
                JobsTableDialect.of(dialect)
                        .write(
                                connection,
                                table,
                                target -> updateCheckpoint(connection, target, before, row, isNewRun));
            }
            stored = row;
        }
        storedRun = checkpoint.runId();
        discardSurplusRows(connection);
    }

    /** Keeps {@code updated_at}, so that the restarted job's row remains the newest one. */
    private void discardSurplusRows(Connection connection) throws SQLException {
        String update = "UPDATE freno_jobs SET ends_at = ?, finished = TRUE WHERE name = ? AND chunks = ?";
        for (Row row : surplusRows) {
            Row discarded = CheckpointFormat.encode(
                    row.name(), CheckpointFormat.decode(row).discarded());
            if (Sql.execute(connection, update, discarded.endsAt(), row.name(), row.chunks()) == 0) {
                throw concurrentRunException(null);
            }
        }
        surplusRows = List.of();
    }

    /** Saves a job's first checkpoint in this server's own row, and returns that row. */
    private Row saveNewJob(Connection connection, Checkpoint checkpoint) throws SQLException {
        // The primary key does not reveal a run that has started meanwhile on the former primary.
        List<FoundRow> rows = findRows(connection);
        FoundRow current = selectCurrentRow(rows);
        if (current != null && !current.row().equals(stored)) {
            throw concurrentRunException(null);
        }
        ctid = null;
        String origin = RowNames.readOrigin(connection, dialect);
        for (FoundRow earlier : rows) {
            if (earlier.row().name().endsWith(origin)) {
                Row row = CheckpointFormat.encode(earlier.row().name(), checkpoint);
                isWorkOutdated = !earlier.work().equals(work.encode());
                updateCheckpoint(connection, table, earlier.row(), row, true);
                return row;
            }
        }
        Row row = CheckpointFormat.encode(RowNames.stem(name) + origin, checkpoint);
        try {
            Sql.execute(connection, INSERT, bindValuesForRow(row, work.encode(), row.name()));
        } catch (SQLException failed) {
            throw String.valueOf(failed.getSQLState()).startsWith(CONSTRAINT) ? concurrentRunException(failed) : failed;
        }
        isWorkOutdated = false;
        return row;
    }

    private void updateCheckpoint(Connection connection, String target, Row before, Row row, boolean isNewRun)
            throws SQLException {
        if (row.equals(before)) {
            // Skip an UPDATE that changes nothing. MySQL can report 0 affected rows for such an UPDATE, which would
            // look like a conflict with another run.
            return;
        }
        String sql = "UPDATE " + target + " SET done_to = ?, ends_at = ?, about = ?, chunks = ?, seen = ?, changed = ?,"
                + " finished = ?, updated_at = CURRENT_TIMESTAMP"
                + (isNewRun ? ", started_at = CURRENT_TIMESTAMP" : "") + (isWorkOutdated ? ", work = ?" : "")
                + " WHERE name = ? AND ends_at = ? AND chunks = ?";
        @Nullable Object[] values = isWorkOutdated
                ? bindValuesForRow(row, work.encode(), before.name(), before.endsAt(), before.chunks())
                : bindValuesForRow(row, before.name(), before.endsAt(), before.chunks());
        try (BoundStatement statement = Sql.prepare(connection, dialect.addCtidLookupToUpdate(sql, ctid), values)) {
            boolean returnsAddress = statement.execute();
            if (returnsAddress) {
                try (ResultSet result = statement.getResultSet()) {
                    ctid = result.next() ? result.getString(1) : null;
                }
            }
            if (returnsAddress ? ctid == null : statement.getUpdateCount() == 0) {
                throw concurrentRunException(null);
            }
        }
        isWorkOutdated = false;
    }

    private static @Nullable Object[] bindValuesForRow(Row row, Object... more) {
        @Nullable Object[] first = {
            row.doneTo(), row.endsAt(), row.about(), row.chunks(), row.seen(), row.changed(), row.finished()
        };
        @Nullable Object[] all = Arrays.copyOf(first, first.length + more.length);
        System.arraycopy(more, 0, all, first.length, more.length);
        return all;
    }

    private static SQLTransientException concurrentRunException(@Nullable SQLException cause) {
        return new SQLTransientException(
                "another process is running the same job", SqlFailure.SERIALIZATION_FAILURE, cause);
    }

    /**
     * Marks a finished job as reported, so that the same command starts a new job instead of printing "already done".
     *
     * @return false if the job is not finished, or if another run has reported it
     */
    public boolean markResultShownToUser(Connection connection) throws SQLException {
        SavedCheckpoint saved = read(connection);
        if (saved == null || saved.checkpoint().state() != State.FINISHED) {
            return false;
        }
        try {
            save(connection, saved.checkpoint().withState(State.REPORTED, saved.nowMicros()));
            return true;
        } catch (SQLTransientException failed) {
            if (!SqlFailure.SERIALIZATION_FAILURE.equals(failed.getSQLState())) {
                throw failed;
            }
            return false;
        }
    }

    /**
     * Adopts a checkpoint that release 1.2 or older saved under the job's plain name, before checkpoint names included
     * the tenant.
     *
     * @return whether there was such a checkpoint
     */
    public boolean migrateLegacyCheckpoint(Connection connection, TableCheckpointStore unscoped) throws SQLException {
        SavedCheckpoint old = read(connection) == null ? unscoped.read(connection) : null;
        if (old == null || unscoped.storedRun != null || old.checkpoint().state() == State.REPORTED) {
            return false;
        }
        save(connection, old.checkpoint());
        if (old.checkpoint().state() == State.RUNNING) {
            Checkpoint retired =
                    old.checkpoint().withProgress(old.checkpoint().position().asFinished(), null);
            unscoped.save(connection, retired.withState(State.REPORTED, old.nowMicros()));
        }
        return true;
    }

    static String keyListPartName(String list, int part) {
        return String.format(Locale.ROOT, "%s keys %07d", list, part);
    }

    @Override
    public void writeKeyListPart(Connection connection, String list, int part, String keys) throws SQLException {
        Sql.execute(connection, INSERT, null, "", 0, 0, 0, 0, false, keys, keyListPartName(list, part));
    }

    @Override
    public String readKeyListPart(Connection connection, String list, int part) throws SQLException {
        String select = "SELECT work, done_to FROM freno_jobs WHERE name = ? AND NOT finished";
        try (BoundStatement statement = Sql.prepare(connection, select, keyListPartName(list, part));
                ResultSet result = statement.executeQuery()) {
            if (!result.next()) {
                // A concurrent run may have finished the job and removed the key list. The retry then reads the
                // finished checkpoint.
                throw new SQLTransientException("the key list of this job is gone from freno_jobs."
                        + " Look at the table before you run it again");
            }
            String old = result.getString("done_to");
            return old == null ? result.getString("work") : OldCheckpoints.readKeyListPart(old);
        }
    }
}
