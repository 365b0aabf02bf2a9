package dev.freno.cli.change;

import dev.freno.change.table.TableRowCount;
import dev.freno.server.net.JsonWriter;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of {@code freno change}, as {@code --json} prints it.
 *
 * @param stoppedBy why the run ended early; null if the run is finished
 * @param error the message that the command prints; null unless the exit code is 1
 * @param thisRun the rows that this run changed; in a dry run, the rows that were changed and rolled back
 * @param allRuns the changed rows, including those of the earlier runs that this run has resumed
 * @param held how long the job waited because its checks were refused
 * @param heldBy the reason of the longest of those waits; null if there was none
 * @param slowed how long the job paused although it was allowed to write
 */
record ChangeResult(
        StopSwitch.@Nullable StopCause stoppedBy,
        @Nullable String error,
        boolean isDryRun,
        RowTotals thisRun,
        RowTotals allRuns,
        long keptRows,
        Duration elapsed,
        Duration held,
        @Nullable String heldBy,
        Slowdowns slowed) {

    /** Returns the result as one line of JSON, with a final line break. */
    String toJson() {
        JsonWriter json = JsonWriter.startObjectWithoutHtmlEscapes()
                .put("Finished", stoppedBy == null)
                .put(
                        "StoppedBy",
                        stoppedBy == null
                                ? null
                                : stoppedBy.name().toLowerCase(Locale.ROOT).replace('_', '-'))
                .put("Error", error)
                .put("DryRun", isDryRun)
                .openArray("Tables");
        for (TableRowCount count : allRuns.tables()) {
            json.openObject()
                    .put("Table", count.table())
                    .put("Action", RowTotals.pastTenseVerb(count.action()))
                    .put("Rows", thisRun.rowCountForTableAndAction(count))
                    .put("RowsOfAllRuns", count.rows())
                    .closeObject();
        }
        json.closeArray()
                .put("KeptRows", keptRows)
                .put("Seconds", toSeconds(elapsed))
                .put("HeldSeconds", toSeconds(held))
                .put("SlowedSeconds", toSeconds(slowed.total()))
                .put("HeldBy", heldBy)
                .openObject("SlowedBy");
        for (Slowdowns.Cause cause : Slowdowns.Cause.values()) {
            json.put(cause.jsonField, toSeconds(slowed.timeOf(cause)));
        }
        return json.closeObject().finish().toString();
    }

    private static double toSeconds(Duration time) {
        return time.toMillis() / 1e3;
    }
}
