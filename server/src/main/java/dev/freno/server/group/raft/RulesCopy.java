package dev.freno.server.group.raft;

import dev.freno.core.rules.Rules;
import dev.freno.server.group.raft.disk.RulesSnapshot;
import dev.freno.server.group.raft.disk.SnapshotStore;
import dev.freno.server.net.Outage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A local copy of the rules for a node whose group uses the MySQL backend, stored in the raft snapshot format.
 *
 * <p>Methods block. Not thread-safe.
 */
public final class RulesCopy {
    private static final Logger LOG = LoggerFactory.getLogger(RulesCopy.class);

    private final @Nullable Path directory;
    private final Outage outage = new Outage();
    private @Nullable Rules copied;

    /**
     * Creates the local copy of the rules without reading it yet.
     *
     * @param state the node's state directory; null disables the copy
     */
    public RulesCopy(@Nullable Path state) {
        directory = state == null ? null : state.resolve("rules");
    }

    /** Returns the rules that an earlier process saved on disk, or null if the copy is missing or unreadable. */
    public @Nullable Rules read() {
        if (directory != null && Files.isDirectory(directory)) {
            try {
                copied = new SnapshotStore(directory).newest().rules();
            } catch (IOException e) {
                LOG.warn("the copy of the rules cannot be read: {}", e.toString());
            }
        }
        return copied;
    }

    /** Saves the rules on disk if they have changed since the last save. */
    public void write(Rules rules) {
        if (directory == null || rules.equals(copied)) {
            return;
        }
        try {
            if (!Files.isDirectory(directory)) {
                Files.createDirectory(directory);
            }
            new SnapshotStore(directory).write(new RulesSnapshot(0, 0, rules, null));
            copied = rules;
            outage.ends();
        } catch (IOException e) {
            if (outage.begins()) {
                LOG.warn(
                        "the rules cannot be copied to {}, so ForceLeadership would not know them: {}",
                        directory,
                        e.toString());
            }
        }
    }
}
