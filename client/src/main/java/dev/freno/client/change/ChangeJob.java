package dev.freno.client.change;

import dev.freno.client.change.checkpoint.Checkpoint;
import dev.freno.client.change.checkpoint.Checkpoint.State;
import dev.freno.client.change.checkpoint.CheckpointStore.Saved;
import dev.freno.client.change.checkpoint.Cleanup;
import dev.freno.client.change.checkpoint.KeyList;
import dev.freno.client.change.checkpoint.Position;
import dev.freno.client.change.checkpoint.TableStore;
import dev.freno.client.change.chunk.ChunkSize;
import dev.freno.client.change.chunk.ReloadDetector;
import dev.freno.client.change.family.CascadeReport;
import dev.freno.client.change.plan.ChangePlan;
import dev.freno.client.change.plan.Task;
import dev.freno.client.change.sql.Sessions;
import dev.freno.client.change.sql.Sessions.Purpose;
import dev.freno.client.change.sql.SqlFailure;
import dev.freno.client.change.sql.TableCount;
import dev.freno.client.change.sql.Transactions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One run of a bulk change to a table. Each call of {@link #next} writes at most one small transaction, so the caller
 * can throttle between the calls. After a failure, the job reconnects, and resumes from the checkpoint that is stored
 * in the database.
 *
 * <p>Not thread-safe.
 */
public final class ChangeJob implements AutoCloseable {
    /**
     * The options for one run of a job.
     *
     * @param name the name under which the job's checkpoint is saved; null for a job without a checkpoint
     * @param typedNanos when the user started the command, by {@link System#nanoTime}. If an earlier job of this name
     *     was reported as finished before that time, a new job starts. Null if a finished job is never started again
     * @param chunk the target duration of one chunk
     * @param fixedChunkRows a fixed number of rows per chunk, for repeatable tests; 0 to adapt the chunk size
     * @param childrenFirst whether a delete follows the foreign keys, and also deletes the child rows in chunks
     */
    public record Options(
            @Nullable String name,
            @Nullable Long typedNanos,
            Duration chunk,
            int fixedChunkRows,
            boolean childrenFirst) {
        public Options(@Nullable String name, @Nullable Long typedNanos, Duration chunk, int fixedChunkRows) {
            this(name, typedNanos, chunk, fixedChunkRows, false);
        }

        public Options(@Nullable String name, @Nullable Long typedNanos, Duration chunk) {
            this(name, typedNanos, chunk, 0);
        }
    }

    /**
     * The result of a dry run, whose changes were rolled back.
     *
     * @param rows the number of rows in the chunks that were tried
     * @param changed the number of those rows that the job's first statement would change
     * @param time the duration of the changes, without the rollback
     * @param warnings descriptions of what would be slow on a large table, such as a table scan in each chunk
     * @param examples a few matching rows, if the job has a single {@code WHERE} condition
     * @param tables the number of rows that the tried chunks would change in each table
     */
    public record Trial(
            long rows,
            long changed,
            Duration time,
            List<String> warnings,
            List<String> examples,
            List<TableCount> tables) {}

    private static final int VALIDATION_SECONDS = 5;

    private final Task task;
    private final Options options;
    private final Sessions sessions;
    private final Consumer<String> notices;
    private final Transactions transactions;
    private final ChunkSize size;

    // The job's plan and checkpoint storage are null until the first step has prepared the job.
    private @Nullable ChangePlan plan;
    private @Nullable JobStorage storage;

    /** Detects that the table was truncated and reloaded between two runs; null if the job needs no such check. */
    private @Nullable ReloadDetector detector;

    /** The checkpoint of an earlier run, from which this run resumes; null for a new job. */
    private @Nullable Checkpoint earlier;

    /** Executes the job's chunks; null until this run has found its start position. */
    private @Nullable ChunkSequence chunks;

    private boolean needsCleanup;
    private @Nullable Cleanup cleanup;
    private String server = "";

    /**
     * Creates a run of a job. The connection to the database is opened by the first step.
     *
     * @param notices receives messages for the user, such as the warning that a table cannot roll back
     */
    public ChangeJob(Task task, Options options, Sessions sessions, Consumer<String> notices) {
        this.task = task;
        this.options = options;
        this.sessions = sessions;
        this.notices = notices;
        this.transactions = new Transactions(sessions);
        this.size = new ChunkSize(options.chunk(), options.fixedChunkRows());
    }

    /**
     * Executes the job's next step. The first step plans the job, the second finds the start position, and most later
     * steps change one chunk.
     *
     * @throws IllegalArgumentException if the job cannot be split into chunks
     * @throws IllegalStateException if continuing the job would be unsafe
     */
    public Step next() {
        try {
            if (storage == null) {
                return prepare();
            }
            if (!transactions.isConnected()) {
                reconnect();
            }
            return chunks == null ? start() : proceed(chunks);
        } catch (SQLException failed) {
            size.failed();
            SqlFailure failure = classify(failed);
            close();
            return new Step.Failed(failure);
        } catch (RuntimeException refused) {
            close();
            throw refused;
        }
    }

    private Step.Ready prepare() throws SQLException {
        ChangePlan planned = connectAndPlan();
        Connection connection = transactions.connection();
        server = transactions.dialect().server(connection);
        JobStorage opened = JobStorage.open(transactions, task, planned, options, notices);
        if (!planned.isIdempotent()) {
            plan = transactions.read(
                    Purpose.CHANGE,
                    open -> ResumeCheck.withEarlierKey(
                            open, planned, opened.store().read(open)));
        }
        // A job that can start over rereads the table's first rows anyway, so it need not detect a reloaded table.
        if (options.name() != null && !planned.canStartOver() && plan().key().isUnique()) {
            connection.setAutoCommit(true);
            detector = new ReloadDetector(connection, transactions.dialect(), plan());
        }
        Saved saved = readCheckpoint(opened);
        if (earlier != null && ResumeCheck.hasUnusedList(earlier)) {
            earlier = null;
        }
        storage = opened;
        List<TableCount> tables = planned.zeroCounts();
        if (saved == null || earlier == null) {
            return new Step.Ready("", "", 0, 0, !planned.reason().isEmpty(), false, tables, opened.afterStop());
        }
        Position position = earlier.position();
        return new Step.Ready(
                ChunkSequence.place(earlier),
                saved.since(),
                position.seen(),
                position.changed(),
                earlier.list() != null,
                position.finished() && position.kept() == 0,
                TableCount.sum(tables, position.tables()),
                opened.afterStop());
    }

    private ChangePlan connectAndPlan() throws SQLException {
        transactions.connect();
        if (plan == null) {
            ChangePlan planned = ChangePlan.of(transactions.connection(), transactions.dialect(), task);
            if (options.childrenFirst()) {
                planned = planned.withChildrenFirst(transactions.connection(), transactions.dialect());
            }
            for (String table : planned.tables()) {
                String engine = transactions.dialect().engineWithoutRollback(transactions.connection(), table);
                if (engine != null) {
                    notices.accept(table.replace("`", "") + " has the engine " + engine
                            + ", which cannot roll back. If a chunk fails halfway, it changes some rows twice.");
                }
            }
            describeChildren(planned);
            plan = planned;
        }
        return plan;
    }

    private void describeChildren(ChangePlan planned) throws SQLException {
        ChangePlan.Matching matching = planned.matching();
        if (matching == null
                && planned.isDelete()
                && planned.changesOnlyTheChunk(planned.statements().size() - 1)) {
            new CascadeReport(transactions, planned.key().table(), false)
                    .describe(null)
                    .forEach(notices);
        } else if (matching != null && matching.hasChildren() && matching.move() == null) {
            new CascadeReport(transactions, planned.key().table(), matching.family() != null)
                    .describe(new CascadeReport.Parents(matching.from(), matching.alias(), matching.where()))
                    .forEach(notices);
        }
    }

    /** Reads the saved checkpoint, and sets the field {@link #earlier} to the checkpoint to resume, if any. */
    private @Nullable Saved readCheckpoint(JobStorage from) throws SQLException {
        return transactions.read(Purpose.CHANGE, connection -> {
            Saved saved = from.store().read(connection);
            earlier = ResumeCheck.of(
                    connection, transactions.dialect(), plan(), detector, from.store(), saved, options.typedNanos());
            return saved;
        });
    }

    /**
     * Reconnects after a failure, and rereads the checkpoint: the failed transaction may have been committed after all,
     * or a concurrent run may have completed more chunks.
     */
    private void reconnect() throws SQLException {
        transactions.connect();
        String latest = transactions.dialect().server(transactions.connection());
        ChunkSequence started = chunks;
        if (!storage().store().isDurable()) {
            if (started != null && !server.equals(latest)) {
                notices.accept("there was a failover. If the new primary lacked the last chunks,"
                        + " run the job again when it is done");
            }
        } else if (started != null) {
            Saved saved = transactions.read(Purpose.CHANGE, storage().store()::read);
            if (saved == null) {
                throw new IllegalStateException("the checkpoint of " + storage().name()
                        + " is gone from freno_jobs: a failover has lost it, or somebody has deleted it."
                        + " Look at the table before you run it again");
            }
            if (!started.continueFrom(saved.checkpoint())) {
                chunks = null;
            }
        }
        if (chunks == null) {
            readCheckpoint(storage());
        }
        server = latest;
    }

    private Step start() throws SQLException {
        long began = System.nanoTime();
        ChunkSequence started = ChunkSequence.start(transactions, plan(), storage(), detector, size, earlier);
        chunks = started;
        if (!started.notice().isEmpty()) {
            notices.accept(started.notice());
        }
        needsCleanup = storage().store().isDurable();
        Long rows = started.matchingRows();
        return rows == null ? done(started, began) : new Step.Noted(rows, plan().reason());
    }

    private Step proceed(ChunkSequence started) throws SQLException {
        long began = System.nanoTime();
        if (started.checkpoint().state() == State.LISTING) {
            started.writeListPart();
            return new Step.Housekeeping();
        }
        if (needsCleanup) {
            cleanup = cleanup == null ? Cleanup.find(transactions, storage().name()) : cleanup;
            if (!cleanup.isDone()) {
                cleanup.next();
                return new Step.Housekeeping();
            }
            cleanup = null;
            needsCleanup = false;
        }
        if (!started.checkpoint().position().finished()) {
            started.changeChunk();
            Checkpoint after = started.checkpoint();
            needsCleanup = after.position().finished()
                    && after.list() != null
                    && storage().store().isDurable();
        }
        return done(started, began);
    }

    private Step.Done done(ChunkSequence started, long began) {
        Position position = started.checkpoint().position();
        return new Step.Done(
                position.chunks(),
                position.seen(),
                position.about(),
                position.changed(),
                started.place(),
                Duration.ofNanos(System.nanoTime() - began),
                position.finished() && !needsCleanup,
                TableCount.sum(plan().zeroCounts(), position.tables()),
                position.kept());
    }

    /**
     * Classifies a database error as retryable or final. If the connection was lost during a commit, and there is no
     * checkpoint that shows whether the chunk was committed, the error is final for a job that is unsafe to repeat.
     */
    private SqlFailure classify(SQLException cause) {
        SqlFailure failure = SqlFailure.of(cause);
        ChunkSequence started = chunks;
        if (started == null
                || !transactions.isCommitInDoubt()
                || failure.kind() == SqlFailure.Kind.FINAL
                || storage().afterStop() != Step.AfterStop.STARTS_OVER
                || plan().isDelete()) {
            return failure;
        }
        String place = started.place().isEmpty() ? "the first one" : started.place();
        return new SqlFailure(
                SqlFailure.Kind.FINAL,
                new SQLException(
                        "the connection was lost during a commit, so the last chunk may or may not be done: look at the"
                                + " rows after " + place + " before you run this again: " + cause.getMessage(),
                        cause));
    }

    /**
     * Performs a dry run: changes a few chunks, and rolls each chunk back. Called instead of {@link #next}.
     *
     * @throws IllegalArgumentException if the job cannot be split into chunks, or if a table cannot roll back
     */
    public Trial tryOut() throws SQLException {
        try {
            return new DryRun(transactions, connectAndPlan()).run();
        } finally {
            close();
        }
    }

    /**
     * Takes a snapshot for counting the rows that this run still has to change. Call this method between two steps.
     *
     * @return null if the job has no single {@code WHERE} condition, works from a key list, or is finished
     */
    public @Nullable MatchCount startCount() throws SQLException {
        ChangePlan.Matching matching = plan().matching();
        ChunkSequence started = chunks;
        if (matching == null || (started != null && started.checkpoint().list() != null)) {
            return null;
        }
        return started != null && started.checkpoint().position().finished()
                ? null
                : MatchCount.start(sessions, plan(), matching, started == null ? null : started.rowsAhead());
    }

    /**
     * Returns SQL with which the user can change the rows that the job skipped because it could not verify that they
     * still match. Empty if no rows were skipped for that reason; rows that a trigger or a row security policy
     * protected are not included.
     */
    public String keptRowsStatement() throws SQLException {
        KeyList list = chunks == null ? null : chunks.checkpoint().list();
        ChangePlan.Matching matching = plan().matching();
        if (list == null || matching == null) {
            return "";
        }
        return inLastTransaction(connection ->
                KeptRows.statements(connection, plan(), matching, storage().store(), list));
    }

    /** Marks the checkpoint as reported to the user, so that the same command starts a new job next time. */
    public void report() throws SQLException {
        if (storage != null && storage.store() instanceof TableStore table) {
            inLastTransaction(table::report);
        }
    }

    /** Runs one transaction after the job's end, reconnecting if necessary, and then closes the connection. */
    private <T> T inLastTransaction(Transactions.Work<T> work) throws SQLException {
        try {
            if (!transactions.isConnected() || !transactions.connection().isValid(VALIDATION_SECONDS)) {
                close();
                transactions.connect();
            }
            return transactions.write(false, work);
        } finally {
            close();
        }
    }

    private ChangePlan plan() {
        return Objects.requireNonNull(plan, "the first step has succeeded");
    }

    private JobStorage storage() {
        return Objects.requireNonNull(storage, "the first step has succeeded");
    }

    /** Closes the job's database connection. A later step opens a new connection. */
    @Override
    public void close() {
        transactions.disconnect();
    }
}
