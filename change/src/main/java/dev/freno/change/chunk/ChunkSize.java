package dev.freno.change.chunk;

import java.time.Duration;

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

    private final Duration targetTime;
    private final int fixedRows;
    private int rows = FIRST_ROWS;
    private double nanosPerChange = GUESSED_NANOS_PER_CHANGE;

    /**
     * The overhead of a chunk that does not depend on its size, such as a subquery that sums another table. Measured on
     * chunks of one row.
     */
    private long fixedNanos;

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
        double nanos = (double) Math.max(1, time.toNanos() - fixedNanos);
        if (rows == 1) {
            nanosPerChange = Math.max(GUESSED_NANOS_PER_CHANGE, nanosPerChange / 2);
        } else if (changed > rows / 2) {
            nanosPerChange = Math.max(nanos / changed, 0.9 * nanosPerChange);
        }
        double most = Math.min(MAX_ROWS, MAX_TIME_FACTOR * targetTime.toNanos() / nanosPerChange);
        rows = (int) Math.max(1, Math.min(most, rows * Math.min(FASTEST_GROWTH, targetTime.toNanos() / nanos)));
    }

    /** Reduces the size of the next chunk to at most this number of rows. Later chunks grow from there. */
    public void limitNextChunk(int maxRows) {
        rows = Math.max(1, Math.min(rows, maxRows));
    }

    /** Halves the chunk size after a chunk has failed. */
    public void halveAfterFailure() {
        rows = Math.max(1, rows / 2);
    }
}
