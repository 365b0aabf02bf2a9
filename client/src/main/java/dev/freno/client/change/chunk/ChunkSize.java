package dev.freno.client.change.chunk;

import java.time.Duration;

/** Adapts the number of rows in a chunk so that a chunk takes about the intended time. Confined to a thread. */
public final class ChunkSize {
    private static final int FIRST_ROWS = 100;
    private static final int MOST_ROWS = 100_000;
    private static final double FASTEST_GROWTH = 2;
    private static final double GUESSED_NANOS_PER_CHANGE = 40_000;

    /** How many keys of an index are held in memory. */
    private static final int PAGE_ROWS = 50_000;

    private static final int FIXED_CHUNKS_PER_PAGE = 3;

    /**
     * Rows that do not match are quick, so chunks grow. If all rows of the next chunk do match, it must not take longer
     * than so many times the intended time.
     */
    private static final int LONGEST = 4;

    private final Duration aim;
    private final int fixedRows;
    private int rows = FIRST_ROWS;
    private double nanosPerChange = GUESSED_NANOS_PER_CHANGE;

    /** What each chunk takes however small it is, such as a sum over another table. Chunks of one row reveal it. */
    private long fixedNanos;

    /**
     * Starts with a small chunk.
     *
     * @param fixedRows the size of all chunks, for repeatable tests; 0 to adapt it
     */
    public ChunkSize(Duration aim, int fixedRows) {
        this.aim = aim;
        this.fixedRows = fixedRows;
    }

    public int rows() {
        return fixedRows > 0 ? fixedRows : rows;
    }

    /** How many keys an {@link IndexChunker} reads at a time. */
    public int pageRows() {
        return fixedRows > 0 ? FIXED_CHUNKS_PER_PAGE * fixedRows : PAGE_ROWS;
    }

    /** Records that a chunk of the current size took so long, and changed so many rows. */
    public void took(Duration time, int changed) {
        fixedNanos = Math.max(0, rows == 1 ? time.toNanos() : Math.min(fixedNanos, time.toNanos()));
        double nanos = (double) Math.max(1, time.toNanos() - fixedNanos);
        if (rows == 1) {
            nanosPerChange = Math.max(GUESSED_NANOS_PER_CHANGE, nanosPerChange / 2);
        } else if (changed > rows / 2) {
            nanosPerChange = Math.max(nanos / changed, 0.9 * nanosPerChange);
        }
        double most = Math.min(MOST_ROWS, LONGEST * aim.toNanos() / nanosPerChange);
        rows = (int) Math.max(1, Math.min(most, rows * Math.min(FASTEST_GROWTH, aim.toNanos() / nanos)));
    }

    /** Records that a chunk of the current size failed. */
    public void failed() {
        rows = Math.max(1, rows / 2);
    }
}
