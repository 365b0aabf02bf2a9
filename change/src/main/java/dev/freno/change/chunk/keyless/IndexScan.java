package dev.freno.change.chunk.keyless;

import dev.freno.change.table.Index;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import dev.freno.change.table.TableKey.Column;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A scan of a table along a non-unique index. The checkpoint stores the index's columns, so a resumed job uses the same
 * index even if statistics or new indexes now favour another one.
 *
 * <p>Immutable.
 *
 * @param highestValue the highest value when the job began; null if no row had a value in all of the columns
 */
record IndexScan(TableKey key, @Nullable RowKey highestValue) {
    private static final String SEPARATOR = ":";

    /** Returns the indexes that support range scans, the most selective first. */
    static List<Index> usableIndexes(List<Index> indexes) {
        return indexes.stream()
                .filter(index -> !index.paginationColumns().isEmpty())
                .sorted(Comparator.comparingLong(Index::estimatedDistinctValues)
                        .thenComparingInt(index -> index.paginationColumns().size())
                        .reversed())
                .toList();
    }

    static IndexScan begin(Connection connection, TableKey table, Index index) throws SQLException {
        TableKey key = table.withIndexColumns(index.paginationColumns());
        return new IndexScan(key, key.queryLastKey(connection));
    }

    /**
     * Encodes the index's columns and their highest value for the checkpoint, such as {@code item,clock:39,1700000000}.
     */
    String encodeForCheckpoint() {
        return new RowKey(key.columnNames()).encode() + (highestValue == null ? "" : SEPARATOR + highestValue.encode());
    }

    /** Decodes a scan from the checkpoint. Returns null if the index with the stored columns has been dropped. */
    static @Nullable IndexScan decode(String text, TableKey table, List<Index> indexes) {
        String[] halves = text.split(SEPARATOR, -1);
        List<String> names = RowKey.decode(halves[0]).parts();
        for (Index index : indexes) {
            List<Column> columns =
                    index.paginationColumns().stream().limit(names.size()).toList();
            if (table.withIndexColumns(columns).columnNames().equals(names)) {
                return new IndexScan(
                        table.withIndexColumns(columns), halves.length > 1 ? RowKey.decode(halves[1]) : null);
            }
        }
        return null;
    }
}
