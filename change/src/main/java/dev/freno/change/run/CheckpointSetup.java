package dev.freno.change.run;

import dev.freno.change.checkpoint.CheckpointStore;
import dev.freno.change.checkpoint.InMemoryCheckpointStore;
import dev.freno.change.checkpoint.JobText;
import dev.freno.change.checkpoint.JobsTable;
import dev.freno.change.checkpoint.TableCheckpointStore;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.TenantScope;
import dev.freno.change.run.StepResult.RestartBehavior;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.Dialect;
import dev.freno.change.task.ResumeMode;
import java.sql.SQLException;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * The store for a job's checkpoint, and the consequences if the job cannot save a checkpoint.
 *
 * @param refusalIfStillMatching the error to report if updated rows still match the condition, because without a
 *     checkpoint a restart would update those rows twice; empty if the job needs no such check
 */
public record CheckpointSetup(CheckpointStore store, RestartBehavior afterStop, String refusalIfStillMatching) {
    /** Returns the checkpoint's {@link TableCheckpointStore#rowName}; empty if the job has no checkpoint. */
    public String name() {
        return store instanceof TableCheckpointStore table ? table.rowName() : "";
    }

    /**
     * Opens the checkpoint store for a job, and creates the table {@code freno_jobs} if necessary.
     *
     * @throws RefusedException if the command cannot save a checkpoint, and a second run would change rows
     *     twice
     */
    static CheckpointSetup open(
            TransactionRunner transactions, ChangePlan plan, JobOptions options, Consumer<String> notices)
            throws SQLException {
        String name = options.name();
        if (name == null) {
            return inMemory(plan);
        }
        Dialect dialect = transactions.dialect();
        try {
            boolean isCreated = transactions.runAndCommit(
                    false,
                    connection -> JobsTable.ensureUsable(
                            connection, dialect, plan.key().table()));
            if (isCreated) {
                notices.accept(JobsTable.CREATED);
            }
        } catch (SQLException refused) {
            if (options.typedNanos() == null || SqlFailure.of(refused).kind() != SqlFailure.Kind.FINAL) {
                throw refused;
            }
            transactions.rollback();
            return withoutCheckpoint(plan, SqlFailure.of(refused).message(), notices);
        }
        JobText work = new JobText(plan.job(), plan.key().table());
        String tenant = transactions.runReadOnly(
                TransactionPurpose.CHANGE, connection -> TenantScope.of(connection, dialect, plan));
        String scoped = String.format(Locale.ROOT, "%.100s tenant %08x", name, (name + "\n" + tenant).hashCode());
        TableCheckpointStore store = new TableCheckpointStore(dialect, tenant.isEmpty() ? name : scoped, work);
        if (options.resumeMode() == ResumeMode.RESTART) {
            store.prepareForRestart();
        }
        if (!tenant.isEmpty()) {
            transactions.runAndCommit(
                    false,
                    connection ->
                            store.migrateLegacyCheckpoint(connection, new TableCheckpointStore(dialect, name, work)));
        }
        return new CheckpointSetup(store, RestartBehavior.RESUMES, "");
    }

    /**
     * Decides like {@link #open} whether the job may run with or without a checkpoint, but creates no table.
     *
     * @throws RefusedException if the job needs a checkpoint, and the account cannot save one
     */
    public static CheckpointSetup forDryRun(TransactionRunner transactions, ChangePlan plan, JobOptions options)
            throws SQLException {
        if (options.typedNanos() == null || plan.repeatSafety().processesNoRowTwice()) {
            return inMemory(plan);
        }
        transactions.begin(TransactionPurpose.CHANGE, false);
        String problem = JobsTable.findAccessProblemInTransaction(
                transactions.connection(), transactions.dialect(), plan.key().table());
        transactions.rollback();
        return problem.isEmpty() ? inMemory(plan) : withoutCheckpoint(plan, problem, notice -> {});
    }

    private static CheckpointSetup inMemory(ChangePlan plan) {
        return new CheckpointSetup(
                new InMemoryCheckpointStore(),
                plan.repeatSafety().givesSameResult() ? RestartBehavior.REPEATS_SAFELY : RestartBehavior.STARTS_OVER,
                "");
    }

    /**
     * Falls back to running without a checkpoint, or refuses the job if a restart would change rows twice.
     *
     * @param problem the reason why {@code freno_jobs} is unusable in the first line, and the remedy in further lines
     */
    private static CheckpointSetup withoutCheckpoint(ChangePlan plan, String problem, Consumer<String> notices) {
        String refusal = "this job needs a checkpoint, so that it changes no row twice after a stop. But " + problem;
        boolean isSafe = plan.repeatSafety().processesNoRowTwice();
        if (!isSafe && plan.repeatSafety().guardCondition().isEmpty()) {
            throw new RefusedException(Reason.NEEDS_CHECKPOINT, refusal);
        }
        notices.accept("No checkpoint is saved, because " + problem.split("\n", 2)[0]
                + ". After a stop, this job starts again from the first row, "
                + (plan.isDelete() ? "which is harmless" : "and can overwrite values that were written since"));
        return isSafe
                ? inMemory(plan)
                : new CheckpointSetup(new InMemoryCheckpointStore(), RestartBehavior.REPEATS_SAFELY, refusal);
    }
}
