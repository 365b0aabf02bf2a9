package dev.freno.change.chunk.keyless;

import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.table.ChunkRows.ByCondition;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.RowKey;
import dev.freno.change.table.TableKey.Column;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Types;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Locates the rows of a PostgreSQL table by {@code ctid}. A position is the number of a page. Each partition numbers
 * its pages from 0, so a range covers the same pages of all partitions, and a location includes {@code tableoid}.
 *
 * <p>Immutable.
 */
final class CtidRowLocator implements RowLocator {
    private static final Column TABLEOID = systemColumn("tableoid", "oid");
    private static final Column CTID = systemColumn("ctid", "tid");

    /**
     * The prefix of a page number in the checkpoint. The prefix is URL-encoded like a key, and is shown as {@code page
     * 20}.
     */
    private static final String PAGE_PREFIX = "page+";

    /**
     * The first PostgreSQL version with TID range scans. Older versions read the whole table for a range of {@code
     * ctid}.
     */
    private static final int TID_RANGE_SCAN_VERSION = 14;

    /**
     * Selects each partition's size in pages and its rows per page, assuming 100 if the partition was never analyzed.
     */
    private static final String PARTITIONS_QUERY = """
            WITH RECURSIVE part (id) AS (
              SELECT to_regclass(?)::oid UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id)
            SELECT id::regclass::text AS name, relkind,
              pg_relation_size(id) / current_setting('block_size')::int AS pages,
              CASE WHEN relpages > 0 AND reltuples > 0 THEN ceil(reltuples / relpages)::bigint ELSE 100 END AS density
            FROM part JOIN pg_class ON oid = id WHERE relkind <> 'p'""";

    private final Dialect dialect;
    private final MatchingRows matching;
    private final List<Partition> partitions;

    private record Partition(long pages, long rowsPerPage) {}

    /**
     * Reads the sizes of the table's partitions.
     *
     * @throws RefusedException if the table or a partition is no ordinary table, such as a foreign table
     */
    CtidRowLocator(Connection connection, Dialect dialect, String table, MatchingRows matching) throws SQLException {
        this.dialect = dialect;
        this.matching = matching;
        this.partitions = Sql.queryRows(connection, PARTITIONS_QUERY, table).stream()
                .map(CtidRowLocator::parsePartition)
                .toList();
    }

    private static Partition parsePartition(Map<String, String> row) {
        if (!"r".equals(row.get("relkind"))) {
            throw new RefusedException(
                    Reason.NO_USABLE_KEY,
                    row.get("name")
                            + " has no key, and is no ordinary table, so its rows have no ctid by which freno could find them");
        }
        return new Partition(
                Long.parseLong(row.getOrDefault("pages", "")), Long.parseLong(row.getOrDefault("density", "")));
    }

    private static Column systemColumn(String name, String type) {
        return new Column(name, "CAST(%s AS text)", type, Types.VARCHAR, Map.of(), true, false, "");
    }

    @Override
    public String findEndOfTableScan(Connection connection) throws SQLException {
        long pages = partitions.stream().mapToLong(Partition::pages).max().orElse(0);
        return pages == 0 || connection.getMetaData().getDatabaseMajorVersion() < TID_RANGE_SCAN_VERSION
                ? ""
                : Long.toString(pages);
    }

    @Override
    public Range nextRange(Connection connection, @Nullable String after, String end, int size) {
        long first = after == null ? 0 : Long.parseLong(after.substring(PAGE_PREFIX.length()));
        long rowsPerPage = Math.max(
                1,
                partitions.stream()
                        .filter(partition -> partition.pages() > first)
                        .mapToLong(Partition::rowsPerPage)
                        .sum());
        long next = Math.min(Long.parseLong(end), first + Math.max(1, size / rowsPerPage));
        ByCondition rows = new ByCondition(
                alias -> new Condition(
                        "(" + alias + "ctid >= '(" + first + ",0)' AND " + alias + "ctid < '(" + next + ",0)')",
                        List.of()),
                0);
        return new Range(rows, PAGE_PREFIX + next, (next - first) * rowsPerPage, next == Long.parseLong(end));
    }

    @Override
    public List<Column> rowAddressColumns() {
        return List.of(TABLEOID, CTID);
    }

    /**
     * Selects rows by {@code ctid}, which allows a TID scan, and then by {@code (tableoid, ctid)} to exclude other
     * partitions. {@code IS TRUE} keeps the planner from turning that second comparison into a join.
     */
    @Override
    public ByCondition conditionForRowAddresses(List<List<@Nullable String>> locations) {
        List<RowKey> pairs = locations.stream()
                .map(location -> new RowKey(
                        List.of(Objects.requireNonNull(location.get(0)), Objects.requireNonNull(location.get(1)))))
                .toList();
        List<RowKey> ctids = pairs.stream()
                .map(pair -> new RowKey(pair.parts().subList(1, 2)))
                .toList();
        return new ByCondition(
                alias -> {
                    Condition exact =
                            dialect.keyListCondition(List.of(TABLEOID.withAlias(alias), CTID.withAlias(alias)), pairs);
                    return dialect.keyListCondition(List.of(CTID.withAlias(alias)), ctids)
                            .and(new Condition("(" + exact.sql() + ") IS TRUE", exact.values()));
                },
                0);
    }

    @Override
    public RowSelection selectRowsUpToLimit(Connection connection, ByCondition rows, int size) throws SQLException {
        List<List<@Nullable String>> found = matching.readColumns(connection, rowAddressColumns(), rows, size + 1);
        return found.isEmpty()
                ? new RowSelection(null, true)
                : new RowSelection(
                        conditionForRowAddresses(found.subList(0, Math.min(size, found.size()))), found.size() <= size);
    }
}
