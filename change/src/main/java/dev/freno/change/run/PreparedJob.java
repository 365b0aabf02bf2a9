package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.CheckpointStore;
import dev.freno.change.checkpoint.TableCheckpointStore;
import dev.freno.change.chunk.TableReloadDetector;
import dev.freno.change.guard.PlannedJob;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.run.StepResult.RestartBehavior;
import dev.freno.change.session.JobConnectionFactory;
import dev.freno.change.session.TransactionRunner;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * What the first step of a job has found out.
 *
 * @param detector detects that the table was truncated and reloaded between two runs; null if the job needs no such check
 * @param jobsTable the name of {@code freno_jobs} with its schema; empty if the job has no checkpoint
 * @param serverIdentity changes at a failover
 */
public record PreparedJob(
        PlannedJob planned,
        CheckpointSetup storage,
        @Nullable TableReloadDetector detector,
        String jobsTable,
        String serverIdentity) {
    /** A job that can safely restart from the first row, such as a {@code DELETE}, needs no detector. */
    static @Nullable TableReloadDetector createDetectorIfNeeded(JobContext context, ChangePlan plan)
            throws SQLException {
        return context.options().name() == null
                        || plan.canRestartFromFirstRow()
                        || !plan.key().isUnique()
                ? null
                : createDetector(context.transactions(), plan);
    }

    private static TableReloadDetector createDetector(TransactionRunner transactions, ChangePlan plan)
            throws SQLException {
        transactions.connection().setAutoCommit(true);
        return new TableReloadDetector(transactions.connection(), transactions.dialect(), plan);
    }

    public ChangePlan plan() {
        return planned.plan();
    }

    public CheckpointStore store() {
        return storage.store();
    }

    /** Whether a chunk may be repeated although it may have been committed. */
    public boolean mayRepeatDoubtfulChunk() {
        return storage.afterStop() != RestartBehavior.STARTS_OVER || processesNoRowTwice();
    }

    boolean processesNoRowTwice() {
        return plan().repeatSafety().processesNoRowTwice();
    }

    PreparedJob withKeyList(JobContext context) throws SQLException {
        PlannedJob next = planned.withKeyList();
        return new PreparedJob(next, storage, createDetectorIfNeeded(context, next.plan()), jobsTable, serverIdentity);
    }

    PreparedJob planAgain(JobContext context) throws SQLException {
        PlannedJob next =
                planned.planAgain(context.transactions(), context.options().flags(), context.notices());
        return new PreparedJob(
                next,
                storage,
                detector == null ? null : createDetector(context.transactions(), next.plan()),
                jobsTable,
                serverIdentity);
    }

    PreparedJob onServer(String identity) {
        return new PreparedJob(planned, storage, detector, jobsTable, identity);
    }

    /** Describes this job after its last step. */
    public FinishedJob asFinished(JobConnectionFactory sessions, Checkpoint last) {
        TableCheckpointStore qualified =
                store() instanceof TableCheckpointStore table ? table.inTable(jobsTable) : null;
        return new FinishedJob(
                sessions, qualified, last.runId(), serverIdentity, plan().repeatSafety(), plan().isDelete());
    }
}
