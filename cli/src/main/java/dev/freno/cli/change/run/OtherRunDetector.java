package dev.freno.cli.change.run;

import dev.freno.change.checkpoint.JobRegistry.SavedStatus;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Tells a run of the same command that is at work from one that was killed a moment ago. Both leave the status "running", but only
 * the first writes it again. A second run shares the work of the first, whereas the killed one has left a stopped job.
 *
 * <p>Only a status that names a checkpoint of this command counts. The same statement in another schema has the same id, and so
 * the same status row. A run that is still checking a stopped job names no checkpoint, because it may yet ask the user.
 */
final class OtherRunDetector {
    private static final Duration LONGEST_SILENCE = StatusExchange.WRITE_INTERVAL.plusSeconds(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private final RunContext run;
    private final StatusExchange exchange;
    private final @Nullable SavedStatus statusAtStart;
    private final long startNanos = System.nanoTime();

    /** Reads the job's status. Call it before this run writes one. */
    OtherRunDetector(RunContext run, StatusExchange exchange, Connection idleSession) {
        this.run = run;
        this.exchange = exchange;
        SavedStatus status;
        try {
            status = exchange.readStatus(idleSession);
        } catch (SQLException failed) {
            // The job reports a problem of its own. Without this evidence, it at worst asks the user.
            status = null;
        }
        this.statusAtStart = status;
    }

    /**
     * Returns the name of the checkpoint on which another run is at work; empty if there is none. Returns at once unless the job's
     * last status is only seconds old, and shows a run that had not ended.
     *
     * @param mayBeOwn whether a name may be that of a checkpoint of this command
     */
    String findCheckpointAtWork(Predicate<String> mayBeOwn) throws SQLException, InterruptedException {
        SavedStatus first = statusAtStart;
        if (first == null
                || !first.status().isActive()
                || first.age().compareTo(LONGEST_SILENCE) > 0
                || !mayBeOwn.test(first.status().checkpoint())) {
            return "";
        }
        run.view().printLine("Checking whether another run of this job is at work.");
        return run.retry(() -> {
            try (Connection connection = run.sessions().open()) {
                return pollStatus(connection, first);
            }
        });
    }

    private String pollStatus(Connection connection, SavedStatus first) throws SQLException, InterruptedException {
        while (true) {
            Duration sinceStart = Duration.ofNanos(System.nanoTime() - startNanos);
            SavedStatus now = exchange.readStatus(connection);
            if (now == null || exchange.hasWrittenStatus()) {
                return "";
            }
            // A new status has counted further seconds in its state, or has another state.
            if (!now.status().equals(first.status())) {
                return now.status().checkpoint();
            }
            if (first.age().plus(sinceStart).compareTo(LONGEST_SILENCE) > 0) {
                return "";
            }
            run.waits().sleep(POLL_INTERVAL);
        }
    }
}
