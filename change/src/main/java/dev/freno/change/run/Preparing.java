package dev.freno.change.run;

import dev.freno.change.guard.GuardedPlan;
import dev.freno.change.guard.PlannedJob;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.task.ChangeTask;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * The first phase, which connects and plans the job.
 *
 * @param checkedPlan the plan that the check of a script has made; null if there is none
 */
public record Preparing(ChangeTask task, @Nullable GuardedPlan checkedPlan) implements JobPhase {
    @Override
    public Transition advance(JobContext context) throws SQLException {
        context.connectBeforeStart();
        PlannedJob planned = checkedPlan == null
                ? PlannedJob.create(
                        context.transactions(), task, context.options().flags(), context.notices())
                : PlannedJob.adopt(context.transactions(), checkedPlan, context.notices());
        prepareForSearchingReplicas(context, planned.plan());
        return Transition.to(new Opening(planned));
    }

    /**
     * Warns, and lets the chunks grow slowly, if the table has no unique key. A replica then scans for each changed
     * row, past the rows that the job has just deleted, so later chunks take longer than the first ones.
     */
    private static void prepareForSearchingReplicas(JobContext context, ChangePlan plan) throws SQLException {
        TransactionRunner transactions = context.transactions();
        if (!plan.key().isUnique()
                && plan.matching() != null
                && transactions.runReadOnly(TransactionPurpose.CHANGE, transactions.dialect()::writesRowsToBinlog)) {
            String warning = "Warning: " + plan.key().table().replace("`", "")
                    + " has no primary key, so a replica has to search for each changed row, and can"
                    + " fall behind. If that happens, lower --chunk-time, for example to 5ms, or add a primary key.";
            context.notices().accept(warning);
            context.size().growSlowly();
        }
    }
}
