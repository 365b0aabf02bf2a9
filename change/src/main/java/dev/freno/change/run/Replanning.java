package dev.freno.change.run;

import dev.freno.change.checkpoint.Checkpoint;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** The phase that plans the job again after a migration, so that the job continues where it was interrupted. */
record Replanning(Prepared interrupted) implements JobPhase.Prepared {
    @Override
    public PreparedJob job() {
        return interrupted.job();
    }

    @Override
    public @Nullable Checkpoint checkpoint() {
        return interrupted.checkpoint();
    }

    @Override
    public @Nullable ChunkExecutor chunks() {
        return interrupted.chunks();
    }

    @Override
    public Transition advance(JobContext context) throws SQLException {
        return Transition.to(new Starting(job().planAgain(context), checkpoint(), null));
    }
}
