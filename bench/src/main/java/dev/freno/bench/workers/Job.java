package dev.freno.bench.workers;

/**
 * The workers of one app.
 *
 * @param pauseMillis how long a worker computes after each chunk or burst, before it asks again
 * @param chunksPerBurst how many chunks follow each other without that pause
 * @param startSeconds when the workers start; negative for an application that is at work before the run
 */
record Job(String app, int workers, Chunk chunk, int pauseMillis, int chunksPerBurst, int startSeconds, Habit habit) {
    Job(String app, int workers, Chunk chunk) {
        this(app, workers, chunk, 0, 1, 0, Habit.USUAL);
    }

    /** How a job differs from a loop that calls a client's {@code wait} before each chunk. */
    enum Habit {
        USUAL,
        /** Starts at the scene's turning point. */
        JOINS_LATE,
        /** Finds no rows to change until the scene's turning point. */
        EMPTY_AT_FIRST,
        /** Has a new worker and connection for each chunk, and never ends a turn, like a shell loop. */
        NEW_WORKER_EACH_CHUNK,
        LOW_PRIORITY,
        /** Is throttled with {@code --ratio 0.5}. */
        HALF_RATIO,
        /** Asks like the original's Ruby gem, and never takes turns. */
        POLLS,
        /** Asks like the original's Ruby gem. With turns, the store names the app in {@code TurnApps}. */
        POLLS_AS_NAMED_APP,
        /** Sends plain checks, and rests for ten seconds after a refusal, like a task that is put back into its queue. */
        RESTS,
        /** Stands for the application's own writes, which do not count as work. */
        NEVER_ASKS
    }

    Job with(Habit other) {
        return new Job(app, workers, chunk, pauseMillis, chunksPerBurst, startSeconds, other);
    }

    Job pausing(int millis) {
        return new Job(app, workers, chunk, millis, chunksPerBurst, startSeconds, habit);
    }

    Job inBurstsOf(int chunks) {
        return new Job(app, workers, chunk, pauseMillis, chunks, startSeconds, habit);
    }

    Job startingAt(int seconds) {
        return new Job(app, workers, chunk, pauseMillis, chunksPerBurst, seconds, habit);
    }
}
