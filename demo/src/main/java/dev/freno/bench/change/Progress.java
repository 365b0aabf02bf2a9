package dev.freno.bench.change;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The result of one step of a job, in the terms of a user who watches the command. */
sealed interface Progress {
    /** The job has not finished: another step follows, which may be a retry. */
    record Running(String description) implements Progress {}

    /**
     * The command has printed its last line. Its exit status is 0 unless it has kept rows.
     *
     * @param counts the changed rows by table; empty if the command only reports that another run has done the job
     * @param keptRowsStatement the advised statement that changes the kept rows all the same
     */
    record Finished(Optional<Map<String, Long>> counts, long keptRows, Optional<String> keptRowsStatement)
            implements Progress {}

    /**
     * The command has ended with status 1 and a message of its own.
     *
     * @param advice the arguments of the command that it has printed to run instead; empty if there is none
     */
    record Refused(String message, List<String> advice) implements Progress {}

    /** The command has ended with an error of the database, or has crashed. */
    record Failed(String message) implements Progress {}
}
