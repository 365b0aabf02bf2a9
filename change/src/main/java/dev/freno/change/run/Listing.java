package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import java.sql.SQLException;

/** The phase that writes the job's key list to {@code freno_jobs}, one part in each step. Most jobs have no such list. */
record Listing(PreparedJob job, ChunkExecutor chunks) implements JobPhase.Started {
    @Override
    public Transition advance(JobContext context) throws SQLException {
        if (checkpoint().state() == Checkpoint.State.LISTING) {
            chunks.saveNextKeyListPart();
            return new Transition(this, new StepResult.HousekeepingDone());
        }
        return Transition.to(job.store().isDurable() ? new CleaningUp(job, chunks, null) : new Changing(job, chunks));
    }
}
