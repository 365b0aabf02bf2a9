package dev.freno.cli.status;

import dev.freno.cli.terminal.Words;
import dev.freno.server.net.Fields;
import java.util.ArrayList;
import java.util.List;

/** Builds the messages that say how a node's running configuration differs from its files on disk. */
public final class ReloadMessages {
    private ReloadMessages() {}

    /**
     * Returns one line about a rejected reload and about keys that need a restart; empty if the configuration is fully
     * applied.
     */
    public static String summaryLine(Fields configuration) {
        List<String> refused = configuration.texts("Refused");
        List<String> sentences = new ArrayList<>();
        if (!refused.isEmpty()) {
            int more = refused.size() - 1;
            sentences.add(
                    "The node has refused its configuration" + formatSince(configuration) + ", and goes on as before: "
                            + refused.getFirst()
                            + (more == 0 ? "" : ", and " + Words.counted(more, "reason", "reasons") + " more"));
        }
        String later = describePendingRestart(configuration);
        if (!later.isEmpty()) {
            sentences.add(later);
        }
        return String.join(". ", sentences);
    }

    /**
     * Explains why the running node has not applied a valid configuration, as a suffix for the output of
     * {@code freno config check}. Empty if the configuration is applied.
     *
     * @param changedMillis the latest modification time of the configuration files
     */
    public static String describeUnapplied(Fields configuration, long changedMillis) {
        Double read = configuration.number("ReadAt");
        List<String> refused = configuration.texts("Refused");
        if (read != null && read != 0 && read < changedMillis) {
            return ". The running node has not read it yet, and does within seconds";
        }
        if (!refused.isEmpty()) {
            return ". But the running node has refused it" + formatSince(configuration) + ":\n  "
                    + String.join("\n  ", refused);
        }
        String later = describePendingRestart(configuration);
        return later.isEmpty() ? "" : ".\n" + later;
    }

    /**
     * Returns " at TIME" for the moment since which the running configuration differs from the files; empty if unknown.
     */
    private static String formatSince(Fields configuration) {
        Double since = configuration.number("Since");
        return since == null ? "" : " at " + Words.time(since.longValue());
    }

    /** Returns a sentence that lists the changed configuration keys that need a restart; empty if there are none. */
    public static String describePendingRestart(Fields configuration) {
        List<String> keys = configuration.texts("AfterRestart");
        return keys.isEmpty() ? "" : "Changed on the disk, in force after a restart: " + String.join(", ", keys);
    }
}
