package dev.freno.client.change.chunk;

import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.TableCount;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Changes those candidates of a chunk that match the job's condition, within the caller's transaction.
 *
 * <p>Confined to a thread.
 */
public interface ChunkWriter {
    /**
     * The work for one transaction.
     *
     * @param mostRows how many rows there can be, unless others have added some
     * @param size how many rows a transaction should change
     * @param checksum that of the job's key list; null if there is none
     */
    record Request(
            ChunkRows rows,
            long mostRows,
            int size,
            @Nullable BigInteger checksum) {}

    /**
     * What a transaction has changed.
     *
     * @param changed how many rows the first statement has changed
     * @param nanos how long the changes took, without the searches before them
     * @param kept how many matching rows a trigger or a policy has kept from being deleted
     * @param doubtful listed rows that were left alone, because freno cannot tell whether they still match
     * @param checksum the next value of {@link Request#checksum}
     * @param isComplete false if the same candidates must come again, because they were too many for one transaction
     */
    record Result(
            long changed,
            List<TableCount> tables,
            long nanos,
            long kept,
            List<Key> doubtful,
            @Nullable BigInteger checksum,
            boolean isComplete) {

        public static Result of(long changed, List<TableCount> tables, long nanos) {
            return new Result(changed, tables, nanos, 0, List.of(), null, true);
        }
    }

    /** Whether the statements of a transaction must see the same rows and the same time ({@code REPEATABLE READ}). */
    boolean needsOneSnapshot();

    Result write(Connection connection, Request request) throws SQLException;
}
