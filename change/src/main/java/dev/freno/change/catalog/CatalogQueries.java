package dev.freno.change.catalog;

import dev.freno.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Runs each query of a {@link Catalog} only once, however many terms of a condition need its result. Not thread-safe. */
final class CatalogQueries {
    private final Connection connection;
    private final Map<List<Object>, List<Map<String, String>>> results = new HashMap<>();

    CatalogQueries(Connection connection) {
        this.connection = connection;
    }

    List<Map<String, String>> rows(String sql, Object... values) throws SQLException {
        List<Object> key = List.of(sql, List.of(values));
        List<Map<String, String>> rows = results.get(key);
        if (rows == null) {
            rows = Sql.queryRows(connection, sql, values);
            results.put(key, rows);
        }
        return rows;
    }

    List<String> column(String sql, Object... values) throws SQLException {
        return rows(sql, values).stream()
                .map(row -> row.values().iterator().next())
                .toList();
    }
}
