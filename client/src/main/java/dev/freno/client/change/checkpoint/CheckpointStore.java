package dev.freno.client.change.checkpoint;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Where one job keeps its checkpoint and its key list. All methods work within the caller's transaction.
 *
 * <p>Confined to a thread.
 */
public interface CheckpointStore {
    /**
     * A checkpoint as it was read.
     *
     * @param since when it was last written, for people
     * @param nowMicros the server's clock at the time of reading
     */
    record Saved(Checkpoint checkpoint, String since, long nowMicros) {}

    /** Whether a checkpoint outlives the process. */
    boolean isDurable();

    /** Returns null if the job has no checkpoint. Must be called after a transaction with {@link #save} has failed. */
    @Nullable Saved read(Connection connection) throws SQLException;

    /**
     * Replaces the checkpoint that this store has last read or saved.
     *
     * @throws java.sql.SQLTransientException if another run has changed the checkpoint meanwhile
     */
    void save(Connection connection, Checkpoint checkpoint) throws SQLException;

    /** Stores a part of a key list: encoded keys, each followed by a line feed. */
    void writePart(Connection connection, String list, int part, String keys) throws SQLException;

    String readPart(Connection connection, String list, int part) throws SQLException;
}
