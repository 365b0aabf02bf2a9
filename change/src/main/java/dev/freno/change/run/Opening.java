package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.CheckpointCleanup;
import dev.freno.change.checkpoint.JobPosition;
import dev.freno.change.checkpoint.TableCheckpointStore;
import dev.freno.change.chunk.TableReloadDetector;
import dev.freno.change.guard.PlannedJob;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.run.StepResult.RestartBehavior;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.table.TableRowCount;
import java.sql.SQLException;
import java.util.List;

/** The phase that opens {@code freno_jobs}, and reads what earlier runs of the job have done. A dry run stops before it. */
public record Opening(PlannedJob planned) implements JobPhase {
    @Override
    public Transition advance(JobContext context) throws SQLException {
        context.connectBeforeStart();
        ResumePoint resumed = ResumePoint.read(context, openCheckpointStore(context));
        Verifying verification = resumed.verification();
        JobPhase next = verification != null ? verification : new Starting(resumed.job(), resumed.checkpoint(), null);
        return new Transition(next, describe(context, resumed));
    }

    private PreparedJob openCheckpointStore(JobContext context) throws SQLException {
        TransactionRunner transactions = context.transactions();
        ChangePlan plan = planned.plan();
        String serverIdentity = context.readServerIdentity();
        transactions.requireWritableServer();
        CheckpointSetup storage = CheckpointSetup.open(transactions, plan, context.options(), context.notices());
        ChangePlan withSavedKey = plan.canRestartFromFirstRow()
                ? plan
                : transactions.runReadOnly(
                        TransactionPurpose.CHANGE,
                        connection -> ResumeCheck.planWithKeyFromCheckpoint(
                                connection, plan, storage.store().read(connection)));
        TableReloadDetector detector = PreparedJob.createDetectorIfNeeded(context, withSavedKey);
        String jobsTable = storage.store() instanceof TableCheckpointStore table
                ? transactions.runReadOnly(TransactionPurpose.CHANGE, table::findQualifiedTableName)
                : "";
        return new PreparedJob(planned.withPlan(withSavedKey), storage, detector, jobsTable, serverIdentity);
    }

    private StepResult.JobReady describe(JobContext context, ResumePoint resumed) throws SQLException {
        PreparedJob job = resumed.job();
        List<TableRowCount> tables = planned.plan().initialTableRowCounts();
        RestartBehavior afterStop = job.storage().afterStop();
        boolean movesRows = planned.plan().movesRowsWithoutLoss();
        Checkpoint earlier = resumed.checkpoint();
        if (earlier == null) {
            boolean hasKeyList = !job.plan().reasonToCollectKeysFirst().isEmpty();
            return new StepResult.JobReady("", "", 0, 0, hasKeyList, false, tables, afterStop, movesRows, "");
        }
        JobPosition position = earlier.position();
        String lastKey = position.finished()
                ? ""
                : PositionFormatter.of(context.transactions(), job.plan(), earlier)
                        .format(position);
        return new StepResult.JobReady(
                lastKey,
                resumed.savedAt(),
                position.seen(),
                position.changed(),
                earlier.list() != null,
                isNothingLeftToDo(context.transactions(), earlier, job.storage().name()),
                TableRowCount.sum(tables, position.tables()),
                afterStop,
                movesRows,
                resumed.warning());
    }

    /** Returns whether an earlier run has finished the job without kept rows, and has removed the job's key list. */
    private static boolean isNothingLeftToDo(TransactionRunner transactions, Checkpoint checkpoint, String name)
            throws SQLException {
        JobPosition position = checkpoint.position();
        return position.finished()
                && position.kept() == 0
                && (checkpoint.list() == null
                        || CheckpointCleanup.findObsoleteRows(transactions, name)
                                .isDone());
    }
}
