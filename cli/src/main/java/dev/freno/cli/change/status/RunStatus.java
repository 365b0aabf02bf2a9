package dev.freno.cli.change.status;

import dev.freno.change.checkpoint.JobStatus;
import dev.freno.client.Answer;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of a run at one moment. The terminal, {@code --json}, {@code freno_jobs} and the run's own decisions all read
 * this record. Immutable.
 *
 * @param verb such as "deleted", for messages until the first chunk reports what it did to each table
 * @param jobs the jobs that have started, with the current one last
 * @param holds the waits after refused checks, including the current one
 * @param currentWait null unless the latest check was refused
 * @param recentSlowdown such as "for 12 s by --max-rate"; empty unless the job has just been slowed down
 * @param waitsForLock whether the latest chunks have all ended with a lock timeout
 */
public record RunStatus(
        long epochMillis,
        Duration elapsed,
        String verb,
        List<JobProgress> jobs,
        Speed speed,
        Holds holds,
        @Nullable RefusedWait currentWait,
        Slowdowns slowdowns,
        String recentSlowdown,
        boolean waitsForLock) {
    /** A wait is shown once it has lasted this long. */
    static final Duration NOTICEABLE_WAIT = Duration.ofSeconds(1);

    /** @param timeLeft the estimated time until the current job ends; null while it is too early to estimate */
    record Speed(long rowsPerSecond, @Nullable Duration timeLeft) {
        static final Speed UNKNOWN = new Speed(0, null);
    }

    /** Returns the job that has started last. Call it only after a job has started. */
    public JobProgress currentJob() {
        return jobs.getLast();
    }

    /** Returns whether an earlier run has finished all jobs, so that this run has had nothing to do. */
    public boolean repeatsEarlierResult() {
        return !jobs.isEmpty() && jobs.stream().allMatch(job -> job.start().isDone());
    }

    boolean hasUnfinishedJob() {
        return !jobs.isEmpty() && !currentJob().isFinished();
    }

    /** Returns the latest refused check while the job waits for permission; otherwise null. */
    public @Nullable Answer refusal() {
        return refusalLasting(Duration.ZERO);
    }

    /** Returns the latest refused check if the job has been waiting for at least this long; otherwise null. */
    public @Nullable Answer refusalLasting(Duration atLeast) {
        return currentWait != null && timeInWait().compareTo(atLeast) >= 0 ? currentWait.refusal() : null;
    }

    Duration timeInWait() {
        return currentWait == null ? Duration.ZERO : currentWait.holds().total();
    }

    /** Names what the job waits for in a few words, such as "db2"; empty while the job works. */
    public String obstacle() {
        Answer refusal = refusalLasting(NOTICEABLE_WAIT);
        return refusal != null ? WaitReasons.nameObstacle(refusal) : waitsForLock ? "a lock" : "";
    }

    /** Returns the number of committed chunks of all jobs. */
    public long chunks() {
        return jobs.stream().mapToLong(JobProgress::chunkCount).sum();
    }

    /** Whether this run has changed a row of any table. */
    public boolean hasChangedRows() {
        return rowsOfThisRun().totalRows() > 0;
    }

    RowTotals rowsOfAllRuns() {
        return jobs.stream().map(JobProgress::rowsOfAllRuns).reduce(RowTotals.NONE, RowTotals::plus);
    }

    RowTotals rowsOfEarlierRuns() {
        return jobs.stream().map(JobProgress::rowsOfEarlierRuns).reduce(RowTotals.NONE, RowTotals::plus);
    }

    RowTotals rowsOfThisRun() {
        return rowsOfAllRuns().minus(rowsOfEarlierRuns());
    }

    /** Returns the rows that the current job has yet to change; negative if that is unknown, as between two jobs. */
    long remainingRows() {
        return hasUnfinishedJob() ? currentJob().remainingRows() : -1;
    }

    /** Returns 0 for a finished run, or a negative number if one of its jobs has not examined all rows. */
    long remainingRowsAtEnd() {
        return jobs.stream().anyMatch(JobProgress::omitsNewMatches) ? -1 : 0;
    }

    /** Returns the run's row for {@code freno_jobs}. {@link JobStatus} describes the parameters. */
    public JobStatus toJobStatus(
            JobStatus.State state,
            String detail,
            Duration timeInState,
            String account,
            String host,
            String checkpoint) {
        boolean isFinished = state == JobStatus.State.FINISHED;
        double share = isFinished ? 1 : hasUnfinishedJob() ? currentJob().completedShare() : -1;
        return new JobStatus(
                state,
                isFinished ? "after " + ProgressPrinter.formatJobTime(elapsed) : detail,
                timeInState.toSeconds(),
                share < 0 ? -1 : (int) Math.round(100 * share),
                jobs.stream()
                        .mapToLong(job -> job.rowsOfAllRuns().distinctRows())
                        .sum(),
                isFinished ? remainingRowsAtEnd() : remainingRows(),
                account,
                host,
                checkpoint);
    }
}
