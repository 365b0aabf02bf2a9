package dev.freno.change.catalog;

import dev.freno.change.catalog.ForeignKey.ReferentialAction;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.PostgreSqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Reads PostgreSQL's system catalogs, which every role can read completely. */
final class PostgreSqlCatalog implements Catalog {
    /** A recursive {@code WITH} query that lists a table, its partitions, and the tables that inherit from it. */
    static final String PARTS = """
            WITH RECURSIVE part (id) AS (
              SELECT CAST(? AS oid) UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id)
            """;

    /**
     * Lists the foreign keys that reference a table, without the copies that partitions inherit ({@code conparentid}).
     */
    private static final String FOREIGN_KEYS = PARTS + """
            , found AS (SELECT oid AS id, c.conname, c.conrelid, c.confrelid, c.conkey, c.confkey, c.confdeltype,
                c.confupdtype, c.conparentid
              FROM pg_constraint c WHERE contype = 'f' AND confrelid IN (SELECT id FROM part))
            SELECT conname, conrelid, conrelid::regclass::text AS child, confrelid::regclass::text AS parent,
              confdeltype, confupdtype,
              (SELECT string_agg(quote_ident(attname), chr(10) ORDER BY array_position(conkey, attnum))
                FROM pg_attribute WHERE attrelid = conrelid AND attnum = ANY (conkey)) AS columns,
              (SELECT string_agg(quote_ident(attname), chr(10) ORDER BY array_position(confkey, attnum))
                FROM pg_attribute WHERE attrelid = confrelid AND attnum = ANY (confkey)) AS parent_columns
            FROM found WHERE conparentid NOT IN (SELECT id FROM found) ORDER BY 2, 1""";

    /** A foreign table whose server names another database or a file cannot show rows of this database. */
    private static final String TABLES = """
            SELECT c.oid AS id, c.oid::regclass::text AS name, relname, nspname,
                pg_table_is_visible(c.oid) AS is_visible, relkind = 'v' AS is_view,
                EXISTS (SELECT 1 FROM pg_foreign_table JOIN pg_foreign_server s ON s.oid = ftserver
                    WHERE ftrelid = c.oid AND NOT EXISTS (SELECT 1 FROM unnest(srvoptions || ftoptions) o
                        WHERE o LIKE 'filename=%' OR o LIKE 'dbname=%' AND o <> 'dbname=' || current_database())) AS is_proxy,
                (WITH RECURSIVE part (id) AS (SELECT c.oid UNION SELECT inhrelid FROM pg_inherits JOIN part ON inhparent = id)
                    SELECT string_agg(id::regclass::text, chr(10)) FROM part) AS storage
            FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
            WHERE relkind IN ('r', 'p', 'v', 'm', 'f', 'S') AND\s""";

    private static final String COLUMNS = """
            SELECT attname, attgenerated <> '' AS is_generated,
                CASE WHEN attidentity <> '' THEN 'nextval()' ELSE coalesce(pg_get_expr(adbin, adrelid),
                    (SELECT pg_get_expr(typdefaultbin, 0) FROM pg_type WHERE oid = atttypid)) END AS expression
            FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
            WHERE attrelid = CAST(? AS oid) AND attnum > 0 AND NOT attisdropped ORDER BY attnum""";

    private static final String POLICIES = """
            SELECT pg_get_expr(polqual, polrelid) FROM pg_policy
            WHERE polrelid = CAST(? AS oid) AND polqual IS NOT NULL AND row_security_active(polrelid)
                AND EXISTS (SELECT 1 FROM unnest(polroles) r WHERE CASE r WHEN 0 THEN true ELSE pg_has_role(r, 'USAGE') END)""";

    private static final String DEFERRABLE_CONSTRAINTS = PARTS + """
            SELECT conname, contype, string_agg(quote_ident(attname), chr(10) ORDER BY attnum) AS columns,
                string_agg(format_type(atttypid, atttypmod), chr(10) ORDER BY attnum) AS types
            FROM pg_constraint c JOIN pg_attribute ON attrelid = conrelid AND attnum > 0 AND NOT attisdropped
                AND (attnum = ANY (conkey) OR 0 = ANY (conkey))
            WHERE conrelid IN (SELECT id FROM part) AND condeferrable AND contype IN ('p', 'u', 'x') AND conparentid = 0
            GROUP BY c.oid, conname, contype""";

    /** {@code FOR UPDATE} needs the right {@code UPDATE}, and skips the rows that no policy allows the role to update. */
    private static final String MAY_LOCK_ROWS = """
            SELECT 1 FROM pg_class c WHERE oid = CAST(? AS oid) AND has_schema_privilege(relnamespace, 'USAGE')
                AND has_table_privilege(oid, 'SELECT') AND has_any_column_privilege(oid, 'UPDATE')
                AND (NOT row_security_active(oid) OR EXISTS (SELECT 1 FROM pg_policy, unnest(polroles) r
                    WHERE polrelid = c.oid AND polcmd IN ('*', 'w') AND CASE r WHEN 0 THEN true ELSE pg_has_role(r, 'USAGE') END))""";

    private static final String UNINDEXED = """
            SELECT conrelid::regclass || ' (' || (SELECT string_agg(quote_ident(attname), ', ') FROM pg_attribute
              WHERE attrelid = conrelid AND attnum = ANY (conkey)) || ')' AS child
            FROM pg_constraint WHERE contype = 'f' AND confrelid = CAST(? AS oid) AND NOT EXISTS (
              SELECT 1 FROM pg_index WHERE indrelid = conrelid AND indisvalid
                AND (indkey::int2[])[0:cardinality(conkey) - 1] @> conkey)""";

    private static final String KEYS = """
            SELECT 1 FROM pg_index WHERE indrelid = CAST(? AS oid) AND indisunique AND indisvalid
              AND indpred IS NULL AND indexprs IS NULL AND NOT EXISTS (SELECT 1 FROM pg_attribute
                WHERE attrelid = indrelid AND attnum = ANY ((indkey::int2[])[0:indnkeyatts - 1]) AND NOT attnotnull)""";

    private final Connection connection;
    private final CatalogQueries queries;
    private final PostgreSqlTableQueries tableQueries;
    private final Dialect dialect;
    private final PostgreSqlNames spellings;
    private final PostgreSqlRoutines routines;
    private final Map<String, @Nullable TableId> resolvedTables = new HashMap<>();

    /** The OIDs by canonical name. {@code to_regclass} fails for a table in a schema on which the role has no {@code USAGE}. */
    private final Map<String, String> oids = new HashMap<>();

    PostgreSqlCatalog(Connection connection, Dialect dialect) {
        this.connection = connection;
        this.queries = new CatalogQueries(connection);
        this.tableQueries = new PostgreSqlTableQueries(queries);
        this.dialect = dialect;
        this.spellings = new PostgreSqlNames(queries);
        this.routines = new PostgreSqlRoutines(queries, tableQueries, spellings);
    }

    private String canonicalName(String table) throws SQLException {
        TableId id = resolve(table);
        return id == null ? "" : id.name();
    }

    @Override
    public @Nullable TableId resolve(String table) throws SQLException {
        if (!resolvedTables.containsKey(table)) {
            String name = dialect.quotedTableName(connection, table);
            List<Map<String, String>> rows =
                    name.isEmpty() ? List.of() : queries.rows(TABLES + "c.oid = to_regclass(?)", name);
            resolvedTables.put(table, rows.isEmpty() ? null : toTableId(rows.get(0)));
        }
        return resolvedTables.get(table);
    }

    private String oidOf(String table) throws SQLException {
        return oids.getOrDefault(canonicalName(table), "0");
    }

    @Override
    public String objectId(TableId table) throws SQLException {
        return oidOf(table.name());
    }

    private TableId toTableId(Map<String, String> row) {
        String name = row.getOrDefault("name", "");
        TableId.Kind kind = "t".equals(row.get("is_view"))
                ? TableId.Kind.VIEW
                : "t".equals(row.get("is_proxy")) ? TableId.Kind.PROXY : TableId.Kind.TABLE;
        TableId table = new TableId(name, name, kind, Set.copyOf(lines(row, "storage")));
        oids.put(name, row.getOrDefault("id", "0"));
        resolvedTables.put(name, table);
        return table;
    }

    private static List<String> lines(Map<String, String> row, String column) {
        return row.getOrDefault(column, "").lines().toList();
    }

    @Override
    public List<TableId> findTables(Collection<Name> names, Set<String> schemas) throws SQLException {
        if (names.isEmpty()) {
            return List.of();
        }
        // A view or a SECURITY DEFINER function can also reach a schema on which the role has no USAGE.
        String select = TABLES + "(lower(relname) = ANY (string_to_array(?, chr(10)))"
                + " OR relname = ANY (string_to_array(?, chr(10)))) AND nspname !~ '^(pg_|information_schema)' ORDER BY 1";
        List<String> plainNames = names.stream().map(Name::name).toList();
        List<TableId> tables = new ArrayList<>();
        for (Map<String, String> row :
                queries.rows(select, String.join("\n", plainNames), spellings.findSpellings(plainNames))) {
            String schema = row.getOrDefault("nspname", "");
            boolean isInSearchPath =
                    "t".equals(row.get("is_visible")) || schemas.contains(PostgreSqlNames.toLowerCase(schema));
            if (names.stream()
                    .filter(name -> PostgreSqlNames.canStandFor(name.name(), row.getOrDefault("relname", "")))
                    .anyMatch(name -> name.schema().isEmpty()
                            ? isInSearchPath
                            : PostgreSqlNames.canStandFor(name.schema(), schema))) {
                tables.add(toTableId(row));
            }
        }
        return tables;
    }

    @Override
    public List<ColumnDefinition> columns(TableId table) throws SQLException {
        List<ColumnDefinition> columns = new ArrayList<>();
        for (Map<String, String> row : queries.rows(COLUMNS, oidOf(table.name()))) {
            boolean isGenerated = "t".equals(row.get("is_generated"));
            String expression = row.getOrDefault("expression", "");
            columns.add(new ColumnDefinition(
                    row.getOrDefault("attname", ""),
                    isGenerated ? expression : "",
                    isGenerated ? "" : expression,
                    false));
        }
        return columns;
    }

    @Override
    public List<String> largeObjectColumns(TableId table) throws SQLException {
        String select = "SELECT quote_ident(attname) FROM pg_attribute JOIN pg_type t ON t.oid = atttypid"
                + " WHERE attrelid = CAST(? AS oid) AND attnum > 0 AND 'oid'::regtype IN (t.oid, typbasetype, typelem)";
        return queries.column(select, oidOf(table.name()));
    }

    @Override
    public List<String> tablesInSameSchema(String table) throws SQLException {
        String select = "SELECT oid::regclass::text FROM pg_class WHERE relkind IN ('r', 'p') AND NOT relispartition"
                + " AND relnamespace = (SELECT relnamespace FROM pg_class WHERE oid = to_regclass(?)) ORDER BY 1";
        return queries.column(select, canonicalName(table));
    }

    @Override
    public List<ForeignKey> foreignKeysTo(String table) throws SQLException {
        List<ForeignKey> keys = new ArrayList<>();
        for (Map<String, String> row : tableQueries.rows(FOREIGN_KEYS, oidOf(table), this::noteChildTable)) {
            if (!oids.containsKey(row.getOrDefault("child", ""))) {
                tableQueries
                        .rows(TABLES + "c.oid = CAST(? AS oid)", row.getOrDefault("conrelid", "0"))
                        .forEach(this::toTableId);
            }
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

    private void noteChildTable(Map<String, String> foreignKey) {
        tableQueries.addChild(
                foreignKey.getOrDefault("conrelid", "0"),
                parseReferentialAction(foreignKey.getOrDefault("confdeltype", "")) == ReferentialAction.RESTRICT);
    }

    @Override
    public List<String> unindexedForeignKeys(String table) throws SQLException {
        return tableQueries.rows(UNINDEXED, oidOf(table)).stream()
                .map(row -> row.getOrDefault("child", ""))
                .toList();
    }

    @Override
    public boolean mayLockRows(TableId table) throws SQLException {
        return !tableQueries.rows(MAY_LOCK_ROWS, oidOf(table.name())).isEmpty();
    }

    @Override
    public boolean hasKey(TableId table) throws SQLException {
        return !tableQueries.rows(KEYS, oidOf(table.name())).isEmpty();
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
        return routines.findTriggers(oidOf(table), event);
    }

    @Override
    public List<Routine> routines(Collection<Name> names) throws SQLException {
        return routines.findByName(names);
    }

    @Override
    public List<String> textColumnsOfTrigger(Routine trigger) throws SQLException {
        return routines.findTextColumns(trigger);
    }

    @Override
    public List<String> textParameters(Routine routine) throws SQLException {
        return routines.findTextParameters(routine);
    }

    @Override
    public List<ImplicitCall> implicitCalls(Set<String> attributes) throws SQLException {
        return routines.findImplicitCalls(attributes, oids.values());
    }

    @Override
    public List<String> rowSecurityConditions(TableId table) throws SQLException {
        return queries.column(POLICIES, oidOf(table.name()));
    }

    @Override
    public List<DeferrableConstraint> deferrableConstraints(TableId table) throws SQLException {
        return queries.rows(DEFERRABLE_CONSTRAINTS, oidOf(table.name())).stream()
                .map(row -> new DeferrableConstraint(
                        row.getOrDefault("conname", ""),
                        lines(row, "columns"),
                        "x".equals(row.get("contype")) ? List.of() : lines(row, "types")))
                .toList();
    }

    @Override
    public String viewDefinition(TableId view) throws SQLException {
        return Sql.queryString(connection, "SELECT pg_get_viewdef(CAST(? AS oid))", oidOf(view.name()));
    }

    @Override
    public boolean hasHeirs(TableId table) throws SQLException {
        String select = "SELECT 1 FROM pg_class WHERE oid = CAST(? AS oid) AND relkind <> 'p'";
        return table.storage().size() > 1
                && !queries.rows(select, oidOf(table.name())).isEmpty();
    }

    @Override
    public boolean hasColumnsThatDifferOnlyInCase(TableId table) throws SQLException {
        List<ColumnDefinition> columns = columns(table);
        return columns.stream()
                        .map(column -> column.name().toLowerCase(Locale.ROOT))
                        .distinct()
                        .count()
                < columns.size();
    }

    @Override
    public boolean mayReadAllColumns(String table) throws SQLException {
        String select =
                "SELECT 1 FROM pg_class c JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped"
                        + " WHERE c.oid = CAST(? AS oid) AND NOT (has_schema_privilege(relnamespace, 'USAGE')"
                        + " AND has_column_privilege(c.oid, attnum, 'SELECT')) LIMIT 1";
        return queries.rows(select, oidOf(table)).isEmpty();
    }

    @Override
    public List<String> checkConditions(TableId table) throws SQLException {
        String select = PARTS + """
                SELECT DISTINCT pg_get_expr(conbin, conrelid) FROM pg_constraint
                WHERE contype = 'c' AND (conrelid IN (SELECT id FROM part)
                  OR contypid IN (SELECT atttypid FROM pg_attribute WHERE attrelid IN (SELECT id FROM part)))""";
        return queries.column(select, oidOf(table.name()));
    }

    @Override
    public String equalityOf(TableId table, String column) throws SQLException {
        String select = """
                SELECT attname, CASE WHEN type ~ '^(smallint|integer|bigint|numeric.[0-9]+,0.)$' THEN 'integer'
                  WHEN type ~ '^(text|character varying)' THEN
                    (SELECT CASE WHEN collisdeterministic THEN 'text' ELSE collname::text END FROM pg_collation WHERE oid = attcollation)
                  ELSE type END AS equality
                FROM pg_attribute, format_type(atttypid, atttypmod) type WHERE attrelid = CAST(? AS oid)""";
        return queries.rows(select, oidOf(table.name())).stream()
                .filter(row -> PostgreSqlNames.canStandFor(column, row.getOrDefault("attname", "")))
                .map(row -> row.getOrDefault("equality", ""))
                .collect(Collectors.joining(","));
    }

    @Override
    public boolean hasRestrictingSelfReference(String table) throws SQLException {
        String select = "SELECT conname FROM pg_constraint WHERE contype = 'f'"
                + " AND conrelid = to_regclass(?) AND confrelid = conrelid AND confdeltype IN ('a', 'r')";
        return !Sql.queryColumn(connection, select, PostgreSqlDialect.regclassName(table))
                .isEmpty();
    }
}
