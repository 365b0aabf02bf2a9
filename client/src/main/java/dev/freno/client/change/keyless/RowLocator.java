package dev.freno.client.change.keyless;

import dev.freno.client.change.sql.ChunkRows.Selected;
import dev.freno.client.change.sql.TableKey.Column;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Divides a table without a unique key into ranges, and finds rows again by their <em>location</em>. A location only
 * narrows down the search: by the next transaction, a row may have left it, and another row may have taken it.
 */
interface RowLocator {
    /**
     * One step of the pass over the table.
     *
     * @param last the position after this range, as an encoded key
     * @param size about how many rows are in the range
     * @param isLast whether the pass ends with this range
     */
    record Range(Selected rows, String last, long size, boolean isLast) {}

    /**
     * Matching rows that fit into one transaction.
     *
     * @param rows null if no row matches
     * @param isAll whether these are all matching rows. If the rows have a limit, only their count tells
     */
    record Portion(@Nullable Selected rows, boolean isAll) {}

    /** Where the pass over the table ends, as a text without spaces for the checkpoint; empty if it can be left out. */
    String end(Connection connection) throws SQLException;

    /**
     * The next range, with about {@code size} rows.
     *
     * @param after the end of the previous range; null at the beginning
     * @return null if the pass cannot continue, because its index was dropped
     */
    @Nullable Range range(Connection connection, @Nullable String after, String end, int size) throws SQLException;

    /** The columns that make up a location. */
    List<Column> locationColumns();

    /** The rows at these locations, of which there is at least one. */
    Selected at(List<List<@Nullable String>> locations);

    /** Narrows some rows down until at most {@code size} of them match. */
    Portion portion(Connection connection, Selected rows, int size) throws SQLException;
}
