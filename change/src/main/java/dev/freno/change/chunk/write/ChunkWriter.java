package dev.freno.change.chunk.write;

import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableRowCount;
import java.math.BigInteger;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Changes those rows of a chunk that match the job's condition, within the caller's transaction.
 *
 * <p>Not thread-safe.
 */
public interface ChunkWriter {
    /**
     * The candidate rows of one chunk, which are to be changed in one transaction.
     *
     * @param maxRows the maximum number of rows in the chunk, unless other sessions have inserted rows
     * @param size the number of rows that one transaction should change
     * @param checksum the checksum that is stored with the job's key list; null if there is none
     */
    record Request(
            ChunkRows rows,
            long maxRows,
            int size,
            @Nullable BigInteger checksum) {}

    /**
     * The result of one chunk's transaction.
     *
     * @param changed the number of rows that the job's first statement has changed
     * @param nanos the time spent finding and changing the chunk's rows in this transaction; for a job with a key list,
     *     only the time spent changing the rows
     * @param kept the number of matching rows that a trigger or a row security policy prevented from being deleted
     * @param unverifiedKeys the keys of skipped rows that matched when the job collected its key list, but no longer
     *     match. freno cannot tell whether the job's own changes or another session caused that.
     * @param checksum the expected checksum, after this chunk, of the tables that the WHERE condition reads. The next
     *     chunk uses it to detect writes by other sessions. Null if the job keeps no checksum, or has detected such a
     *     write.
     * @param isComplete false if the chunk was too large for one transaction, and must be repeated for its remaining
     *     rows
     */
    record Result(
            long changed,
            List<TableRowCount> tables,
            long nanos,
            long kept,
            List<RowKey> unverifiedKeys,
            @Nullable BigInteger checksum,
            boolean isComplete) {

        public static Result of(long changed, List<TableRowCount> tables, long nanos) {
            return new Result(changed, tables, nanos, 0, List.of(), null, true);
        }

        public Result plusNanos(long more) {
            return new Result(changed, tables, nanos + more, kept, unverifiedKeys, checksum, isComplete);
        }
    }

    /**
     * Returns whether a chunk needs {@code REPEATABLE READ}, because it has several statements, or because it reads
     * other rows than those that it changes. At that level, InnoDB locks the rows that a changing statement reads, and
     * PostgreSQL fails instead of changing a row, even by a cascade, that another session has written meanwhile.
     */
    boolean needsRepeatableRead();

    Result writeChunk(Connection connection, Request request) throws SQLException;
}
