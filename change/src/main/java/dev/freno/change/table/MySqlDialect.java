package dev.freno.change.table;

import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.table.TableKey.Column;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The SQL dialect of MySQL and MariaDB. Their JDBC drivers use the term "catalog" for a schema (database). */
public final class MySqlDialect implements Dialect {
    private static final Set<String> LARGE_TYPES = Set.of("mediumblob", "longblob", "mediumtext", "longtext", "json");

    /** These types hold up to 64 kB, but usually short texts. They count only if the table's rows are long on average. */
    private static final Set<String> MEDIUM_TYPES = Set.of("blob", "text");

    private static final int LONG_ROW_BYTES = 256;

    private static final String LOGS_ROWS = "SELECT @@log_bin AND @@sql_log_bin AND @@binlog_format <> 'STATEMENT'";
    private static final String LOGS_WHOLE_ROWS = LOGS_ROWS + " AND @@binlog_row_image = 'FULL'";

    private static final Set<String> WITHOUT_ROLLBACK = Set.of("MYISAM", "ARIA", "MEMORY", "CSV", "ARCHIVE");

    /** The access types of {@code EXPLAIN} that read all rows of a table, or all entries of an index. */
    private static final Set<String> READS_ALL = Set.of("ALL", "index");

    /**
     * Matches one part of a qualified table name: in backticks, in double quotes ({@code ANSI_QUOTES}), or unquoted.
     */
    private static final Pattern NAME = Pattern.compile("`((?:[^`]|``)+)`|\"((?:[^\"]|\"\")+)\"|[^.]+");

    /**
     * The error codes with which a server refuses {@code SET timestamp}, for example because of
     * {@code secure_timestamp}.
     */
    private static final Set<Integer> DENIED = Set.of(1227, 1290);

    /** Splits a qualified name such as {@code shop.orders} into its unquoted parts. */
    private static List<String> splitQualifiedName(String table) {
        return NAME.matcher(table)
                .results()
                .map(name -> name.group(1) != null
                        ? name.group(1).replace("``", "`")
                        : name.group(2) != null ? name.group(2).replace("\"\"", "\"") : name.group())
                .toList();
    }

    public static String quoteIdentifier(String name) {
        return "`" + name.replace("`", "``") + "`";
    }

    @Override
    public String quotedTableName(Connection connection, String table) {
        return splitQualifiedName(table).stream()
                .map(MySqlDialect::quoteIdentifier)
                .collect(Collectors.joining("."));
    }

    public static String schemaOf(Connection connection, String table) throws SQLException {
        List<String> names = splitQualifiedName(table);
        return names.size() < 2 ? connection.getCatalog() : names.get(0);
    }

    public static String unqualifiedName(String table) {
        List<String> names = splitQualifiedName(table);
        return names.get(names.size() - 1);
    }

    @Override
    public List<String> writableColumns(Connection connection, String table) throws SQLException {
        return queryTableMetadata(
                        connection,
                        "SELECT column_name FROM information_schema.columns WHERE table_schema = ? AND table_name = ?"
                                + " AND COALESCE(generation_expression, '') = '' ORDER BY ordinal_position",
                        table)
                .stream()
                .map(MySqlDialect::quoteIdentifier)
                .toList();
    }

    @Override
    public Map<String, DeclaredType> declaredColumnTypes(Connection connection, String table) throws SQLException {
        String select = "SELECT column_name, data_type, column_type FROM information_schema.columns"
                + " WHERE table_schema = ? AND table_name = ?";
        Map<String, DeclaredType> types = new HashMap<>();
        for (Map<String, String> column :
                Sql.queryRows(connection, select, schemaOf(connection, table), unqualifiedName(table))) {
            // Unlike column_type, data_type has no attributes such as UNSIGNED.
            String arguments =
                    DeclaredType.parse(column.getOrDefault("column_type", "")).arguments();
            types.put(
                    quoteIdentifier(column.getOrDefault("column_name", "")),
                    new DeclaredType(column.getOrDefault("data_type", ""), arguments));
        }
        return types;
    }

    /** Runs a catalog query whose parameters are a table's schema and name, and returns the result's first column. */
    private static List<String> queryTableMetadata(Connection connection, String sql, String table)
            throws SQLException {
        return Sql.queryColumn(connection, sql, schemaOf(connection, table), unqualifiedName(table));
    }

    @Override
    public Condition keyListCondition(List<Column> columns, List<RowKey> keys) {
        return MySqlKeyLists.toCondition(columns, keys);
    }

    @Override
    public boolean sortsNullsFirst() {
        return true;
    }

    /** {@code IS NULL} would also be true for {@code '0000-00-00'} in a date column that is {@code NOT NULL}. */
    @Override
    public String isNullSql(String column) {
        return column + " <=> NULL";
    }

    /**
     * Hashes each column with {@code CRC32} first, because strings with different collations cannot be concatenated.
     */
    @Override
    public String hashExpression(List<String> columns) {
        return columns.stream()
                .map(column -> "COALESCE(CRC32(" + column + "), -1)")
                .collect(Collectors.joining(
                        ", ", "CAST(CONV(LEFT(SHA2(CONCAT_WS(',', ", "), 256), 15), 16, 10) AS UNSIGNED)"));
    }

    @Override
    public @Nullable IndexAccessPlan explainIndexAccess(
            Connection connection, String table, String alias, String select) throws SQLException {
        String shownName = unqualifiedName(alias.isEmpty() ? table : alias.substring(0, alias.length() - 1));
        double rows = 1;
        boolean isFirst = true;
        // EXPLAIN lists the tables of the outer query (id 1) in join order.
        for (Map<String, String> step : Sql.queryRows(connection, explainPrefix() + select)) {
            if (!step.getOrDefault("id", "").equals("1")) {
                continue;
            }
            // With a rowid filter, MariaDB appends a percentage to the row estimate. Remove the percentage.
            String estimate = step.getOrDefault("rows", "").replaceFirst(" .*", "");
            rows *= estimate.isEmpty() ? 1 : Double.parseDouble(estimate);
            if (shownName.equalsIgnoreCase(step.get("table"))) {
                String index = step.getOrDefault("key", "");
                return index.isEmpty() || READS_ALL.contains(step.getOrDefault("type", ""))
                        ? null
                        : new IndexAccessPlan((long) rows, table, isFirst ? index.replaceFirst("\\|.*", "") : "");
            }
            isFirst = false;
        }
        return null;
    }

    @Override
    public String currentAccount(Connection connection) throws SQLException {
        String account = Sql.queryString(connection, "SELECT CURRENT_USER()").replace("'", "''");
        int at = account.lastIndexOf('@');
        return "'" + account.substring(0, at) + "'@'" + account.substring(at + 1) + "'";
    }

    /** InnoDB refuses to write in {@code READ COMMITTED} if the binary log contains statements instead of rows. */
    @Override
    public String readCommittedSql(Connection connection) throws SQLException {
        String logsStatements = "SELECT @@log_bin AND @@sql_log_bin AND @@binlog_format = 'STATEMENT'";
        return Sql.queryString(connection, logsStatements).equals("0")
                ? "SET TRANSACTION ISOLATION LEVEL READ COMMITTED"
                : "";
    }

    @Override
    public boolean writesRowsToBinlog(Connection connection) throws SQLException {
        return Sql.queryString(connection, LOGS_ROWS).equals("1");
    }

    @Override
    public boolean hasReadOnlyOn(Connection connection) throws SQLException {
        return !Set.of("0", "OFF").contains(Sql.queryString(connection, "SELECT @@global.read_only"));
    }

    @Override
    public long rowsReadBySession(Connection connection) throws SQLException {
        return Sql.queryRows(connection, "SHOW SESSION STATUS LIKE 'Handler_read%'").stream()
                .mapToLong(counter -> Long.parseLong(counter.getOrDefault("value", "0")))
                .sum();
    }

    @Override
    public long rowsDeletedBySession(Connection connection) throws SQLException {
        List<Map<String, String>> status = Sql.queryRows(connection, "SHOW SESSION STATUS LIKE 'Handler_delete'");
        return status.isEmpty() ? 0 : Long.parseLong(status.get(0).getOrDefault("value", "0"));
    }

    /**
     * MariaDB's {@code Handler_delete} counts a row of a partitioned table twice: for the table and for the partition.
     */
    @Override
    public int handlerDeletesPerRow(Connection connection, String table) throws SQLException {
        String options =
                "SELECT create_options FROM information_schema.tables WHERE table_schema = ? AND table_name = ?";
        return String.join("", queryTableMetadata(connection, options, table)).contains("partitioned") ? 2 : 1;
    }

    @Override
    public String nowMicrosExpression() {
        return "CAST(UNIX_TIMESTAMP(SYSDATE(6)) * 1000000 AS UNSIGNED)";
    }

    @Override
    public String serverIdentity(Connection connection) throws SQLException {
        return Sql.queryString(connection, "SELECT CONCAT(@@server_id, ' ', @@hostname)");
    }

    @Override
    public void freezeSessionTime(Connection connection) throws SQLException {
        setSessionTimestamp(connection, "@@timestamp");
    }

    @Override
    public void unfreezeSessionTime(Connection connection) throws SQLException {
        setSessionTimestamp(connection, "DEFAULT");
    }

    private static void setSessionTimestamp(Connection connection, String time) throws SQLException {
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
                queryTableMetadata(
                        connection,
                        "SELECT COALESCE(MAX(cardinality), 0) FROM information_schema.statistics"
                                + " WHERE table_schema = ? AND table_name = ? AND non_unique = 0",
                        table));
        if (rows.equals("0")) {
            // The table has no unique index with statistics, so use the estimate in information_schema.tables.
            rows = String.join(
                    "",
                    queryTableMetadata(
                            connection,
                            "SELECT COALESCE(MAX(table_rows), 0) FROM information_schema.tables"
                                    + " WHERE table_schema = ? AND table_name = ?",
                            table));
        }
        return Long.parseLong(rows);
    }

    @Override
    public long averageRowBytes(Connection connection, String table) throws SQLException {
        String select = "SELECT COALESCE(MAX(avg_row_length), 0) FROM information_schema.tables"
                + " WHERE table_schema = ? AND table_name = ?";
        return Long.parseLong(queryTableMetadata(connection, select, table).get(0));
    }

    @Override
    public @Nullable String findOwnNonTransactionalEngine(Connection connection, String table) throws SQLException {
        return findEngineWithoutRollback(queryTableMetadata(
                connection,
                "SELECT engine FROM information_schema.tables WHERE table_schema = ? AND table_name = ?",
                table));
    }

    @Override
    public @Nullable String findNonTransactionalEngine(Connection connection, String table) throws SQLException {
        String own = findOwnNonTransactionalEngine(connection, table);
        if (own != null) {
            return own;
        }
        return findEngineWithoutRollback(queryTableMetadata(
                connection,
                "SELECT t.engine FROM information_schema.triggers JOIN information_schema.tables t"
                        + " ON t.table_schema = event_object_schema AND action_statement LIKE CONCAT('%', t.table_name, '%')"
                        + " WHERE event_object_schema = ? AND event_object_table = ?",
                table));
    }

    private static @Nullable String findEngineWithoutRollback(List<String> engines) {
        return engines.stream()
                .filter(engine -> WITHOUT_ROLLBACK.contains(engine.toUpperCase(Locale.ROOT)))
                .findFirst()
                .orElse(null);
    }

    @Override
    public String explainPrefix() {
        // Request the tabular format explicitly, because MySQL 9 defaults to a different EXPLAIN format.
        return "EXPLAIN FORMAT=TRADITIONAL ";
    }

    @Override
    public List<String> slowPlanSteps(ResultSet plan) throws SQLException {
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
    public String timestampType() {
        return "TIMESTAMP";
    }

    @Override
    public String tableOptions() {
        return " ENGINE=InnoDB DEFAULT CHARSET=utf8mb4";
    }

    @Override
    public RowLocking locking() {
        return RowLocking.INNODB;
    }

    @Override
    public boolean allowsSubqueryOnChangedTable() {
        return false;
    }

    @Override
    public boolean mayAdjustInsertedValues() {
        return true;
    }

    @Override
    public String deleteWithLimitSql(String table, String where, long limit) {
        return "DELETE FROM " + table + " WHERE " + where + " LIMIT " + limit;
    }

    @Override
    public Map<String, String> findLargeColumns(Connection connection, String table, long harmlessBytes)
            throws SQLException {
        Map<String, String> types = new TreeMap<>();
        declaredColumnTypes(connection, table).forEach((column, type) -> types.put(column, type.name()));
        boolean hasLongRows = types.values().stream().anyMatch(MEDIUM_TYPES::contains)
                && averageRowBytes(connection, table) >= LONG_ROW_BYTES;
        Map<String, String> functions = new LinkedHashMap<>();
        types.forEach((column, type) -> {
            if (LARGE_TYPES.contains(type) || (hasLongRows && MEDIUM_TYPES.contains(type))) {
                functions.put(column, type.equals("json") ? "JSON_STORAGE_SIZE" : "LENGTH");
            }
        });
        return functions;
    }

    @Override
    public boolean logsWholeRows(Connection connection) throws SQLException {
        return Sql.queryString(connection, LOGS_WHOLE_ROWS).equals("1");
    }
}
