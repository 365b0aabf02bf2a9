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
 * One run of a large change to a table. Each call of {@link #next} writes at most one small transaction, and the caller
 * decides when the next one may follow. After a failure, the job reconnects, and continues from the checkpoint that the
 * server has.
 *
 * <p>Confined to a thread.
 */
public final class ChangeJob implements AutoCloseable {
    /**
     * How a job runs.
     *
     * @param name that of its checkpoint; null for a job without one
     * @param typedNanos when the command was typed, by {@link System#nanoTime}. A job whose end was reported before that
     *     is started again. Null if a finished job is never started again
     * @param chunk how long a chunk should take
     * @param fixedChunkRows for tests that must be repeatable, the number of rows in each chunk; otherwise 0
     * @param childrenFirst whether a delete follows the foreign keys, and deletes the child rows in chunks, too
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
     * The result of a dry run, which has changed nothing.
     *
     * @param rows how many rows were in the chunks that were tried
     * @param changed how many of them the first statement would change
     * @param time how long that took, without the rollback
     * @param warnings what would take long on a large table
     * @param examples some of the rows that match, if the job has a single condition
     * @param tables how many rows those chunks would change in each table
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

    // Null until the first step has succeeded.
    private @Nullable ChangePlan plan;
    private @Nullable JobStorage storage;

    /** Null if the job needs no sample of its table. */
    private @Nullable ReloadDetector detector;

    /** What earlier runs have left, until this run has started; null for a new job. */
    private @Nullable Checkpoint earlier;

    /** Null until this run has started. */
    private @Nullable ChunkSequence chunks;

    private boolean needsCleanup;
    private @Nullable Cleanup cleanup;
    private String server = "";

    /**
     * Connects to no server yet.
     *
     * @param notices gets what the user should know, as sentences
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
     * Does the next step. The first step plans the job, the second finds where it starts, and most others change a chunk.
     *
     * @throws IllegalArgumentException if the job cannot be done in chunks
     * @throws IllegalStateException if the job must not go on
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
        // A job that can start over looks at its first rows again in any case.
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

    /** Sets {@link #earlier}. */
    private @Nullable Saved readCheckpoint(JobStorage from) throws SQLException {
        return transactions.read(Purpose.CHANGE, connection -> {
            Saved saved = from.store().read(connection);
            earlier = ResumeCheck.of(
                    connection, transactions.dialect(), plan(), detector, from.store(), saved, options.typedNanos());
            return saved;
        });
    }

    /** The failed transaction may have been committed, or another run may have done chunks meanwhile. */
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

    /** Without a checkpoint, nothing shows whether a chunk whose commit was in doubt has to be repeated. */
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
     * Changes a chunk or two and rolls them back. Called instead of {@link #next}.
     *
     * @throws IllegalArgumentException if the job cannot be done in chunks, or cannot be rolled back
     */
    public Trial tryOut() throws SQLException {
        try {
            return new DryRun(transactions, connectAndPlan()).run();
        } finally {
            close();
        }
    }

    /**
     * Begins to count the rows that this run still has to change. Called between steps.
     *
     * @return null if the job has no single condition, or if it has a key list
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
     * Plain SQL that changes the listed rows which the job has left alone because it cannot tell whether they still
     * match. Empty if there are none, or if a trigger or a policy has kept the rows.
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

    /** Records that the user has seen the end, so that the same command starts a new job next time. */
    public void report() throws SQLException {
        if (storage != null && storage.store() instanceof TableStore table) {
            inLastTransaction(table::report);
        }
    }

    /** Reconnects if the job's connection is closed or has timed out, and closes it afterwards. */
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

    /** Closes the connection. A later step opens another. */
    @Override
    public void close() {
        transactions.disconnect();
    }
}
