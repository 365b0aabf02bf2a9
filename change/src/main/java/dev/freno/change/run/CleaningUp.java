package dev.freno.change.run;

import dev.freno.change.checkpoint.CheckpointCleanup;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * The phase that removes obsolete rows from {@code freno_jobs}, one in each step: those of old jobs before the first chunk,
 * and the job's own key list after the last chunk.
 *
 * @param cleanup null until the rows have been searched for
 */
record CleaningUp(
        PreparedJob job, ChunkExecutor chunks, @Nullable CheckpointCleanup cleanup) implements JobPhase.Started {
    @Override
    public Transition advance(JobContext context) throws SQLException {
        CheckpointCleanup rows = cleanup != null
                ? cleanup
                : CheckpointCleanup.findObsoleteRows(
                        context.transactions(), job.storage().name());
        if (rows.isDone()) {
            return Transition.to(new Changing(job, chunks));
        }
        rows.removeNextObsoleteRow();
        return new Transition(new CleaningUp(job, chunks, rows), new StepResult.HousekeepingDone());
    }
}
