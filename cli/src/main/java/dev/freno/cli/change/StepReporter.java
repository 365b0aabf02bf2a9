package dev.freno.cli.change;

import dev.freno.change.ChangeJob;
import dev.freno.change.ChangeRunner;
import dev.freno.change.StepResult;
import dev.freno.change.sql.SqlFailure;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Shows the steps of a run's jobs to the user, counts their rows, and waits between the steps. Not thread-safe. */
final class StepReporter implements ChangeRunner.Listener, AutoCloseable {
    private final JobList jobs;
    private final RunContext run;
    private final ProgressPrinter view;
    private final JobPacer pacer;
    private final StatusPoller status;
    private final JobLeftovers leftovers;
    private @Nullable BackgroundRowCounter count;
    private boolean needsCount;

    StepReporter(JobList jobs, RunContext run, JobLeftovers leftovers, StatusPoller status) {
        this.status = status;
        this.leftovers = leftovers;
        this.jobs = jobs;
        this.run = run;
        this.view = run.view();
        this.pacer = new JobPacer(jobs.currentWork(), run);
    }

    @Override
    public void onStep(ChangeJob job, StepResult step) throws SQLException, InterruptedException {
        pacer.recordStep(job, step);
        ChangeSettings change = jobs.currentWork();
        switch (step) {
            case StepResult.JobReady ready -> {
                view.onJobStarted(change.table(), change.pastTenseVerb(), ready);
                status.onJobReady(job, jobs.describePlace());
                needsCount = run.countsRows();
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
            case StepResult.ChunkDone done -> onChunkDone(job, change, done);
            case StepResult.HousekeepingDone _, StepResult.Failed _ -> {}
        }
        leftovers.onStep(job, step);
    }

    private void onChunkDone(ChangeJob job, ChangeSettings change, StepResult.ChunkDone done)
            throws SQLException, InterruptedException {
        run.sessions().onChunkSucceeded();
        view.onChunkCommitted(done);
        if (!change.timing().vacuums()) {
            run.warnAboutTableBloat();
        }
        if (done.isLast()) {
            if (done.changed() == 0) {
                run.sessions().rowSecurityHint(change.table()).ifPresent(view::printLine);
            }
            close();
            return;
        }
        if (needsCount) {
            needsCount = false;
            BackgroundRowCounter started =
                    new BackgroundRowCounter(job, view, run.sessions().statementCanceller());
            count = started;
            started.start();
            run.stop().runInterruptibly(started::awaitCountBriefly);
        }
        if (count != null) {
            pacer.paceRowCount(count);
        }
    }

    @Override
    public void pauseBeforeRetry(SqlFailure failure, Duration pause, boolean isWarningDue)
            throws SQLException, InterruptedException {
        run.sessions().onChunkFailed(failure);
        run.stop().runInterruptibly(() -> {
            if (isWarningDue) {
                view.printLine("retrying a chunk: " + failure.message());
            }
            Thread.sleep(pause);
        });
    }

    @Override
    public void awaitPermission(Duration lastChunkTime) throws SQLException, InterruptedException {
        pacer.awaitNextChunk();
        run.stop().runInterruptibly(() -> run.throttler().awaitPermission(lastChunkTime));
    }

    /** Cancels the current job's row count if that query is still running. */
    @Override
    public void close() {
        if (count != null) {
            count.close();
            count = null;
        }
    }
}
