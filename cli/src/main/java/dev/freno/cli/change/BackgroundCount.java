package dev.freno.cli.change;

import dev.freno.client.change.ChangeJob;
import dev.freno.client.change.MatchCount;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Counts the matching rows on a second connection while the job runs. It counts again after 10, 20, 40 … minutes, since
 * the application may add rows. A count that fails is no error: the progress is then shown by the rows read.
 *
 * <p>For the job's thread.
 */
final class BackgroundCount implements AutoCloseable {
    /** How long the first chunk waits for the count, so that people usually see the number before rows change. */
    private static final Duration HEAD_START = Duration.ofMillis(500);

    private static final Duration FIRST_INTERVAL = Duration.ofMinutes(10);

    private final ChangeJob job;
    private final ChangeView view;
    private final StatementCanceller canceller;
    private Duration interval = FIRST_INTERVAL;
    private long startedNanos;
    private @Nullable Thread thread;
    private volatile boolean isClosed;

    BackgroundCount(ChangeJob job, ChangeView view, StatementCanceller canceller) {
        this.job = job;
        this.view = view;
        this.canceller = canceller;
    }

    /** Takes the snapshot for a count, and returns without waiting for the result. Call it between steps. */
    void start() {
        startedNanos = System.nanoTime();
        long changedBefore = view.changed();
        try {
            MatchCount count = job.startCount();
            if (count != null) {
                thread = Thread.ofPlatform().daemon().name("freno-count").start(() -> report(count, changedBefore));
            }
        } catch (SQLException uncounted) {
            thread = null;
        }
    }

    private void report(MatchCount count, long changedBefore) {
        try {
            long rows = count.rows();
            if (!isClosed) {
                view.counted(rows, changedBefore, "");
            }
        } catch (SQLException uncounted) {
            // A failed count is not an error: progress is then estimated from the rows read.
        }
    }

    /**
     * Blocks until the number of matching rows is printed, but no longer than {@link #HEAD_START} after counting began.
     */
    void awaitHeadStart() throws InterruptedException {
        if (thread != null) {
            thread.join(HEAD_START.minusNanos(System.nanoTime() - startedNanos));
        }
    }

    /** Starts the next count if it is due. Call it between steps. */
    void repeatIfDue() {
        if (thread != null && !thread.isAlive() && System.nanoTime() - startedNanos > interval.toNanos()) {
            interval = interval.multipliedBy(2);
            start();
        }
    }

    /** Ends a count that is still running, on the server too. */
    @Override
    public void close() {
        isClosed = true;
        canceller.cancelCounts();
    }
}
