package dev.freno.cli.change;

import dev.freno.client.Throttler;
import dev.freno.client.change.ChangeJob;
import dev.freno.client.change.RetryPolicy;
import dev.freno.client.change.Step;
import dev.freno.client.change.sql.SqlFailure;
import java.sql.SQLException;
import java.time.Duration;

/** Runs one job chunk by chunk, and waits for the throttler's permission between chunks. Not thread-safe. */
final class ChangeLoop {
    private final Change change;
    private final ChangeJob job;
    private final RunContext run;
    private final ChangeView view;
    private final Throttler throttler;
    private final RetryPolicy retries = new RetryPolicy();
    private Step.AfterStop afterStop = Step.AfterStop.RESUMES;

    ChangeLoop(Change change, ChangeJob job, RunContext run) {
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
    Step.AfterStop afterStop() {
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
        Step.AfterStop afterFirstChange = afterStop;
        try (BackgroundCount count =
                new BackgroundCount(job, view, run.sessions().canceller())) {
            while (true) {
                switch (job.next()) {
                    case Step.Ready ready -> {
                        view.begins(change.table(), change.verb(), ready);
                        afterFirstChange = ready.afterStop();
                        if (ready.isDone()) {
                            return 0;
                        }
                        run.noteTableGrowth(ready.tables());
                    }
                    case Step.Noted noted -> {
                        needsCount = false;
                        view.counted(
                                noted.rows(),
                                view.changed(),
                                noted.reason().isEmpty() ? "" : ". freno uses a key list, since " + noted.reason());
                    }
                    case Step.Housekeeping _ -> retries.succeeded();
                    case Step.Done done -> {
                        retries.succeeded();
                        run.sessions().succeeded();
                        chunkTime = done.time();
                        view.progressed(done);
                        afterStop = view.hasChangedRows() ? afterFirstChange : afterStop;
                        if (done.isLast()) {
                            if (done.changed() == 0) {
                                run.sessions().hiddenRows(change.table()).ifPresent(view::say);
                            }
                            return done.kept();
                        }
                        if (needsCount) {
                            needsCount = false;
                            count.start();
                            run.stop().interruptibly(count::awaitHeadStart);
                        }
                        if (change.pace().isGentle()) {
                            Duration rest = view.rest(change.pace().chunk());
                            run.stop().interruptibly(() -> Thread.sleep(rest));
                        }
                        count.repeatIfDue();
                    }
                    case Step.Failed(SqlFailure failure) ->
                        run.pauseBeforeRetry(retries, failure, "retrying a chunk: " + failure.message());
                }
                Duration lastChunkTime = chunkTime;
                run.stop().interruptibly(() -> throttler.awaitPermission(lastChunkTime));
            }
        }
    }
}
