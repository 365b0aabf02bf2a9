package dev.freno.cli.change;

import dev.freno.change.StepResult;
import dev.freno.cli.terminal.DisplayFormat;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The progress and the estimated end of one job. Not thread-safe: {@link ProgressPrinter} synchronizes all access. */
final class JobProgress {
    /** Progress is shown as at most 99 % before the last chunk, because more rows may match than were counted. */
    private static final double MOST_SHARE = 0.99;

    private final StepResult.JobReady start;
    private final CompletionForecast byRowsRead = new CompletionForecast();
    private final CompletionForecast byRowsChanged = new CompletionForecast();
    private StepResult.@Nullable ChunkDone latest;

    /** The number of matching rows that the first count found and printed; negative until that count is done. */
    private long announcedRows = -1;

    /** The number of rows that still matched the job's condition in the latest count. */
    private long remainingAtCount;

    private long changedAtCount;

    JobProgress(StepResult.JobReady start) {
        this.start = start;
    }

    /** Records a committed chunk, with the job's elapsed time and the part of that time that was spent waiting. */
    void recordChunk(StepResult.ChunkDone chunk, Duration elapsed, Duration held) {
        latest = chunk;
        byRowsRead.addSample(elapsed, held, chunk.seen() - start.seen());
        byRowsChanged.addSample(elapsed, held, rowsChangedInThisRun());
    }

    /** Records a count of the matching rows, and returns how many rows began to match since the previous count. */
    long recordMatchingRowCount(long remaining, long changedBeforeCount) {
        long arrived = hasMatchingRowCount() ? remaining - remainingAtCount + changedBeforeCount - changedAtCount : 0;
        announcedRows = hasMatchingRowCount() ? announcedRows : changedBeforeCount + remaining;
        remainingAtCount = remaining;
        changedAtCount = changedBeforeCount;
        return arrived;
    }

    boolean hasMatchingRowCount() {
        return announcedRows >= 0;
    }

    long rowsChangedBeforeLastRecount() {
        return changedAtCount;
    }

    /** Returns how many more rows this run has changed than its first count found; 0 if it has changed fewer. */
    long rowsChangedAboveInitialEstimate() {
        return hasMatchingRowCount() ? Math.max(0, rowsChangedInThisRun() - announcedRows) : 0;
    }

    /**
     * Returns how many rows the job has changed in this run. For a job with several statements, such as the INSERT and
     * DELETE of a move, only the first statement counts, as in the count of matching rows.
     */
    long rowsChangedInThisRun() {
        return latest == null ? 0 : latest.changed() - start.changed();
    }

    long chunkCount() {
        return latest == null ? 0 : latest.chunks();
    }

    boolean wasFinishedByEarlierRun() {
        return start.isDone();
    }

    boolean isFinished() {
        return start.isDone() || (latest != null && latest.isLast());
    }

    RowTotals rowsOfEarlierRuns() {
        return new RowTotals(start.tables(), start.movesRows());
    }

    RowTotals rowsOfAllRuns() {
        return latest == null ? rowsOfEarlierRuns() : new RowTotals(latest.tables(), start.movesRows());
    }

    private long expectedRows() {
        return changedAtCount + remainingAtCount;
    }

    /**
     * Whether a percentage can be shown for the job. The server's estimate of the table's size can be outdated or
     * missing.
     */
    boolean canShowPercentage() {
        return latest == null || latest.isLast() || latest.estimatedRows() > latest.seen() || expectedRows() > 0;
    }

    /** Returns the completed fraction of the job, from 0 to 1. */
    double completedFraction() {
        if (isFinished()) {
            return 1;
        }
        long done = expectedRows() > 0 ? start.changed() + rowsChangedInThisRun() : latest == null ? 0 : latest.seen();
        long total =
                expectedRows() > 0 ? start.changed() + expectedRows() : latest == null ? 0 : latest.estimatedRows();
        return total == 0 ? 0 : Math.min(MOST_SHARE, (double) done / total);
    }

    long rowsPerSecond() {
        return Math.round(byRowsChanged.rowsPerSecond());
    }

    /** Returns the job's estimated end, such as "done at 14:32"; empty while it is too early to estimate. */
    String describeEstimatedEnd(long nowMillis) {
        // After the last matching row, the job still has to read the rest of the table.
        boolean hasMatchesAhead = rowsChangedInThisRun() < MOST_SHARE * expectedRows();
        long total = latest == null ? 0 : hasMatchesAhead ? expectedRows() : latest.estimatedRows() - start.seen();
        Duration remaining = total <= 0 ? null : (hasMatchesAhead ? byRowsChanged : byRowsRead).remainingTime(total);
        return remaining == null
                ? ""
                : (hasMatchesAhead ? "done at " : "done by ")
                        + DisplayFormat.localTime(nowMillis + remaining.toMillis())
                                .replaceFirst(":\\d\\d$", "");
    }
}
