package dev.freno.change;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.Checkpoint.State;
import dev.freno.change.checkpoint.CheckpointCleanup;
import dev.freno.change.checkpoint.CheckpointStore.SavedCheckpoint;
import dev.freno.change.checkpoint.JobPosition;
import dev.freno.change.checkpoint.KeyListMetadata;
import dev.freno.change.checkpoint.TableCheckpointStore;
import dev.freno.change.chunk.ChunkSize;
import dev.freno.change.chunk.SlowChunks;
import dev.freno.change.chunk.TableReloadDetector;
import dev.freno.change.chunk.write.RepeatChunkException;
import dev.freno.change.dryrun.DryRun;
import dev.freno.change.dryrun.DryRunResult;
import dev.freno.change.guard.GuardedPlan;
import dev.freno.change.guard.PlannedJob;
import dev.freno.change.guard.SchemaGuard;
import dev.freno.change.guard.TriggerConfirmation;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.JobKind;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.TableRowCount;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.JobFlags;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One run of a bulk change to a table. Each call of {@link #runNextStep} writes at most one small transaction, so the caller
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
     * @param chunkTime the target duration of one chunk
     * @param fixedChunkRows a fixed number of rows per chunk, for repeatable tests; 0 to adapt the chunk size
     */
    public record Options(
            @Nullable String name, @Nullable Long typedNanos, Duration chunkTime, int fixedChunkRows, JobFlags flags) {
        public Options(
                @Nullable String name,
                @Nullable Long typedNanos,
                Duration chunkTime,
                int fixedChunkRows,
                boolean childrenFirst) {
            this(name, typedNanos, chunkTime, fixedChunkRows, new JobFlags(childrenFirst, false));
        }

        public Options(@Nullable String name, @Nullable Long typedNanos, Duration chunkTime, int fixedChunkRows) {
            this(name, typedNanos, chunkTime, fixedChunkRows, JobFlags.NONE);
        }

        public Options(@Nullable String name, @Nullable Long typedNanos, Duration chunkTime) {
            this(name, typedNanos, chunkTime, 0);
        }
    }

    private static final int VALIDATION_SECONDS = 5;

    private final ChangeTask task;
    private final @Nullable GuardedPlan checkedPlan;
    private final Options options;
    private final JobConnectionFactory sessions;
    private final Consumer<String> notices;
    private final TransactionRunner transactions;
    private final ChunkSize size;
    private final SlowChunks slowChunks;
    private final TouchedKeys touchedKeys = new TouchedKeys();

    /** The size of a dry run's first chunk, which keeps shrinking if the caller repeats the dry run after a timeout. */
    private final ChunkSize trialSize;

    // The job's plan and checkpoint storage are null until the first step has prepared the job.
    private @Nullable PlannedJob planned;
    private @Nullable CheckpointSetup storage;

    /** Whether a chunk has found that the tables no longer match the plan. */
    private boolean isPlanOutdated;

    /** Detects that the table was truncated and reloaded between two runs; null if the job needs no such check. */
    private @Nullable TableReloadDetector detector;

    /** The checkpoint of an earlier run, from which this run resumes; null for a new job. */
    private @Nullable Checkpoint earlierCheckpoint;

    /** Executes the job's chunks; null until this run has found its start position. */
    private @Nullable ChunkExecutor chunks;

    /** Where the job was when an unknown trigger made a key list necessary; null unless that list is yet to be read. */
    private @Nullable JobPosition positionBeforeKeyList;

    /** Whether a transaction has failed since the checkpoint was last read. */
    private boolean isCheckpointStale;

    private List<FinishedJob> earlierJobs = List.of();

    /** The name of {@code freno_jobs} with its schema; empty if the job has no checkpoint. */
    private String jobsTable = "";

    private long rowsOfWithQueries;
    private boolean needsCleanup;
    private @Nullable CheckpointCleanup cleanup;
    private String serverIdentity = "";

    /**
     * Creates a run of a job. The connection to the database is opened by the first step.
     *
     * @param notices receives messages for the user, such as the warning that a table cannot roll back
     */
    public ChangeJob(ChangeTask task, Options options, JobConnectionFactory sessions, Consumer<String> notices) {
        this(task, null, options, sessions, notices);
    }

    /**
     * Creates a run of a job that has been checked as part of a script.
     *
     * @param checkedPlan the plan that this check has made, with the same flags; null to plan the job in the first step
     */
    public ChangeJob(
            ChangeTask task,
            @Nullable GuardedPlan checkedPlan,
            Options options,
            JobConnectionFactory sessions,
            Consumer<String> notices) {
        this.task = task;
        this.checkedPlan = checkedPlan;
        this.options = options;
        this.sessions = sessions;
        this.notices = notices;
        this.transactions = new TransactionRunner(sessions);
        this.size = new ChunkSize(options.chunkTime(), options.fixedChunkRows());
        this.trialSize = new ChunkSize(options.chunkTime(), 0);
        this.slowChunks = new SlowChunks(transactions, notices);
    }

    /**
     * Executes the job's next step. The first step plans the job, the second finds the start position, and most later
     * steps change one chunk.
     *
     * @throws IllegalArgumentException if the job cannot be split into chunks
     * @throws JobStoppedException if continuing the job would be unsafe
     */
    public StepResult runNextStep() {
        rowsOfWithQueries = 0;
        try {
            if (storage == null) {
                return prepare();
            }
            if (!transactions.hasOpenConnection() || isCheckpointStale) {
                rereadCheckpoint();
            }
            if (isPlanOutdated) {
                planAgain();
            }
            return chunks == null ? startChunkExecution() : runNextChunkOrCleanup(chunks);
        } catch (SchemaGuard.SchemaChangedException changed) {
            isPlanOutdated = true;
            rollBackOrDisconnect();
            return new StepResult.HousekeepingDone();
        } catch (TriggerConfirmation.KeyListNeededException needed) {
            return prepareToListKeys(needed);
        } catch (RepeatChunkException repeated) {
            rollBackOrDisconnect();
            return new StepResult.HousekeepingDone();
        } catch (SQLException failed) {
            size.halveAfterFailure();
            SqlFailure failure = classifyFailure(failed);
            // Keep a connection that works, because a new login fails once the password or token has expired.
            if (storage != null && (failure.kind() == SqlFailure.Kind.BUSY || failure.kind() == SqlFailure.Kind.SLOW)) {
                rollBackOrDisconnect();
            } else {
                close();
            }
            return new StepResult.Failed(failure);
        } catch (RuntimeException refused) {
            close();
            throw refused;
        }
    }

    /**
     * Lets the next step start again with a key list. The committed chunks have changed nothing that the condition reads,
     * so the list will hold the remaining rows of the plain statement. An update could not tell them from those it has done.
     */
    private StepResult prepareToListKeys(TriggerConfirmation.KeyListNeededException needed) {
        Checkpoint last = Objects.requireNonNull(chunks).checkpoint();
        if (last.position().changed() > 0 && !plan().canRestartFromFirstRow()) {
            close();
            throw needed.toRollback();
        }
        earlierCheckpoint = last;
        positionBeforeKeyList = last.position();
        chunks = null;
        transactions.rollBackOrDisconnect();
        return new StepResult.HousekeepingDone();
    }

    /**
     * Returns what detects that the table was truncated and reloaded between two runs. A job that can safely restart from
     * the first row, such as a {@code DELETE}, needs no such detection.
     */
    private @Nullable TableReloadDetector createDetector(ChangePlan plan) throws SQLException {
        if (options.name() == null
                || plan.canRestartFromFirstRow()
                || !plan.key().isUnique()) {
            return null;
        }
        transactions.connection().setAutoCommit(true);
        return new TableReloadDetector(transactions.connection(), transactions.dialect(), plan);
    }

    private void rollBackOrDisconnect() {
        isCheckpointStale = true;
        transactions.rollBackOrDisconnect();
    }

    private StepResult.JobReady prepare() throws SQLException {
        PlannedJob first = connectAndPlan();
        ChangePlan plan = first.plan();
        Connection connection = transactions.connection();
        serverIdentity = transactions.dialect().serverIdentity(connection);
        transactions.requireWritableServer();
        CheckpointSetup opened = CheckpointSetup.open(transactions, plan, options, notices);
        if (!plan.repeatSafety().givesSameResult()) {
            planned = first.withPlan(transactions.runReadOnly(
                    TransactionPurpose.CHANGE,
                    open -> ResumeCheck.planWithKeyFromCheckpoint(
                            open, plan, opened.store().read(open))));
        }
        detector = createDetector(plan());
        SavedCheckpoint saved = readCheckpoint(opened);

        boolean isDone = earlierCheckpoint != null && isNothingLeftToDo(earlierCheckpoint, opened);
        if (opened.store() instanceof TableCheckpointStore table) {
            jobsTable = transactions.runReadOnly(TransactionPurpose.CHANGE, table::findQualifiedTableName);
        }
        storage = opened;
        List<TableRowCount> tables = plan.initialTableRowCounts();
        if (saved == null || earlierCheckpoint == null) {
            return new StepResult.JobReady(
                    "",
                    "",
                    0,
                    0,
                    !plan().reasonToCollectKeysFirst().isEmpty(),
                    false,
                    tables,
                    opened.afterStop(),
                    plan.movesRowsWithoutLoss());
        }
        JobPosition position = earlierCheckpoint.position();
        return new StepResult.JobReady(
                ChunkExecutor.lastKeyText(earlierCheckpoint),
                saved.savedAt(),
                position.seen(),
                position.changed(),
                earlierCheckpoint.list() != null,
                isDone,
                TableRowCount.sum(tables, position.tables()),
                opened.afterStop(),
                plan.movesRowsWithoutLoss());
    }

    /** Returns whether an earlier run has finished the job without kept rows, and has removed the job's key list. */
    private boolean isNothingLeftToDo(Checkpoint checkpoint, CheckpointSetup from) throws SQLException {
        JobPosition position = checkpoint.position();
        return position.finished()
                && position.kept() == 0
                && (checkpoint.list() == null
                        || CheckpointCleanup.findObsoleteRows(transactions, from.name())
                                .isDone());
    }

    private PlannedJob connectAndPlan() throws SQLException {
        transactions.connect();
        confirmEarlierJobs(false);
        if (planned == null) {
            planned = checkedPlan == null
                    ? PlannedJob.create(transactions, task, options.flags(), notices)
                    : PlannedJob.adopt(transactions, checkedPlan, notices);
        }
        transactions.connection().setAutoCommit(true);
        return planned;
    }

    private void planAgain() throws SQLException {
        PlannedJob next = Objects.requireNonNull(planned).planAgain(transactions, options.flags(), notices);
        if (detector != null) {
            transactions.connection().setAutoCommit(true);
            detector = new TableReloadDetector(transactions.connection(), transactions.dialect(), next.plan());
        }
        planned = next;
        earlierCheckpoint = chunks == null ? earlierCheckpoint : chunks.checkpoint();
        chunks = null;
        isPlanOutdated = false;
    }

    /**
     * Confirms that the server still has the results of the script's earlier jobs. The last of them is enough while the
     * connection lasts, because a replica applies the transactions in their order.
     */
    private void confirmEarlierJobs(boolean hasReconnected) throws SQLException {
        int first = hasReconnected ? 0 : Math.max(0, earlierJobs.size() - 1);
        for (FinishedJob job : earlierJobs.subList(first, earlierJobs.size())) {
            job.confirm(transactions);
        }
    }

    /** Reads the saved checkpoint, and sets the field {@link #earlierCheckpoint} to the checkpoint to resume, if any. */
    private @Nullable SavedCheckpoint readCheckpoint(CheckpointSetup from) throws SQLException {
        SavedCheckpoint stopped = plan().planWithKeyList() == null
                ? null
                : transactions.runReadOnly(TransactionPurpose.CHANGE, from.store()::read);
        if (stopped != null
                && stopped.checkpoint().list() != null
                && stopped.checkpoint().state() == State.RUNNING) {
            PlannedJob listing = Objects.requireNonNull(planned).withKeyList();
            detector = createDetector(listing.plan());
            planned = listing;
        }
        return transactions.runReadOnly(TransactionPurpose.CHANGE, connection -> {
            SavedCheckpoint saved = from.store().read(connection);
            earlierCheckpoint = ResumeCheck.checkpointToResume(
                    connection,
                    transactions.dialect(),
                    plan(),
                    detector,
                    from.store(),
                    saved,
                    options.typedNanos(),
                    notices);
            return saved;
        });
    }

    /**
     * Rereads the checkpoint after a failure, on a new connection if necessary: the failed transaction may have been committed after all,
     * or a concurrent run may have completed more chunks.
     */
    private void rereadCheckpoint() throws SQLException {
        String currentServerIdentity = serverIdentity;
        boolean reconnects = !transactions.hasOpenConnection();
        if (reconnects) {
            transactions.connect();
            currentServerIdentity = transactions.dialect().serverIdentity(transactions.connection());
        }
        confirmEarlierJobs(reconnects);
        ChunkExecutor started = chunks;
        if (!checkpointStorage().store().isDurable()) {
            if ((started != null || earlierCheckpoint != null) && !serverIdentity.equals(currentServerIdentity)) {
                reportFailoverWithoutCheckpoint();
            }
        } else if (started != null) {
            SavedCheckpoint saved = transactions.runReadOnly(
                    TransactionPurpose.CHANGE, checkpointStorage().store()::read);
            if (saved == null) {
                throw new JobStoppedException(
                        "the checkpoint of " + checkpointStorage().name()
                                + " is gone from freno_jobs: a failover has lost it, or somebody has deleted it."
                                + " Look at the table before you run it again");
            }
            if (!started.continueFromCheckpoint(saved.checkpoint())) {
                chunks = null;
            }
        }
        if (chunks == null && checkpointStorage().store().isDurable()) {
            readCheckpoint(checkpointStorage());
        }
        serverIdentity = currentServerIdentity;
        isCheckpointStale = false;
        cleanup = null;
    }

    /**
     * Stops a job that is safe to repeat, because only a second run finds the rows of chunks that the new primary lacks.
     * Any other job continues, because it could be neither resumed nor repeated. The command line refuses to start
     * such a job without a checkpoint.
     */
    private void reportFailoverWithoutCheckpoint() {
        String problem = "after a failover, the server may lack the last chunks, and this job has no checkpoint in"
                + " freno_jobs that would show it";
        if (processesNoRowTwice() || checkpointStorage().afterStop() == StepResult.RestartBehavior.REPEATS_SAFELY) {
            throw new JobStoppedException(problem + ". Run the job again: it starts from the first row");
        }
        notices.accept(problem + ". Check the rows when the job is done: a second run could change rows twice");
    }

    private StepResult startChunkExecution() throws SQLException {
        long startNanos = System.nanoTime();
        // If another run of the job has gone on meanwhile, the next chunk shows again whether a key list is needed.
        boolean startsAgain = plan().planWithKeyList() != null
                && earlierCheckpoint != null
                && earlierCheckpoint.position().equals(positionBeforeKeyList);
        PlannedJob next = startsAgain ? Objects.requireNonNull(planned).withKeyList() : Objects.requireNonNull(planned);
        TableReloadDetector nextDetector = startsAgain ? createDetector(next.plan()) : detector;
        ChunkExecutor started = ChunkExecutor.start(
                transactions,
                next,
                checkpointStorage(),
                nextDetector,
                size,
                slowChunks,
                notices,
                startsAgain ? null : earlierCheckpoint);
        chunks = started;
        planned = next;
        detector = nextDetector;
        positionBeforeKeyList = null;
        if (startsAgain) {
            started.addEarlierRowCounts(
                    Objects.requireNonNull(earlierCheckpoint).position());
            earlierCheckpoint = null;
        }
        if (!started.chunkingStrategyMessage().isEmpty()) {
            notices.accept(started.chunkingStrategyMessage());
        }
        needsCleanup = checkpointStorage().store().isDurable();
        Long rows = started.matchingRowCount();
        return rows == null
                ? buildProgressResult(started, startNanos)
                : new StepResult.MatchingRowsFound(rows, plan().reasonToCollectKeysFirst());
    }

    private StepResult runNextChunkOrCleanup(ChunkExecutor started) throws SQLException {
        long startNanos = System.nanoTime();
        if (started.checkpoint().state() == State.LISTING) {
            started.saveNextKeyListPart();
            return new StepResult.HousekeepingDone();
        }
        if (needsCleanup) {
            cleanup = cleanup == null
                    ? CheckpointCleanup.findObsoleteRows(
                            transactions, checkpointStorage().name())
                    : cleanup;
            if (!cleanup.isDone()) {
                cleanup.removeNextObsoleteRow();
                return new StepResult.HousekeepingDone();
            }
            cleanup = null;
            needsCleanup = false;
        }
        if (!started.checkpoint().position().finished()) {
            rowsOfWithQueries = started.executeNextChunk(touchedKeys);
            Checkpoint after = started.checkpoint();
            needsCleanup = after.position().finished()
                    && after.list() != null
                    && checkpointStorage().store().isDurable();
        }
        return buildProgressResult(started, startNanos);
    }

    private StepResult.ChunkDone buildProgressResult(ChunkExecutor started, long startNanos) {
        JobPosition position = started.checkpoint().position();
        return new StepResult.ChunkDone(
                position.chunks(),
                position.seen(),
                position.estimatedRows(),
                position.changed(),
                started.lastKeyText(),
                Duration.ofNanos(System.nanoTime() - startNanos),
                position.finished() && !needsCleanup,
                TableRowCount.sum(plan().initialTableRowCounts(), position.tables()),
                position.kept());
    }

    /**
     * Classifies a database error as retryable or final. If the connection was lost during a commit, and there is no
     * checkpoint that shows whether the chunk was committed, the error is final for a job that is unsafe to repeat.
     */
    private SqlFailure classifyFailure(SQLException cause) {
        SqlFailure failure = SqlFailure.of(cause);
        ChunkExecutor started = chunks;
        if (started == null
                || !transactions.isCommitInDoubt()
                || failure.kind() == SqlFailure.Kind.FINAL
                || checkpointStorage().afterStop() != StepResult.RestartBehavior.STARTS_OVER
                || processesNoRowTwice()) {
            return failure;
        }
        String place = started.lastKeyText().isEmpty() ? "the first one" : started.lastKeyText();
        return new SqlFailure(
                SqlFailure.Kind.FINAL,
                new SQLException(
                        "the connection was lost during a commit, so the last chunk may or may not be done: look at the"
                                + " rows after " + place + " before you run this again: " + cause.getMessage(),
                        cause));
    }

    /**
     * Performs a dry run: changes a few chunks, and rolls each chunk back. Called instead of {@link #runNextStep}.
     *
     * @throws IllegalArgumentException if the job cannot be split into chunks, or if a table cannot roll back
     */
    public DryRunResult dryRun() throws SQLException {
        try {
            PlannedJob job = connectAndPlan();
            String refusalIfStillMatching =
                    CheckpointSetup.forDryRun(transactions, job.plan(), options).refusalIfStillMatching();
            return DryRun.tryJob(transactions, job, refusalIfStillMatching, trialSize, slowChunks);
        } finally {
            close();
        }
    }

    /**
     * Takes a snapshot for counting the rows that this run still has to change. Call this method between two steps.
     *
     * @return null if no query can count the job's rows, or if the job works from a key list, or is finished
     */
    public @Nullable MatchingRowCounter startRowCount() throws SQLException {
        ChunkExecutor started = chunks;
        if (started == null) {
            return MatchingRowCounter.start(sessions, plan(), null);
        }
        if (started.checkpoint().list() != null
                || started.checkpoint().position().finished()) {
            return null;
        }
        // The rows that a copy has processed still match, so its count needs the remaining range.
        ChunkRows remaining = started.remainingRows();
        return remaining == null && plan().matching() == null
                ? null
                : MatchingRowCounter.start(sessions, plan(), remaining);
    }

    /** Estimates the rows that the job has yet to change, within a chunk's timeout. Call it between two steps. */
    public OptionalLong estimateRemainingRows() {
        ChunkExecutor started = chunks;
        if (started == null || started.checkpoint().list() != null) {
            return OptionalLong.empty();
        }
        try {
            return transactions.runReadOnly(
                    TransactionPurpose.CHANGE,
                    connection -> MatchingRowSample.estimate(connection, plan(), started.remainingRows()));
        } catch (SQLException unmeasured) {
            rollBackOrDisconnect();
            return OptionalLong.empty();
        }
    }

    /** Compares the rows of {@link StepResult.MatchingRowsFound} with the table's size. Call it between two steps. */
    public TableShare measureShare(long matchingRows) {
        try {
            return plan().matching() == null
                    ? TableShare.ofUnknownTable(matchingRows)
                    : transactions.runReadOnly(
                            TransactionPurpose.CHANGE,
                            connection -> TableShare.measure(connection, plan().key(), matchingRows));
        } catch (SQLException unmeasured) {
            rollBackOrDisconnect();
            return TableShare.ofUnknownTable(matchingRows);
        }
    }

    /** Returns the keys among which this run has changed rows, such as "id up to 1127"; empty if they form no range. */
    public String describeTouchedKeys() {
        return touchedKeys.describe();
    }

    /** Returns whether the job deletes the rows that match a condition, without copying them to an archive. */
    public boolean deletesWithoutCopy() {
        return plan().kind() instanceof JobKind.Delete || plan().kind() instanceof JobKind.ChildrenFirstDelete;
    }

    /**
     * Returns SQL with which the user can change the rows that the job skipped because it could not verify that they
     * still match. Empty if no rows were skipped for that reason; rows that a trigger or a row security policy
     * protected are not included.
     */
    public String sqlToChangeSkippedRows() throws SQLException {
        KeyListMetadata list = chunks == null ? null : chunks.checkpoint().list();
        ChangePlan.ChangeWithWhereClause matching = plan().matching();
        if (list == null || matching == null) {
            return "";
        }
        return workingTransactions()
                .runReadOnly(
                        TransactionPurpose.CHANGE,
                        connection -> SkippedRowsSqlBuilder.buildStatements(
                                connection,
                                plan(),
                                matching,
                                checkpointStorage().store(),
                                list));
    }

    /** Describes the locked rows that this job has left for later, or the lock that it waits for; empty if there is neither. */
    String describeLockedRows() {
        return chunks == null ? "" : chunks.describeLockedRows();
    }

    /** Marks the checkpoint as reported to the user, so that the same command starts a new job next time. */
    public void markResultShownToUser() throws SQLException {
        try {
            if (storage != null && storage.store() instanceof TableCheckpointStore table) {
                workingTransactions().runAndCommit(false, table::markResultShownToUser);
            }
        } finally {
            close();
        }
    }

    /**
     * Returns the job's connection for the writes after the job's end. It is only replaced if it is broken, because a new
     * login fails once the password or token has expired.
     */
    TransactionRunner workingTransactions() throws SQLException {
        if (!transactions.hasOpenConnection() || !transactions.connection().isValid(VALIDATION_SECONDS)) {
            close();
            transactions.connect();
            confirmEarlierJobs(true);
        }
        return transactions;
    }

    /**
     * Lends the job's session to the caller until the next step, for short queries that would otherwise need a login. The
     * session may have no open connection, and the caller must leave no transaction open.
     */
    public TransactionRunner sessionBetweenSteps() {
        return transactions;
    }

    /** Returns the name of the job's checkpoint, after the first step; empty if the job has none. */
    public String checkpointName() {
        return checkpointStorage().name();
    }

    /** Returns the rows that the last step has deleted or updated in {@code WITH} queries. */
    long rowsOfWithQueries() {
        return rowsOfWithQueries;
    }

    /** Reduces the size of the next chunk to at most this number of rows, and returns that chunk's size. */
    int limitNextChunk(int maxRows) {
        size.limitNextChunk(maxRows);
        return size.rowsPerChunk();
    }

    /** Sets the finished jobs of the same command. The caller adds this job to the list when it has finished, too. */
    void setEarlierJobs(List<FinishedJob> jobs) {
        earlierJobs = jobs;
    }

    /** Describes this job after its last step. */
    FinishedJob asFinished() {
        Checkpoint last = chunks == null ? Objects.requireNonNull(earlierCheckpoint) : chunks.checkpoint();
        TableCheckpointStore store =
                checkpointStorage().store() instanceof TableCheckpointStore table ? table.inTable(jobsTable) : null;
        return new FinishedJob(sessions, store, last.runId(), serverIdentity, processesNoRowTwice());
    }

    private boolean processesNoRowTwice() {
        return plan().repeatSafety().processesNoRowTwice();
    }

    private ChangePlan plan() {
        return Objects.requireNonNull(planned, "the first step has succeeded").plan();
    }

    private CheckpointSetup checkpointStorage() {
        return Objects.requireNonNull(storage, "the first step has succeeded");
    }

    /** Closes the job's database connection. A later step opens a new connection. */
    @Override
    public void close() {
        transactions.disconnect();
    }
}
