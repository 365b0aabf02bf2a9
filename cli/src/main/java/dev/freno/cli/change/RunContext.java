package dev.freno.cli.change;

import dev.freno.change.RetryPolicy;
import dev.freno.change.sql.SqlFailure;
import dev.freno.cli.change.status.ProgressPrinter;
import dev.freno.cli.change.status.RunTracker;
import dev.freno.client.Throttler;
import java.sql.SQLException;

/**
 * The sessions and other state that all jobs of one {@code freno change} run share.
 *
 * @param countsRows whether matching rows are counted; false with {@code --quiet}, where a count would only burden the
 *     server
 * @param isWatchedByPerson whether the output goes to a terminal, and not to a pipe or a log file
 */
record RunContext(
        JobSessions sessions,
        Throttler throttler,
        ProgressPrinter view,
        RunTracker tracker,
        StopSwitch stop,
        boolean isPostgres,
        boolean countsRows,
        boolean isWatchedByPerson) {

    /**
     * Waits before a failed statement is retried.
     *
     * @throws SQLException if the error is permanent, so that a retry would not help
     * @throws InterruptedException if the run was stopped, which may also be why the statement failed
     */
    void pauseBeforeRetry(RetryPolicy retries, SqlFailure failure, String warning)
            throws SQLException, InterruptedException {
        if (failure.kind() == SqlFailure.Kind.FINAL) {
            // Throw a permanent error even if the user has stopped the run, because the error may report that a
            // commit's outcome is unknown.
            throw failure.cause();
        }
        sessions.onChunkFailed(failure);
        stop.runInterruptibly(() -> retries.waitBeforeRetry(failure, () -> view.printLine(warning)));
    }

    void warnAboutTableBloat() {
        if (isPostgres) {
            view.warnAboutTableBloat(tracker.status());
        }
    }
}
