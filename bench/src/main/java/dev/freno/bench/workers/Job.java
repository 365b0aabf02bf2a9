package dev.freno.bench.workers;

/**
 * The workers of one app.
 *
 * @param pauseMillis how long a worker computes after each chunk, before it asks again
 * @param startSeconds when the workers start; negative for an application that is at work before the run
 */
record Job(String app, int workers, Chunk chunk, int pauseMillis, int startSeconds, Habit habit) {
    Job(String app, int workers, Chunk chunk) {
        this(app, workers, chunk, 0, 0, Habit.USUAL);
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
        /** Stands for the application's own writes, which do not count as work. */
        NEVER_ASKS
    }

    Job with(Habit other) {
        return new Job(app, workers, chunk, pauseMillis, startSeconds, other);
    }

    Job pausing(int millis) {
        return new Job(app, workers, chunk, millis, startSeconds, habit);
    }

    Job startingAt(int seconds) {
        return new Job(app, workers, chunk, pauseMillis, seconds, habit);
    }
}
