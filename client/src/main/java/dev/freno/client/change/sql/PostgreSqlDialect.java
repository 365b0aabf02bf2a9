package dev.freno.client.change.sql;

import dev.freno.client.change.sql.Sql.Condition;
import dev.freno.client.change.sql.Sql.Value;
import dev.freno.client.change.sql.TableKey.Column;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * PostgreSQL. It compares no {@code uuid} with a text, so that each value is cast to the type of its column. Every type
 * can be written as a text without loss.
 */
public final class PostgreSqlDialect implements Dialect {
    /**
     * Finds tables as statements do, with quotes, folded names and the search path. An index may hold columns behind
     * its key, and need not sort by the operators that SQL finds for the signs.
     */
    private static final String KEY = """
            SELECT quote_ident(attname) AS name, format_type(atttypid, atttypmod) AS type,
              (SELECT string_agg(CASE WHEN nspname = 'pg_catalog' THEN oprname
                    ELSE 'OPERATOR(' || quote_ident(nspname) || '.' || oprname || ')' END, ' ' ORDER BY amopstrategy)
                FROM pg_amop JOIN pg_operator o ON o.oid = amopopr JOIN pg_namespace n ON n.oid = oprnamespace
                WHERE amopfamily = opcfamily AND amoplefttype = opcintype AND amoprighttype = opcintype
                  AND amoppurpose = 's') AS operators,
              collname, collprovider, collversion <> pg_collation_actual_version(c.oid) AS is_old
            FROM pg_index, unnest(indkey, indclass, indcollation) WITH ORDINALITY AS part (number, class, collation_id, place)
              JOIN pg_opclass ON pg_opclass.oid = class JOIN pg_attribute ON attnum = number
              LEFT JOIN pg_collation c ON c.oid = collation_id
            WHERE indrelid = to_regclass(?) AND indisprimary AND place <= indnkeyatts AND attrelid = indrelid
            ORDER BY place""";

    /** In the order of the strategies of an index. */
    private static final List<String> SIGNS = List.of("<", "<=", "=", ">=", ">");

    private static final String OLD_COLLATION = "SELECT datcollversion <> pg_database_collation_actual_version(oid)"
            + " FROM pg_database WHERE datname = current_database()";

    /** A partitioned table has its rows in others, which can be partitioned, too. */
    private static final String PARTS = """
            WITH RECURSIVE part (id) AS (
              SELECT to_regclass(?)::oid UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id)
            SELECT relname, GREATEST(reltuples, 0)::bigint AS estimate
            FROM part JOIN pg_class ON oid = id WHERE relkind = 'r'""";

    private static final String COLUMNS =
            "SELECT quote_ident(attname) FROM pg_attribute WHERE attrelid = to_regclass(?)"
                    + " AND attnum > 0 AND NOT attisdropped AND attgenerated = '' ORDER BY attnum";

    private static final String UNINDEXED = """
            SELECT conrelid::regclass || ' (' || (SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
              WHERE attrelid = conrelid AND attnum = ANY (conkey)) || ')'
            FROM pg_constraint WHERE contype = 'f' AND confrelid = to_regclass(?) AND NOT EXISTS (
              SELECT 1 FROM pg_index WHERE indrelid = conrelid AND indisvalid
                AND (indkey::int2[])[0:cardinality(conkey) - 1] @> conkey)""";

    /** A trigger that does not name its table, and executes no text, changes others. */
    private static final String FOLLOW_UPS = """
            WITH t (id) AS (SELECT to_regclass(?)::oid)
            SELECT 'the foreign key ' || conname FROM pg_constraint, t
            WHERE contype = 'f' AND conrelid = id AND confrelid = id AND confdeltype IN ('c', 'n', 'd')
            UNION ALL
            SELECT 'the trigger ' || tgname FROM t, pg_trigger JOIN pg_proc p ON p.oid = tgfoid JOIN pg_class c ON c.oid = tgrelid
            WHERE tgrelid = id AND NOT tgisinternal AND tgtype & 8 <> 0
              AND (position(lower(relname) IN lower(prosrc)) > 0 OR prosrc ~* '\\mexecute\\M')""";

    private static final String OWN_KEYS = "SELECT conname FROM pg_constraint WHERE contype = 'f'"
            + " AND conrelid = to_regclass(?) AND confrelid = conrelid AND confdeltype IN ('a', 'r')";

    private static final String IDENTITY = "SELECT oid || '.' || relfilenode FROM pg_class WHERE oid = to_regclass(?)";

    /**
     * Since this version, the database knows the version of its collation, and publications can have all tables of a
     * schema.
     */
    private static final int NEWER = 15;

    private static final String OR_SCHEMA = " OR oid IN (SELECT pnpubid FROM pg_publication_namespace"
            + " JOIN pg_namespace schema ON schema.oid = pnnspid WHERE nspname = current_schema())";

    private static final Set<String> WHOLE_NUMBERS = Set.of("smallint", "integer", "bigint");

    /** A bare name that SQL would not take, such as {@code my-table}. */
    private static final Pattern NEEDS_QUOTES = Pattern.compile("(?U)[^\"]*[^\\w$.\"][^\"]*");

    private static final Pattern SCAN = Pattern.compile("Seq Scan on (?:\"([^\"]+)\"|(\\S+))");

    private static final Pattern ROWS = Pattern.compile("rows=(\\d+)");

    /** What {@code to_regclass} takes. */
    private static String name(String table) {
        return NEEDS_QUOTES.matcher(table).matches() ? "\"" + table.replace(".", "\".\"") + "\"" : table;
    }

    @Override
    public String quoted(Connection connection, String table) throws SQLException {
        return Sql.text(connection, "SELECT to_regclass(?)::text", name(table));
    }

    @Override
    public List<String> columns(Connection connection, String table) throws SQLException {
        return Sql.column(connection, COLUMNS, name(table));
    }

    @Override
    public String overriding() {
        return " OVERRIDING SYSTEM VALUE";
    }

    @Override
    public List<Column> primaryKey(Connection connection, String table) throws SQLException {
        List<Column> columns = new ArrayList<>();
        for (Map<String, String> row : Sql.rows(connection, KEY, name(table))) {
            checkCollation(connection, table, row);
            String type = row.getOrDefault("type", "");
            Map<String, String> order = new HashMap<>();
            String[] operators = row.getOrDefault("operators", "").split(" ", -1);
            for (int i = 0; i < operators.length; i++) {
                if (!operators[i].equals(SIGNS.get(i))) {
                    order.put(SIGNS.get(i), operators[i]);
                }
            }
            columns.add(new Column(
                    row.getOrDefault("name", ""),
                    "CAST(%s AS text)",
                    type,
                    Types.VARCHAR,
                    Map.copyOf(order),
                    true,
                    WHOLE_NUMBERS.contains(type)));
        }
        return columns;
    }

    /**
     * After an upgrade of the system, an index of texts can be in another order than that in which they compare now.
     */
    private static void checkCollation(Connection connection, String table, Map<String, String> column)
            throws SQLException {
        boolean isOld = column.getOrDefault("is_old", "").equals("t")
                || (column.getOrDefault("collprovider", "").equals("d")
                        && hasNewerCatalogs(connection)
                        && Sql.text(connection, OLD_COLLATION).equals("t"));
        if (isOld) {
            throw new IllegalArgumentException("the primary key of " + table
                    + " is in the order of an older version of the collation " + column.get("collname")
                    + ", so the database may not find all rows by it. Run first: REINDEX TABLE " + table);
        }
    }

    private static boolean hasNewerCatalogs(Connection connection) throws SQLException {
        return connection.getMetaData().getDatabaseMajorVersion() >= NEWER;
    }

    @Override
    public boolean comparesRows() {
        return true;
    }

    /** With an array for each column, the statement has the same text for any number of keys. */
    @Override
    public Condition listed(List<Column> columns, List<Key> keys) {
        List<Value> arrays = IntStream.range(0, columns.size())
                .mapToObj(i -> new Value(
                        Types.VARCHAR,
                        keys.stream()
                                .map(key -> "\""
                                        + key.parts()
                                                .get(i)
                                                .replace("\\", "\\\\")
                                                .replace("\"", "\\\"") + "\"")
                                .collect(Collectors.joining(",", "{", "}"))))
                .toList();
        String names = TableKey.list(columns, Column::name);
        String places = TableKey.list(columns, column -> "CAST(? AS " + column.type() + "[])");
        String equal = columns.get(0).order().getOrDefault("=", "=");
        return new Condition(
                columns.size() == 1
                        ? names + " " + equal + " ANY (" + places + ")"
                        : "(" + names + ") IN (SELECT * FROM unnest(" + places + "))",
                arrays);
    }

    /** A row that somebody changes gets the number of that transaction. */
    @Override
    public List<String> versions(Connection connection, String table) {
        return List.of("CAST(xmin AS text)");
    }

    @Override
    public String ownVersion(Connection connection) throws SQLException {
        return Sql.text(connection, "SELECT txid_current() % 4294967296");
    }

    @Override
    public boolean findsFew(Connection connection, String table, String select) throws SQLException {
        List<String> parts = Sql.column(connection, PARTS, name(table));
        List<String> plan = Sql.column(connection, "EXPLAIN " + select);
        Matcher found = ROWS.matcher(plan.get(0));
        long rows = found.find() ? Long.parseLong(found.group(1)) : Long.MAX_VALUE / FEW;
        return rows <= MOST_FOUND
                && rows * FEW <= estimatedRows(connection, table)
                && plan.stream()
                        .map(SCAN::matcher)
                        .noneMatch(scan ->
                                scan.find() && parts.contains(scan.group(1) == null ? scan.group(2) : scan.group(1)));
    }

    @Override
    public String micros() {
        return "CAST(extract(epoch FROM clock_timestamp()) * 1000000 AS bigint)";
    }

    /** Each failover begins a timeline. */
    @Override
    public String server(Connection connection) {
        try {
            return Sql.text(connection, "SELECT substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8)");
        } catch (SQLException unknown) {
            return ""; // as on Aurora
        }
    }

    @Override
    public long estimatedRows(Connection connection, String table) throws SQLException {
        return Sql.rows(connection, PARTS, name(table)).stream()
                .mapToLong(part -> Long.parseLong(part.getOrDefault("estimate", "0")))
                .sum();
    }

    @Override
    public String identity(Connection connection, String table) throws SQLException {
        return Sql.text(connection, IDENTITY, name(table));
    }

    @Override
    public String inPlace(String update, @Nullable String address) {
        return update + (address == null ? "" : " AND ctid = '" + address + "'") + " RETURNING ctid";
    }

    @Override
    public String namesAdvice(String name) {
        return name.equals(name.toLowerCase(Locale.ROOT)) || name.contains("\"")
                ? ""
                : ". If its name has capital letters, write \"" + name.replace(".", "\".\"") + "\"";
    }

    @Override
    public String publication(Connection connection) throws SQLException {
        return Sql.text(
                connection,
                "SELECT pubname FROM pg_publication WHERE puballtables"
                        + (hasNewerCatalogs(connection) ? OR_SCHEMA : ""));
    }

    @Override
    public List<String> followUps(Connection connection, String table) throws SQLException {
        return Sql.column(connection, FOLLOW_UPS, name(table));
    }

    @Override
    public boolean refersToItself(Connection connection, String table) throws SQLException {
        return !Sql.column(connection, OWN_KEYS, name(table)).isEmpty();
    }

    @Override
    public List<String> unindexedReferences(Connection connection, String table) throws SQLException {
        return Sql.column(connection, UNINDEXED, name(table));
    }

    @Override
    public List<String> warnings(ResultSet plan) throws SQLException {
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
    public String instant() {
        return "TIMESTAMPTZ";
    }
}
