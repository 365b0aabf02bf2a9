package dev.freno.change.run;

import dev.freno.change.guard.GuardedPlan;
import dev.freno.change.guard.PlannedJob;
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
        return Transition.to(new Opening(planned));
    }
}
