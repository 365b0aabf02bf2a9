package dev.freno.client.change.sql;

import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.Sql.Value;
import dev.freno.client.change.sql.TableKey.Column;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** MySQL and MariaDB. What the JDBC drivers call a catalog is what everybody else calls a schema there. */
final class MySqlDialect implements Dialect {
    /** Their values are not in the order in which rows with them are compared. */
    private static final Set<String> NO_ORDER = Set.of("ENUM", "SET");

    private static final Set<String> WITHOUT_ROLLBACK = Set.of("MYISAM", "ARIA", "MEMORY", "CSV", "ARCHIVE");

    /** How the plan calls it if all rows of a table, or all entries of an index, are read. */
    private static final Set<String> READS_ALL = Set.of("ALL", "index");

    private static final String KEY =
            "SELECT column_name AS name, UPPER(data_type) AS type FROM information_schema.statistics"
                    + " JOIN information_schema.columns USING (table_schema, table_name, column_name)"
                    + " WHERE index_name = 'PRIMARY' AND table_schema = ? AND table_name = ? ORDER BY seq_in_index";

    /** What foreign keys from a table to itself set to NULL when rows are deleted. */
    private static final String CLEARED = """
            SELECT column_name FROM information_schema.key_column_usage k
              JOIN information_schema.referential_constraints c
                ON c.constraint_schema = k.constraint_schema AND c.constraint_name = k.constraint_name
            WHERE k.table_schema = ? AND k.table_name = ? AND c.delete_rule = 'SET NULL'
              AND k.referenced_table_schema = k.table_schema AND k.referenced_table_name = k.table_name""";

    /** Foreign keys from a table to itself. */
    private static final String OWN_KEYS =
            "SELECT CONCAT('the foreign key ', constraint_name) FROM information_schema.referential_constraints"
                    + " WHERE constraint_schema = ? AND table_name = ? AND referenced_table_name = table_name AND delete_rule ";

    /** A part of a table's name: in backticks, in the quotes of {@code ANSI_QUOTES}, or bare. */
    private static final Pattern NAME = Pattern.compile("`((?:[^`]|``)+)`|\"((?:[^\"]|\"\")+)\"|[^.]+");

    /** Some servers let only some accounts set the time of their session, or none. */
    private static final Set<Integer> DENIED = Set.of(1227, 1290);

    @Override
    public List<Column> primaryKey(Connection connection, String table) throws SQLException {
        List<Column> columns = new ArrayList<>();
        for (Map<String, String> column : Sql.rows(connection, KEY, catalog(connection, table), name(table))) {
            columns.add(column(connection, table, column.getOrDefault("name", ""), column.getOrDefault("type", "")));
        }
        return columns;
    }

    /** The table's name alone, or that of its schema and its own, without quotes. */
    private static List<String> names(String table) {
        return NAME.matcher(table)
                .results()
                .map(name -> name.group(1) != null
                        ? name.group(1).replace("``", "`")
                        : name.group(2) != null ? name.group(2).replace("\"\"", "\"") : name.group())
                .toList();
    }

    static String quoted(String name) {
        return "`" + name.replace("`", "``") + "`";
    }

    @Override
    public String quoted(Connection connection, String table) {
        return names(table).stream().map(MySqlDialect::quoted).collect(Collectors.joining("."));
    }

    static String catalog(Connection connection, String table) throws SQLException {
        List<String> names = names(table);
        return names.size() < 2 ? connection.getCatalog() : names.get(0);
    }

    static String name(String table) {
        List<String> names = names(table);
        return names.get(names.size() - 1);
    }

    /** The driver would move times by the time zone of this JVM, and return bits as bytes, or as truth values. */
    private static Column column(Connection connection, String table, String name, String type) throws SQLException {
        String full = name(table) + "." + name;
        String text = "%s";
        int sqlType = Types.VARCHAR;
        switch (type) {
            case "FLOAT", "DOUBLE" ->
                throw new IllegalArgumentException(
                        "the primary key has " + full + ", which is " + type + ": its values have no exact text");
            case "TINYINT", "SMALLINT", "MEDIUMINT", "INT", "BIGINT", "DECIMAL", "BIT" -> {
                text = "%s + 0";
                sqlType = Types.DECIMAL;
            }
            case "DATE", "DATETIME", "TIMESTAMP" -> {
                text = "CAST(%s AS CHAR)";
                sqlType = Types.TIMESTAMP;
            }
            case "TIME", "YEAR" -> text = "CAST(%s AS CHAR)";
            case "BINARY", "VARBINARY", "TINYBLOB", "BLOB", "MEDIUMBLOB", "LONGBLOB" -> sqlType = Types.VARBINARY;
            default -> {}
        }
        if (type.equals("TIMESTAMP")) {
            refuseRepeatedHours(connection, full);
        }
        return new Column(quoted(name), text, "", sqlType, Map.of(), !NO_ORDER.contains(type), type.endsWith("INT"));
    }

    private static void refuseRepeatedHours(Connection connection, String column) throws SQLException {
        String zone = Sql.text(
                connection, "SELECT IF(@@session.time_zone = 'SYSTEM', @@system_time_zone, @@session.time_zone)");
        if (mayRepeatHours(zone)) {
            throw new IllegalArgumentException(column
                    + " is a TIMESTAMP in the primary key, whose text repeats when daylight saving time ends."
                    + " Connect with time_zone = '+00:00'");
        }
    }

    /** Whether a time zone may have daylight saving time. */
    static boolean mayRepeatHours(String zone) {
        return !zone.matches("[+-]\\d\\d:\\d\\d|UTC|GMT|Etc/.*");
    }

    @Override
    public List<String> columns(Connection connection, String table) throws SQLException {
        return ofTable(
                        connection,
                        "SELECT column_name FROM information_schema.columns WHERE table_schema = ? AND table_name = ?"
                                + " AND COALESCE(generation_expression, '') = '' ORDER BY ordinal_position",
                        table)
                .stream()
                .map(MySqlDialect::quoted)
                .toList();
    }

    /** The first column of what the catalog has about a table. */
    private static List<String> ofTable(Connection connection, String sql, String table) throws SQLException {
        return Sql.column(connection, sql, catalog(connection, table), name(table));
    }

    @Override
    public Condition listed(List<Column> columns, List<Key> keys) {
        List<Value> values = new ArrayList<>();
        for (Key key : keys) {
            for (int i = 0; i < columns.size(); i++) {
                values.add(new Value(columns.get(i).sqlType(), key.parts().get(i)));
            }
        }
        // MariaDB reads the whole table for (a, b) IN ((1, 2), …).
        String one = columns.size() == 1
                ? "?"
                : columns.stream().map(column -> column.compared("=")).collect(Collectors.joining(" AND ", "(", ")"));
        String all = String.join(columns.size() == 1 ? ", " : " OR ", Collections.nCopies(keys.size(), one));
        return new Condition(
                columns.size() == 1 ? columns.get(0).name() + " IN (" + all + ")" : "(" + all + ")", values);
    }

    @Override
    public List<String> versions(Connection connection, String table) throws SQLException {
        List<String> columns = columns(connection, table);
        List<String> cleared = ofTable(connection, CLEARED, table).stream()
                .map(MySqlDialect::quoted)
                .toList();
        return cleared.isEmpty()
                ? List.of(digest(columns, cleared))
                : List.of(digest(columns, List.of()), digest(columns, cleared));
    }

    private static String digest(List<String> columns, List<String> cleared) {
        return columns.stream()
                .map(column -> cleared.contains(column) ? "'-'" : "COALESCE(MD5(" + column + "), '-')")
                .collect(Collectors.joining(", ", "LEFT(MD5(CONCAT(", ")), 16)"));
    }

    @Override
    public String lock() {
        return " FOR UPDATE";
    }

    @Override
    public boolean findsFew(Connection connection, String table, String select) throws SQLException {
        Map<String, String> first = Sql.rows(connection, explain() + select).get(0);
        if (first.getOrDefault("key", "").isEmpty() || READS_ALL.contains(first.getOrDefault("type", ""))) {
            return false;
        }
        // MariaDB adds a share if it filters by a second index.
        long rows = Long.parseLong(first.getOrDefault("rows", "").replaceFirst(" .*", ""));
        return rows <= MOST_FOUND && rows * FEW <= estimatedRows(connection, table);
    }

    @Override
    public String micros() {
        return "CAST(UNIX_TIMESTAMP(SYSDATE(6)) * 1000000 AS UNSIGNED)";
    }

    @Override
    public String server(Connection connection) throws SQLException {
        return Sql.text(connection, "SELECT CONCAT(@@server_id, ' ', @@hostname)");
    }

    @Override
    public void stopClock(Connection connection) throws SQLException {
        setTime(connection, "@@timestamp");
    }

    @Override
    public void startClock(Connection connection) throws SQLException {
        setTime(connection, "DEFAULT");
    }

    private static void setTime(Connection connection, String time) throws SQLException {
        try {
            Sql.execute(connection, "SET timestamp = " + time);
        } catch (SQLException refused) {
            if (!DENIED.contains(refused.getErrorCode())) {
                throw refused;
            }
        }
    }

    @Override
    public long estimatedRows(Connection connection, String table) throws SQLException {
        String rows = String.join(
                "",
                ofTable(
                        connection,
                        "SELECT COALESCE(MAX(cardinality), 0) FROM information_schema.statistics"
                                + " WHERE table_schema = ? AND table_name = ? AND non_unique = 0",
                        table));
        return Long.parseLong(rows);
    }

    /** A table that is emptied is made again. */
    @Override
    public String identity(Connection connection, String table) throws SQLException {
        return String.join(
                "",
                ofTable(
                        connection,
                        "SELECT UNIX_TIMESTAMP(create_time) FROM information_schema.tables WHERE table_schema = ? AND table_name = ?",
                        table));
    }

    /** A trigger cannot change the table that it is for. */
    @Override
    public List<String> followUps(Connection connection, String table) throws SQLException {
        return ofTable(connection, OWN_KEYS + "IN ('CASCADE', 'SET NULL')", table);
    }

    @Override
    public boolean refersToItself(Connection connection, String table) throws SQLException {
        return !ofTable(connection, OWN_KEYS + "NOT IN ('CASCADE', 'SET NULL')", table)
                .isEmpty();
    }

    @Override
    public @Nullable String engineWithoutRollback(Connection connection, String table) throws SQLException {
        Stream<String> own = ofTable(
                connection,
                "SELECT engine FROM information_schema.tables WHERE table_schema = ? AND table_name = ?",
                table)
                .stream();
        Stream<String> ofTriggers = ofTable(
                connection,
                "SELECT t.engine FROM information_schema.triggers JOIN information_schema.tables t"
                        + " ON t.table_schema = event_object_schema AND action_statement LIKE CONCAT('%', t.table_name, '%')"
                        + " WHERE event_object_schema = ? AND event_object_table = ?",
                table)
                .stream();
        return Stream.concat(own, ofTriggers)
                .filter(engine -> WITHOUT_ROLLBACK.contains(engine.toUpperCase(Locale.ROOT)))
                .findFirst()
                .orElse(null);
    }

    @Override
    public String explain() {
        return "EXPLAIN FORMAT=TRADITIONAL "; // by default, MySQL 9 answers in another format
    }

    @Override
    public List<String> warnings(ResultSet plan) throws SQLException {
        List<String> warnings = new ArrayList<>();
        while (plan.next()) {
            String table = plan.getString("table");
            String extra = String.valueOf(plan.getString("Extra"));
            if ("ALL".equals(plan.getString("type"))) {
                warnings.add("reads all rows of " + table);
            }
            if (extra.contains("Using filesort")) {
                warnings.add("sorts rows of " + table);
            }
        }
        return warnings;
    }

    @Override
    public String instant() {
        return "TIMESTAMP";
    }

    @Override
    public String tableOptions() {
        return " ENGINE=InnoDB DEFAULT CHARSET=utf8mb4";
    }
}
