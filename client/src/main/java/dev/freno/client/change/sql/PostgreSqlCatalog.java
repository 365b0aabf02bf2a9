package dev.freno.client.change.sql;

import dev.freno.client.change.sql.ForeignKey.ReferentialAction;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Reads PostgreSQL's system catalogs, which every role can read completely. */
final class PostgreSqlCatalog implements Catalog {
    /** A recursive {@code WITH} query that lists a table, its partitions, and the tables that inherit from it. */
    private static final String PARTS = """
            WITH RECURSIVE part (id) AS (
              SELECT to_regclass(?)::oid UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id)
            """;

    /**
     * Lists the foreign keys that reference a table, without the copies that partitions inherit ({@code conparentid}).
     */
    private static final String FOREIGN_KEYS = PARTS + """
            , found AS (SELECT oid AS id, c.conname, c.conrelid, c.confrelid, c.conkey, c.confkey, c.confdeltype,
                c.confupdtype, c.conparentid
              FROM pg_constraint c WHERE contype = 'f' AND confrelid IN (SELECT id FROM part))
            SELECT conname, conrelid::regclass::text AS child, confrelid::regclass::text AS parent,
              confdeltype, confupdtype,
              (SELECT string_agg(quote_ident(attname), chr(10) ORDER BY array_position(conkey, attnum))
                FROM pg_attribute WHERE attrelid = conrelid AND attnum = ANY (conkey)) AS columns,
              (SELECT string_agg(quote_ident(attname), chr(10) ORDER BY array_position(confkey, attnum))
                FROM pg_attribute WHERE attrelid = confrelid AND attnum = ANY (confkey)) AS parent_columns
            FROM found WHERE conparentid NOT IN (SELECT id FROM found) ORDER BY 2, 1""";

    private static final String ROOT = """
            WITH RECURSIVE ancestor (id, depth) AS (
              SELECT to_regclass(?)::oid, 0
              UNION SELECT inhparent, depth + 1 FROM pg_inherits JOIN ancestor ON inhrelid = id)
            SELECT id::regclass::text FROM ancestor ORDER BY depth DESC, id LIMIT 1""";

    /**
     * Selects the source of a function. A {@code BEGIN ATOMIC} body is not stored in {@code prosrc}, and for a C
     * function {@code prosrc} holds only a symbol name.
     */
    private static final String SOURCE = """
            CASE WHEN p.prolang IN (SELECT oid FROM pg_language WHERE lanname IN ('c', 'internal')) THEN ''
              WHEN p.prosrc = '' THEN pg_get_functiondef(p.oid) ELSE p.prosrc END AS source""";

    private static final String TRIGGERS = PARTS + "SELECT DISTINCT tgname AS name, " + SOURCE + """
             FROM pg_trigger JOIN pg_proc p ON p.oid = tgfoid
            WHERE tgrelid IN (SELECT id FROM part) AND NOT tgisinternal AND tgenabled <> 'D' AND tgtype & %d <> 0
            UNION ALL
            SELECT rulename, substring(pg_get_ruledef(oid) FROM '\\mDO\\M.*') FROM pg_rewrite
            WHERE ev_class IN (SELECT id FROM part) AND ev_type = '%s'""";

    /**
     * Looks up functions by name. Built-in functions are left out because they read no user tables, except for
     * functions such as {@code query_to_xml}, which execute a query that is passed as text.
     */
    private static final String ROUTINES = "SELECT proname AS name, provolatile, " + SOURCE + """
            , proname ~ '_to_xml|^ts_stat|^dblink' AS executes_text
            FROM pg_proc p WHERE lower(proname) = ANY (string_to_array(?, ',')) AND prokind <> 'a'
              AND (pronamespace <> 'pg_catalog'::regnamespace OR proname ~ '_to_xml|^ts_stat')""";

    private final Connection connection;
    private final Dialect dialect;

    PostgreSqlCatalog(Connection connection, Dialect dialect) {
        this.connection = connection;
        this.dialect = dialect;
    }

    @Override
    public String canonicalName(String table) throws SQLException {
        return dialect.quotedTableName(connection, table);
    }

    @Override
    public String partitionRoot(String table) throws SQLException {
        return Sql.queryString(connection, ROOT, canonicalName(table));
    }

    @Override
    public List<String> findTablesByName(String name) throws SQLException {
        String[] parts = name.replace("\"", "").toLowerCase(Locale.ROOT).split("\\.", -1);
        String schema = parts.length > 1 ? parts[parts.length - 2] : "";
        // Search pg_class directly, because to_regclass fails for a schema on which the role lacks USAGE.
        return Sql.queryColumn(
                connection,
                "SELECT c.oid::regclass::text FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace"
                        + " WHERE relkind IN ('r', 'p', 'v', 'f') AND lower(relname) = ? AND ? IN ('', lower(nspname))"
                        + " AND has_schema_privilege(n.oid, 'USAGE') AND nspname !~ '^(pg_|information_schema)'"
                        + " ORDER BY pg_table_is_visible(c.oid) DESC LIMIT 10",
                parts[parts.length - 1],
                schema);
    }

    @Override
    public List<String> tablesInSameSchema(String table) throws SQLException {
        String select = "SELECT oid::regclass::text FROM pg_class WHERE relkind IN ('r', 'p') AND NOT relispartition"
                + " AND relnamespace = (SELECT relnamespace FROM pg_class WHERE oid = to_regclass(?)) ORDER BY 1";
        return Sql.queryColumn(connection, select, canonicalName(table));
    }

    @Override
    public List<ForeignKey> foreignKeysTo(String table) throws SQLException {
        List<ForeignKey> keys = new ArrayList<>();
        for (Map<String, String> row : Sql.queryRows(connection, FOREIGN_KEYS, canonicalName(table))) {
            keys.add(new ForeignKey(
                    row.getOrDefault("conname", ""),
                    row.getOrDefault("child", ""),
                    row.getOrDefault("columns", "").lines().toList(),
                    row.getOrDefault("parent", ""),
                    row.getOrDefault("parent_columns", "").lines().toList(),
                    parseReferentialAction(row.getOrDefault("confdeltype", "")),
                    parseReferentialAction(row.getOrDefault("confupdtype", ""))));
        }
        return keys;
    }

    private static ReferentialAction parseReferentialAction(String letter) {
        return switch (letter) {
            case "c" -> ReferentialAction.CASCADE;
            case "n", "d" -> ReferentialAction.SET_NULL;
            default -> ReferentialAction.RESTRICT;
        };
    }

    @Override
    public List<Routine> triggers(String table, TriggerEvent event) throws SQLException {
        // The arguments are the event's bit in pg_trigger.tgtype and the event's code in pg_rewrite.ev_type.
        String query =
                switch (event) {
                    case INSERT -> String.format(Locale.ROOT, TRIGGERS, 4, "3");
                    case UPDATE -> String.format(Locale.ROOT, TRIGGERS, 16, "2");
                    case DELETE -> String.format(Locale.ROOT, TRIGGERS, 8, "4");
                };
        return Sql.queryRows(connection, query, canonicalName(table)).stream()
                .map(row -> new Routine(row.getOrDefault("name", ""), row.getOrDefault("source", ""), false))
                .toList();
    }

    @Override
    public List<Routine> routines(Collection<String> names) throws SQLException {
        if (names.isEmpty()) {
            return List.of();
        }
        return Sql.queryRows(connection, ROUTINES, String.join(",", names)).stream()
                .map(row -> new Routine(
                        row.getOrDefault("name", ""),
                        "t".equals(row.get("executes_text")) ? null : row.getOrDefault("source", ""),
                        "i".equals(row.get("provolatile"))))
                .toList();
    }

    @Override
    public boolean isView(String table) throws SQLException {
        return Sql.queryString(
                        connection, "SELECT relkind FROM pg_class WHERE oid = to_regclass(?)", canonicalName(table))
                .equals("v");
    }

    @Override
    public String viewDefinition(String view) throws SQLException {
        return Sql.queryString(connection, "SELECT pg_get_viewdef(to_regclass(?))", canonicalName(view));
    }
}
