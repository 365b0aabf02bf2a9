package dev.freno.client.change;

import dev.freno.client.change.sql.SqlFailure;
import java.sql.SQLException;
import java.time.Duration;

/** How often a job tries a chunk again, and how long it waits before. For one thread. */
public final class RetryPolicy {
    /**
     * How often in a row a chunk may fail; the pauses between add up to almost a minute, in which a primary is
     * replaced.
     */
    private static final int MOST_FAILURES = 10;

    private static final long FIRST_PAUSE_MILLIS = 100;
    private static final long LONGEST_PAUSE_MILLIS = 10_000;

    private static final long WARNING_NANOS = Duration.ofSeconds(30).toNanos();

    private int failures;
    private long warnedNanos = System.nanoTime() - WARNING_NANOS;

    /** A chunk is done. */
    public void succeeded() {
        failures = 0;
    }

    /**
     * Waits before the next try.
     *
     * @param warning is run before, but not each time if others are at work on the same rows
     * @throws SQLException the failure, if another try would not help
     */
    public void failed(SqlFailure failure, Runnable warning) throws SQLException, InterruptedException {
        boolean isBusy = failure.kind() == SqlFailure.Kind.BUSY;
        if (failure.kind() == SqlFailure.Kind.FINAL || (!isBusy && ++failures > MOST_FAILURES)) {
            throw failure.cause();
        }
        if (!isBusy || System.nanoTime() - warnedNanos >= WARNING_NANOS) {
            warnedNanos = System.nanoTime();
            warning.run();
        }
        Thread.sleep(Math.min(LONGEST_PAUSE_MILLIS, FIRST_PAUSE_MILLIS << failures));
    }
}
