package dev.freno.change.catalog;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Runs catalog queries about one table. A cascade can reach hundreds of tables, and the planner asks the same about each
 * of them. So a query about one of many child tables runs for the others, too, in the same round trip.
 *
 * <p>Not thread-safe.
 */
final class PostgreSqlTableQueries {
    /** The first parameter of each query, which is the table's OID. It may occur only once. */
    private static final String TABLE = "CAST(? AS oid)";

    /** With fewer child tables than this, each gets its own query. */
    private static final int MIN_TABLES = 8;

    /** A query for more tables would have so high an estimated cost that the server compiles it with JIT. */
    private static final int MAX_TABLES = 50;

    private final CatalogQueries queries;
    private final Map<List<Object>, List<Map<String, String>>> results = new HashMap<>();
    private final Set<String> cascadingChildren = new LinkedHashSet<>();

    /** Only a job with {@code --children-first} asks about these. */
    private final Set<String> restrictingChildren = new LinkedHashSet<>();

    PostgreSqlTableQueries(CatalogQueries queries) {
        this.queries = queries;
    }

    /** Notes a table that has a foreign key to a table which the job may change. */
    void addChild(String oid, boolean restrictsDeletes) {
        (restrictsDeletes ? restrictingChildren : cascadingChildren).add(oid);
    }

    List<Map<String, String>> rows(String sql, String oid, Object... otherValues) throws SQLException {
        return rows(sql, oid, row -> {}, otherValues);
    }

    /**
     * Returns the rows of a query about one table.
     *
     * @param onRead receives each row that is read from the server, including those about other tables
     */
    List<Map<String, String>> rows(String sql, String oid, Consumer<Map<String, String>> onRead, Object... otherValues)
            throws SQLException {
        List<Object> values = List.of(otherValues);
        List<Map<String, String>> known = results.get(List.of(sql, oid, values));
        if (known != null) {
            return known;
        }
        Set<String> children = cascadingChildren.contains(oid) ? cascadingChildren : restrictingChildren;
        Stream<String> others =
                children.contains(oid) && children.size() >= MIN_TABLES ? children.stream() : Stream.empty();
        List<String> oids = Stream.concat(Stream.of(oid), others)
                .distinct()
                .filter(table -> !results.containsKey(List.of(sql, table, values)))
                .limit(MAX_TABLES)
                .toList();
        String query = oids.size() == 1
                ? sql
                : "SELECT answer.*, asked_oid FROM unnest(CAST(? AS oid[])) asked_oid, LATERAL ("
                        + sql.replace(TABLE, "asked_oid") + ") answer";
        String first = oids.size() == 1 ? oid : "{" + String.join(",", oids) + "}";
        List<Map<String, String>> rows = queries.rows(
                query, Stream.concat(Stream.of(first), values.stream()).toArray());

        for (String table : oids) {
            List<Map<String, String>> own = new ArrayList<>(rows);
            own.removeIf(row -> !row.getOrDefault("asked_oid", oid).equals(table));
            results.put(List.of(sql, table, values), own);
        }
        rows.forEach(onRead);
        return rows(sql, oid, onRead, otherValues);
    }
}
