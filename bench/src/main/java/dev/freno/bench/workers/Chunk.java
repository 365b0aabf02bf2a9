package dev.freno.bench.workers;

/** The write that a worker does after each permission. */
sealed interface Chunk {
    /** Returns the amount of work, which is comparable between chunks of the same kind. */
    int work();

    /** Updates one row, and sleeps to imitate the cost of many. */
    record Sleep(int millis) implements Chunk {
        @Override
        public int work() {
            return millis;
        }
    }

    /** Updates an indexed column of {@code count} rows. Each worker cycles through its own range of rows. */
    record Rows(int count, int rowsOfWorker) implements Chunk {
        @Override
        public int work() {
            return count;
        }
    }
}
