package dev.freno.change.run;

import dev.freno.change.checkpoint.TableCheckpointStore;
import dev.freno.change.guard.PlannedJob;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.task.ResumeMode;
import java.sql.SQLException;
import java.util.Objects;

/** The phase that opens {@code freno_jobs}, and reads what earlier runs of the job have done. A dry run stops before it. */
public record Opening(PlannedJob planned) implements JobPhase {
    @Override
    public Transition advance(JobContext context) throws SQLException {
        context.connectBeforeStart();
        PreparedJob job = openCheckpointStore(context);
        OtherJobsCheck otherJobs = OtherJobsCheck.read(context, job);
        ResumePoint resumed = ResumePoint.read(context, job, context.options().resumeMode());
        if (resumed.checkpoint() == null) {
            otherJobs.checkNewJob(resumed.saved());
        }
        return resumed.decision() == ResumeCheck.Decision.COMPARE
                ? Transition.to(new Verifying(resumed.job(), Objects.requireNonNull(resumed.saved()), null))
                : resumed.begin(context);
    }

    private PreparedJob openCheckpointStore(JobContext context) throws SQLException {
        TransactionRunner transactions = context.transactions();
        ChangePlan plan = planned.plan();
        String serverIdentity = context.readServerIdentity();
        transactions.requireWritableServer();
        CheckpointSetup storage = CheckpointSetup.open(transactions, plan, context.options(), context.notices());
        boolean restarts = context.options().resumeMode() == ResumeMode.RESTART;
        ChangePlan withSavedKey = plan.canRestartFromFirstRow() || restarts
                ? plan
                : transactions.runReadOnly(
                        TransactionPurpose.CHANGE,
                        connection -> ResumeCheck.planWithKeyFromCheckpoint(
                                connection, plan, storage.store().read(connection)));
        String jobsTable = storage.store() instanceof TableCheckpointStore table
                ? transactions.runReadOnly(TransactionPurpose.CHANGE, table::findQualifiedTableName)
                : "";
        return new PreparedJob(planned.withPlan(withSavedKey), storage, jobsTable, serverIdentity);
    }
}
