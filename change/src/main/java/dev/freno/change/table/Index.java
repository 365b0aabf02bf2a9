package dev.freno.change.table;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.table.TableKey.Column;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * A B-tree index that covers all rows of its table (not a partial index).
 *
 * <p>Immutable.
 *
 * @param name the index's name, for messages
 * @param parts the index's columns in order, up to but excluding the first expression
 * @param isUnique whether the index is unique and has no further columns than {@code parts}
 */
public record Index(String name, boolean isPrimary, boolean isUnique, List<IndexedColumn> parts) {

    /**
     * One column of an index.
     *
     * @param isSorted whether the index supports {@code ORDER BY} up to this column; false if only a prefix of the
     *     column is indexed, or if the column is sorted in a different direction than the first column
     * @param distinctValues the estimated number of distinct values in the columns up to this one; 0 if unknown
     * @param unusableReason why rows cannot be looked up reliably by this column, such as a {@code FLOAT} type; empty if they
     *     can
     */
    record IndexedColumn(
            Column column, boolean isNullable, boolean isSorted, long distinctValues, String unusableReason) {
        boolean supportsRangeScans() {
            return isSorted && column.isOrdered() && unusableReason.isEmpty();
        }
    }

    /** Reads the indexes of a table, sorted by index name. The table's name must already be quoted. */
    public static List<Index> readAll(Connection connection, Dialect dialect, String table) throws SQLException {
        return dialect instanceof PostgreSqlDialect
                ? PostgreSqlIndexes.read(connection, table)
                : MySqlIndexes.read(connection, table);
    }

    /**
     * Looks up the types of the parent columns of a foreign key in the parent's indexes, which always contain them.
     *
     * @throws RefusedException if rows cannot be looked up reliably by one of the columns
     */
    public static List<Column> findIndexedColumns(List<Index> indexes, List<String> names) {
        List<Column> columns = new ArrayList<>();
        for (String name : names) {
            IndexedColumn part = indexes.stream()
                    .flatMap(index -> index.parts().stream())
                    .filter(candidate -> candidate.column().name().equals(name))
                    .findFirst()
                    .orElseThrow(() -> new RefusedException(
                            Reason.NO_USABLE_KEY,
                            "a foreign key refers to the column " + name + ", which has no index that freno can use"));
            if (!part.unusableReason().isEmpty()) {
                throw new RefusedException(Reason.NO_USABLE_KEY, part.unusableReason());
            }
            columns.add(part.column());
        }
        return List.copyOf(columns);
    }

    /**
     * Returns whether the index is unique and {@code NOT NULL}. A nullable unique index allows many rows with
     * {@code NULL}.
     */
    boolean isUniqueAndNotNull() {
        return isUnique && parts.stream().noneMatch(IndexedColumn::isNullable);
    }

    public List<String> columnNames() {
        return parts.stream().map(part -> part.column().name()).toList();
    }

    /** Whether the index guarantees that no two rows have the same non-null values in these quoted columns. */
    public boolean guaranteesUniquenessOf(List<String> columns) {
        return isUnique
                && parts.stream()
                        .allMatch(part -> columns.contains(part.column().name()));
    }

    /** Returns the reason why a job cannot look up rows by this index; empty if the index is usable. */
    String unusableReason() {
        return parts.stream()
                .map(IndexedColumn::unusableReason)
                .filter(unusableReason -> !unusableReason.isEmpty())
                .findFirst()
                .orElse("");
    }

    /** Returns the index's leading columns that support keyset pagination. */
    List<IndexedColumn> leadingRangeScanColumns() {
        return parts.stream().takeWhile(IndexedColumn::supportsRangeScans).toList();
    }

    /** Returns the names and types of the index's leading columns that support keyset pagination. */
    public List<Column> paginationColumns() {
        return leadingRangeScanColumns().stream().map(IndexedColumn::column).toList();
    }

    /** Returns the estimated number of distinct values in the columns used for keyset pagination; 0 if unknown. */
    public long estimatedDistinctValues() {
        return leadingRangeScanColumns().stream()
                .mapToLong(IndexedColumn::distinctValues)
                .max()
                .orElse(0);
    }
}
