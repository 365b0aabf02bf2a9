package dev.freno.cli.change;

import dev.freno.change.StepResult;
import dev.freno.cli.terminal.DisplayFormat;
import dev.freno.client.Answer;
import dev.freno.client.ThrottleListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Prints the progress of {@code freno change}: how far the current job is, why the job waits, and at the end the
 * changed rows of each table. A terminal gets a progress line that is redrawn, and a pipe or file gets a log line every
 * 30 seconds.
 *
 * <p>Thread-safe: the threads of the job, of its checks, of the row count and of a timer all call this class.
 */
final class ProgressPrinter implements ThrottleListener {
    private static final long LOG_INTERVAL_MILLIS = 30_000;
    private static final int BAR_WIDTH = 24;

    /** Durations below this many seconds are printed with one decimal. */
    private static final int TENTHS_BELOW_SECONDS = 10;

    /** The status line mentions throttling only after the job has waited this long. */
    private static final long SHOWN_HOLD_MILLIS = 1_000;

    /** The status line names the cause of the job's pauses until this long after the latest pause. */
    private static final long SHOWN_SLOWDOWN_MILLIS = 2_000;

    /** After the job has given way to the application for this long, freno says once how to turn that off. */
    private static final Duration EXPLAINED_LOAD_TIME = Duration.ofSeconds(10);

    /** The final summary mentions waiting time only if the total reaches this duration. */
    private static final long SHOWN_WAIT_MILLIS = 100;

    private static final String NEW_MATCHES = "began to match while the job ran.";

    private final RunLog log;
    private final LongSupplier clock;
    private final long runBeganMillis;
    private final List<JobProgress> jobs = new ArrayList<>();
    private final Set<String> printedNotes = new HashSet<>();

    /**
     * The verb for changed rows in messages, such as "deleted", until the first chunk reports what it did to each
     * table.
     */
    private String verb;

    private String table = "";

    /** The range of keys in which the current job has changed rows in this run; empty if there is no such range. */
    private String touchedKeys = "";

    private long jobBeganMillis;
    private Duration heldBeforeJob = Duration.ZERO;
    private long loggedMillis;
    private long chunksAtLastPoll = -1;
    private boolean isOver;
    private boolean hasWarnedAboutBloat;
    private @Nullable Answer refusal;
    private long refusedMillis;
    private Duration held = Duration.ZERO;
    private Duration longestHold = Duration.ZERO;
    private String longestHoldReason = "";

    /** The reason of the latest wait for a permission, and when that wait ended. */
    private String lastHoldReason = "";

    private long releasedMillis;
    private Slowdowns slowed = Slowdowns.NONE;

    /** The cause of the latest pause between two chunks, and when that pause ended. */
    private Slowdowns.Cause lastSlowdown = Slowdowns.Cause.LOAD;

    private long slowedMillis;

    /** Starts timing the run, with a clock that returns epoch milliseconds. */
    ProgressPrinter(RunLog log, String verb, LongSupplier clock) {
        this.log = log;
        this.verb = verb;
        this.clock = clock;
        this.runBeganMillis = clock.getAsLong();
        this.loggedMillis = runBeganMillis;
    }

    /** Prints a line that stays on the screen or in the log, unlike the progress line, which is redrawn. */
    void printLine(String line) {
        log.printLine(line);
    }

    /** Whether the output goes to a terminal, as opposed to the pipe or log file of another program. */
    boolean isWatchedByPerson() {
        return log.hasProgressLine();
    }

    /** Prints a line unless this run has printed it before. */
    synchronized void printLineOnce(String line) {
        if (printedNotes.add(line)) {
            printLine(line);
        }
    }

    /**
     * Starts tracking the next job, and prints a line if the job resumes from a checkpoint. If {@code jobTable} is
     * empty, messages name the last table that the job changes.
     */
    synchronized void onJobStarted(String jobTable, String jobVerb, StepResult.JobReady ready) {
        JobProgress job = new JobProgress(ready);
        jobs.add(job);
        table = jobTable.isEmpty() && !ready.tables().isEmpty()
                ? ready.tables().getLast().table()
                : jobTable;
        verb = jobVerb;
        touchedKeys = "";
        jobBeganMillis = clock.getAsLong();
        heldBeforeJob = held;
        if (!ready.savedAt().isEmpty() && !ready.isDone()) {
            printLine("Resuming" + (ready.lastKey().isEmpty() ? "" : " after the key " + ready.lastKey())
                    + " from the checkpoint of " + ready.savedAt() + ": "
                    + job.rowsOfEarlierRuns().describe("", verb) + " before");
        }
    }

    /** Returns how many rows the current job has changed in this run, without those of earlier runs. */
    synchronized long changedRows() {
        return jobs.getLast().rowsChangedInThisRun();
    }

    /** Returns the completed fraction of the current job; 0 while that is unknown. */
    synchronized double completedFraction() {
        return jobs.getLast().canShowPercentage() ? jobs.getLast().completedFraction() : 0;
    }

    /**
     * Records how many rows still match the job's condition. Prints the first count, and warns if new rows match faster
     * than the job changes them.
     *
     * @param changedBeforeCount the value of {@link #changedRows} when the count's snapshot was taken
     * @param remark a text to append to the line with the first count
     */
    synchronized void onRowsCounted(long remaining, long changedBeforeCount, String remark) {
        JobProgress job = jobs.getLast();
        if (isOver || job.isFinished()) {
            return;
        }
        if (!job.hasMatchingRowCount()) {
            long total = changedBeforeCount + remaining;
            String count = job.rowsChangedInThisRun() == 0
                    ? RowTotals.formatMatchingRows(total)
                    : RowTotals.formatRows(total) + " matched at the start";
            printLine((table.isEmpty() ? "" : table + ": ") + count + remark);
        }
        long changedBetweenCounts = changedBeforeCount - job.rowsChangedBeforeLastRecount();
        long arrived = job.recordMatchingRowCount(remaining, changedBeforeCount);
        if (arrived > changedBetweenCounts) {
            printLine("More rows arrive than leave: " + RowTotals.formatRows(arrived) + " began to match while the job "
                    + job.rowsOfAllRuns().pastTenseVerb(verb) + " " + RowTotals.formatNumber(changedBetweenCounts)
                    + ".");
        }
    }

    synchronized void onChunkCommitted(StepResult.ChunkDone chunk) {
        JobProgress job = jobs.getLast();
        job.recordChunk(chunk, Duration.ofMillis(clock.getAsLong() - jobBeganMillis), held.minus(heldBeforeJob));
        refusal = null;
        if (job.rowsChangedAboveInitialEstimate() > 0 && !chunk.isLast()) {
            printLineOnce("There are more rows than were counted, because further rows " + NEW_MATCHES);
        }
        refreshProgress();
    }

    synchronized void onKeysTouched(String range) {
        touchedKeys = range;
    }

    /** Prints one note for the run as soon as the run has updated many rows. Call it only for PostgreSQL. */
    synchronized void warnAboutTableBloat() {
        if (!hasWarnedAboutBloat) {
            DiskSpaceNotes.afterUpdate(rowsOfThisRun()).ifPresent(note -> {
                hasWarnedAboutBloat = true;
                printLine(note);
            });
        }
    }

    /** Prints that the files do not shrink if the finished jobs have deleted many rows. */
    synchronized void printNoteOnFreedSpace(boolean isPostgres) {
        DiskSpaceNotes.afterDelete(sumRowTotalsOfAllJobs(JobProgress::rowsOfAllRuns), isPostgres)
                .ifPresent(this::printLine);
    }

    @Override
    public synchronized void refused(Answer answer) {
        if (refusal == null) {
            refusedMillis = clock.getAsLong();
        }
        refusal = answer;
    }

    @Override
    public synchronized void failed(Answer answer) {
        refused(answer);
    }

    @Override
    public synchronized void waited(Duration time, Answer why) {
        if (why.isWritable()) {
            slowed = slowed.plusNearLimit(WaitReasons.describeNearLimit(why), time);
            lastSlowdown = Slowdowns.Cause.NEAR_LIMIT;
            slowedMillis = clock.getAsLong();
        } else {
            held = held.plus(time);
            lastHoldReason = WaitReasons.describeRefusal(why);
            releasedMillis = clock.getAsLong();
            if (time.compareTo(longestHold) > 0) {
                longestHold = time;
                longestHoldReason = lastHoldReason;
            }
        }
        refusal = null;
    }

    /** Records a pause between two chunks, or a part of a long pause. */
    synchronized void onSlowedDown(Slowdowns.Cause cause, Duration time) {
        slowed = slowed.plus(cause, time);
        lastSlowdown = cause;
        slowedMillis = clock.getAsLong();
        if (slowed.timeOf(Slowdowns.Cause.LOAD).compareTo(EXPLAINED_LOAD_TIME) >= 0) {
            printLineOnce("The job gives way to other sessions of the primary, down to a tenth of its speed."
                    + " With --ignore load, it would not.");
        }
    }

    /** Whether the job has committed no chunk since this method was last called. */
    synchronized boolean isStalled() {
        long chunks = jobs.stream().mapToLong(JobProgress::chunkCount).sum();
        boolean isSame = chunks == chunksAtLastPoll;
        chunksAtLastPoll = chunks;
        return isSame;
    }

    /** Returns the latest refused check if the job has been waiting for at least this long; otherwise null. */
    synchronized @Nullable Answer lastRefusalIfThrottledLong(Duration atLeast) {
        return clock.getAsLong() - refusedMillis >= atLeast.toMillis() ? refusal : null;
    }

    synchronized boolean isThrottled() {
        return refusal != null;
    }

    private Duration elapsed() {
        return Duration.ofMillis(clock.getAsLong() - runBeganMillis);
    }

    /** Redraws the progress line in a terminal, or else logs it every 30 seconds. Call it several times a second. */
    synchronized void refreshProgress() {
        if (isOver || jobs.isEmpty()) {
            return;
        }
        // The line of a finished job would stand below the heading of the script's next job.
        JobProgress job = jobs.getLast();
        if (log.hasProgressLine()) {
            log.redrawProgressLine(job.isFinished() ? "" : progressBar(job) + progressText(job));
        } else if (!job.isFinished() && clock.getAsLong() - loggedMillis >= LOG_INTERVAL_MILLIS) {
            loggedMillis = clock.getAsLong();
            printLine(progressText(job));
        }
    }

    private static String progressBar(JobProgress job) {
        int filled = (int) (job.completedFraction() * BAR_WIDTH);
        return job.canShowPercentage() ? "[" + "#".repeat(filled) + ".".repeat(BAR_WIDTH - filled) + "]  " : "";
    }

    private String progressText(JobProgress job) {
        String percent = DisplayFormat.formatPercent(job.completedFraction());
        String share = job.canShowPercentage() ? " ".repeat("100 %".length() - percent.length()) + percent + "  " : "";
        long heldMillis = clock.getAsLong() - refusedMillis;
        if (refusal != null && heldMillis >= SHOWN_HOLD_MILLIS) {
            return share + "held for " + DisplayFormat.formatDuration(heldMillis) + ": "
                    + WaitReasons.describeRefusal(refusal);
        }
        RowTotals rows = job.rowsOfAllRuns();
        boolean hasOneNumber = rows.tables().size() <= 1 || rows.isArchiveMove();
        String progress = hasOneNumber
                ? RowTotals.formatNumber(rows.isArchiveMove() ? rows.totalRows() / 2 : rows.totalRows()) + " "
                        + rows.pastTenseVerb(verb) + "  " + RowTotals.formatNumber(job.rowsPerSecond()) + "/s"
                : rows.describe("", verb);
        return (share + progress + "  " + job.describeEstimatedEnd(clock.getAsLong())).stripTrailing()
                + describeCurrentSlowdown();
    }

    private String describeCurrentSlowdown() {
        if (isRecentAndNoticeable(releasedMillis, held)) {
            return "  slowed for " + formatDuration(held) + " by waits: " + lastHoldReason;
        }
        return isRecentAndNoticeable(slowedMillis, slowed.timeOf(lastSlowdown))
                ? "  slowed " + slowed.describe(lastSlowdown)
                : "";
    }

    private boolean isRecentAndNoticeable(long endMillis, Duration total) {
        return clock.getAsLong() - endMillis <= SHOWN_SLOWDOWN_MILLIS && total.toMillis() >= SHOWN_HOLD_MILLIS;
    }

    private RowTotals sumRowTotalsOfAllJobs(Function<JobProgress, RowTotals> ofJob) {
        return jobs.stream().map(ofJob).reduce(RowTotals.NONE, RowTotals::plus);
    }

    private RowTotals rowsOfThisRun() {
        return sumRowTotalsOfAllJobs(JobProgress::rowsOfAllRuns)
                .minus(sumRowTotalsOfAllJobs(JobProgress::rowsOfEarlierRuns));
    }

    /** Returns the completed share of the current job, from 0 to 100; -1 if it is unknown. */
    synchronized int percentOfCurrentJob() {
        return jobs.isEmpty() || !jobs.getLast().canShowPercentage()
                ? -1
                : (int) Math.round(100 * jobs.getLast().completedFraction());
    }

    /** Returns the rows that all jobs have changed, including in earlier runs. A moved row counts once. */
    synchronized long changedRowsOfAllRuns() {
        return jobs.stream()
                .map(JobProgress::rowsOfAllRuns)
                .mapToLong(rows -> rows.isArchiveMove() ? rows.totalRows() / 2 : rows.totalRows())
                .sum();
    }

    /** Whether this run has changed a row of any table. */
    synchronized boolean hasChangedRows() {
        return rowsOfThisRun().totalRows() > 0;
    }

    /** Prints the final summary of a run whose jobs are all finished. */
    synchronized void printFinishedSummary() {
        isOver = true;
        RowTotals earlier = sumRowTotalsOfAllJobs(JobProgress::rowsOfEarlierRuns);
        if (!jobs.isEmpty() && jobs.stream().allMatch(JobProgress::wasFinishedByEarlierRun)) {
            printLine("An earlier run finished this job: " + earlier.describe("", verb)
                    + ". Nothing was changed now. Run the same command again for a new job.");
            return;
        }
        RowTotals rows = rowsOfThisRun();
        printLine("Done: " + rows.describe("", verb) + (rows.tables().size() > 1 ? "," : "") + " in "
                + formatDuration(elapsed()) + "."
                + describeRowsAboveInitialEstimate() + describeWaits()
                + (earlier.totalRows() == 0 ? "" : " Earlier runs: " + earlier.describe("", verb) + "."));
    }

    /**
     * Prints the final summary of a run that was stopped or has failed.
     *
     * @param advice a sentence on what repeating the command would do; empty if the error message has its own advice
     */
    synchronized void printStoppedSummary(String advice) {
        isOver = true;
        boolean hasShare = jobs.size() == 1
                && !jobs.getLast().isFinished()
                && jobs.getLast().canShowPercentage();
        RowTotals earlier = sumRowTotalsOfAllJobs(JobProgress::rowsOfEarlierRuns);
        printLine("Stopped"
                + (hasShare
                        ? " at " + DisplayFormat.formatPercent(jobs.getLast().completedFraction())
                        : "") + ": "
                + rowsOfThisRun().describe("", verb) + "." + describeTouchedKeys() + describeRowsAboveInitialEstimate()
                + describeWaits()
                + (refusal == null ? "" : " The job was waiting: " + WaitReasons.describeRefusal(refusal) + ".")
                + (earlier.totalRows() == 0 ? "" : " Earlier runs: " + earlier.describe("", verb) + ".")
                + (advice.isEmpty() ? "" : " " + advice));
    }

    private String describeTouchedKeys() {
        if (touchedKeys.isEmpty() || jobs.getLast().isFinished()) {
            return "";
        }
        boolean namesTable =
                !table.isEmpty() && (jobs.size() > 1 || rowsOfThisRun().tables().size() > 1);
        return (jobs.size() == 1 ? " This run" : " In this run, the last job") + " has only touched rows"
                + (namesTable ? " of " + table : "") + " with " + touchedKeys + ".";
    }

    private String describeRowsAboveInitialEstimate() {
        long rows = jobs.stream()
                .mapToLong(JobProgress::rowsChangedAboveInitialEstimate)
                .sum();
        return rows == 0 ? "" : " That is more than were counted: " + RowTotals.formatRows(rows) + " " + NEW_MATCHES;
    }

    private Duration totalThrottledTime() {
        return refusal == null ? held : held.plusMillis(clock.getAsLong() - refusedMillis);
    }

    /** Returns the reason of the longest wait for a permission, which may be the current one; null if there was none. */
    private @Nullable String describeMainHold() {
        if (refusal != null && clock.getAsLong() - refusedMillis >= longestHold.toMillis()) {
            return WaitReasons.describeRefusal(refusal);
        }
        return longestHoldReason.isEmpty() ? null : longestHoldReason;
    }

    private String describeWaits() {
        String text = totalThrottledTime().toMillis() < SHOWN_WAIT_MILLIS
                ? ""
                : " Held for " + formatDuration(totalThrottledTime())
                        + (refusal == null ? " (" + longestHoldReason + ")" : "");
        if (!slowed.describeAll().isEmpty()) {
            text += (text.isEmpty() ? " Slowed" : ", slowed") + " down " + slowed.describeAll();
        }
        return text.isEmpty() ? "" : text + ".";
    }

    /** Formats a duration for the user, such as "0.4 s", "12 s" or "3 h 05 min". */
    static String formatDuration(Duration time) {
        return time.toSeconds() < TENTHS_BELOW_SECONDS
                ? DisplayFormat.valueWithUnit(time.toMillis() / 1e3, "s")
                : DisplayFormat.formatDuration(time.toMillis());
    }

    /**
     * Returns the run's row counts and waiting times up to now, for {@code --json}.
     *
     * @param tried the rows that a dry run has changed and rolled back; null in a real run
     */
    synchronized ChangeResult buildChangeResult(
            StopSwitch.@Nullable StopCause stoppedBy,
            @Nullable String error,
            @Nullable RowTotals tried,
            long keptRows) {
        return new ChangeResult(
                stoppedBy,
                error,
                tried != null,
                tried == null ? rowsOfThisRun() : tried,
                tried == null ? sumRowTotalsOfAllJobs(JobProgress::rowsOfAllRuns) : tried,
                keptRows,
                elapsed(),
                totalThrottledTime(),
                describeMainHold(),
                slowed);
    }
}
