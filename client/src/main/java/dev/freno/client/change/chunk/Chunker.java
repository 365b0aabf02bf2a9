package dev.freno.client.change.chunk;

import java.sql.Connection;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** How a job gets from row to row. What a place is, only the route knows. For one thread. */
public interface Chunker {
    /**
     * How far a job is.
     *
     * <p>Immutable.
     *
     * @param at the last place that is done, null at the beginning
     * @param end the last place to do: what comes later is no part of the job
     * @param about how many rows there are, as far as that is known
     * @param chunks how many chunks are done
     * @param seen how many rows were in them
     * @param changed how many rows the first statement has changed
     * @param finished whether all is done
     */
    record Position(
            @Nullable String at, String end, long about, long chunks, long seen, long changed, boolean finished) {

        public static Position before(String end, long about) {
            return new Position(null, end, about, 0, 0, 0, false);
        }

        /** If there is nothing to do. */
        public static Position nothing() {
            return new Position(null, "", 0, 0, 0, 0, true);
        }

        /** After one more chunk, which was the last one if it reached the end. */
        public Position after(String last, long rows, long rowsChanged) {
            return new Position(last, end, about, chunks + 1, seen + rows, changed + rowsChanged, last.equals(end));
        }
    }

    /** Where a new job begins. */
    Position begin(Connection connection) throws SQLException;

    /** Does the next chunk within the open transaction, with about so many rows. */
    Chunk next(Connection connection, Position before, int rows) throws SQLException;

    /** A place as people read it. */
    String toText(String place);

    /**
     * What came of a chunk.
     *
     * @param changed how many rows the first statement has changed
     * @param nanos how long the server took for that
     */
    record Chunk(Position after, int changed, long nanos) {}
}
