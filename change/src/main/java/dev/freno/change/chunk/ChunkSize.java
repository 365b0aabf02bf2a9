package dev.freno.change.chunk;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;

/** Adapts the number of rows per chunk so that each chunk takes about the target duration. Not thread-safe. */
public final class ChunkSize {
    private static final int FIRST_ROWS = 100;
    private static final int MAX_ROWS = 100_000;
    private static final double FASTEST_GROWTH = 2;
    private static final double GUESSED_NANOS_PER_CHANGE = 40_000;

    /**
     * The maximum number of keys that an {@link IndexChunker} fetches with one query and holds in memory, before it
     * splits those keys into chunks.
     */
    private static final int PAGE_ROWS = 50_000;

    private static final int FIXED_CHUNKS_PER_PAGE = 3;

    /**
     * Limits the chunk size so that a chunk in which every row matches takes at most this multiple of the target
     * duration. Without the limit, chunks would grow too large in a part of the table where few rows match.
     */
    private static final int MAX_TIME_FACTOR = 4;

    /** The overhead of a chunk is assumed to vary up to this multiple of its minimum. Anything beyond is an outlier. */
    private static final int MAX_SPREAD_OF_FIXED_COST = 5;

    private static final int REMEMBERED_CHUNKS = 16;

    /** After a timeout, a chunk has at most the size of the first chunk, and a tenth of the rows that have failed. */
    private static final int DIVISOR_AFTER_TIMEOUT = 10;

    /** How fast chunks may approach a size that has hit the statement timeout. */
    private static final double CEILING_GROWTH = 1.05;

    /** The user is told if this many chunks in a row have had at most {@link #TINY_ROWS}, and were slow. */
    private static final int SLOW_TINY_CHUNKS = 3;

    private static final int TINY_ROWS = 10;
    private static final long LEAST_SLOW_NANOS = Duration.ofMillis(25).toNanos();

    private record TimedChunk(int rows, long nanos) {}

    private final Duration targetTime;
    private final int fixedRows;
    private int rows = FIRST_ROWS;
    private double nanosPerChange = GUESSED_NANOS_PER_CHANGE;

    /**
     * The overhead of a chunk that does not depend on its size, such as a subquery that sums another table, or a
     * statement-level trigger: the time of the quickest chunk since the last chunk of one row.
     */
    private long fixedNanos;

    /** The most rows that a chunk may have because of a recent timeout. */
    private double ceiling = MAX_ROWS;

    private int slowTinyChunks;
    private final Deque<TimedChunk> latestChunks = new ArrayDeque<>();

    /**
     * Creates the chunk size of a new run, which starts with small chunks.
     *
     * @param fixedRows a fixed size for all chunks, for repeatable tests; 0 to adapt the size
     */
    public ChunkSize(Duration targetTime, int fixedRows) {
        this.targetTime = targetTime;
        this.fixedRows = fixedRows;
    }

    public int rowsPerChunk() {
        return fixedRows > 0 ? fixedRows : rows;
    }

    /** Returns the number of keys that an {@link IndexChunker} reads per page. */
    public int keysPerIndexRead() {
        return fixedRows > 0 ? FIXED_CHUNKS_PER_PAGE * fixedRows : PAGE_ROWS;
    }

    /** Adapts the chunk size to the duration of the last chunk and the number of rows that the chunk changed. */
    public void adaptToLastChunk(Duration time, int changed) {
        fixedNanos = Math.max(0, rows == 1 ? time.toNanos() : Math.min(fixedNanos, time.toNanos()));
        boolean isSlow = time.toNanos() > Math.max(LEAST_SLOW_NANOS, targetTime.toNanos() / 2);
        slowTinyChunks = rows <= TINY_ROWS && isSlow ? slowTinyChunks + 1 : 0;
        latestChunks.add(new TimedChunk(rows, time.toNanos()));
        if (latestChunks.size() > REMEMBERED_CHUNKS) {
            latestChunks.remove();
        }
        // The rows may take as long as the overhead. Otherwise the overhead's variation alone would use up their time.
        double overheadNanos = (double) Math.min(fixedNanos + variationNanos(), MAX_SPREAD_OF_FIXED_COST * fixedNanos);
        double allowedNanos = Math.max((double) targetTime.toNanos(), overheadNanos);
        double nanos = (double) Math.max(1, time.toNanos() - fixedNanos);
        boolean isDense = changed > rows / 2;
        if (rows == 1) {
            nanosPerChange = GUESSED_NANOS_PER_CHANGE;
        } else if (isDense) {
            nanosPerChange = Math.max((nanos - overheadNanos) / changed, 0.9 * nanosPerChange);
        }
        ceiling = Math.min(MAX_ROWS, ceiling * CEILING_GROWTH);
        // MAX_TIME_FACTOR is needed only where few rows match. Elsewhere, the measured time limits the size.
        double most = isDense ? ceiling : Math.min(ceiling, MAX_TIME_FACTOR * allowedNanos / nanosPerChange);
        rows = (int) Math.max(1, Math.min(most, rows * Math.min(FASTEST_GROWTH, allowedNanos / nanos)));
    }

    /** Returns the most by which a recent chunk was slower than another one that had at least as many rows. */
    private long variationNanos() {
        long variation = 0;
        for (TimedChunk smaller : latestChunks) {
            for (TimedChunk larger : latestChunks) {
                if (smaller.rows() <= larger.rows()) {
                    variation = Math.max(variation, smaller.nanos() - larger.nanos());
                }
            }
        }
        return variation;
    }

    /** Reduces the size of the next chunk to at most this number of rows. Later chunks grow from there. */
    public void limitNextChunk(int maxRows) {
        rows = Math.max(1, Math.min(rows, maxRows));
    }

    public boolean areTinyChunksSlow() {
        return slowTinyChunks >= SLOW_TINY_CHUNKS;
    }

    /** Shrinks the chunk after a statement timeout. Returns false if it cannot shrink, and so needs more time. */
    public boolean shrinkAfterTimeout() {
        boolean canShrink = fixedRows == 0 && rows > 1;
        ceiling = canShrink ? rows / 2.0 : MAX_ROWS;
        rows = Math.max(1, Math.min(FIRST_ROWS, rows / DIVISOR_AFTER_TIMEOUT));
        return canShrink;
    }

    /** Halves the chunk size after a chunk has failed. */
    public void halveAfterFailure() {
        rows = Math.max(1, rows / 2);
    }
}
