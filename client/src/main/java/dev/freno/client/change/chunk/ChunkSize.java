package dev.freno.client.change.chunk;

import java.time.Duration;

/** How many rows a chunk has, so that it takes about the time that it should. Confined to a thread. */
public final class ChunkSize {
    private static final int FIRST = 100;
    private static final int MOST = 100_000;
    private static final double FASTEST_GROWTH = 2;
    private static final double GUESSED_NANOS = 40_000;

    /**
     * Rows that do not match are quick. If all of the next chunk do match, it must not take longer than so many times
     * the aim.
     */
    private static final int LONGEST = 4;

    private final Duration aim;
    private int rows = FIRST;

    /** How long it takes to change a row: at first a guess. */
    private double nanosForChange = GUESSED_NANOS;

    /**
     * What each chunk takes however small it is, such as a sum over another table. It is known from chunks of one row.
     */
    private long fixedNanos;

    public ChunkSize(Duration aim) {
        this.aim = aim;
    }

    public int rows() {
        return rows;
    }

    /** A chunk of this size took that long, and changed so many rows. */
    public void took(Duration time, int changed) {
        fixedNanos = rows == 1 ? time.toNanos() : Math.min(fixedNanos, time.toNanos());
        double nanos = (double) Math.max(1, time.toNanos() - fixedNanos);
        if (rows == 1) {
            nanosForChange = Math.max(GUESSED_NANOS, nanosForChange / 2);
        } else if (changed > rows / 2) {
            nanosForChange = Math.max(nanos / changed, 0.9 * nanosForChange);
        }
        double most = Math.min(MOST, LONGEST * aim.toNanos() / nanosForChange);
        rows = (int) Math.max(1, Math.min(most, rows * Math.min(FASTEST_GROWTH, aim.toNanos() / nanos)));
    }

    /** A chunk of this size failed. */
    public void failed() {
        rows = Math.max(1, rows / 2);
    }
}
