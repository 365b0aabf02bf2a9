package dev.freno.client.change.keyless;

import dev.freno.client.change.sql.ChunkRows;
import dev.freno.client.change.sql.ChunkRows.Selected;
import dev.freno.client.change.sql.Dialect;
import dev.freno.client.change.sql.Index;
import dev.freno.client.change.sql.Key;
import dev.freno.client.change.sql.Sql;
import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.TableKey;
import dev.freno.client.change.sql.TableKey.Column;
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
final class IndexLocator implements RowLocator {
    private final Dialect dialect;
    private final TableKey table;
    private final MatchingRows matching;
    private final List<Index> indexes;

    /** All columns of the table if the job is a move; empty for a delete. */
    private final List<String> movedColumns;

    /**
     * Uses the first of the indexes for a new job.
     *
     * @param indexes the {@link IndexPass#candidates}; can be empty
     */
    IndexLocator(
            Dialect dialect, TableKey table, MatchingRows matching, List<Index> indexes, List<String> movedColumns) {
        this.dialect = dialect;
        this.table = table;
        this.matching = matching;
        this.indexes = indexes;
        this.movedColumns = movedColumns;
    }

    @Override
    public String end(Connection connection) throws SQLException {
        return indexes.isEmpty()
                ? ""
                : IndexPass.begin(connection, table, indexes.get(0)).encoded();
    }

    @Override
    public @Nullable Range range(Connection connection, @Nullable String after, String end, int size)
            throws SQLException {
        IndexPass pass = IndexPass.decode(end, table, indexes);
        Key last = pass == null ? null : pass.last();
        if (pass == null || last == null) {
            return null;
        }
        // A range includes all rows with its last index value, so a quarter of the chunk is reserved for those
        // duplicates.
        int rows = Math.max(1, size * 3 / 4);
        Key from = after == null ? null : Key.decoded(after);
        Key next = pass.key().next(connection, from, last, rows);
        ChunkRows.Range range = new ChunkRows.Range(from, next == null ? last : next);
        return new Range(
                new Selected(alias -> pass.key().of(alias).condition(range), 0),
                range.upTo().encoded(),
                next == null ? 0 : rows,
                range.upTo().equals(last));
    }

    @Override
    public List<Column> locationColumns() {
        return indexes.isEmpty() ? List.of() : indexes.get(0).rangeColumns();
    }

    @Override
    public Selected at(List<List<@Nullable String>> locations) {
        return new Selected(alias -> condition(alias, locations), 0);
    }

    /**
     * Builds the condition for the rows with these index values, with one list of values for each combination of NULL
     * columns.
     */
    private Condition condition(String alias, List<List<@Nullable String>> locations) {
        List<Column> columns =
                locationColumns().stream().map(column -> column.of(alias)).toList();
        Map<List<Column>, List<Key>> byPresentColumns = new LinkedHashMap<>();
        for (List<@Nullable String> location : locations) {
            List<Column> present = new ArrayList<>();
            List<String> values = new ArrayList<>();
            for (int i = 0; i < columns.size(); i++) {
                String value = location.get(i);
                if (value != null) {
                    present.add(columns.get(i));
                    values.add(value);
                }
            }
            byPresentColumns.computeIfAbsent(present, key -> new ArrayList<>()).add(new Key(values));
        }
        List<Condition> alternatives = new ArrayList<>();
        byPresentColumns.forEach((present, keys) -> {
            String nulls = columns.stream()
                    .filter(column -> !present.contains(column))
                    .map(column -> " AND " + column.name() + " IS NULL")
                    .collect(Collectors.joining());
            Condition values = present.isEmpty() ? Condition.TRUE : dialect.listed(present, keys);
            alternatives.add(new Condition(values.sql() + nulls, values.values()));
        });
        return Condition.anyOf(alternatives);
    }

    @Override
    public Portion portion(Connection connection, Selected rows, int size) throws SQLException {
        if (movedColumns.isEmpty()) {
            return new Portion(new Selected(rows.condition(), size), false);
        }
        long count = Sql.countUpTo(connection, matching.from(), matching.among(rows), size + 1L);
        return count <= size
                ? new Portion(count == 0 ? null : rows, true)
                : new Portion(byContent(connection, rows, size), false);
    }

    /**
     * The {@code INSERT} and the {@code DELETE} of a move could choose different rows under a {@code LIMIT}. So a move
     * selects rows by a hash of their content, and uses a {@code LIMIT} only for rows that are equal in all columns.
     */
    private @Nullable Selected byContent(Connection connection, Selected rows, int size) throws SQLException {
        String hash = hash(matching.alias());
        Condition all = matching.among(rows);
        List<String> first = Sql.column(
                connection,
                "SELECT " + hash + " FROM " + matching.from() + " WHERE " + all.sql() + " LIMIT " + size,
                all.values().toArray());
        if (first.isEmpty()) {
            return null;
        }
        Condition withTwins = matching.among(withHashes(rows, first, 0));
        List<String> chosen = new ArrayList<>();
        long room = size;
        for (Map<String, String> group : Sql.rows(
                connection,
                "SELECT " + hash + " AS freno_hash, COUNT(*) AS twins FROM " + matching.from() + " WHERE "
                        + withTwins.sql() + " GROUP BY 1",
                withTwins.values().toArray())) {
            long twins = Long.parseLong(group.getOrDefault("twins", ""));
            if (twins <= room) {
                chosen.add(group.getOrDefault("freno_hash", ""));
                room -= twins;
            }
        }
        return chosen.isEmpty() ? withHashes(rows, first.subList(0, 1), size) : withHashes(rows, chosen, 0);
    }

    /**
     * Restricts rows to those with certain content hashes. The hashes are hexadecimal strings from the server, so they
     * are safe as SQL literals.
     */
    private Selected withHashes(Selected rows, List<String> hashes, int limit) {
        String list = hashes.stream().distinct().collect(Collectors.joining("', '", " IN ('", "')"));
        return new Selected(
                alias -> rows.condition().apply(alias).and(new Condition(hash(alias) + list, List.of())), limit);
    }

    private String hash(String alias) {
        return movedColumns.stream()
                .map(column -> "COALESCE(SHA2(CAST(" + alias + column + " AS BINARY), 224), '-')")
                .collect(Collectors.joining(", ", "SHA2(CONCAT(", "), 224)"));
    }
}
