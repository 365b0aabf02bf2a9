package dev.freno.change.table;

import dev.freno.change.sql.Sql;
import dev.freno.change.sql.Sql.Condition;
import dev.freno.change.sql.Sql.Parameter;
import dev.freno.change.table.TableKey.Column;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The SQL dialect of PostgreSQL. Keys are read as text, which is lossless for every type. In conditions, keys are cast
 * back to their column's type, because PostgreSQL cannot compare, for example, a {@code uuid} with text.
 */
public final class PostgreSqlDialect implements Dialect {
    /** Lists the columns that PostgreSQL can store out of line, if it has stored much there. */
    private static final String TOASTED_COLUMNS = """
            WITH RECURSIVE part (id) AS (
              SELECT to_regclass(?)::oid UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id)
            SELECT quote_ident(attname) FROM pg_attribute
            WHERE attrelid = to_regclass(?) AND attnum > 0 AND NOT attisdropped AND attstorage IN ('x', 'e')
              AND (SELECT sum(pg_relation_size(reltoastrelid)) FROM part JOIN pg_class ON oid = id
                WHERE reltoastrelid <> 0) > ?""";

    /** Compares the file of each locked table in the transaction's snapshot with its current file. */
    private static final String REWRITTEN =
            "SELECT 1 FROM pg_locks, LATERAL (SELECT relfilenode FROM pg_class WHERE oid = relation AND relkind IN ('r', 'm') OFFSET 0) c"
                    + " WHERE pid = pg_backend_pid() AND relfilenode <> 0 AND relfilenode <> pg_relation_filenode(relation) LIMIT 1";

    /** Lists the tables that physically hold a table's rows, with row estimates, following partitions recursively. */
    private static final String PARTS = """
            WITH RECURSIVE part (id) AS (
              SELECT to_regclass(?)::oid UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id)
            SELECT relname, oid::regclass::text AS full_name, GREATEST(reltuples, 0)::bigint AS estimate
            FROM part JOIN pg_class ON oid = id WHERE relkind = 'r'""";

    private static final String COLUMNS =
            "SELECT quote_ident(attname) FROM pg_attribute WHERE attrelid = to_regclass(?)"
                    + " AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum";

    /** Lists the columns of a table with their types, and follows each domain to its base type. */
    private static final String COLUMN_TYPES = """
            WITH RECURSIVE typed (name, type, modifier) AS (
              SELECT attname, atttypid, atttypmod FROM pg_attribute
                WHERE attrelid = to_regclass(?) AND attnum > 0 AND NOT attisdropped
              UNION ALL SELECT name, typbasetype, typtypmod FROM typed JOIN pg_type ON oid = type WHERE typtype = 'd')
            SELECT quote_ident(name) AS name, format_type(type, modifier) AS declaration
            FROM typed JOIN pg_type ON oid = type WHERE typtype <> 'd'""";

    /**
     * Finds row-level {@code BEFORE DELETE} triggers and {@code ON DELETE} rules, both of which can cancel a delete.
     */
    private static final String KEEPS_ROWS = """
            WITH RECURSIVE part (id) AS (
              SELECT to_regclass(?)::oid UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id)
            SELECT 1 FROM part WHERE EXISTS (SELECT 1 FROM pg_trigger WHERE tgrelid = id AND tgtype & 11 = 11)
              OR EXISTS (SELECT 1 FROM pg_rewrite WHERE ev_class = id AND ev_type = '4') LIMIT 1""";

    /** The first PostgreSQL version that supports publications {@code FOR TABLES IN SCHEMA}. */
    private static final int SCHEMA_PUBLICATIONS_VERSION = 15;

    private static final String OR_SCHEMA = " OR oid IN (SELECT pnpubid FROM pg_publication_namespace"
            + " JOIN pg_namespace schema ON schema.oid = pnnspid WHERE nspname = current_schema())";

    /** Matches an unquoted table name that needs quotes in SQL, such as {@code my-table}. */
    private static final Pattern NEEDS_QUOTES = Pattern.compile("(?U)[^\"]*[^\\w$.\"][^\"]*");

    /** Matches a line of {@code EXPLAIN} output that scans a table or an index. */
    private static final Pattern SCAN = Pattern.compile("(?<kind>Seq|Bitmap Heap|Bitmap Index|Index Only|Index) Scan"
            + "(?: Backward)?(?: using (?<index>\"[^\"]+\"|\\S+))? on (?<on>\"[^\"]+\"|\\S+)");

    private static final Pattern ROWS = Pattern.compile("rows=(\\d+)");

    /** Quotes a table name if {@code to_regclass} would not accept the name without quotes. */
    public static String regclassName(String table) {
        return NEEDS_QUOTES.matcher(table).matches() ? "\"" + table.replace(".", "\".\"") + "\"" : table;
    }

    @Override
    public String quotedTableName(Connection connection, String table) throws SQLException {
        return Sql.queryString(connection, "SELECT to_regclass(?)::text", regclassName(table));
    }

    @Override
    public List<String> writableColumns(Connection connection, String table) throws SQLException {
        return Sql.queryColumn(connection, COLUMNS, regclassName(table));
    }

    @Override
    public Map<String, DeclaredType> declaredColumnTypes(Connection connection, String table) throws SQLException {
        Map<String, DeclaredType> types = new HashMap<>();
        for (Map<String, String> column : Sql.queryRows(connection, COLUMN_TYPES, regclassName(table))) {
            types.put(column.getOrDefault("name", ""), DeclaredType.parse(column.getOrDefault("declaration", "")));
        }
        return types;
    }

    @Override
    public String identityOverrideClause() {
        return " OVERRIDING SYSTEM VALUE";
    }

    private static boolean supportsSchemaPublications(Connection connection) throws SQLException {
        return connection.getMetaData().getDatabaseMajorVersion() >= SCHEMA_PUBLICATIONS_VERSION;
    }

    @Override
    public boolean canUseIndexForRowComparison() {
        return true;
    }

    /** Binds one array per key column, so that the statement's text does not depend on the number of keys. */
    @Override
    public Condition keyListCondition(List<Column> columns, List<RowKey> keys) {
        List<Parameter> arrays = IntStream.range(0, columns.size())
                .mapToObj(i -> toArrayParameter(
                        columns.get(i),
                        keys.stream().map(key -> key.parts().get(i)).toList()))
                .toList();
        String names = TableKey.commaSeparatedColumns(columns, Column::name);
        // The subquery makes the server convert the bytes once, instead of for each row that it tests.
        String places = TableKey.commaSeparatedColumns(
                columns,
                column -> (column.isRawText()
                                ? "CAST((SELECT CAST(" + RawText.PLACEHOLDER + " AS %1$s[])) AS %1$s[])"
                                : "CAST(? AS %1$s[])")
                        .formatted(column.castType()));
        String equal = columns.get(0).customOperators().getOrDefault("=", "=");
        return new Condition(
                columns.size() == 1
                        ? names + " " + equal + " ANY (" + places + ")"
                        : "(" + names + ") IN (SELECT * FROM unnest(" + places + "))",
                arrays);
    }

    private static Parameter toArrayParameter(Column column, List<String> values) {
        String array = values.stream()
                .map(value -> "\"" + value.replace("\\", "\\\\").replace("\"", "\\\"") + "\"")
                .collect(Collectors.joining(",", "{", "}"));
        // PostgreSQL parses an untyped parameter once. It would convert a varchar to an array again for each row that
        // it
        // tests.
        return column.isRawText() ? column.toParameter(array) : new Parameter(Types.OTHER, array);
    }

    @Override
    public boolean sortsNullsFirst() {
        return false;
    }

    /** Each run reads the same pages, so that the estimates of two nights can be compared. */
    @Override
    public String tableSampleClause(double share) {
        return " TABLESAMPLE SYSTEM (" + 100 * share + ") REPEATABLE (0)";
    }

    @Override
    public String hashExpression(List<String> columns) {
        return "hashtextextended(CAST(ROW(" + String.join(", ", columns) + ") AS text), 0)";
    }

    @Override
    public @Nullable IndexAccessPlan explainIndexAccess(
            Connection connection, String table, String alias, String select) throws SQLException {
        Map<String, String> parts = new HashMap<>();
        for (Map<String, String> part : Sql.queryRows(connection, PARTS, regclassName(table))) {
            parts.put(part.getOrDefault("relname", ""), part.getOrDefault("full_name", ""));
        }
        List<String> plan = Sql.queryColumn(connection, "EXPLAIN " + select);
        String firstPart = null;
        String firstIndex = null;
        boolean isOuter = true;
        for (String step : plan) {
            Matcher scan = SCAN.matcher(step);
            if (!scan.find()) {
                isOuter &= firstIndex != null || !step.matches(".*Bitmap(Or|And).*");
                continue;
            }
            String on = scan.group("on").replace("\"", "");
            String kind = scan.group("kind");
            if (kind.equals("Bitmap Index")) {
                firstIndex = firstIndex == null && firstPart != null ? on : firstIndex;
            } else if (!parts.containsKey(on)) {
                isOuter &= firstPart != null;
            } else if (kind.equals("Seq")) {
                return null;
            } else if (firstPart == null) {
                firstPart = parts.get(on);
                firstIndex = scan.group("index");
            }
        }
        Matcher rows = ROWS.matcher(plan.get(0));
        if (firstPart == null || !rows.find()) {
            return null;
        }
        String index = isOuter && firstIndex != null ? firstIndex.replace("\"", "") : "";
        return new IndexAccessPlan(Long.parseLong(rows.group(1)), firstPart, index);
    }

    @Override
    public String currentAccount(Connection connection) throws SQLException {
        return Sql.queryString(connection, "SELECT quote_ident(current_user)");
    }

    /**
     * {@code FOR UPDATE} requires the {@code UPDATE} privilege, and omits rows that a row security policy for updates
     * hides.
     */
    @Override
    public boolean canLockRows(Connection connection, String table) throws SQLException {
        return !hasRowLevelSecurity(connection, table)
                && Sql.queryString(
                                connection,
                                "SELECT has_any_column_privilege(to_regclass(?), 'UPDATE')",
                                regclassName(table))
                        .equals("t");
    }

    @Override
    public boolean hasRowLevelSecurity(Connection connection, String table) throws SQLException {
        return Sql.queryString(connection, "SELECT row_security_active(to_regclass(?))", regclassName(table))
                .equals("t");
    }

    @Override
    public boolean maySkipRowsOnDelete(Connection connection, String table) throws SQLException {
        return hasRowLevelSecurity(connection, table)
                || !Sql.queryString(connection, KEEPS_ROWS, regclassName(table)).isEmpty();
    }

    @Override
    public String nowMicrosExpression() {
        return "CAST(extract(epoch FROM clock_timestamp()) * 1000000 AS bigint)";
    }

    /**
     * Returns the primary's timeline ID, because each failover starts a new timeline. Aurora has no WAL functions, and an
     * administrator can revoke them. There, the server's start time identifies it, so a restart counts as a failover.
     */
    @Override
    public String serverIdentity(Connection connection) {
        for (String identity : List.of(
                "substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)",
                "extract(epoch FROM pg_postmaster_start_time())")) {
            try {
                return Sql.queryString(connection, "SELECT " + identity);
            } catch (SQLException unavailable) {
                // The next function may be available.
            }
        }
        return "";
    }

    @Override
    public long estimatedRows(Connection connection, String table) throws SQLException {
        return Sql.queryRows(connection, PARTS, regclassName(table)).stream()
                .mapToLong(part -> Long.parseLong(part.getOrDefault("estimate", "0")))
                .sum();
    }

    @Override
    public String addCtidLookupToUpdate(String update, @Nullable String address) {
        return update + (address == null ? "" : " AND ctid = '" + address + "'") + " RETURNING ctid";
    }

    @Override
    public String identifierQuotingHint(String name) {
        return name.equals(name.toLowerCase(Locale.ROOT)) || name.contains("\"")
                ? ""
                : ". If its name has capital letters, write \"" + name.replace(".", "\".\"") + "\"";
    }

    @Override
    public String findPublicationForNewTables(Connection connection) throws SQLException {
        return Sql.queryString(
                connection,
                "SELECT pubname FROM pg_publication WHERE puballtables"
                        + (supportsSchemaPublications(connection) ? OR_SCHEMA : ""));
    }

    @Override
    public List<String> slowPlanSteps(ResultSet plan) throws SQLException {
        List<String> warnings = new ArrayList<>();
        while (plan.next()) {
            String step = plan.getString(1).strip().replaceFirst("^->\\s*", "");
            if (step.startsWith("Seq Scan") || step.startsWith("Sort ")) {
                warnings.add(step);
            }
        }
        return warnings;
    }

    @Override
    public String timestampType() {
        return "TIMESTAMPTZ";
    }

    @Override
    public RowLocking locking() {
        return RowLocking.POSTGRESQL;
    }

    @Override
    public String deleteWithLimitSql(String table, String where, long limit) {
        // PostgreSQL has no DELETE … LIMIT. A ctid is unique only within a partition, so tableoid is compared too.
        return "WITH freno_rows AS (SELECT tableoid AS part, ctid AS address FROM " + table + " WHERE " + where
                + " LIMIT " + limit + ") DELETE FROM " + table
                + " WHERE ctid = ANY (ARRAY(SELECT address FROM freno_rows))"
                + " AND ((tableoid, ctid) IN (SELECT * FROM freno_rows)) IS TRUE";
    }

    @Override
    public void disableParallelWorkers(Connection connection) throws SQLException {
        Sql.execute(connection, "SET LOCAL max_parallel_workers_per_gather = 0");
    }

    @Override
    public void checkDeferredConstraints(Connection connection) throws SQLException {
        Sql.execute(connection, "SET CONSTRAINTS ALL IMMEDIATE");
    }

    @Override
    public boolean implementsForeignKeysAsTriggers() {
        return true;
    }

    @Override
    public boolean wasTableRewrittenSinceSnapshot(Connection connection) throws SQLException {
        return !Sql.queryString(connection, REWRITTEN).isEmpty();
    }

    @Override
    public Map<String, String> findLargeColumns(Connection connection, String table, long harmlessBytes)
            throws SQLException {
        Map<String, String> functions = new LinkedHashMap<>();
        Sql.queryColumn(connection, TOASTED_COLUMNS, table, table, harmlessBytes)
                .forEach(column -> functions.put(column, "pg_column_size"));
        return functions;
    }
}
