package dev.freno.client.change.keyless;

import dev.freno.client.change.sql.Index;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.TableKey.Column;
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
 * @param last the highest value when the job began; null if no row had a value in all of the columns
 */
record IndexPass(TableKey key, @Nullable Key last) {
    private static final String SEPARATOR = ":";

    /** Returns the indexes that support range scans, the most selective first. */
    static List<Index> candidates(List<Index> indexes) {
        return indexes.stream()
                .filter(index -> !index.rangeColumns().isEmpty())
                .sorted(Comparator.comparingLong(Index::distinctValues)
                        .thenComparingInt(index -> index.rangeColumns().size())
                        .reversed())
                .toList();
    }

    static IndexPass begin(Connection connection, TableKey table, Index index) throws SQLException {
        TableKey key = table.along(index.rangeColumns());
        return new IndexPass(key, key.last(connection));
    }

    /**
     * Encodes the index's columns and their highest value for the checkpoint, such as {@code item,clock:39,1700000000}.
     */
    String encoded() {
        return new Key(key.names()).encoded() + (last == null ? "" : SEPARATOR + last.encoded());
    }

    /** Decodes a scan from the checkpoint. Returns null if the index with the stored columns has been dropped. */
    static @Nullable IndexPass decode(String text, TableKey table, List<Index> indexes) {
        String[] halves = text.split(SEPARATOR, -1);
        List<String> names = Key.decoded(halves[0]).parts();
        for (Index index : indexes) {
            List<Column> columns =
                    index.rangeColumns().stream().limit(names.size()).toList();
            if (table.along(columns).names().equals(names)) {
                return new IndexPass(table.along(columns), halves.length > 1 ? Key.decoded(halves[1]) : null);
            }
        }
        return null;
    }
}
