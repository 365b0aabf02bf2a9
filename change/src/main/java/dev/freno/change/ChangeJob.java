package dev.freno.change;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.CheckpointStore;
import dev.freno.change.checkpoint.KeyListMetadata;
import dev.freno.change.checkpoint.TableCheckpointStore;
import dev.freno.change.checkpoint.UnfinishedIncrements;
import dev.freno.change.chunk.ChunkSize;
import dev.freno.change.count.MatchingRowCounter;
import dev.freno.change.count.MatchingRowSample;
import dev.freno.change.count.TableShare;
import dev.freno.change.dryrun.DryRun;
import dev.freno.change.dryrun.DryRunResult;
import dev.freno.change.guard.GuardedPlan;
import dev.freno.change.guard.PlannedJob;
import dev.freno.change.guard.TriggerConfirmation;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.JobKind;
import dev.freno.change.run.CheckpointSetup;
import dev.freno.change.run.ChunkExecutor;
import dev.freno.change.run.ChunkExecutor.FailedChunk;
import dev.freno.change.run.EarlierJobs;
import dev.freno.change.run.FailureReaction;
import dev.freno.change.run.FinishedJob;
import dev.freno.change.run.JobContext;
import dev.freno.change.run.JobOptions;
import dev.freno.change.run.JobPhase;
import dev.freno.change.run.Opening;
import dev.freno.change.run.Preparing;
import dev.freno.change.run.Recovering;
import dev.freno.change.run.ResumeState;
import dev.freno.change.run.SkippedRowsSqlBuilder;
import dev.freno.change.run.Starting;
import dev.freno.change.run.StepResult;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.JobStoppedException;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.task.ChangeTask;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One run of a bulk change to a table. Each call of {@link #runNextStep} writes at most one small transaction, so the
 * caller can throttle between the calls. The job's state is its {@link JobPhase}. After an error, {@link FailureReaction} decides
 * what happens, and {@link #react} does it.
 *
 * <p>Not thread-safe.
 */
public final class ChangeJob implements AutoCloseable {

    private static final int VALIDATION_SECONDS = 5;

    private final JobConnectionFactory sessions;
    private final TransactionRunner transactions;
    private final JobContext context;

    /** The size of a dry run's first chunk, which keeps shrinking if the caller repeats the dry run after a timeout. */
    private final ChunkSize trialSize;

    private JobPhase phase;

    /**
     * Creates a run of a job. The connection to the database is opened by the first step.
     *
     * @param notices receives messages for the user, such as the warning that a table cannot roll back
     */
    public ChangeJob(ChangeTask task, JobOptions options, JobConnectionFactory sessions, Consumer<String> notices) {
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
            JobOptions options,
            JobConnectionFactory sessions,
            Consumer<String> notices) {
        this.sessions = sessions;
        this.transactions = new TransactionRunner(sessions);
        this.context = JobContext.create(options, transactions, notices);
        this.trialSize = new ChunkSize(options.chunkTime(), 0);
        this.phase = new Preparing(task, checkedPlan);
    }

    /**
     * Executes the job's next step. The first step plans the job, the second finds the start position, and most later
     * steps change one chunk.
     *
     * @throws IllegalArgumentException if the job cannot be split into chunks
     * @throws JobStoppedException if continuing the job would be unsafe
     */
    public StepResult runNextStep() {
        if (!transactions.hasOpenConnection()) {
            phase = Recovering.after(phase);
        }
        try {
            StepResult result = null;
            while (result == null) {
                JobPhase.Transition transition = phase.advance(context);
                phase = transition.next();
                result = transition.result();
            }
            if (result instanceof StepResult.ChunkDone || result instanceof StepResult.RowsRead) {
                sessions.onChunkCommitted();
            }
            return result;
        } catch (SQLException error) {
            return react(error);
        } catch (RuntimeException refused) {
            close();
            throw refused;
        }
    }

    private StepResult react(SQLException error) {
        ChunkExecutor chunks = chunks();
        FailedChunk chunk = chunks == null ? null : chunks.takeFailedChunk();
        FailureReaction.Place place = findPlaceOfFailure(chunk);
        FailureReaction reaction = FailureReaction.to(error, place);
        // Keep a connection that works, because a new login fails once the password or token has expired.
        if (reaction.keepsConnection() && phase instanceof JobPhase.Prepared) {
            transactions.rollBackOrDisconnect();
        } else {
            close();
        }
        phase = switch (reaction) {
            case PLAN_AGAIN -> new Recovering(prepared(), true);
            case LIST_KEYS -> startAgainWithKeyList((TriggerConfirmation.KeyListNeededException) error);
            default -> Recovering.after(phase);
        };
        return switch (reaction) {
            case REPEAT, PLAN_AGAIN, LIST_KEYS -> new StepResult.HousekeepingDone();
            case SHRINK_CHUNK -> shrinkChunk(error, Objects.requireNonNull(chunk));
            case ALLOW_MORE_TIME ->
                allowMoreTime(error, place == FailureReaction.Place.REPEATABLE_COMMIT ? null : chunk);
            case PASS_LOCKED_ROWS -> passLockedRows(error, chunk);
            case RETRY, RECONNECT, FAIL -> reportFailure(error);
            case FAIL_IN_DOUBT ->
                reportCommitInDoubt(error, Objects.requireNonNull(chunks).lastKeyText());
        };
    }

    private FailureReaction.Place findPlaceOfFailure(@Nullable FailedChunk chunk) {
        if (transactions.isCommitInDoubt()) {
            return chunks() == null || prepared().job().mayRepeatDoubtfulChunk()
                    ? FailureReaction.Place.REPEATABLE_COMMIT
                    : FailureReaction.Place.UNREPEATABLE_COMMIT;
        }
        return chunk != null && context.size().canShrinkAfterTimeout(chunk.time())
                ? FailureReaction.Place.SHRINKABLE_CHUNK
                : FailureReaction.Place.OTHER_STATEMENT;
    }

    /**
     * The committed chunks have changed nothing that the condition reads, so the key list will hold the remaining rows of the
     * plain statement. An update could not tell them from those it has done.
     */
    private Starting startAgainWithKeyList(TriggerConfirmation.KeyListNeededException needed) {
        Checkpoint last = Objects.requireNonNull(prepared().checkpoint());
        if (last.position().changed() > 0 && !plan().canRestartFromFirstRow()) {
            close();
            throw needed.toRollback();
        }
        return new Starting(prepared().job(), last, last.position());
    }

    private StepResult shrinkChunk(SQLException timeout, FailedChunk chunk) {
        context.size().shrinkAfterTimeout(chunk.time());
        context.slowChunks().reportShrinking(timeout);
        return new StepResult.HousekeepingDone();
    }

    private StepResult allowMoreTime(SQLException timeout, @Nullable FailedChunk chunk) {
        if (chunk != null) {
            // Records the timeout, so that a second one in a row is blamed on the rows.
            context.size().shrinkAfterTimeout(chunk.time());
            context.slowChunks().explainTimeout(context.size(), plan());
        }
        sessions.allowMoreTime();
        return reportFailure(timeout);
    }

    private StepResult passLockedRows(SQLException lockTimeout, @Nullable FailedChunk chunk) {
        try {
            if (chunk != null) {
                chunk.passLockedRows();
            }
            return reportFailure(lockTimeout);
        } catch (SQLException later) {
            return react(later);
        }
    }

    /** Halves the next chunk, and leaves the failure to {@link ChangeRunner}, which pauses before the next step, or gives up. */
    private StepResult reportFailure(SQLException error) {
        context.size().halveAfterFailure();
        return new StepResult.Failed(SqlFailure.of(error));
    }

    private static StepResult reportCommitInDoubt(SQLException error, String lastKey) {
        String message =
                "the connection was lost during a commit, so the last chunk may or may not be done: look at the"
                        + " rows after " + (lastKey.isEmpty() ? "the first one" : lastKey)
                        + " before you run this again: " + error.getMessage();
        return new StepResult.Failed(new SqlFailure(SqlFailure.Kind.FINAL, new SQLException(message, error)));
    }

    /**
     * Performs a dry run: changes a few chunks, and rolls each chunk back. Called instead of {@link #runNextStep}.
     *
     * @throws IllegalArgumentException if the job cannot be split into chunks, or if a table cannot roll back
     */
    public DryRunResult dryRun() throws SQLException {
        return dryRun(List.of());
    }

    /** Like {@link #dryRun()}, for a statement of a script whose earlier statements would have changed these tables. */
    public DryRunResult dryRun(List<String> earlierTables) throws SQLException {
        try {
            if (phase instanceof Preparing) {
                phase = phase.advance(context).next();
            }
            context.connectBeforeStart();
            PlannedJob job = planned();
            String refusalIfStillMatching = CheckpointSetup.forDryRun(transactions, job.plan(), context.options())
                    .refusalIfStillMatching();
            return DryRun.tryJob(
                    transactions, job, refusalIfStillMatching, trialSize, context.slowChunks(), earlierTables);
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
        ChunkExecutor started = chunks();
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
        ChunkExecutor started = chunks();
        if (started == null || started.checkpoint().list() != null) {
            return OptionalLong.empty();
        }
        return measureBetweenSteps(
                connection -> MatchingRowSample.estimate(connection, plan(), started.remainingRows()),
                OptionalLong.empty());
    }

    /** Compares the rows of {@link StepResult.MatchingRowsFound} with the table's size. Call it between two steps. */
    public TableShare measureShare(long matchingRows) {
        TableShare unknown = TableShare.ofUnknownTable(matchingRows);
        return plan().matching() == null
                ? unknown
                : measureBetweenSteps(
                        connection -> TableShare.measure(connection, plan().key(), matchingRows), unknown);
    }

    /** Runs a query whose result only informs the user, so that the job can do without it. */
    private <T> T measureBetweenSteps(TransactionRunner.TransactionBody<T> query, T fallback) {
        try {
            return transactions.hasOpenConnection()
                    ? transactions.runReadOnly(TransactionPurpose.CHANGE, query)
                    : fallback;
        } catch (SQLException unmeasured) {
            transactions.rollBackOrDisconnect();
            return fallback;
        }
    }

    /** See {@link ChunkExecutor#omitsNewMatches}. Returns false before the job has found its start position. */
    public boolean omitsNewMatches() {
        ChunkExecutor started = chunks();
        return started != null && started.omitsNewMatches();
    }

    /** Returns whether the job's own changes can make further rows match, which the job leaves as the plain statement does. */
    public boolean mayCauseNewMatches() {
        ChangePlan.ChangeWithWhereClause matching = plan().matching();
        return matching != null
                && matching.analysis().readsOtherRows()
                && !matching.analysis().keyListReason().isEmpty();
    }

    /** Returns the keys among which this run has changed rows, such as "id up to 1127"; empty if they form no range. */
    public String describeTouchedKeys() {
        return context.touchedKeys().describe();
    }

    /** Returns whether one of the job's tables lacks a key, so that a replica may scan that table for each changed row. */
    public boolean hasKeylessTable() {
        return plan().hasKeylessTable();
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
        ChunkExecutor chunks = chunks();
        KeyListMetadata list = chunks == null ? null : chunks.checkpoint().list();
        ChangePlan.ChangeWithWhereClause matching = plan().matching();
        if (list == null || matching == null) {
            return "";
        }
        return workingTransactions()
                .runReadOnly(
                        TransactionPurpose.CHANGE,
                        connection -> SkippedRowsSqlBuilder.buildStatements(
                                connection, plan(), matching, prepared().job().store(), list));
    }

    /** Describes the locked rows that this job has left for later, or the lock that it waits for; empty if there is neither. */
    String describeLockedRows() {
        ChunkExecutor chunks = chunks();
        return chunks == null ? "" : chunks.describeLockedRows();
    }

    /** Marks the checkpoint as reported to the user, so that the same command starts a new job next time. */
    public void markResultShownToUser() throws SQLException {
        try {
            if (phase instanceof JobPhase.Prepared prepared
                    && prepared.job().store() instanceof TableCheckpointStore table) {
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
            try {
                transactions.connect();
                context.earlierJobs().confirm(transactions, true);
            } catch (SQLException unconfirmed) {
                close();
                throw unconfirmed;
            }
        }
        return transactions;
    }

    /** See {@link TransactionRunner#runBetweenSteps}. Such a query needs no further login. */
    public boolean runBetweenSteps(TransactionRunner.ShortQuery query) throws SQLException {
        return transactions.runBetweenSteps(query);
    }

    /** See {@link TransactionRunner#queryBetweenSteps}. */
    public List<Map<String, String>> queryBetweenSteps(String sql, Object... values) throws SQLException {
        return transactions.queryBetweenSteps(sql, values);
    }

    /** See {@link TransactionRunner#observeChunks}. */
    public void observeChunks(TransactionRunner.ShortQuery query) {
        transactions.observeChunks(query);
    }

    /** Returns the name of the job's checkpoint, after the first step; empty if the job has none. */
    public String checkpointName() {
        return prepared().job().storage().name();
    }

    /** Returns the rows that {@code WITH} queries have deleted or updated since the last call. */
    long takeRowsOfWithQueries() {
        ChunkExecutor chunks = chunks();
        return chunks == null ? 0 : chunks.takeRowsOfWithQueries();
    }

    /** Reduces the size of the next chunk to at most this number of rows, and returns that chunk's size. */
    public int limitNextChunk(int maxRows) {
        context.size().limitNextChunk(maxRows);
        return context.size().rowsPerChunk();
    }

    /** Sets the finished jobs of the same command. The caller adds this job to the list when it has finished, too. */
    void setEarlierJobs(List<FinishedJob> jobs, boolean haveChangedRowsInThisRun) {
        context.earlierJobs().follow(jobs, haveChangedRowsInThisRun);
    }

    /** Sets a check for the job's start and for each failed step, such as one that has met the checkpoint of another run. */
    public void requireBeforeContinuing(EarlierJobs.Precondition precondition) {
        context.earlierJobs().require(precondition);
    }

    public ResumeState resumeState() {
        return context.resumeState();
    }

    /** Lets the next step decide about the checkpoint again. */
    public void examineAgain() {
        phase = new Opening(planned());
    }

    /** Returns whether {@code freno_jobs} has a job that can hold up a later job of this script. Call it after the first step. */
    public boolean seesUnfinishedIncrements() throws SQLException {
        return !workingTransactions()
                .runReadOnly(TransactionPurpose.CHANGE, UnfinishedIncrements::read)
                .isEmpty();
    }

    /** Saves the decision of the first step if the job must visit its rows again, and returns whether it must. */
    public boolean resetCheckpoint() throws SQLException {
        Checkpoint reset = phase instanceof Starting starting
                ? resumeState().chooseReset(starting.job().plan())
                : null;
        if (reset == null) {
            return false;
        }
        CheckpointStore store = prepared().job().store();
        try {
            return workingTransactions().runAndCommit(false, connection -> {
                CheckpointStore.SavedCheckpoint saved = store.read(connection);
                boolean isUnchanged =
                        saved != null && saved.checkpoint().equals(resumeState().found());
                if (isUnchanged) {
                    store.save(connection, reset);
                }
                return isUnchanged;
            });
        } finally {
            close();
        }
    }

    /** Describes this job after its last step. */
    FinishedJob asFinished() {
        return prepared()
                .job()
                .asFinished(sessions, Objects.requireNonNull(prepared().checkpoint()));
    }

    /** Returns the job's plan, after its first step. */
    public ChangePlan plan() {
        return planned().plan();
    }

    private PlannedJob planned() {
        return phase instanceof Opening opening
                ? opening.planned()
                : prepared().job().planned();
    }

    private JobPhase.Prepared prepared() {
        if (phase instanceof JobPhase.Prepared prepared) {
            return prepared;
        }
        throw new IllegalStateException("the job's first step has not succeeded");
    }

    private @Nullable ChunkExecutor chunks() {
        return phase instanceof JobPhase.Prepared prepared ? prepared.chunks() : null;
    }

    /** Closes the job's database connection. A later step opens a new connection. */
    @Override
    public void close() {
        transactions.disconnect();
    }
}
