package dev.freno.bench.workers;

import java.util.Random;

/** The write that a worker does after each permission. */
sealed interface Chunk {
    /** Updates one row, and sleeps to imitate the cost of many. */
    record Sleep(int millis) implements Chunk {}

    /** Updates an indexed column of {@code count} rows. Each worker cycles through its own range of rows. */
    record Rows(int count, int rowsOfWorker) implements Chunk {}

    /**
     * Waits for another service, runs a query, and inserts rows. The cost on the replica depends only on the rows, and
     * not on the two durations, each of which varies by half.
     */
    record Insert(int fetchMillis, int queryMillis, InsertTable table, RowCount rows) implements Chunk {}

    /** Chooses the size of each {@link Insert}. */
    interface RowCount {
        /** Returns the number of rows, given the seconds since the run's start and the chunk's number in its job. */
        int choose(double seconds, int chunk, Random random);
    }
}
