package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.checkpoint.CheckpointStore.SavedCheckpoint;
import dev.freno.change.session.JobConnectionFactory.TransactionPurpose;
import dev.freno.change.session.TransactionRunner;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Where a job begins according to {@code freno_jobs}.
 *
 * @param job has a key list if the earlier run had switched to one
 * @param checkpoint the checkpoint to resume; null for a new job
 * @param savedAt when that checkpoint was written, for messages
 * @param warning explains that the table may have been reloaded; usually empty
 * @param refusalIfRowsAreMissed see {@link ResumeCheck.Outcome}
 */
record ResumePoint(
        PreparedJob job,
        @Nullable Checkpoint checkpoint,
        String savedAt,
        String warning,
        String refusalIfRowsAreMissed) {
    static ResumePoint read(JobContext context, PreparedJob prepared) throws SQLException {
        TransactionRunner transactions = context.transactions();
        PreparedJob job = hasSwitchedToKeyList(transactions, prepared) ? prepared.withKeyList(context) : prepared;
        return transactions.runReadOnly(TransactionPurpose.CHANGE, connection -> {
            SavedCheckpoint saved = job.store().read(connection);
            ResumeCheck.Outcome outcome = ResumeCheck.examineCheckpoint(
                    connection,
                    transactions.dialect(),
                    job.plan(),
                    job.detector(),
                    job.store(),
                    saved,
                    context.options(),
                    context.notices());
            return new ResumePoint(
                    job,
                    outcome.checkpoint(),
                    saved == null ? "" : saved.savedAt(),
                    outcome.warning(),
                    outcome.refusalIfRowsAreMissed());
        });
    }

    /** Returns the phase that must precede {@link Starting}; null if the job can start at once. */
    @Nullable Verifying verification() {
        return checkpoint == null || refusalIfRowsAreMissed.isEmpty()
                ? null
                : new Verifying(job, checkpoint, refusalIfRowsAreMissed, null);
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
}
