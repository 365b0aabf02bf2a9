package dev.freno.cli.change;

import dev.freno.cli.terminal.Words;
import dev.freno.client.change.Step;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** How far one job of a run has come, and when it will end. Guarded by the lock of its {@link ChangeView}. */
final class JobProgress {
    /** The largest share that is shown before the last chunk, which can come later than the counts suggest. */
    private static final double MOST_SHARE = 0.99;

    private final Step.Ready start;
    private final Forecast byRowsRead = new Forecast();
    private final Forecast byRowsChanged = new Forecast();
    private Step.@Nullable Done latest;

    /** The number in the line "N rows match"; negative until that line is printed. */
    private long announcedRows = -1;

    /** The result of the latest count, and how many rows this run had changed when that count began. */
    private long remainingAtCount;

    private long changedAtCount;

    JobProgress(Step.Ready start) {
        this.start = start;
    }

    /** Records a chunk, with the time since the job began and the part of that time for which it was held. */
    void add(Step.Done chunk, Duration elapsed, Duration held) {
        latest = chunk;
        byRowsRead.add(elapsed, held, chunk.seen() - start.seen());
        byRowsChanged.add(elapsed, held, changedInThisRun());
    }

    /** Records a count, and returns how many rows began to match since the previous count. */
    long recordCount(long remaining, long changedBeforeCount) {
        long arrived = hasCount() ? remaining - remainingAtCount + changedBeforeCount - changedAtCount : 0;
        announcedRows = hasCount() ? announcedRows : changedBeforeCount + remaining;
        remainingAtCount = remaining;
        changedAtCount = changedBeforeCount;
        return arrived;
    }

    boolean hasCount() {
        return announcedRows >= 0;
    }

    long changedAtCount() {
        return changedAtCount;
    }

    /** How many more rows this run has changed than it announced. */
    long excessRows() {
        return hasCount() ? Math.max(0, changedInThisRun() - announcedRows) : 0;
    }

    /**
     * Returns how many rows the job's first statement has changed in this run. The row count refers to that statement
     * too.
     */
    long changedInThisRun() {
        return latest == null ? 0 : latest.changed() - start.changed();
    }

    long chunks() {
        return latest == null ? 0 : latest.chunks();
    }

    boolean wasFinishedEarlier() {
        return start.isDone();
    }

    boolean isFinished() {
        return start.isDone() || (latest != null && latest.isLast());
    }

    RowTotals earlierRuns() {
        return new RowTotals(start.tables());
    }

    RowTotals allRuns() {
        return latest == null ? earlierRuns() : new RowTotals(latest.tables());
    }

    private long expectedRows() {
        return changedAtCount + remainingAtCount;
    }

    /**
     * Whether a percentage can be shown for the job. The server's estimate of the table's size can be outdated or
     * missing.
     */
    boolean isShareKnown() {
        return latest == null || latest.isLast() || latest.about() > latest.seen() || expectedRows() > 0;
    }

    /** Returns the completed fraction of the job, from 0 to 1. */
    double share() {
        if (isFinished()) {
            return 1;
        }
        long done = expectedRows() > 0 ? start.changed() + changedInThisRun() : latest == null ? 0 : latest.seen();
        long total = expectedRows() > 0 ? start.changed() + expectedRows() : latest == null ? 0 : latest.about();
        return total == 0 ? 0 : Math.min(MOST_SHARE, (double) done / total);
    }

    long rowsPerSecond() {
        return Math.round(byRowsChanged.speed());
    }

    /** For example "done at 14:32"; empty while that is too early to say. */
    String forecast(long nowMillis) {
        // After the last matching row, the job still has to read the rest of the table.
        boolean hasMatchesAhead = changedInThisRun() < MOST_SHARE * expectedRows();
        long total = latest == null ? 0 : hasMatchesAhead ? expectedRows() : latest.about() - start.seen();
        Duration remaining = total <= 0 ? null : (hasMatchesAhead ? byRowsChanged : byRowsRead).rest(total);
        return remaining == null
                ? ""
                : (hasMatchesAhead ? "done at " : "done by ")
                        + Words.time(nowMillis + remaining.toMillis()).replaceFirst(":\\d\\d$", "");
    }
}
