package dev.freno.client.change.chunk;

import dev.freno.client.change.checkpoint.Position;
import dev.freno.client.change.sql.ChunkRows;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the rows of the next chunk. A chunker only reads, in transactions of its own, and its result is only a set of
 * candidates: the {@link ChunkWriter} tests the condition.
 *
 * <p>Confined to a thread.
 */
public interface Chunker {
    /**
     * The candidates of one chunk.
     *
     * @param rows null if there are none, so that only the position moves
     * @param mostRows how many rows there can be, unless others add some
     * @param after the position when the chunk is done, without its counts
     */
    record Chunk(@Nullable ChunkRows rows, long mostRows, Position after) {}

    /** Where a new job starts. */
    Position begin() throws SQLException;

    /** Where this run continues a job that an earlier run has left unfinished. */
    Position resume(Position earlier) throws SQLException;

    /** The chunk that follows a position, with about so many rows. The same position can come again after a failure. */
    Chunk next(Position before, int rows) throws SQLException;

    /** Called if the position has moved in a way that this run has not seen, as by the chunks of another run. */
    default void forgetPosition() {}

    /** How many rows match, if {@link #begin} or {@link #resume} has found all of them; otherwise null. */
    default @Nullable Long matchingRows() {
        return null;
    }

    /** The rows that a job at this position has still to look at; null for the whole table. */
    default @Nullable ChunkRows rowsAhead(Position position) {
        return null;
    }

    /** What the user should know about the way in which this job finds its rows; usually empty. */
    default String notice(Position position) {
        return "";
    }

    /** A place as people read it; empty if it would mean nothing to them. */
    String toText(String place);
}
