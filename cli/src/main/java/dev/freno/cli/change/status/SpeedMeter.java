package dev.freno.cli.change.status;

import dev.freno.change.run.StepResult;
import java.time.Duration;

/** Measures the speed of one job, and estimates its end. Not thread-safe. */
final class SpeedMeter {
    private final CompletionForecast byRowsRead = new CompletionForecast();
    private final CompletionForecast byRowsChanged = new CompletionForecast();
    private final Duration elapsedBeforeJob;
    private final Duration heldBeforeJob;

    SpeedMeter(Duration elapsedBeforeJob, Duration heldBeforeJob) {
        this.elapsedBeforeJob = elapsedBeforeJob;
        this.heldBeforeJob = heldBeforeJob;
    }

    /** Records a committed chunk, with the run's elapsed time and the part of that time in which the run was held. */
    RunStatus.Speed recordChunk(JobProgress job, StepResult.ChunkDone chunk, Duration elapsed, Duration held) {
        Duration timeOfJob = elapsed.minus(elapsedBeforeJob);
        Duration heldInJob = held.minus(heldBeforeJob);
        byRowsRead.addSample(timeOfJob, heldInJob, chunk.seen() - job.start().seen());
        byRowsChanged.addSample(timeOfJob, heldInJob, job.rowsChangedInThisRun());
        long rowsToRead = chunk.estimatedRows() - job.start().seen();
        Duration timeLeft = job.hasMatchesAhead()
                ? byRowsChanged.remainingTime(job.rowsChangedInThisRun() + job.remainingRows())
                : rowsToRead > 0 ? byRowsRead.remainingTime(rowsToRead) : null;
        return new RunStatus.Speed(Math.round(byRowsChanged.rowsPerSecond()), timeLeft);
    }
}
