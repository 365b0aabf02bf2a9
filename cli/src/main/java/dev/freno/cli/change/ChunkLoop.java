package dev.freno.cli.change;

import dev.freno.client.Throttler;
import dev.freno.client.change.ChangeJob;
import dev.freno.client.change.RetryPolicy;
import dev.freno.client.change.StepResult;
import dev.freno.client.change.sql.SqlFailure;
import java.sql.SQLException;
import java.time.Duration;

/** Runs one job chunk by chunk, and waits for the throttler's permission between chunks. Not thread-safe. */
final class ChunkLoop {
    private final ChangeSettings change;
    private final ChangeJob job;
    private final RunContext run;
    private final ProgressPrinter view;
    private final Throttler throttler;
    private final RetryPolicy retries = new RetryPolicy();
    private StepResult.RestartBehavior afterStop = StepResult.RestartBehavior.RESUMES;

    ChunkLoop(ChangeSettings change, ChangeJob job, RunContext run) {
        this.change = change;
        this.job = job;
        this.run = run;
        this.view = run.view();
        this.throttler = run.throttler();
    }

    /**
     * Returns whether running the command again would resume or restart this job. A job that has changed nothing is
     * always safe to repeat.
     */
    StepResult.RestartBehavior behaviorOnRestart() {
        return afterStop;
    }

    /**
     * Runs the job's chunks until the last one is committed.
     *
     * @return the number of rows that matched at the start, but that the job had to leave unchanged
     * @throws InterruptedException if the run was stopped
     */
    long run() throws SQLException, InterruptedException {
        Duration chunkTime = Duration.ZERO;
        boolean needsCount = run.countsRows();
        StepResult.RestartBehavior afterFirstChange = afterStop;
        try (BackgroundRowCounter count =
                new BackgroundRowCounter(job, view, run.sessions().statementCanceller())) {
            while (true) {
                switch (job.runNextStep()) {
                    case StepResult.JobReady ready -> {
                        view.onJobStarted(change.table(), change.pastTenseVerb(), ready);
                        afterFirstChange = ready.restartBehavior();
                        if (ready.isDone()) {
                            return 0;
                        }
                    }
                    case StepResult.MatchingRowsFound noted -> {
                        needsCount = false;
                        view.onRowsCounted(
                                noted.rows(),
                                view.changedRows(),
                                noted.reason().isEmpty()
                                        ? ""
                                        : ". freno collects their keys first, in a key list, since " + noted.reason());
                    }
                    case StepResult.HousekeepingDone _ -> retries.recordSuccess();
                    case StepResult.ChunkDone done -> {
                        retries.recordSuccess();
                        run.sessions().onChunkSucceeded();
                        chunkTime = done.time();
                        view.onChunkCommitted(done);
                        run.warnAboutTableBloat();
                        afterStop = view.hasChangedRows() ? afterFirstChange : afterStop;
                        if (done.isLast()) {
                            if (done.changed() == 0) {
                                run.sessions().rowSecurityHint(change.table()).ifPresent(view::printLine);
                            }
                            return done.kept();
                        }
                        if (needsCount) {
                            needsCount = false;
                            count.start();
                            run.stop().runInterruptibly(count::awaitCountBriefly);
                        }
                        if (change.timing().isGentle()) {
                            Duration rest = view.pauseAfterChunk(change.timing().chunkTime());
                            run.stop().runInterruptibly(() -> Thread.sleep(rest));
                        }
                        count.recountIfDue();
                    }
                    case StepResult.Failed(SqlFailure failure) ->
                        run.pauseBeforeRetry(retries, failure, "retrying a chunk: " + failure.message());
                }
                Duration lastChunkTime = chunkTime;
                run.stop().runInterruptibly(() -> throttler.awaitPermission(lastChunkTime));
            }
        }
    }
}
