package dev.freno.change;

import dev.freno.change.sql.SqlFailure;
import java.sql.SQLException;
import java.time.Duration;

/** Decides whether a failed chunk is retried, and waits before the retry with exponential backoff. Not thread-safe. */
public final class RetryPolicy {
    /**
     * The maximum number of consecutive failures of a chunk. The pauses between the retries add up to almost a minute,
     * which leaves time for a failover.
     */
    private static final int MAX_FAILURES = 10;

    private static final long FIRST_PAUSE_MILLIS = 100;
    private static final long LONGEST_PAUSE_MILLIS = 10_000;

    private static final long WARNING_NANOS = Duration.ofSeconds(30).toNanos();

    private int failures;
    private long warnedNanos = System.nanoTime() - WARNING_NANOS;

    /** Resets the count of consecutive failures after a successful chunk. */
    public void recordSuccess() {
        failures = 0;
    }

    /**
     * Handles a failed chunk by sleeping until the next retry is due.
     *
     * @param warning prints a warning before the pause; run at most every 30 seconds for lock conflicts
     * @throws SQLException the cause of the failure, if the failure is final or the retries are used up
     */
    public void waitBeforeRetry(SqlFailure failure, Runnable warning) throws SQLException, InterruptedException {
        Duration pause = recordFailure(failure);
        if (isWarningDue(failure)) {
            warning.run();
        }
        Thread.sleep(pause.toMillis());
    }

    /**
     * Counts a failure, and returns how long to wait before the retry.
     *
     * @throws SQLException the cause of the failure, if the failure is final or the retries are used up
     */
    Duration recordFailure(SqlFailure failure) throws SQLException {
        if (failure.kind() == SqlFailure.Kind.FINAL
                || (failure.kind() != SqlFailure.Kind.BUSY && ++failures > MAX_FAILURES)) {
            throw failure.cause();
        }
        return Duration.ofMillis(Math.min(LONGEST_PAUSE_MILLIS, FIRST_PAUSE_MILLIS << failures));
    }

    /** Returns whether to warn of a failure now. A lock conflict is worth a warning only every 30 seconds. */
    boolean isWarningDue(SqlFailure failure) {
        boolean isDue = failure.kind() != SqlFailure.Kind.BUSY || System.nanoTime() - warnedNanos >= WARNING_NANOS;
        warnedNanos = isDue ? System.nanoTime() : warnedNanos;
        return isDue;
    }
}
