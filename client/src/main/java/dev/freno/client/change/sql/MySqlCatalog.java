package dev.freno.client.change.sql;

import dev.freno.client.change.sql.ForeignKey.ReferentialAction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads the catalog of MySQL and MariaDB from {@code information_schema}, as far as the account's privileges allow. */
final class MySqlCatalog implements Catalog {
    private static final String FOREIGN_KEY_COLUMNS = """
            SELECT constraint_name AS name, table_schema AS child_schema, table_name AS child, column_name AS col,
              referenced_table_name AS parent, referenced_column_name AS parent_col
            FROM information_schema.key_column_usage WHERE referenced_table_schema = ? AND table_schema %s
            ORDER BY table_schema, table_name, constraint_name, ordinal_position""";

    private static final int NO_SUCH_TABLE = 1146;

    private final Connection connection;
    private final boolean searchesAllDatabases;

    /**
     * A cache of foreign key columns by the parent table's database, because MariaDB opens every table of a database to
     * answer the query.
     */
    private final Map<String, List<Map<String, String>>> foreignKeyColumns = new HashMap<>();

    MySqlCatalog(Connection connection, boolean searchesAllDatabases) {
        this.connection = connection;
        this.searchesAllDatabases = searchesAllDatabases;
    }

    @Override
    public Catalog withCrossDatabaseForeignKeys() {
        return new MySqlCatalog(connection, true);
    }

    private String schemaOf(String table) throws SQLException {
        return MySqlDialect.schemaOf(connection, table);
    }

    private static String fullName(String schema, String table) {
        return MySqlDialect.quoteIdentifier(schema) + "." + MySqlDialect.quoteIdentifier(table);
    }

    @Override
    public String canonicalName(String table) throws SQLException {
        return tableType(table).isEmpty() ? "" : fullName(schemaOf(table), MySqlDialect.unqualifiedName(table));
    }

    private String tableType(String table) throws SQLException {
        return Sql.queryString(
                connection,
                "SELECT table_type FROM information_schema.tables WHERE table_schema = ? AND table_name = ?",
                schemaOf(table),
                MySqlDialect.unqualifiedName(table));
    }

    @Override
    public String partitionRoot(String table) throws SQLException {
        return fullName(schemaOf(table), MySqlDialect.unqualifiedName(table)).toLowerCase(Locale.ROOT);
    }

    @Override
    public List<String> findTablesByName(String name) throws SQLException {
        String table = canonicalName(name);
        return table.isEmpty() ? List.of() : List.of(table);
    }

    @Override
    public List<String> tablesInSameSchema(String table) throws SQLException {
        String schema = schemaOf(table);
        String select = "SELECT table_name FROM information_schema.tables"
                + " WHERE table_schema = ? AND table_type <> 'VIEW' ORDER BY table_name";
        return Sql.queryColumn(connection, select, schema).stream()
                .map(name -> fullName(schema, name))
                .toList();
    }

    @Override
    public List<ForeignKey> foreignKeysTo(String table) throws SQLException {
        String schema = schemaOf(table);
        Map<List<String>, List<Map<String, String>>> columnsByKey = new LinkedHashMap<>();
        for (Map<String, String> column : foreignKeyColumns(schema)) {
            if (MySqlDialect.unqualifiedName(table).equalsIgnoreCase(column.get("parent"))) {
                String child = fullName(column.getOrDefault("child_schema", ""), column.getOrDefault("child", ""));
                columnsByKey
                        .computeIfAbsent(List.of(child, column.getOrDefault("name", "")), key -> new ArrayList<>())
                        .add(column);
            }
        }
        List<ForeignKey> keys = new ArrayList<>();
        for (Map.Entry<List<String>, List<Map<String, String>>> key : columnsByKey.entrySet()) {
            String child = key.getKey().get(0);
            String name = key.getKey().get(1);
            String definition = foreignKeyDefinition(child, name);
            keys.add(new ForeignKey(
                    name,
                    child,
                    quotedColumnNames(key.getValue(), "col"),
                    fullName(schema, MySqlDialect.unqualifiedName(table)),
                    quotedColumnNames(key.getValue(), "parent_col"),
                    parseReferentialAction(definition, "DELETE"),
                    parseReferentialAction(definition, "UPDATE")));
        }
        return keys;
    }

    private List<Map<String, String>> foreignKeyColumns(String schema) throws SQLException {
        List<Map<String, String>> columns = foreignKeyColumns.get(schema);
        if (columns == null) {
            boolean isMariaDb =
                    connection.getMetaData().getDatabaseProductVersion().contains("MariaDB");
            String others = "NOT IN ('information_schema', 'performance_schema', 'mysql', 'sys')";
            columns = isMariaDb && !searchesAllDatabases
                    ? Sql.queryRows(connection, FOREIGN_KEY_COLUMNS.formatted("= ?"), schema, schema)
                    : Sql.queryRows(connection, FOREIGN_KEY_COLUMNS.formatted(others), schema);
            foreignKeyColumns.put(schema, columns);
        }
        return columns;
    }

    private static List<String> quotedColumnNames(List<Map<String, String>> rows, String column) {
        return rows.stream()
                .map(row -> MySqlDialect.quoteIdentifier(row.getOrDefault(column, "")))
                .toList();
    }

    /**
     * Returns the line of {@code SHOW CREATE TABLE} that defines a foreign key. MariaDB hides
     * {@code referential_constraints} from accounts that have only table-level privileges. If the line cannot be read,
     * the foreign key is assumed to cascade.
     */
    private String foreignKeyDefinition(String child, String constraint) throws SQLException {
        String worst = "ON DELETE CASCADE ON UPDATE CASCADE";
        try {
            Pattern start = Pattern.compile("CONSTRAINT [`\"]?" + Pattern.quote(constraint) + "[`\"]? FOREIGN KEY .*");
            Matcher line = start.matcher(Sql.queryRows(connection, "SHOW CREATE TABLE " + child)
                    .get(0)
                    .getOrDefault("create table", ""));
            return line.find() ? line.group() : worst;
        } catch (SQLException refused) {
            if (SqlFailure.of(refused).kind() != SqlFailure.Kind.FINAL) {
                throw refused;
            }
            return worst;
        }
    }

    private static ReferentialAction parseReferentialAction(String definition, String event) {
        if (definition.contains("ON " + event + " CASCADE")) {
            return ReferentialAction.CASCADE;
        }
        return definition.contains("ON " + event + " SET ") ? ReferentialAction.SET_NULL : ReferentialAction.RESTRICT;
    }

    @Override
    public List<Routine> triggers(String table, TriggerEvent event) throws SQLException {
        return routines(Sql.queryRows(
                connection,
                "SELECT trigger_name AS name, action_statement AS source FROM information_schema.triggers"
                        + " WHERE event_object_schema = ? AND event_object_table = ? AND event_manipulation = ?",
                schemaOf(table),
                MySqlDialect.unqualifiedName(table),
                event.name()));
    }

    @Override
    public List<Routine> routines(Collection<String> names) throws SQLException {
        if (names.isEmpty()) {
            return List.of();
        }
        return routines(Sql.queryRows(
                connection,
                "SELECT routine_name AS name, routine_definition AS source FROM information_schema.routines"
                        + " WHERE routine_schema <> 'sys' AND LOWER(routine_name) IN ("
                        + String.join(", ", Collections.nCopies(names.size(), "?")) + ")",
                names.toArray()));
    }

    /**
     * Converts catalog rows to routines. No routine counts as pure, because MySQL does not enforce
     * {@code DETERMINISTIC}.
     */
    private static List<Routine> routines(List<Map<String, String>> rows) {
        return rows.stream()
                .map(row -> new Routine(row.getOrDefault("name", ""), nullIfUnreadable(row.get("source")), false))
                .toList();
    }

    private static @Nullable String nullIfUnreadable(@Nullable String source) {
        return source == null || source.isEmpty() ? null : source;
    }

    @Override
    public boolean isView(String table) throws SQLException {
        return tableType(table).equals("VIEW");
    }

    @Override
    public @Nullable String viewDefinition(String view) throws SQLException {
        return nullIfUnreadable(Sql.queryString(
                connection,
                "SELECT view_definition FROM information_schema.views WHERE table_schema = ? AND table_name = ?",
                schemaOf(view),
                MySqlDialect.unqualifiedName(view)));
    }

    /**
     * Tests for a database-level privilege by querying a table that does not exist. MySQL reports "table doesn't exist"
     * only to accounts with such a privilege, and "access denied" to others.
     */
    @Override
    public String missingGrantSql(String table) throws SQLException {
        try {
            Sql.queryRows(connection, "SHOW CREATE TABLE " + fullName(schemaOf(table), "freno: no such table"));
            return "";
        } catch (SQLException refused) {
            if (refused.getErrorCode() == NO_SUCH_TABLE) {
                return "";
            }
            if (SqlFailure.of(refused).kind() != SqlFailure.Kind.FINAL) {
                throw refused;
            }
            return "GRANT SELECT ON " + MySqlDialect.quoteIdentifier(schemaOf(table)) + ".* TO "
                    + new MySqlDialect().currentAccount(connection);
        }
    }
}
