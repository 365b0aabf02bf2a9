package dev.freno.change.checkpoint;

import dev.freno.change.checkpoint.Checkpoint.State;
import dev.freno.change.checkpoint.CheckpointFormat.Row;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.task.ChangeTask;
import dev.freno.change.task.ParsedJob;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/**
 * Reads the rows that releases 1.1 to 1.4 have left in {@code freno_jobs}, only to resume their jobs. Nothing writes these
 * formats any more; {@link CheckpointFormat} and {@link JobText} have the current one.
 *
 * <p>In the column {@code work}, those releases stored the statements that they executed, so the text for a plain
 * statement was their rewrite of it. Releases 1.1 and 1.2 also had no named values in {@code ends_at}.
 */
final class OldCheckpoints {
    /** The first line from release 1.3 on. Format 1 has no marker. */
    private static final String FORMAT_2 = "-- format 2\n";

    /**
     * The prefix with which releases 1.1 and 1.2 recorded in the column {@code done_to} that a job's result had been
     * printed. A timestamp follows the prefix.
     */
    private static final String REPORTED = "!";

    /**
     * The prefix with which release 1.2 recorded in the column {@code ends_at} that a job has a saved list of keys. The
     * number of parts of that list follows the prefix.
     */
    private static final String LIST = "=";

    private OldCheckpoints() {}

    /**
     * Decodes a checkpoint of release 1.1, where {@code ends_at} is the last key, or of release 1.2, where the run id
     * and the table's identity follow the key, separated by spaces.
     */
    static Checkpoint decode(Row row) {
        String[] parts = row.endsAt().split(" ", -1);
        String doneTo = row.doneTo();
        long reported = doneTo != null && doneTo.startsWith(REPORTED) ? Long.parseLong(doneTo.substring(1)) : 0;
        State state = row.finished() ? State.FINISHED : State.RUNNING;
        KeyListMetadata list = null;
        if (parts[0].startsWith(LIST)) {
            int count = Integer.parseInt(parts[0].substring(1));
            String name = String.format(
                    Locale.ROOT, "%.90s %08x", row.name(), row.name().hashCode());
            list = new KeyListMetadata(name, count, count, 0, null);
        }
        return new Checkpoint(
                reported > 0 ? State.REPORTED : state,
                parts.length > 1 ? parts[1] : "",
                "",
                "",
                CheckpointFormat.decodePosition(
                        row, row.finished() ? null : doneTo, list == null ? parts[0] : "", List.of(), 0),
                list,
                null,
                PostponedRows.NONE,
                false,
                null,
                0,
                reported);
    }

    static boolean isReported(Row row) {
        String doneTo = row.doneTo();
        return row.finished() && doneTo != null && doneTo.startsWith(REPORTED);
    }

    /** Returns the keys in a part of a key list of release 1.2, where each line has a key, a space, and the row's version. */
    static String readKeyListPart(String doneTo) {
        return doneTo.lines().map(line -> line.split(" ", 2)[0] + "\n").collect(Collectors.joining());
    }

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
