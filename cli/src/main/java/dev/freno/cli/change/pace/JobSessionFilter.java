package dev.freno.cli.change.pace;

import java.util.function.IntSupplier;

/**
 * Subtracts the sessions of jobs from {@code Threads_running}. A job that is between two statements is subtracted although it
 * is not running. Beside constant threads, such as the event scheduler or a replica's, the result would then vary like an
 * application's sessions. So the result is never below the lowest count so far. Not thread-safe.
 */
public final class JobSessionFilter {
    private int fewestRunning = Integer.MAX_VALUE;

    /** Returns the sessions of the application. Counts the jobs only if their number matters, to save a query. */
    public int subtractJobs(int running, IntSupplier jobSessions) {
        fewestRunning = Math.min(fewestRunning, running);
        return running == fewestRunning ? running : Math.max(fewestRunning, running - jobSessions.getAsInt());
    }
}
