package dev.freno.cli.change;

import dev.freno.change.sql.SqlFailure;
import dev.freno.change.sql.TransactionRunner;
import dev.freno.cli.change.pace.SessionCounter;
import dev.freno.cli.change.pace.SpeedController;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;

/**
 * Takes the samples for a {@link SpeedController}. It uses the job's own connection between two chunks, so it needs no login,
 * never counts the job itself, and also works behind a pooler with a single connection. Not thread-safe.
 */
final class LoadSampler {
    private static final long LEAST_INTERVAL_NANOS = Duration.ofMillis(20).toNanos();
    private static final long LONGEST_INTERVAL_NANOS = Duration.ofMillis(250).toNanos();

    /** The interval is at least this multiple of the time of a sample, which grows with the number of sessions. */
    private static final int INTERVAL_IN_SAMPLE_TIMES = 20;

    private static final long WAITING_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

    private final RunContext run;
    private final SessionCounter counter;
    private final SpeedController controller = new SpeedController();
    private long fastestSampleNanos;
    private long unsampledWorkNanos;
    private long unsampledPauseNanos;
    private long nextWaitingCountNanos = System.nanoTime();
    private int waitingSessions;
    private boolean isRefused;

    LoadSampler(RunContext run) {
        this.run = run;
        this.counter = run.isPostgres() ? SessionCounter.POSTGRESQL : SessionCounter.MYSQL;
    }

    /** Takes a sample right after a chunk, and returns how long the job must pause. */
    Duration sampleAfterChunk(TransactionRunner session, Duration chunkTime) {
        unsampledWorkNanos += chunkTime.toNanos();
        if (fastestSampleNanos == 0 || unsampledWorkNanos >= intervalNanos()) {
            takeSample(session, unsampledWorkNanos, Duration.ZERO);
            unsampledWorkNanos = 0;
        }
        return isRefused ? Duration.ZERO : controller.pauseAfter(chunkTime);
    }

    /** Cancels the count of the job's rows if it burdens the application, or repeats it if that is due and harmless. */
    void paceRowCount(BackgroundRowCounter count) {
        if (count.isRunning() && controller.mustCancelBackgroundQuery()) {
            count.postpone();
        } else if (controller.mayStartBackgroundQuery()) {
            count.recountIfDue();
        }
        controller.recordBackgroundQuery(count.isRunning());
    }

    /** Records that the job's count has ended with the job. */
    void onJobEnded() {
        controller.recordBackgroundQuery(false);
    }

    /** Returns how long the job may pause before the next sample is due. */
    long nanosUntilSample() {
        return Math.max(0, intervalNanos() - unsampledPauseNanos);
    }

    /** Records that the job has paused for some more time, and takes a sample if one is due. */
    void sampleDuringPause(TransactionRunner session, long pausedNanos, Duration sinceChunk) {
        unsampledPauseNanos += pausedNanos;
        if (nanosUntilSample() == 0) {
            takeSample(session, unsampledPauseNanos, sinceChunk);
            unsampledPauseNanos = 0;
        }
    }

    private long intervalNanos() {
        return Math.clamp(INTERVAL_IN_SAMPLE_TIMES * fastestSampleNanos, LEAST_INTERVAL_NANOS, LONGEST_INTERVAL_NANOS);
    }

    private void takeSample(TransactionRunner session, long periodNanos, Duration sinceChunk) {
        if (isRefused || !session.hasOpenConnection()) {
            return;
        }
        try {
            int ownSessions =
                    run.sessions().statementCanceller().findOpenTransactions().size();
            long startNanos = System.nanoTime();
            int sessions = counter.countActive(session.connection(), ownSessions);
            long nanos = System.nanoTime() - startNanos;
            fastestSampleNanos = fastestSampleNanos == 0 ? nanos : Math.min(fastestSampleNanos, nanos);
            countWaitingSessionsIfDue(session.connection(), sessions);
            controller.recordSample(sessions, Duration.ofNanos(periodNanos), sinceChunk);
        } catch (SQLException failed) {
            SqlFailure failure = SqlFailure.of(failed);
            isRefused = failure.kind() == SqlFailure.Kind.FINAL;
            if (isRefused) {
                run.view()
                        .printLine("Warning: the job cannot give way to the application, because it cannot count the"
                                + " active sessions: " + failure.message() + ". --max-rate sets a fixed limit.");
            }
            if (failure.kind() == SqlFailure.Kind.PASSING) {
                // The next step reconnects, and reports the error if the server stays unreachable.
                session.disconnect();
            }
        }
    }

    private void countWaitingSessionsIfDue(Connection connection, int sessions) throws SQLException {
        boolean matters = sessions > SpeedController.CONSTANT_CROWD || waitingSessions > 0;
        if (matters && System.nanoTime() - nextWaitingCountNanos >= 0) {
            nextWaitingCountNanos = System.nanoTime() + WAITING_INTERVAL_NANOS;
            waitingSessions = Math.min(sessions, counter.countWaiting(connection));
            controller.recordWaitingSessions(waitingSessions);
        }
    }
}
