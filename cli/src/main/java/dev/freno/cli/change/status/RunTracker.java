package dev.freno.cli.change.status;

import dev.freno.change.run.StepResult;
import dev.freno.client.Answer;
import dev.freno.client.ThrottleListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Records the events of a run, and is the only source of its {@link RunStatus}. Events that deserve a line are passed on to
 * the printer.
 *
 * <p>Thread-safe: the job, its checks and its row count report from different threads. Nothing is printed under the
 * lock, because {@link #status} must return even while the output is blocked, as by Ctrl-S or a full pipe.
 */
public final class RunTracker implements ThrottleListener {
    /** The status names the cause of the job's pauses until this long after the latest pause. */
    private static final long RECENT_MILLIS = 2_000;

    /** After a single lock timeout, a job usually goes on with other rows. */
    private static final int REPORTED_LOCK_TIMEOUTS = 2;

    private final ProgressPrinter printer;
    private final LongSupplier clock;
    private final long runBeganMillis;

    private final List<JobProgress> jobs = new ArrayList<>();
    private String verb;
    private SpeedMeter speedMeter = new SpeedMeter(Duration.ZERO, Duration.ZERO);
    private RunStatus.Speed speed = RunStatus.Speed.UNKNOWN;
    private int lockTimeoutsInARow;

    private @Nullable RefusedWait currentWait;
    private Holds endedHolds = Holds.NONE;
    private String lastHoldReason = "";
    private long lastHoldEndedMillis;

    private Slowdowns slowdowns = Slowdowns.NONE;
    private Slowdowns.Cause lastSlowdown = Slowdowns.Cause.LOAD;
    private long lastSlowdownEndedMillis;

    /** Starts timing the run, with a clock that returns epoch milliseconds. */
    public RunTracker(ProgressPrinter printer, String verb, LongSupplier clock) {
        this.printer = printer;
        this.verb = verb;
        this.clock = clock;
        this.runBeganMillis = clock.getAsLong();
    }

    public synchronized RunStatus status() {
        long nowMillis = clock.getAsLong();
        RefusedWait wait = currentWait == null ? null : currentWait.extendTo(nowMillis);
        return new RunStatus(
                nowMillis,
                elapsed(),
                verb,
                List.copyOf(jobs),
                speed,
                wait == null ? endedHolds : endedHolds.plus(wait.holds()),
                wait,
                slowdowns,
                describeRecentSlowdown(),
                lockTimeoutsInARow >= REPORTED_LOCK_TIMEOUTS);
    }

    /** Passes the current status to the progress line. Call it several times a second. */
    public void refreshProgress() {
        printer.refreshProgress(this::status);
    }

    /** Starts tracking the next job. If {@code jobTable} is empty, messages name the last table that the job changes. */
    public void onJobStarted(String jobTable, String jobVerb, StepResult.JobReady ready) {
        String table = jobTable.isEmpty() && !ready.tables().isEmpty()
                ? ready.tables().getLast().table()
                : jobTable;
        JobProgress job = new JobProgress(table, ready, null, null, "", ready.isDone());
        synchronized (this) {
            jobs.add(job);
            verb = jobVerb;
            speedMeter = new SpeedMeter(elapsed(), endedHolds.total());
            speed = RunStatus.Speed.UNKNOWN;
        }
        printer.announceJob(job, jobVerb);
    }

    /** Records that the current job was resumed, and does not return to the rows that earlier runs have examined. */
    public void onNewMatchesOmitted() {
        synchronized (this) {
            replaceCurrentJob(jobs.getLast().omittingNewMatches());
        }
        printer.printLine("Note: this run counts and changes only the rows after the checkpoint. Other rows that have"
                + " begun to match since the job's first run, or that match again, stay unchanged. After this job has finished, the"
                + " same command starts a new job, which changes all rows that match then.");
    }

    /**
     * Records how many rows still match the job's condition.
     *
     * @param changedBeforeCount {@link JobProgress#rowsChangedInThisRun} when the count's snapshot was taken
     * @param remark a text to append to the line with the first count
     */
    public void onRowsCounted(long remaining, long changedBeforeCount, String remark) {
        RunStatus before;
        synchronized (this) {
            before = status();
            if (!before.hasUnfinishedJob()) {
                return;
            }
            replaceCurrentJob(before.currentJob().withCount(remaining, changedBeforeCount, false));
        }
        printer.announceCount(before.currentJob(), remaining, changedBeforeCount, remark, before.verb());
    }

    /** Records an estimate of the rows that still match, which was made after the latest chunk. */
    public synchronized void onRowsEstimated(long remaining) {
        JobProgress job = jobs.getLast();
        replaceCurrentJob(job.withCount(remaining, job.rowsChangedInThisRun(), true));
    }

    /** Records a chunk, and the range of keys in which this run has changed rows, which may be empty. */
    public void onChunkCommitted(StepResult.ChunkDone chunk, String touchedKeys) {
        printer.noteRowsAboveCount(recordChunk(chunk, touchedKeys));
        refreshProgress();
    }

    private synchronized JobProgress recordChunk(StepResult.ChunkDone chunk, String touchedKeys) {
        JobProgress job = jobs.getLast().withChunk(chunk, touchedKeys);
        replaceCurrentJob(job);
        speed = speedMeter.recordChunk(job, chunk, elapsed(), endedHolds.total());
        // A check that only refreshes the displayed lag can be refused just after the job's own check has passed.
        currentWait = null;
        lockTimeoutsInARow = 0;
        return job;
    }

    /** Records the time of a failed wait for a lock, including the pause before the next attempt. */
    public synchronized void onLockTimeout(Duration time) {
        lockTimeoutsInARow++;
        recordSlowdown(Slowdowns.Cause.LOCKS, time);
    }

    /** Records a pause between two chunks, or a part of a long pause. */
    public void onSlowedDown(Slowdowns.Cause cause, Duration time) {
        printer.noteLongSlowdown(recordSlowdown(cause, time));
    }

    private synchronized Slowdowns recordSlowdown(Slowdowns.Cause cause, Duration time) {
        slowdowns = slowdowns.plus(cause, time);
        lastSlowdown = cause;
        lastSlowdownEndedMillis = clock.getAsLong();
        return slowdowns;
    }

    @Override
    public synchronized void refused(Answer answer) {
        currentWait = new RefusedWait(answer, holdsOfCurrentWait(), clock.getAsLong());
    }

    /** Whether a check of the current wait was refused within this time. A lasting refusal repeats every few seconds. */
    public synchronized boolean wasRefusedWithin(Duration time) {
        return currentWait != null && clock.getAsLong() - currentWait.untilMillis() < time.toMillis();
    }

    @Override
    public void failed(Answer answer) {
        refused(answer);
    }

    @Override
    public synchronized void waited(Duration time, Answer why) {
        if (why.isWritable()) {
            slowdowns = slowdowns.withNearLimit(WaitReasons.describeNearLimit(why));
            recordSlowdown(Slowdowns.Cause.NEAR_LIMIT, time);
        } else {
            Holds holds = holdsOfCurrentWait();
            // The first check can be a long poll, so the wait began before the first refusal arrived.
            Duration beforeRefusal = time.minus(holds.total());
            endedHolds = endedHolds
                    .plus(why, beforeRefusal.isNegative() ? Duration.ZERO : beforeRefusal)
                    .plus(holds);
            lastHoldReason =
                    holds.plus(why, Duration.ZERO).longestFirst().getFirst().description();
            lastHoldEndedMillis = clock.getAsLong();
        }
        currentWait = null;
    }

    private Holds holdsOfCurrentWait() {
        return currentWait == null
                ? Holds.NONE
                : currentWait.extendTo(clock.getAsLong()).holds();
    }

    private void replaceCurrentJob(JobProgress job) {
        jobs.set(jobs.size() - 1, job);
    }

    private Duration elapsed() {
        return Duration.ofMillis(clock.getAsLong() - runBeganMillis);
    }

    private String describeRecentSlowdown() {
        if (isRecentAndNoticeable(lastHoldEndedMillis, endedHolds.total())) {
            return "for " + ProgressPrinter.formatJobTime(endedHolds.total()) + " by waits: " + lastHoldReason;
        }
        return isRecentAndNoticeable(lastSlowdownEndedMillis, slowdowns.timeOf(lastSlowdown))
                ? slowdowns.describe(lastSlowdown)
                : "";
    }

    private boolean isRecentAndNoticeable(long endMillis, Duration total) {
        return clock.getAsLong() - endMillis <= RECENT_MILLIS && total.compareTo(RunStatus.NOTICEABLE_WAIT) >= 0;
    }
}
