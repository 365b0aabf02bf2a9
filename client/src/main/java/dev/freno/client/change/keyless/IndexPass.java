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
 * A pass along an index that is not unique. The checkpoint stores the columns together with the last value, so a
 * resumed job goes along the same index, even if statistics or new indexes now favour another one.
 *
 * <p>Immutable.
 *
 * @param last the highest value when the job began; null if no row had a value in all of the columns
 */
record IndexPass(TableKey key, @Nullable Key last) {
    private static final String SEPARATOR = ":";

    /** The indexes that a pass can go along, those with the fewest rows for each value first. */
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

    /** For example {@code item,clock:39,1700000000}. */
    String encoded() {
        return new Key(key.names()).encoded() + (last == null ? "" : SEPARATOR + last.encoded());
    }

    /** Null if no index begins with the columns of the pass any more. */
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
