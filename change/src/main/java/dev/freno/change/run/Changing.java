package dev.freno.change.run;

import java.sql.SQLException;

/** The phase that changes one chunk in each step, and in which a job ends. */
record Changing(PreparedJob job, ChunkExecutor chunks) implements JobPhase.Started {
    @Override
    public Transition advance(JobContext context) throws SQLException {
        long startNanos = System.nanoTime();
        boolean needsCleanup = false;
        if (!checkpoint().position().finished()) {
            chunks.executeNextChunk();
            needsCleanup = checkpoint().position().finished()
                    && checkpoint().list() != null
                    && job.store().isDurable();
        }
        return new Transition(
                needsCleanup ? new CleaningUp(job, chunks, null) : this,
                chunks.describeProgress(startNanos, needsCleanup));
    }
}
