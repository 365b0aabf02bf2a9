package dev.freno.change.checkpoint;

import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.ParsedJob;

/**
 * Recognises the checkpoints of releases 1.1 to 1.4, only to resume them. Those releases stored the statements that they
 * executed, so the text for a plain statement was their rewrite of it.
 */
final class OldJobTexts {
    /** The first line from release 1.3 on. Format 1 has no marker. */
    private static final String FORMAT_2 = "-- format 2\n";

    private OldJobTexts() {}

    static boolean isFormat2(String stored) {
        return stored.startsWith(FORMAT_2);
    }

    static String readSql(String stored) {
        return isFormat2(stored) ? stored.substring(FORMAT_2.length()) : stored;
    }

    /**
     * Returns whether the checkpoint under a job's name is that of the job.
     *
     * <p>Options and statements with {@code {chunk}} can have any name, and were stored without a rewrite. The name of a
     * plain statement has always contained a hash of the user's script, even with {@code --name}, so the old rewrite need
     * not be computed. Only the table that was split into chunks is in doubt, if the statement leaves freno a choice, as an
     * {@code INSERT … SELECT} with a join does. The stored text must then have {@code {chunk}} in the same place.
     */
    static boolean matches(String stored, ParsedJob job) {
        ChangeTask input = job.userText().input();
        if (input != null) {
            return isTextOf(stored, input);
        }
        SqlTemplate last = job.statements().get(job.statements().size() - 1);
        return isTextOf(stored, job)
                || (isFormat2(stored) && last.tree().changedTables().size() == 1);
    }

    private static boolean isTextOf(String stored, ChangeTask task) {
        return readSql(stored).equals(JobText.abbreviate(String.join(";\n", task.text())));
    }
}
