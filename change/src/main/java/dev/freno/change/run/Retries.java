package dev.freno.change.run;

import dev.freno.change.sql.SqlFailure;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Counts failures in a row, and pauses before each retry with exponential backoff. Not thread-safe. */
public final class Retries {
    /**
     * The maximum number of consecutive failures, without lock conflicts. The pauses between the retries add up to almost
     * a minute, which leaves time for a failover.
     */
    private static final int MAX_FAILURES = 10;

    private static final long FIRST_PAUSE_MILLIS = 100;
    private static final long LONGEST_PAUSE_MILLIS = 10_000;

    /** A lock conflict is worth a warning only once in this time. */
    private static final long WARNING_NANOS = Duration.ofSeconds(30).toNanos();

    /** Does the waiting, and warns the user. */
    @FunctionalInterface
    public interface Pause {
        void pauseBeforeRetry(SqlFailure failure, Duration pause, boolean isWarningDue)
                throws SQLException, InterruptedException;
    }

    /** Work that may be repeated after an error. */
    @FunctionalInterface
    public interface Attempt<T extends @Nullable Object> {
        T run() throws SQLException, InterruptedException;
    }

    private final Pause pause;
    private int failures;
    private long warnedNanos = System.nanoTime() - WARNING_NANOS;

    public Retries(Pause pause) {
        this.pause = pause;
    }

    /**
     * Repeats an attempt until it succeeds.
     *
     * @param isWorthRetrying narrows down the failures that are retried; a final one never is
     */
    public <T extends @Nullable Object> T run(Predicate<SqlFailure> isWorthRetrying, Attempt<T> attempt)
            throws SQLException, InterruptedException {
        while (true) {
            try {
                return attempt.run();
            } catch (SQLException failed) {
                SqlFailure failure = SqlFailure.of(failed);
                if (!isWorthRetrying.test(failure)) {
                    throw failed;
                }
                pauseAfter(failure);
            }
        }
    }

    /**
     * Counts a failure, and waits until the retry is due. A job needs no loop for that, because its next step is the retry.
     *
     * @throws SQLException the cause of the failure, if the failure is final or the retries are used up
     */
    public void pauseAfter(SqlFailure failure) throws SQLException, InterruptedException {
        boolean isConflict = failure.kind() == SqlFailure.Kind.BUSY;
        if (failure.kind() == SqlFailure.Kind.FINAL || (!isConflict && ++failures > MAX_FAILURES)) {
            throw failure.cause();
        }
        boolean isWarningDue = !isConflict || System.nanoTime() - warnedNanos >= WARNING_NANOS;
        warnedNanos = isWarningDue ? System.nanoTime() : warnedNanos;
        pause.pauseBeforeRetry(
                failure,
                Duration.ofMillis(Math.min(LONGEST_PAUSE_MILLIS, FIRST_PAUSE_MILLIS << failures)),
                isWarningDue);
    }

    /** Resets the count of consecutive failures. */
    public void recordSuccess() {
        failures = 0;
    }
}
