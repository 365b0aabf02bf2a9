package dev.freno.change.checkpoint;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Stores the checkpoint and the key list of one job. All methods work within the caller's transaction.
 *
 * <p>Not thread-safe.
 */
public interface CheckpointStore {
    /**
     * A checkpoint that was read from the store, with its timestamps.
     * @param table the table whose keys the position refers to; empty if the checkpoint does not name it
     * @param savedAt when the checkpoint was last written, formatted for messages
     * @param nowMicros the server's clock at the time of reading
     */
    record SavedCheckpoint(Checkpoint checkpoint, String table, String savedAt, long nowMicros) {}

    /** Returns whether saved checkpoints survive the end of this process. */
    boolean isDurable();

    /**
     * Reads the job's checkpoint, or returns null if there is none. If a transaction that called {@link #save} has
     * failed, the checkpoint must be read again before the next save.
     */
    @Nullable SavedCheckpoint read(Connection connection) throws SQLException;

    /**
     * Saves a checkpoint in place of the checkpoint that this store last read or saved (optimistic locking).
     *
     * @throws java.sql.SQLTransientException if another run of the job has changed the checkpoint meanwhile
     */
    void save(Connection connection, Checkpoint checkpoint) throws SQLException;

    /** Stores one part of the job's key list. A part consists of encoded keys, each followed by a line feed. */
    void writeKeyListPart(Connection connection, String list, int part, String keys) throws SQLException;

    String readKeyListPart(Connection connection, String list, int part) throws SQLException;
}
