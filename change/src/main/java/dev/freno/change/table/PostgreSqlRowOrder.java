package dev.freno.change.table;

import dev.freno.change.sql.Sql;
import dev.freno.change.table.TableKey.Column;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * How the rows of a PostgreSQL table are stored, according to {@code pg_stats}. Unlike InnoDB, PostgreSQL does not store
 * rows in the order of their key. With a random key, each chunk of the key therefore writes a different page for each row.
 *
 * <p>Immutable.
 */
public final class PostgreSqlRowOrder {
    private static final String STATISTICS = """
            SELECT quote_ident(attname) AS name, abs(correlation) AS correlation,
              CASE WHEN n_distinct < 0 THEN -1 / n_distinct ELSE reltuples / NULLIF(n_distinct, 0) END AS rows_per_value
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
              JOIN pg_stats ON schemaname = nspname AND tablename = relname AND NOT inherited
            WHERE c.oid = to_regclass(?) AND correlation IS NOT NULL AND n_distinct <> 0""";

    /** A column with a lower correlation has nothing to do with the order of the rows. */
    private static final double RANDOM = 0.05;

    /** By this much, the correlation of an index must exceed that of a key which is not random. */
    private static final double CLEARLY_BETTER = 0.5;

    /** Each page of keys sorts all rows that have the same value in the index, so there must not be many more of those. */
    private static final double MAX_ROWS_PER_VALUE = 200_000;

    private record ColumnStatistics(double correlation, double rowsPerValue) {}

    private final Map<String, ColumnStatistics> statistics = new HashMap<>();

    /** Reads the statistics of a table, or of one partition. */
    public PostgreSqlRowOrder(Connection connection, String table) throws SQLException {
        for (Map<String, String> row : Sql.queryRows(connection, STATISTICS, table)) {
            statistics.put(
                    row.getOrDefault("name", ""),
                    new ColumnStatistics(
                            Double.parseDouble(row.getOrDefault("correlation", "")),
                            Double.parseDouble(row.getOrDefault("rows_per_value", ""))));
        }
    }

    /** Whether chunks in the order of an index touch fewer pages than chunks in the order of the key, or at worst as many. */
    public boolean prefersIndex(List<Column> index, List<Column> key) {
        double ofKey = key.stream()
                .filter(column -> column.equals(key.get(0)) || isUuid(column))
                .mapToDouble(this::estimateCorrelation)
                .min()
                .orElse(1);
        // Where new rows reuse the space of purged ones, a time has a low correlation, too, although neighbours stay
        // together. So with a random key, any index is tried.
        return index.stream()
                .takeWhile(column -> !column.equals(key.get(0)))
                .filter(column -> !key.contains(column) && hasFewTies(column))
                .anyMatch(column -> ofKey < RANDOM || estimateCorrelation(column) - ofKey > CLEARLY_BETTER);
    }

    /** Without statistics, which row level security also hides, only a UUID is assumed to be random. */
    private double estimateCorrelation(Column column) {
        ColumnStatistics known = statistics.get(column.name());
        return known != null ? known.correlation() : isUuid(column) ? 0 : 1;
    }

    private boolean hasFewTies(Column column) {
        ColumnStatistics known = statistics.get(column.name());
        return known != null
                ? known.rowsPerValue() <= MAX_ROWS_PER_VALUE
                : column.castType().startsWith("timestamp");
    }

    private static boolean isUuid(Column column) {
        return column.castType().equals("uuid");
    }
}
