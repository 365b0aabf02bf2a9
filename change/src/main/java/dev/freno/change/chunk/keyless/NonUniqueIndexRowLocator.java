package dev.freno.change.chunk.keyless;

import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.table.ChunkRows;
import dev.freno.change.table.ChunkRows.ByCondition;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.Index;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey;
import dev.freno.change.table.TableKey.Column;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Locates the rows of a MySQL or MariaDB table that has no unique key by their values in a non-unique index. Any number
 * of rows can share these values; without an index, the whole table is one location.
 *
 * <p>Immutable.
 */
final class NonUniqueIndexRowLocator implements RowLocator {
    private final Dialect dialect;
    private final TableKey table;
    private final MatchingRows matching;
    private final List<Index> indexes;

    /** The columns to copy if the job moves rows to an archive table; empty for a plain {@code DELETE}. */
    private final List<String> movedColumns;

    /**
     * Creates a locator that finds rows through a non-unique index. A new job uses the first of the given indexes.
     *
     * @param indexes the {@link IndexScan#usableIndexes}; can be empty
     */
    NonUniqueIndexRowLocator(
            Dialect dialect, TableKey table, MatchingRows matching, List<Index> indexes, List<String> movedColumns) {
        this.dialect = dialect;
        this.table = table;
        this.matching = matching;
        this.indexes = indexes;
        this.movedColumns = movedColumns;
    }

    @Override
    public String findEndOfTableScan(Connection connection) throws SQLException {
        return indexes.isEmpty()
                ? ""
                : IndexScan.begin(connection, table, indexes.get(0)).encodeForCheckpoint();
    }

    @Override
    public @Nullable Range nextRange(Connection connection, @Nullable String after, String end, int size)
            throws SQLException {
        IndexScan pass = IndexScan.decode(end, table, indexes);
        RowKey last = pass == null ? null : pass.highestValue();
        if (pass == null || last == null) {
            return null;
        }
        // Aim for three quarters of the chunk size. The index is not unique, so the range also includes all further
        // rows that have the same index value as the range's last row.
        int rows = Math.max(1, size * 3 / 4);
        RowKey from = after == null ? null : RowKey.decode(after);
        RowKey next = pass.key().queryKeyAtOffset(connection, from, last, rows);
        ChunkRows.Range range = new ChunkRows.Range(from, next == null ? last : next);
        return new Range(
                new ByCondition(alias -> pass.key().of(alias).chunkCondition(range), 0),
                range.upTo().encode(),
                next == null ? 0 : rows,
                range.upTo().equals(last));
    }

    @Override
    public List<Column> rowAddressColumns() {
        return indexes.isEmpty() ? List.of() : indexes.get(0).paginationColumns();
    }

    @Override
    public ByCondition conditionForRowAddresses(List<List<@Nullable String>> locations) {
        return new ByCondition(alias -> indexValuesCondition(alias, locations), 0);
    }

    /**
     * Builds the condition for the rows with these index values, with one list of values for each combination of NULL
     * columns.
     */
    private Condition indexValuesCondition(String alias, List<List<@Nullable String>> locations) {
        List<Column> columns = rowAddressColumns().stream()
                .map(column -> column.withAlias(alias))
                .toList();
        Map<List<Column>, List<RowKey>> valuesByNonNullColumns = new LinkedHashMap<>();
        for (List<@Nullable String> location : locations) {
            List<Column> nonNullColumns = new ArrayList<>();
            List<String> values = new ArrayList<>();
            for (int i = 0; i < columns.size(); i++) {
                String value = location.get(i);
                if (value != null) {
                    nonNullColumns.add(columns.get(i));
                    values.add(value);
                }
            }
            valuesByNonNullColumns
                    .computeIfAbsent(nonNullColumns, key -> new ArrayList<>())
                    .add(new RowKey(values));
        }
        List<Condition> alternatives = new ArrayList<>();
        valuesByNonNullColumns.forEach((nonNullColumns, keys) -> {
            String nulls = columns.stream()
                    .filter(column -> !nonNullColumns.contains(column))
                    .map(column -> " AND " + column.name() + " IS NULL")
                    .collect(Collectors.joining());
            Condition values =
                    nonNullColumns.isEmpty() ? Condition.TRUE : dialect.keyListCondition(nonNullColumns, keys);
            alternatives.add(new Condition(values.sql() + nulls, values.values()));
        });
        return Condition.anyOf(alternatives);
    }

    @Override
    public RowSelection selectRowsUpToLimit(Connection connection, ByCondition rows, int size) throws SQLException {
        if (movedColumns.isEmpty()) {
            return new RowSelection(new ByCondition(rows.condition(), size), false);
        }
        long count = Sql.countRowsUpToLimit(connection, matching.from(), matching.conditionForRange(rows), size + 1L);
        return count <= size
                ? new RowSelection(count == 0 ? null : rows, true)
                : new RowSelection(selectByRowHash(connection, rows, size), false);
    }

    /**
     * The {@code INSERT} and the {@code DELETE} of a move could choose different rows under a {@code LIMIT}. So a move
     * selects rows by a hash of their content, and uses a {@code LIMIT} only for rows that are equal in all columns.
     */
    private @Nullable ByCondition selectByRowHash(Connection connection, ByCondition rows, int size)
            throws SQLException {
        String hash = rowHashExpression(matching.alias());
        Condition all = matching.conditionForRange(rows);
        List<String> first = Sql.queryColumn(
                connection,
                "SELECT " + hash + " FROM " + matching.from() + " WHERE " + all.sql() + " LIMIT " + size,
                all.values().toArray());
        if (first.isEmpty()) {
            return null;
        }
        Condition withDuplicates = matching.conditionForRange(restrictToRowHashes(rows, first, 0));
        List<String> chosen = new ArrayList<>();
        long remainingRows = size;
        for (Map<String, String> group : Sql.queryRows(
                connection,
                "SELECT " + hash + " AS freno_hash, COUNT(*) AS twins FROM " + matching.from() + " WHERE "
                        + withDuplicates.sql() + " GROUP BY 1",
                withDuplicates.values().toArray())) {
            long duplicates = Long.parseLong(group.getOrDefault("twins", ""));
            if (duplicates <= remainingRows) {
                chosen.add(group.getOrDefault("freno_hash", ""));
                remainingRows -= duplicates;
            }
        }
        return chosen.isEmpty()
                ? restrictToRowHashes(rows, first.subList(0, 1), size)
                : restrictToRowHashes(rows, chosen, 0);
    }

    /**
     * Restricts rows to those with certain content hashes. The hashes are hexadecimal strings from the server, so they
     * are safe as SQL literals.
     */
    private ByCondition restrictToRowHashes(ByCondition rows, List<String> hashes, int limit) {
        String list = hashes.stream().distinct().collect(Collectors.joining("', '", " IN ('", "')"));
        return new ByCondition(
                alias -> rows.condition().apply(alias).and(new Condition(rowHashExpression(alias) + list, List.of())),
                limit);
    }

    private String rowHashExpression(String alias) {
        return movedColumns.stream()
                .map(column -> "COALESCE(SHA2(CAST(" + alias + column + " AS BINARY), 224), '-')")
                .collect(Collectors.joining(", ", "SHA2(CONCAT(", "), 224)"));
    }
}
