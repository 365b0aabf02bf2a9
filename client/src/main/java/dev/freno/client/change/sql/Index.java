package dev.freno.client.change.sql;

import dev.freno.client.change.sql.TableKey.Column;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * A B-tree index that contains all rows of its table.
 *
 * <p>Immutable.
 *
 * @param name for messages
 * @param parts the key columns in the order of the index. The list ends before the first expression
 * @param isUnique whether the index is unique and consists of {@code parts} alone
 */
public record Index(String name, boolean isPrimary, boolean isUnique, List<Part> parts) {

    /**
     * One column of an index.
     *
     * @param isSorted whether the index can answer {@code ORDER BY} up to this column. It cannot if it has only a
     *     prefix of the column, or sorts it in another direction than the first column
     * @param distinctValues the server's estimate for the columns up to this one; 0 if there is none
     * @param obstacle why the values of this column cannot be sent back to the server to find rows; empty if they can
     */
    record Part(Column column, boolean isNullable, boolean isSorted, long distinctValues, String obstacle) {
        boolean supportsRanges() {
            return isSorted && column.isOrdered() && obstacle.isEmpty();
        }
    }

    /** The indexes of a table, given by its quoted name, in the order of their names. */
    public static List<Index> readAll(Connection connection, Dialect dialect, String table) throws SQLException {
        return dialect instanceof PostgreSqlDialect
                ? PostgreSqlIndexes.read(connection, table)
                : MySqlIndexes.read(connection, table);
    }

    /**
     * Looks up the types of the columns that a foreign key refers to, which are always indexed.
     *
     * @throws IllegalArgumentException if the values of a column cannot be used to find rows
     */
    public static List<Column> columns(List<Index> indexes, List<String> names) {
        List<Column> columns = new ArrayList<>();
        for (String name : names) {
            Part part = indexes.stream()
                    .flatMap(index -> index.parts().stream())
                    .filter(candidate -> candidate.column().name().equals(name))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException(
                            "a foreign key refers to the column " + name + ", which has no index that freno can use"));
            if (!part.obstacle().isEmpty()) {
                throw new IllegalArgumentException(part.obstacle());
            }
            columns.add(part.column());
        }
        return List.copyOf(columns);
    }

    /** Whether each row has its own value. A unique index allows any number of rows with a {@code NULL}. */
    boolean identifiesRows() {
        return isUnique && parts.stream().noneMatch(Part::isNullable);
    }

    /** Why the index cannot be used as a key; empty if it can. */
    String obstacle() {
        return parts.stream()
                .map(Part::obstacle)
                .filter(obstacle -> !obstacle.isEmpty())
                .findFirst()
                .orElse("");
    }

    /** The leading parts along which keyset pagination works. */
    List<Part> rangeParts() {
        return parts.stream().takeWhile(Part::supportsRanges).toList();
    }

    /** The columns of {@link #rangeParts}. */
    public List<Column> rangeColumns() {
        return rangeParts().stream().map(Part::column).toList();
    }

    /** The server's estimate of the number of distinct values in {@link #rangeColumns}; 0 if there is none. */
    public long distinctValues() {
        return rangeParts().stream().mapToLong(Part::distinctValues).max().orElse(0);
    }
}
