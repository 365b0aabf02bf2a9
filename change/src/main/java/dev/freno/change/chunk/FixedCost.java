package dev.freno.change.chunk;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Estimates the part of a chunk's time that a smaller chunk would not save, such as a statement-level trigger, or a
 * subquery that sums another table. The estimate is the time of the quickest chunk since shrinking has proved useless.
 *
 * <p>Not every chunk pays that cost: MariaDB builds a derived table only if a row of the chunk passes the other
 * conditions. The chunks that skip the cost are left out of the estimate.
 *
 * <p>Not thread-safe.
 */
final class FixedCost {
    /** The cost is assumed to vary up to this multiple of its minimum. Anything beyond is an outlier. */
    private static final int MAX_SPREAD = 5;

    private static final int REMEMBERED_CHUNKS = 16;

    /** A chunk at most doubles, so its size does not explain why it takes this many times as long as its neighbour. */
    private static final int JUMP_FACTOR = 4;

    /** So many jumps from a quick chunk to a slow one are no longer taken for stalls of the server. */
    private static final int JUMPS_AS_PROOF = 3;

    /** A larger chunk can be slow merely because all of its rows match. */
    private static final int MAX_ROWS_OF_JUMP = 1_000;

    record TimedChunk(int rows, int changed, long nanos) {}

    private final long targetNanos;
    private final Deque<TimedChunk> payingChunks = new ArrayDeque<>();
    private long leastNanos;
    private int skipsInARow;
    private long lastSkipNanos;

    // The jumps, and the time of the quickest paying chunk, since a paying chunk has last met the target.
    private int jumps;
    private long quickestSlowNanos = Long.MAX_VALUE;

    FixedCost(long targetNanos) {
        this.targetNanos = targetNanos;
    }

    /** After a long stretch without changes, a quick chunk counts again, so that an outdated estimate ends. */
    boolean wasSkippedBy(TimedChunk chunk) {
        return chunk.changed() == 0
                && skipsInARow < REMEMBERED_CHUNKS
                && !payingChunks.isEmpty()
                && payingChunks.getLast().nanos() > Math.max(targetNanos, JUMP_FACTOR * chunk.nanos());
    }

    void recordSkip(TimedChunk chunk) {
        skipsInARow++;
        lastSkipNanos = chunk.nanos();
    }

    /** Records a chunk that has not skipped the cost, and returns whether the estimate has started afresh. */
    boolean recordPayment(TimedChunk chunk) {
        payingChunks.add(chunk);
        if (payingChunks.size() > REMEMBERED_CHUNKS) {
            payingChunks.remove();
        }
        boolean isSlow = chunk.nanos() > targetNanos;
        boolean isJump =
                skipsInARow > 0 && chunk.rows() <= MAX_ROWS_OF_JUMP && chunk.nanos() > JUMP_FACTOR * lastSkipNanos;
        skipsInARow = 0;
        jumps = isSlow ? jumps + (isJump ? 1 : 0) : 0;
        quickestSlowNanos = isSlow ? Math.min(quickestSlowNanos, chunk.nanos()) : Long.MAX_VALUE;
        if (chunk.rows() == 1) {
            leastNanos = chunk.nanos();
            return true;
        }
        if (isJump && jumps == JUMPS_AS_PROOF) {
            leastNanos = quickestSlowNanos;
            return true;
        }
        leastNanos = Math.min(leastNanos, chunk.nanos());
        return false;
    }

    long leastNanos() {
        return leastNanos;
    }

    /** Returns the cost including its recent variation. */
    long mostNanos() {
        return Math.min(leastNanos + variationNanos(), MAX_SPREAD * leastNanos);
    }

    /** Returns the most by which a recent chunk was slower than one that has examined and changed at least as many rows. */
    private long variationNanos() {
        long variation = 0;
        for (TimedChunk smaller : payingChunks) {
            for (TimedChunk larger : payingChunks) {
                if (smaller.rows() <= larger.rows() && smaller.changed() <= larger.changed()) {
                    variation = Math.max(variation, smaller.nanos() - larger.nanos());
                }
            }
        }
        return variation;
    }

    /** Whether the cost alone can take this long, however few rows a chunk has. */
    boolean canTake(long nanos) {
        return leastNanos > targetNanos && MAX_SPREAD * leastNanos > nanos;
    }
}
