package dev.freno.change.chunk.keyless;

import dev.freno.change.table.ChunkRows.ByCondition;
import dev.freno.change.table.TableKey.Column;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Divides a table without a unique key into ranges, and finds rows again by their <em>location</em>: the {@code ctid}
 * on PostgreSQL, or the values in an index on MySQL. By the next transaction, another row may be at a location, so each
 * statement must test the job's condition again.
 */
interface RowLocator {
    /**
     * One range of the scan over the table.
     *
     * @param last the position after this range, as an encoded key
     * @param size about how many rows are in the range
     * @param isLast whether the pass ends with this range
     */
    record Range(ByCondition rows, String last, long size, boolean isLast) {}

    /**
     * A selection of matching rows that is small enough for one transaction.
     *
     * @param rows null if no row matches
     * @param coversAllMatches whether the selection is known to contain all matching candidates. With a {@code LIMIT}, only the
     *     number of deleted rows shows that
     */
    record RowSelection(@Nullable ByCondition rows, boolean coversAllMatches) {}

    /** Returns the end of the table scan for the checkpoint, as a text without spaces; empty if the scan is skipped. */
    String findEndOfTableScan(Connection connection) throws SQLException;

    /**
     * Returns the next range of the table scan, with about {@code size} rows.
     *
     * @param after the end of the previous range; null at the beginning
     * @return null if the scan cannot continue, because its index was dropped
     */
    @Nullable Range nextRange(Connection connection, @Nullable String after, String end, int size) throws SQLException;

    /** Returns the columns that locate a row: {@code tableoid} and {@code ctid}, or the columns of an index. */
    List<Column> rowAddressColumns();

    /** Builds the condition for the rows at these locations. The list must not be empty. */
    ByCondition conditionForRowAddresses(List<List<@Nullable String>> locations);

    /** Narrows a selection of rows down until at most {@code size} of them match the job's condition. */
    RowSelection selectRowsUpToLimit(Connection connection, ByCondition rows, int size) throws SQLException;
}
