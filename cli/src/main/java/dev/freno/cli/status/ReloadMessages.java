package dev.freno.cli.status;

import dev.freno.cli.terminal.DisplayFormat;
import dev.freno.server.responses.ConfigReloadStatus;
import java.util.ArrayList;
import java.util.List;

/** Builds the messages that say how a node's running configuration differs from its files on disk. */
public final class ReloadMessages {
    private ReloadMessages() {}

    /**
     * Returns one line about a rejected reload and about keys that need a restart; empty if the configuration is fully
     * applied.
     */
    public static String summaryLine(ConfigReloadStatus configuration) {
        List<String> refused = configuration.refused();
        List<String> sentences = new ArrayList<>();
        if (!refused.isEmpty()) {
            int more = refused.size() - 1;
            sentences.add("The node has refused its configuration" + formatOutdatedSince(configuration)
                    + ", and keeps running with the previous configuration: "
                    + refused.getFirst()
                    + (more == 0 ? "" : ", and " + DisplayFormat.pluralize(more, "reason", "reasons") + " more"));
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
    public static String describeUnappliedConfig(ConfigReloadStatus configuration, long changedMillis) {
        Long readAt = configuration.readAtMillis();
        List<String> refused = configuration.refused();
        if (readAt != null && readAt != 0 && readAt < changedMillis) {
            return ". The running node has not read it yet, and does within seconds";
        }
        if (!refused.isEmpty()) {
            return ". But the running node has refused it" + formatOutdatedSince(configuration) + ":\n  "
                    + String.join("\n  ", refused);
        }
        String later = describePendingRestart(configuration);
        return later.isEmpty() ? "" : ".\n" + later;
    }

    /**
     * Returns " at TIME" for the moment since which the running configuration differs from the files; empty if unknown.
     */
    private static String formatOutdatedSince(ConfigReloadStatus configuration) {
        Long since = configuration.sinceMillis();
        return since == null ? "" : " at " + DisplayFormat.localTime(since);
    }

    /** Returns a sentence that lists the changed configuration keys that need a restart; empty if there are none. */
    public static String describePendingRestart(ConfigReloadStatus configuration) {
        List<String> keys = configuration.afterRestart();
        return keys.isEmpty() ? "" : "Changed on the disk, in force after a restart: " + String.join(", ", keys);
    }
}
