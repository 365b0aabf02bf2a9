package dev.freno.cli.change.status;

import dev.freno.change.run.StepResult;
import org.jspecify.annotations.Nullable;

/**
 * The progress of one job. Immutable.
 *
 * @param table the job's table, for messages; empty if it is unknown
 * @param latest the latest chunk of this run; null before the first
 * @param count the latest count or estimate of the matching rows; null if there is none
 * @param touchedKeys the range of keys in which this run has changed rows; empty if there is no such range
 * @param omitsNewMatches whether this run can miss rows that began to match after an earlier run had started the job
 */
public record JobProgress(
        String table,
        StepResult.JobReady start,
        StepResult.@Nullable ChunkDone latest,
        @Nullable MatchingRows count,
        String touchedKeys,
        boolean omitsNewMatches) {
    /** Progress is shown as at most 99 % before the last chunk, because more rows may match than were counted. */
    private static final double MOST_SHARE = 0.99;

    /**
     * How many rows this run has to change, including those that it has changed already.
     *
     * @param announced the result of the first count, which the user has seen
     * @param changedBefore the rows that the run had changed when it took the latest count
     */
    record MatchingRows(long total, long announced, long changedBefore, boolean isEstimate) {}

    JobProgress withChunk(StepResult.ChunkDone chunk, String keys) {
        return new JobProgress(table, start, chunk, count, keys, omitsNewMatches);
    }

    JobProgress omittingNewMatches() {
        return new JobProgress(table, start, latest, count, touchedKeys, true);
    }

    JobProgress withCount(long remaining, long changedBefore, boolean isEstimate) {
        long total = changedBefore + remaining;
        MatchingRows rows =
                new MatchingRows(total, count == null ? total : count.announced(), changedBefore, isEstimate);
        return new JobProgress(table, start, latest, rows, touchedKeys, omitsNewMatches);
    }

    /**
     * Returns how many rows the job has changed in this run. For a job with several statements, such as the INSERT and
     * DELETE of a move, only the first statement counts, as in the count of matching rows.
     */
    public long rowsChangedInThisRun() {
        return latest == null ? 0 : latest.changed() - start.changed();
    }

    /** Returns how many more rows this run has changed than its first count found; 0 if it has changed fewer. */
    long rowsChangedAboveFirstCount() {
        return count == null || count.isEstimate() ? 0 : Math.max(0, rowsChangedInThisRun() - count.announced());
    }

    long chunkCount() {
        return latest == null ? 0 : latest.chunks();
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

    /** Returns how many rows the job has yet to change; negative if there is no count, or if the job has overtaken it. */
    long remainingRows() {
        return count == null ? -1 : Math.max(-1, count.total() - rowsChangedInThisRun());
    }

    /** Returns the changed share of the matching rows, from 0 to 1; negative if it is unknown. */
    double completedShare() {
        long changed = start.changed() + rowsChangedInThisRun();
        if (isFinished()) {
            return 1;
        }
        if (changed == 0 && searchedShare() <= 0) {
            return 0;
        }
        long total = changed + remainingRows();
        return remainingRows() < 0 || total == 0 ? -1 : Math.min(MOST_SHARE, (double) changed / total);
    }

    /**
     * Returns the share of the rows to examine that the job has passed; negative if the server's statistics are missing or
     * outdated. This is not the completed share: a purge may find all its rows in the first third of the table.
     */
    double searchedShare() {
        return latest == null || latest.estimatedRows() <= latest.seen()
                ? -1
                : Math.min(MOST_SHARE, (double) latest.seen() / latest.estimatedRows());
    }

    /** Returns the completed share, or else the searched share, or else 0. */
    public double shareForExtrapolation() {
        return completedShare() >= 0 ? completedShare() : Math.max(0, searchedShare());
    }

    /** Returns false after the last matching rows, when the job still has to read the rest of the table. */
    boolean hasMatchesAhead() {
        return count != null && rowsChangedInThisRun() < MOST_SHARE * count.total();
    }
}
