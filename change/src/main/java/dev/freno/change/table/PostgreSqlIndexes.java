package dev.freno.change.table;

import dev.freno.change.sql.Sql;
import dev.freno.change.table.TableKey.Column;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reads the indexes of a table from the catalog of PostgreSQL. */
final class PostgreSqlIndexes {
    /**
     * Returns one row per key column of each B-tree index, without {@code INCLUDE} columns. The comparison operators
     * are read from the index's operator class and qualified with their schema, because operators such as those of
     * {@code citext} may not be on the {@code search_path}.
     *
     * <p>{@code sort_order} stays the same if a type only becomes wider. A conversion to {@code citext} or to another extension's
     * type changes {@code sort_order}. So does a conversion from or to {@code timestamptz}, which can shift the values.
     */
    private static final String INDEX_PARTS = """
            SELECT i.relname AS index, indisprimary, indisunique, quote_ident(attname) AS name, attnotnull,
              format_type(atttypid, atttypmod) AS type,
              concat_ws(' ', coalesce(collname::text, (SELECT typcategory::text FROM pg_type WHERE oid = atttypid)),
                CASE WHEN opcname = 'timestamptz_ops' OR opcnamespace <> 'pg_catalog'::regnamespace THEN opcname END)
                AS sort_order,
              opcdefault AND collation_id = attcollation AS has_default_order,
              options = indoption[0] AND options IN (0, 3) AS has_same_direction,
              (SELECT string_agg(CASE WHEN nspname = 'pg_catalog' THEN oprname
                    ELSE 'OPERATOR(' || quote_ident(nspname) || '.' || oprname || ')' END, ' ' ORDER BY amopstrategy)
                FROM pg_amop JOIN pg_operator o ON o.oid = amopopr JOIN pg_namespace n ON n.oid = oprnamespace
                WHERE amopfamily = opcfamily AND amoplefttype = opcintype AND amoprighttype = opcintype
                  AND amoppurpose = 's') AS operators,
              collname IS NOT NULL AND getdatabaseencoding() = 'SQL_ASCII' AS is_raw_text,
              collname, collprovider, collversion <> pg_collation_actual_version(c.oid) AS has_old_collation
            FROM pg_index JOIN pg_class i ON i.oid = indexrelid JOIN pg_am am ON am.oid = i.relam
              CROSS JOIN unnest(indkey, indclass, indcollation, indoption)
                WITH ORDINALITY AS part (number, class, collation_id, options, place)
              JOIN pg_opclass ON pg_opclass.oid = class
              LEFT JOIN pg_attribute ON attrelid = indrelid AND attnum = number
              LEFT JOIN pg_collation c ON c.oid = collation_id
            WHERE indrelid = to_regclass(?) AND amname = 'btree' AND (indisvalid OR indisprimary) AND indpred IS NULL
              AND place <= indnkeyatts
            ORDER BY i.relname, place""";

    private static final String HAS_OLD_DEFAULT_COLLATION =
            "SELECT datcollversion <> pg_database_collation_actual_version(oid)"
                    + " FROM pg_database WHERE datname = current_database()";

    /** The first PostgreSQL version that records the version of a database's default collation. */
    private static final int RECORDS_DEFAULT_COLLATION = 15;

    /** The comparison operators, in the order of PostgreSQL's B-tree strategy numbers. */
    private static final List<String> SIGNS = List.of("<", "<=", "=", ">=", ">");

    private static final Set<String> WHOLE_NUMBERS = Set.of("smallint", "integer", "bigint");

    private PostgreSqlIndexes() {}

    /** Reads the B-tree indexes of a table. The table's name must already be quoted. */
    static List<Index> read(Connection connection, String table) throws SQLException {
        List<Map<String, String>> rows = Sql.queryRows(connection, INDEX_PARTS, table);
        boolean hasOldDefaultCollation = rows.stream().anyMatch(PostgreSqlIndexes::hasDefaultCollation)
                && connection.getMetaData().getDatabaseMajorVersion() >= RECORDS_DEFAULT_COLLATION
                && Sql.queryString(connection, HAS_OLD_DEFAULT_COLLATION).equals("t");
        Map<String, List<Map<String, String>>> rowsByIndex = new LinkedHashMap<>();
        for (Map<String, String> row : rows) {
            rowsByIndex
                    .computeIfAbsent(row.getOrDefault("index", ""), index -> new ArrayList<>())
                    .add(row);
        }
        List<Index> indexes = new ArrayList<>();
        rowsByIndex.forEach((index, parts) -> indexes.add(toIndex(table, index, parts, hasOldDefaultCollation)));
        return indexes;
    }

    private static Index toIndex(
            String table, String name, List<Map<String, String>> rows, boolean hasOldDefaultCollation) {
        boolean isPrimary = readBooleanColumn(rows.get(0), "indisprimary");
        List<Index.IndexedColumn> parts = new ArrayList<>();
        for (Map<String, String> row : rows) {
            if (!isPrimary && !readBooleanColumn(row, "has_default_order")) {
                break; // The index part is an expression, or has a non-default sort order such as text_pattern_ops.
            }
            // After an upgrade of the operating system, a changed collation can sort strings differently than the index
            // does.
            boolean isOutdated =
                    readBooleanColumn(row, "has_old_collation") || (hasOldDefaultCollation && hasDefaultCollation(row));
            String obstacle = isOutdated
                    ? (isPrimary ? "the primary key" : "the index " + name) + " of " + table
                            + " is in the order of an older version of the collation " + row.get("collname")
                            + ", so the database may not find all rows by it. Run first: REINDEX TABLE " + table
                    : "";
            parts.add(new Index.IndexedColumn(
                    toColumn(row),
                    !readBooleanColumn(row, "attnotnull"),
                    readBooleanColumn(row, "has_same_direction"),
                    0,
                    obstacle));
        }
        boolean isUnique = readBooleanColumn(rows.get(0), "indisunique") && parts.size() == rows.size();
        return new Index(name, isPrimary, isUnique, List.copyOf(parts));
    }

    private static Column toColumn(Map<String, String> row) {
        String type = row.getOrDefault("type", "");
        Map<String, String> order = new HashMap<>();
        String[] operators = row.getOrDefault("operators", "").split(" ", -1);
        for (int i = 0; i < operators.length; i++) {
            if (!operators[i].equals(SIGNS.get(i))) {
                order.put(SIGNS.get(i), operators[i]);
            }
        }
        return new Column(
                row.getOrDefault("name", ""),
                readBooleanColumn(row, "is_raw_text") ? RawText.SELECT_FORMAT : "CAST(%s AS text)",
                type,
                Types.VARCHAR,
                Map.copyOf(order),
                true,
                WHOLE_NUMBERS.contains(type),
                row.getOrDefault("sort_order", ""));
    }

    private static boolean hasDefaultCollation(Map<String, String> row) {
        return "d".equals(row.get("collprovider"));
    }

    private static boolean readBooleanColumn(Map<String, String> row, String column) {
        return "t".equals(row.get(column));
    }
}
