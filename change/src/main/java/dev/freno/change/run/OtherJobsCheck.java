package dev.freno.change.run;

import dev.freno.change.checkpoint.CheckpointStore.SavedCheckpoint;
import dev.freno.change.checkpoint.JobRegistry;
import dev.freno.change.checkpoint.UnfinishedIncrements;
import dev.freno.change.checkpoint.UnfinishedIncrements.Increment;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import dev.freno.change.sql.ResumeQuestion;
import dev.freno.change.task.ResumeMode;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a new increment from starting beside an unfinished one on the same columns, unless the user has given {@code --restart}.
 * The new one is usually the stopped statement with a correction.
 */
record OtherJobsCheck(JobContext context, PreparedJob job, List<Increment> unfinished) {
    /** Call this before the job reads its own checkpoint, or a run of the same command that begins meanwhile would count as another job. */
    static OtherJobsCheck read(JobContext context, PreparedJob job) throws SQLException {
        if (!job.store().isDurable() || !job.plan().repeatSafety().mayAccumulate()) {
            return new OtherJobsCheck(context, job, List.of());
        }
        return context.transactions().runReadOnly(TransactionPurpose.CHANGE, connection -> {
            Set<String> writes = job.describeAccumulatingWrites(connection, context.options());
            return new OtherJobsCheck(
                    context,
                    job,
                    UnfinishedIncrements.read(connection).stream()
                            .filter(other -> other.hasMadeAnyOf(writes))
                            .toList());
        });
    }

    /**
     * Checks a job that is about to start at its first row.
     *
     * @param own the checkpoint that the job replaces; null if there is none
     * @throws ResumeQuestion if another job has made the same writes
     */
    void checkNewJob(@Nullable SavedCheckpoint own) throws SQLException {
        Set<String> ownRuns = new HashSet<>(context.resumeState().runIdsOfEarlierJobs());
        ownRuns.addAll(context.earlierJobs().runIds());
        boolean followsOtherJobs = !ownRuns.isEmpty();
        if (own != null) {
            ownRuns.add(own.checkpoint().runId());
        }
        TransactionRunner transactions = context.transactions();
        JobRegistry registry = new JobRegistry(transactions.dialect(), job.jobsTable());
        for (Increment other : unfinished) {
            if (ownRuns.contains(other.saved().checkpoint().runId())) {
                continue;
            }
            if (context.options().resumeMode() != ResumeMode.RESTART) {
                throw transactions.<ResumeQuestion>runReadOnly(
                        TransactionPurpose.CHANGE,
                        connection -> new ResumeMessages(connection, job.plan(), other.saved())
                                .askAboutOtherJob(
                                        other.sql(), other.findIdOfRunAtWork(connection, registry), followsOtherJobs));
            }
            transactions.runAndCommit(false, other::dismiss);
        }
    }
}
