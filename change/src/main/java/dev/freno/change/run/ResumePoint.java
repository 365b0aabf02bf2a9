package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.CheckpointCleanup;
import dev.freno.change.checkpoint.CheckpointStore.SavedCheckpoint;
import dev.freno.change.checkpoint.JobPosition;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.run.JobPhase.Transition;
import dev.freno.change.run.ResumeCheck.Decision;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.table.TableRowCount;
import dev.freno.change.task.ResumeMode;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Where a job begins according to {@code freno_jobs}.
 *
 * @param job has a key list if the earlier run had switched to one
 * @param saved the checkpoint in {@code freno_jobs}; null if there is none
 * @param checkpoint the checkpoint to resume; null for a new job
 */
record ResumePoint(
        PreparedJob job,
        @Nullable SavedCheckpoint saved,
        Decision decision,
        @Nullable Checkpoint checkpoint) {
    /** Reads the checkpoint, and applies {@link ResumeCheck}. */
    static ResumePoint read(JobContext context, PreparedJob prepared, ResumeMode mode) throws SQLException {
        TransactionRunner transactions = context.transactions();
        PreparedJob job = hasSwitchedToKeyList(transactions, prepared) ? prepared.withKeyList() : prepared;
        return transactions.runReadOnly(TransactionPurpose.CHANGE, connection -> {
            SavedCheckpoint saved = job.store().read(connection);
            if (saved == null) {
                return new ResumePoint(job, null, Decision.START, null);
            }
            if (job.store().isDurable()) {
                context.resumeState().joinRunAtWorkOn(job.storage().name());
            }
            ResumeCheck check = new ResumeCheck(connection, context, job.plan(), saved);
            Decision decision = check.decide(mode);
            return new ResumePoint(job, saved, decision, check.checkpointFor(decision));
        });
    }

    /** Reads the checkpoint after a failed step. If it has changed since the job's decision, a run that is at work has changed it. */
    static ResumePoint readAgain(JobContext context, PreparedJob job) throws SQLException {
        ResumeState state = context.resumeState();
        SavedCheckpoint saved = context.transactions().runReadOnly(TransactionPurpose.CHANGE, job.store()::read);
        Checkpoint now = saved == null ? null : saved.checkpoint();
        return Objects.equals(now, state.found())
                ? new ResumePoint(job, saved, Decision.CONTINUE, state.chosen())
                : read(context, job, ResumeMode.RESUME);
    }

    private static boolean hasSwitchedToKeyList(TransactionRunner transactions, PreparedJob job) throws SQLException {
        if (job.plan().planWithKeyList() == null) {
            return false;
        }
        SavedCheckpoint saved = transactions.runReadOnly(TransactionPurpose.CHANGE, job.store()::read);
        return saved != null
                && saved.checkpoint().list() != null
                && saved.checkpoint().state() == Checkpoint.State.RUNNING;
    }

    /** Settles on this point, and ends the job's first step. */
    Transition begin(JobContext context) throws SQLException {
        ResumeState state = context.resumeState();
        state.recordDecision(saved == null ? null : saved.checkpoint(), checkpoint);
        if (context.options().isCommand() && context.options().resumeMode() == ResumeMode.RESUME) {
            state.keepRange();
        }
        return new Transition(new Starting(job, checkpoint, null), describe(context.transactions()));
    }

    private StepResult.JobReady describe(TransactionRunner transactions) throws SQLException {
        ChangePlan plan = job.plan();
        List<TableRowCount> tables = plan.initialTableRowCounts();
        StepResult.RestartBehavior afterStop = job.restartBehavior();
        if (checkpoint == null || saved == null) {
            boolean hasKeyList = !plan.reasonToCollectKeysFirst().isEmpty();
            return new StepResult.JobReady(
                    "", "", 0, 0, hasKeyList, false, tables, afterStop, plan.movesRowsWithoutLoss());
        }
        JobPosition position = checkpoint.position();
        return new StepResult.JobReady(
                position.finished()
                        ? ""
                        : PositionFormatter.of(transactions, plan, checkpoint).format(position),
                saved.savedAt(),
                position.seen(),
                position.changed(),
                checkpoint.list() != null,
                isNothingLeftToDo(transactions, checkpoint),
                TableRowCount.sum(tables, position.tables()),
                afterStop,
                plan.movesRowsWithoutLoss());
    }

    /** Returns whether an earlier run has finished the job without kept rows, and has removed the job's key list. */
    private boolean isNothingLeftToDo(TransactionRunner transactions, Checkpoint earlier) throws SQLException {
        JobPosition position = earlier.position();
        return position.finished()
                && position.kept() == 0
                && (earlier.list() == null
                        || CheckpointCleanup.findObsoleteRows(
                                        transactions, job.storage().name())
                                .isDone());
    }
}
