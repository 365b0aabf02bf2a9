package dev.freno.change;

import dev.freno.change.run.StepResult;
import dev.freno.change.table.TableRowCount;
import dev.freno.change.table.TableRowCount.Action;
import java.time.Duration;
import java.util.List;
import java.util.function.IntUnaryOperator;

/**
 * Limits the rows that the jobs of a run change in a second. At 500 rows a second, the chunks shrink to about 100 changed
 * rows, and each chunk begins 200 ms after the previous one.
 *
 * <p>All times are values of {@link System#nanoTime}. Not thread-safe.
 */
public final class RowRateLimit {
    private static final double NANOS_PER_SECOND = 1e9;

    /** A chunk should change the rows that the rate allows in this time. */
    private static final long CHUNK_INTERVAL_NANOS = Duration.ofMillis(200).toNanos();

    /** A job makes up for a delay of up to this time, such as a late wake-up, but not for a long wait for a replica. */
    private static final long CATCH_UP_NANOS = Duration.ofMillis(50).toNanos();

    /**
     * Where few rows match, a chunk must examine more rows than it may change. It examines at most the rows that the rate
     * allows in this many seconds, which bounds the burst if all of them match.
     */
    private static final int LONGEST_BURST_SECONDS = 10;

    private final long rowsPerSecond;
    private long nextChunkNanos;
    private int chunkRows;
    private long changedRows;

    public RowRateLimit(long rowsPerSecond, long nowNanos) {
        this.rowsPerSecond = rowsPerSecond;
        this.nextChunkNanos = nowNanos;
    }

    /** Returns the number of rows that count towards the rate: those of all tables, but a moved row only once. */
    public static long countRows(List<TableRowCount> tables) {
        return sumRows(tables, Action.UPDATED)
                + Math.max(sumRows(tables, Action.INSERTED), sumRows(tables, Action.DELETED));
    }

    private static long sumRows(List<TableRowCount> tables, Action action) {
        return tables.stream()
                .filter(count -> count.action() == action)
                .mapToLong(TableRowCount::rows)
                .sum();
    }

    /** Records a step that has just ended, and shrinks the job's next chunk to fit the rate. */
    public void recordStep(ChangeJob job, StepResult step, long nowNanos) {
        recordStep(job::limitNextChunk, step, job.takeRowsOfWithQueries(), nowNanos);
    }

    /** @param limitNextChunk receives the largest size for the next chunk, and returns the size that the job has chosen */
    void recordStep(IntUnaryOperator limitNextChunk, StepResult step, long rowsOfWithQueries, long nowNanos) {
        if (step instanceof StepResult.JobReady ready) {
            changedRows = countRows(ready.tables());
            chunkRows = limitNextChunk.applyAsInt(toChunkRows(rowsAllowedIn(CHUNK_INTERVAL_NANOS)));
        } else if (step instanceof StepResult.ChunkDone chunk) {
            // The two numbers are not added, because a row that a WITH query moves is in both.
            long changed = Math.max(rowsOfWithQueries, countRows(chunk.tables()) - changedRows);
            changedRows = countRows(chunk.tables());
            long chunkNanos = chunk.time().toNanos();
            scheduleNextChunk(nowNanos - chunkNanos, changed);
            // Over a slow network, even a small chunk takes longer than the interval, and needs more rows to reach the
            // rate.
            double allowedRows = rowsAllowedIn(Math.max(CHUNK_INTERVAL_NANOS, 2 * chunkNanos));
            chunkRows = limitNextChunk.applyAsInt(
                    toChunkRows(changed == 0 ? Double.POSITIVE_INFINITY : chunkRows * allowedRows / changed));
        }
    }

    private void scheduleNextChunk(long lastChunkBeganNanos, long changed) {
        long earliestNanos = lastChunkBeganNanos - CATCH_UP_NANOS;
        long fromNanos = nextChunkNanos - earliestNanos > 0 ? nextChunkNanos : earliestNanos;
        nextChunkNanos = fromNanos + (long) (changed * NANOS_PER_SECOND / rowsPerSecond);
    }

    private double rowsAllowedIn(long nanos) {
        return rowsPerSecond * (nanos / NANOS_PER_SECOND);
    }

    private int toChunkRows(double rows) {
        return (int) Math.max(1, Math.min(rows, (double) rowsPerSecond * LONGEST_BURST_SECONDS));
    }

    /** Returns how long the run must still pause before its next chunk. */
    public Duration remainingPause(long nowNanos) {
        return Duration.ofNanos(Math.max(0, nextChunkNanos - nowNanos));
    }
}
