package dev.freno.change.table;

import dev.freno.change.sql.Sql;
import java.sql.Connection;
import java.sql.SQLException;

/** Reads the {@link TableStorage} of a PostgreSQL table, and distinguishes {@code VACUUM FULL} from {@code TRUNCATE}. */
final class PostgreSqlStorage {
    /** The definition has the properties for whose change {@code ALTER TABLE} writes all rows again. */
    private static final String STORAGE = """
            WITH RECURSIVE part (id) AS (
              SELECT to_regclass(?)::oid UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id)
            SELECT min(relfilenode::bigint) AS lowest, max(relfilenode::bigint) AS highest,
              (SELECT concat_ws('.', t.oid, t.relpersistence, t.relam,
                  (SELECT sum(a.xmin::text::bigint) FROM pg_attribute a WHERE attrelid = t.oid AND attnum > 0))
                FROM pg_class t WHERE t.oid = to_regclass(?)) AS definition
            FROM part JOIN pg_class ON oid = id WHERE relkind = 'r'""";

    /** A rewrite packs its pages, so later versions of rows go elsewhere, and the first rows of a scan are mostly old. */
    private static final int EXAMINED_ROWS = 10_000;

    private PostgreSqlStorage() {}

    static TableStorage read(Connection connection, String regclass) throws SQLException {
        return TableStorage.fromQueryResult(Sql.queryRows(connection, STORAGE, regclass, regclass));
    }

    /**
     * {@code VACUUM FULL} and {@code CLUSTER} keep the {@code xmin} of each row, which is then older than the table's row
     * in {@code pg_class}. The age of a very old row can be negative. A {@code GRANT} also renews the row in
     * {@code pg_class}, so older rows do not rule out a {@code TRUNCATE}.
     */
    static boolean mayHaveOlderRows(Connection connection, String table, String regclass) throws SQLException {
        String olderRow =
                "SELECT 1 FROM (SELECT tableoid AS part, age(xmin) AS row_age FROM " + table + " LIMIT " + EXAMINED_ROWS
                        + ") r JOIN pg_class c ON c.oid = part WHERE row_age NOT BETWEEN 0 AND age(c.xmin) LIMIT 1";
        return !mayReadSystemColumns(connection, regclass)
                || !Sql.queryString(connection, olderRow).isEmpty();
    }

    static String selectNewPartitions(Connection connection, String table, String regclass, TableStorage earlier)
            throws SQLException {
        if (!mayReadSystemColumns(connection, regclass)) {
            return table;
        }
        return "(SELECT * FROM " + table + " r WHERE (SELECT relfilenode::bigint FROM pg_class WHERE oid = r.tableoid)"
                + " NOT BETWEEN " + earlier.lowestId() + " AND " + earlier.highestId() + ") new_partitions";
    }

    /** Privileges on single columns do not cover {@code xmin} and {@code tableoid}. */
    private static boolean mayReadSystemColumns(Connection connection, String regclass) throws SQLException {
        return !Sql.queryString(connection, "SELECT 1 WHERE has_table_privilege(to_regclass(?), 'SELECT')", regclass)
                .isEmpty();
    }
}
