package dev.freno.client.jdbc;

import java.time.Duration;

/**
 * The progress of a {@link ChunkedJob}. {@link #toString()} describes the progress in one line, for logs and users.
 *
 * <p>Immutable.
 *
 * @param job the name of the job, or of its table
 * @param chunks the number of completed chunks, including those of earlier, interrupted runs
 * @param seen the number of rows in the completed chunks
 * @param about the database's estimate of the total number of rows, or 0 if there is no estimate
 * @param changed the number of rows that the job's first statement has changed
 * @param at the primary key up to which all rows are processed, or empty at the start
 * @param time the time since the job was started or resumed
 * @param finished whether the job is complete
 */
public record Progress(
        String job, long chunks, long seen, long about, long changed, String at, Duration time, boolean finished) {

    /**
     * Returns the estimated fraction of rows processed, from 0 to 1. Stays at or below 0.99 until the job is finished.
     */
    public double share() {
        return finished ? 1 : about == 0 ? 0 : Math.min(0.99, (double) seen / about);
    }

    @Override
    public String toString() {
        String state = finished ? "done" : about == 0 ? "at " + at : Math.round(share() * 100) + " %, at " + at;
        return String.format("%s: %s, %,d rows seen, %,d changed, %d s", job, state, seen, changed, time.toSeconds());
    }
}
