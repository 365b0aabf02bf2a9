package dev.freno.change.checkpoint;

import java.sql.Connection;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoint store for a job that has no name, or whose account cannot use {@code freno_jobs}. Holds the job's key
 * list in memory, and discards checkpoints.
 */
public final class InMemoryCheckpointStore implements CheckpointStore {
    private final Map<String, String> parts = new HashMap<>();

    @Override
    public boolean isDurable() {
        return false;
    }

    @Override
    public @Nullable SavedCheckpoint read(Connection connection) {
        return null;
    }

    @Override
    public void save(Connection connection, Checkpoint checkpoint) {}

    @Override
    public void writeKeyListPart(Connection connection, String list, int part, String keys) {
        parts.put(list + " " + part, keys);
    }

    @Override
    public String readKeyListPart(Connection connection, String list, int part) {
        return parts.getOrDefault(list + " " + part, "");
    }
}
