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
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Reads the indexes of a table from the {@code information_schema} of MySQL or MariaDB. */
final class MySqlIndexes {
    /**
     * Reads a table's index columns. Uses {@code SELECT *} because MySQL has {@code is_visible} where MariaDB has
     * {@code ignored}.
     */
    private static final String INDEX_PARTS = "SELECT * FROM information_schema.statistics"
            + " WHERE table_schema = ? AND table_name = ? ORDER BY index_name, seq_in_index";

    private static final String COLUMN_TYPES = "SELECT column_name, UPPER(data_type) AS type, collation_name"
            + " FROM information_schema.columns WHERE table_schema = ? AND table_name = ?";

    /**
     * An index sorts {@code ENUM} and {@code SET} values by their internal numbers, but {@code <} compares them as
     * strings.
     */
    private static final Set<String> UNORDERED_TYPES = Set.of("ENUM", "SET");

    private MySqlIndexes() {}

    static List<Index> read(Connection connection, String table) throws SQLException {
        String schema = MySqlDialect.schemaOf(connection, table);
        String name = MySqlDialect.unqualifiedName(table);
        Map<String, Map<String, String>> types = new HashMap<>();
        for (Map<String, String> column : Sql.queryRows(connection, COLUMN_TYPES, schema, name)) {
            types.put(columnName(column).toLowerCase(Locale.ROOT), column);
        }
        Map<String, List<Map<String, String>>> rowsByIndex = new LinkedHashMap<>();
        for (Map<String, String> row : Sql.queryRows(connection, INDEX_PARTS, schema, name)) {
            if (isUsable(row)) {
                rowsByIndex
                        .computeIfAbsent(row.getOrDefault("index_name", ""), index -> new ArrayList<>())
                        .add(row);
            }
        }
        List<Index> indexes = new ArrayList<>();
        rowsByIndex.forEach((index, rows) -> indexes.add(toIndex(name, index, rows, types)));
        return indexes;
    }

    private static String columnName(Map<String, String> row) {
        return row.getOrDefault("column_name", "");
    }

    private static boolean isUsable(Map<String, String> row) {
        return "PRIMARY".equals(row.get("index_name"))
                || (Set.of("BTREE", "LSMTREE").contains(row.getOrDefault("index_type", ""))
                        && !"NO".equals(row.get("is_visible"))
                        && !"YES".equals(row.get("ignored")));
    }

    private static Index toIndex(
            String table, String name, List<Map<String, String>> rows, Map<String, Map<String, String>> types) {
        Map<String, String> first = rows.get(0);
        boolean isPrimary = name.equals("PRIMARY");
        String title = isPrimary ? "the primary key" : "the index " + name;
        List<Index.IndexedColumn> parts = new ArrayList<>();
        for (Map<String, String> row : rows) {
            Map<String, String> column = types.get(columnName(row).toLowerCase(Locale.ROOT));
            if (column == null) {
                break; // The index part is an expression, or a column that the account may not read.
            }
            String type = column.getOrDefault("type", "");
            String cardinality = row.getOrDefault("cardinality", "");
            parts.add(new Index.IndexedColumn(
                    toColumn(columnName(row), type, column.getOrDefault("collation_name", "")),
                    "YES".equals(row.get("nullable")),
                    row.getOrDefault("sub_part", "").isEmpty()
                            && row.getOrDefault("collation", "").equals(first.get("collation")),
                    cardinality.isEmpty() ? 0 : Long.parseLong(cardinality),
                    unusableReason(title, table + "." + columnName(row), type)));
        }
        boolean isUnique = "0".equals(first.get("non_unique")) && parts.size() == rows.size();
        return new Index(name, isPrimary, isUnique, List.copyOf(parts));
    }

    /**
     * Describes how a key column of this type is read and bound. Times and {@code BIT} values are converted on the
     * server, because the driver would shift times by the JVM's time zone, and return bits as bytes or booleans.
     */
    private static Column toColumn(String name, String type, String collation) {
        String text = "%s";
        int sqlType = Types.VARCHAR;
        switch (type) {
            case "TINYINT", "SMALLINT", "MEDIUMINT", "INT", "BIGINT", "DECIMAL", "BIT" -> {
                text = "%s + 0";
                sqlType = Types.DECIMAL;
            }
            case "DATE", "DATETIME", "TIMESTAMP" -> {
                text = type.equals("TIMESTAMP") ? RepeatedHour.SELECT_FORMAT : "CAST(%s AS CHAR)";
                sqlType = Types.TIMESTAMP;
            }
            case "TIME", "YEAR" -> text = "CAST(%s AS CHAR)";
            case "BINARY", "VARBINARY", "TINYBLOB", "BLOB", "MEDIUMBLOB", "LONGBLOB" -> sqlType = Types.VARBINARY;
            default -> {}
        }
        return new Column(
                "`" + name.replace("`", "``") + "`",
                text,
                "",
                sqlType,
                Map.of(),
                !UNORDERED_TYPES.contains(type),
                type.endsWith("INT"),
                describeSortOrder(sqlType, type, collation));
    }

    private static String describeSortOrder(int sqlType, String type, String collation) {
        return switch (sqlType) {
            case Types.DECIMAL -> "number";
            // A conversion from or to TIMESTAMP can shift the values, by the time zone of the migration's session.
            case Types.TIMESTAMP -> type.equals("TIMESTAMP") ? "instant" : "time";
            case Types.VARBINARY -> "binary";
            // A conversion such as utf8mb3_general_ci to utf8mb4_general_ci keeps the order of the stored keys.
            default -> collation.isEmpty() ? type : collation.replaceFirst("^utf8mb[34]_", "utf8_");
        };
    }

    private static String unusableReason(String index, String column, String type) {
        if (type.equals("FLOAT") || type.equals("DOUBLE")) {
            return index + " has " + column + ", which is " + type + ": freno cannot find rows by approximate values";
        }
        return "";
    }
}
