package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import dev.freno.change.sql.JobStoppedException;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The phase that verifies that resuming misses no row, because the table may have been reloaded. It writes nothing, so after
 * a stop, the next run verifies the checkpoint again.
 *
 * @param refusal the error with which the job ends if it would miss a row
 * @param search null before the first step
 */
record Verifying(
        PreparedJob job,
        Checkpoint checkpoint,
        String refusal,
        @Nullable MissedRowSearch search) implements JobPhase.Prepared {
    @Override
    public @Nullable ChunkExecutor chunks() {
        return null;
    }

    @Override
    public Transition advance(JobContext context) throws SQLException {
        if (search == null) {
            MissedRowSearch started = new MissedRowSearch(context, job, checkpoint);
            context.notices()
                    .accept("Rows that the job had processed have other values now, or are gone."
                            + " freno first checks that resuming skips no matching row.");
            return Transition.to(new Verifying(job, checkpoint, refusal, started));
        }
        long startNanos = System.nanoTime();
        return switch (search.runNextStep()) {
            case UNFINISHED ->
                new Transition(this, new StepResult.RowsRead(Duration.ofNanos(System.nanoTime() - startNanos)));
            case NO_ROW_FOUND -> Transition.to(new Starting(job, checkpoint, null));
            case ROW_FOUND -> throw new JobStoppedException(refusal);
        };
    }
}
