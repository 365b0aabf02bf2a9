package dev.freno.change.catalog;

import dev.freno.change.catalog.Catalog.ImplicitCall;
import dev.freno.change.catalog.Catalog.Name;
import dev.freno.change.catalog.Catalog.TriggerEvent;
import dev.freno.change.catalog.Routine.Behavior;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Classifies PostgreSQL's functions, operators, casts and triggers by {@code pg_proc}.
 *
 * <p>A function in SQL or PL/pgSQL is judged by its source, because the server does not enforce its declaration. Any
 * other function depends only on its row if it is {@code IMMUTABLE}, or {@code STABLE} and {@code PARALLEL SAFE}. The
 * stable built-in functions that read a table, such as {@code table_to_xml}, are not parallel safe.
 *
 * <p>Not thread-safe.
 */
final class PostgreSqlRoutines {
    /**
     * The columns that describe a function {@code p}. Objects from OID 16384 on were created after {@code initdb}. A
     * {@code BEGIN ATOMIC} body is not stored in {@code prosrc}. The defaults of parameters can call functions, and
     * {@code SET search_path} names the schemas of the tables.
     */
    private static final String FUNCTION = """
            proname, prokind, provolatile, proparallel, p.oid < 16384 AS is_built_in,
            (SELECT nspname FROM pg_namespace n WHERE n.oid = pronamespace) AS nspname,
            CASE WHEN p.oid >= 16384 AND prolang IN (SELECT oid FROM pg_language WHERE lanname IN ('sql', 'plpgsql'))
                    AND NOT (provolatile = 'i' AND EXISTS (SELECT 1 FROM pg_depend
                        WHERE classid = 'pg_proc'::regclass AND objid = p.oid AND deptype = 'e'))
                THEN concat_ws(chr(10) || ';',
                    CASE prosrc WHEN '' THEN substring(pg_get_functiondef(p.oid) FROM '(?:BEGIN ATOMIC|\\mRETURN\\M).*')
                        ELSE prosrc END,
                    pg_get_expr(proargdefaults, 0),
                    (SELECT string_agg(c, ';') FROM unnest(proconfig) c WHERE c LIKE 'search_path=%')) END AS source
            """;

    /** Finds functions by name, and also the functions that a user-defined aggregate of that name calls. */
    private static final String BY_NAME = """
            WITH named AS (SELECT oid AS id, proname AS called FROM pg_proc
                WHERE proname = ANY (string_to_array(?, chr(10))::name[])
                    OR oid >= 16384 AND lower(proname) = ANY (string_to_array(?, chr(10))))
            SELECT called,\s""" + FUNCTION + """
            FROM (SELECT id, called FROM named UNION SELECT unnest(ARRAY[aggtransfn, aggfinalfn])::oid, called
                FROM named JOIN pg_aggregate ON aggfnoid = id WHERE id >= 16384) used JOIN pg_proc p ON p.oid = id""";

    private static final String OPERATORS_AND_CASTS = "SELECT syntax, spelling, cast_type, " + FUNCTION + """
            FROM (SELECT 'OPERATOR' AS syntax, oprname::text AS spelling, oprcode::oid AS id, NULL::oid AS cast_type
                FROM pg_operator WHERE oid >= 16384
                UNION SELECT CASE castcontext WHEN 'e' THEN 'EXPLICIT_CAST' ELSE 'AUTOMATIC_CAST' END, '', castfunc,
                    (SELECT t.oid FROM pg_type t WHERE t.oid IN (castsource, casttarget) AND t.oid >= 16384
                        AND NOT EXISTS (SELECT 1 FROM pg_class c WHERE c.oid = typrelid AND relkind <> 'c')
                        ORDER BY t.oid = castsource DESC LIMIT 1)
                FROM pg_cast WHERE oid >= 16384) used JOIN pg_proc p ON p.oid = id""";

    /** Finds the functions that accept a whole row as their only argument. */
    private static final String ATTRIBUTES = "SELECT 'ATTRIBUTE' AS syntax, proname AS spelling, " + FUNCTION + """
            FROM pg_proc p JOIN pg_type t ON t.oid = proargtypes[0]
            WHERE (lower(proname) = ANY (string_to_array(?, chr(10))) OR proname = ANY (string_to_array(?, chr(10))))
                AND pronargs - pronargdefaults <= 1
                AND (typtype IN ('c', 'd') OR typname IN ('record', 'any', 'anyelement', 'anynonarray', 'anycompatible',
                    'anycompatiblenonarray'))""";

    /**
     * In {@code tgtype}, the bit 1 stands for {@code FOR EACH ROW}, and 2 for {@code BEFORE}. Before PostgreSQL 15,
     * {@code tgisinternal} is set not only for the server's own triggers, but also for those that a partition inherits.
     */
    private static final String TRIGGERS = PostgreSqlCatalog.PARTS
            + "SELECT DISTINCT tgname, tgtype & 2 = 2 AS is_before, tgtype & 1 = 0 AS is_per_statement,"
            + " (SELECT CASE WHEN bool_and(attgenerated = '') THEN string_agg(attname, chr(10) ORDER BY attname) END"
            + " FROM pg_attribute WHERE attrelid = tgrelid AND attnum = ANY (tgattr)) AS update_of,"
            + " prosrc || CASE WHEN tgqual IS NULL THEN '' ELSE pg_get_triggerdef(pg_trigger.oid) END"
            + " ILIKE '%pg_trigger_depth%' AS has_recursion_guard,"
            + " (SELECT string_agg(concat_ws(chr(10), s.tgoldtable, s.tgnewtable), chr(10) ORDER BY s.tgname)"
            + " FROM pg_trigger s WHERE s.tgrelid = pg_trigger.tgrelid AND s.tgfoid = pg_trigger.tgfoid)"
            + " AS transition_tables,"
            + " CASE WHEN tgqual IS NOT NULL THEN substring(pg_get_triggerdef(pg_trigger.oid)"
            + " FROM ' WHEN [(](.*)[)] EXECUTE ') END AS when_clause,"
            + " quote_ident(split_part(encode(tgargs, 'escape'), chr(92) || '000', 1)) AS first_argument, " + FUNCTION
            + """
            FROM pg_trigger JOIN pg_proc p ON p.oid = tgfoid
            WHERE tgrelid IN (SELECT id FROM part) AND NOT (tgisinternal AND tgconstraint <> 0 AND tgfoid < 16384)
                AND tgenabled <> 'D' AND tgtype & ? <> 0""";

    private static final String RULES = PostgreSqlCatalog.PARTS + """
            SELECT rulename, substring(pg_get_ruledef(oid) FROM '\\m(?:WHERE|DO)\\M.*') AS source FROM pg_rewrite
            WHERE ev_class IN (SELECT id FROM part) AND ev_type::text = ?""";

    private static final String TEXT_TYPES =
            "(SELECT oid FROM pg_type WHERE typcategory = 'S' OR typname IN ('json', 'jsonb', 'hstore', '_text', '_varchar'))";

    private static final String TEXT_COLUMNS = "SELECT DISTINCT attname FROM pg_trigger JOIN pg_attribute"
            + " ON attrelid = tgrelid WHERE tgname = ? AND atttypid IN " + TEXT_TYPES;

    private static final String TEXT_PARAMETERS =
            "SELECT DISTINCT unnest(ARRAY[coalesce(proargnames[n], ''), '$' || n])"
                    + " FROM pg_proc, unnest(coalesce(proallargtypes, proargtypes::oid[])) WITH ORDINALITY AS parameter (type, n)"
                    + " WHERE proname = ? AND type IN " + TEXT_TYPES;

    private static final String ARGUMENTS_WITH_SQL =
            "SELECT DISTINCT 'TG_ARGV' FROM pg_trigger WHERE tgname = ? AND encode(tgargs, 'escape') ~* '[(]|(select|from|table)[[:space:]]'";

    /** The functions that are harmless, although their declaration does not show it. */
    private static final Map<String, Behavior> EXCEPTIONS = new HashMap<>();

    static {
        declare(
                Behavior.ROW_ONLY,
                "age current_schema current_schemas inet_client_addr inet_server_addr inet_server_port pg_trigger_depth");
        declare(
                Behavior.CLOCK,
                "clock_timestamp statement_timestamp timeofday pg_sleep pg_sleep_for pg_relation_size"
                        + " pg_total_relation_size pg_table_size pg_indexes_size pg_database_size");
        declare(
                Behavior.RANDOM,
                "random random_normal array_sample array_shuffle gen_random_uuid gen_random_bytes gen_salt uuidv4 uuidv7"
                        + " uuid_generate_v1 uuid_generate_v1mc uuid_generate_v4 uuid_generate_v7 pgp_sym_encrypt"
                        + " pgp_sym_encrypt_bytea pgp_pub_encrypt pgp_pub_encrypt_bytea");
        declare(Behavior.CALL_ORDER, "nextval setval currval lastval setseed set_config");
    }

    /** Trigger functions in C that only set the column which their first argument names. */
    private static final Set<String> COLUMN_SETTING_TRIGGERS =
            Set.of("moddatetime", "insert_username", "tsvector_update_trigger", "tsvector_update_trigger_column");

    /** Trigger functions in C that change no table. */
    private static final Set<String> HARMLESS_TRIGGERS =
            Set.of("suppress_redundant_updates_trigger", "triggered_change_notification", "insert_blocker");

    private final CatalogQueries queries;
    private final PostgreSqlTableQueries tableQueries;
    private final PostgreSqlNames spellings;
    private final Map<String, List<Map<String, String>>> functionsByName = new HashMap<>();

    PostgreSqlRoutines(CatalogQueries queries, PostgreSqlTableQueries tableQueries, PostgreSqlNames spellings) {
        this.tableQueries = tableQueries;
        this.queries = queries;
        this.spellings = spellings;
    }

    private static void declare(Behavior behavior, String names) {
        for (String name : names.split(" ", -1)) {
            EXCEPTIONS.put(name, behavior);
        }
    }

    /** Returns all overloads in all schemas. {@code pg_proc} is complete, so a name that it lacks is a keyword or a type. */
    List<Routine> findByName(Collection<Name> names) throws SQLException {
        Set<String> plainNames = names.stream().map(Name::name).collect(Collectors.toSet());
        List<String> missing = plainNames.stream()
                .filter(name -> !functionsByName.containsKey(name))
                .toList();
        if (!missing.isEmpty()) {
            String list = String.join("\n", missing);
            List<Map<String, String>> found =
                    queries.rows(BY_NAME, list + "\n" + spellings.findSpellings(missing), list);
            for (String name : missing) {
                functionsByName.put(
                        name,
                        found.stream()
                                .filter(row -> PostgreSqlNames.canStandFor(name, row.getOrDefault("called", "")))
                                .toList());
            }
        }
        return plainNames.stream()
                .sorted()
                .flatMap(name -> functionsByName.getOrDefault(name, List.of()).stream())
                .map(PostgreSqlRoutines::toFunction)
                .distinct()
                .toList();
    }

    /** Returns the user-defined operators, casts and attributes. The OIDs are those of the tables that the job involves. */
    List<ImplicitCall> findImplicitCalls(Set<String> attributes, Collection<String> tableOids) throws SQLException {
        List<Map<String, String>> rows = new ArrayList<>(queries.rows(OPERATORS_AND_CASTS));
        rows.removeIf(row -> toFunction(row).behavior() == Behavior.ROW_ONLY);
        if (!attributes.isEmpty()) {
            rows.addAll(queries.rows(ATTRIBUTES, String.join("\n", attributes), spellings.findSpellings(attributes)));
        }
        List<ImplicitCall> calls = new ArrayList<>();
        for (Map<String, String> row : rows) {
            String type = row.getOrDefault("cast_type", "");
            calls.add(new ImplicitCall(
                    ImplicitCall.Syntax.valueOf(row.getOrDefault("syntax", "")),
                    row.getOrDefault("spelling", ""),
                    toFunction(row),
                    type.isEmpty() ? Set.of() : PostgreSqlCasts.findWords(queries, type, tableOids)));
        }
        return calls;
    }

    List<Routine> findTriggers(String tableOid, TriggerEvent event) throws SQLException {
        int triggerTypeBit = event == TriggerEvent.INSERT ? 4 : event == TriggerEvent.DELETE ? 8 : 16;
        String ruleType = event == TriggerEvent.INSERT ? "3" : event == TriggerEvent.DELETE ? "4" : "2";
        List<Routine> triggers = new ArrayList<>();
        for (Map<String, String> row : tableQueries.rows(TRIGGERS, tableOid, triggerTypeBit)) {
            String function = row.getOrDefault("proname", "");
            String source = row.getOrDefault("source", "");
            if (source.isEmpty() && COLUMN_SETTING_TRIGGERS.contains(function)) {
                String value = function.equals("moddatetime") ? "CURRENT_TIMESTAMP" : "NULL";
                source = "NEW." + row.get("first_argument") + " := " + value + "; RETURN NEW";
            } else if (source.isEmpty() && function.equals("lo_manage")) {
                source = "PERFORM lo_unlink(OLD." + row.get("first_argument") + "); RETURN NEW";
            } else if (source.isEmpty() && HARMLESS_TRIGGERS.contains(function)) {
                source = "RETURN NEW";
            }
            boolean isBefore = "t".equals(row.get("is_before"));
            boolean isPerStatement = "t".equals(row.get("is_per_statement"));
            triggers.add(new Routine(
                    row.getOrDefault("tgname", ""),
                    PostgreSqlNames.toLowerCase(row.getOrDefault("nspname", "")),
                    isBefore && !isPerStatement ? Routine.Kind.BEFORE_ROW_TRIGGER : Routine.Kind.OTHER_TRIGGER,
                    source.isEmpty() ? Behavior.UNKNOWN : Behavior.AS_IN_SOURCE,
                    source.isEmpty() ? null : source,
                    !"v".equals(row.get("provolatile")),
                    "i".equals(row.get("provolatile")),
                    new Routine.Firing(
                            isPerStatement,
                            isBefore,
                            PostgreSqlNames.toLowerCase(row.getOrDefault("update_of", ""))
                                    .lines()
                                    .toList(),
                            "t".equals(row.get("has_recursion_guard")),
                            PostgreSqlNames.toLowerCase(row.getOrDefault("transition_tables", ""))
                                    .lines()
                                    .toList(),
                            row.getOrDefault("when_clause", ""))));
        }
        for (Map<String, String> row : tableQueries.rows(RULES, tableOid, ruleType)) {
            triggers.add(new Routine(
                    row.getOrDefault("rulename", ""),
                    "",
                    Routine.Kind.RULE,
                    Behavior.AS_IN_SOURCE,
                    row.getOrDefault("source", "")));
        }
        return triggers;
    }

    List<String> findTextColumns(Routine trigger) throws SQLException {
        return queries.column(TEXT_COLUMNS, trigger.name());
    }

    List<String> findTextParameters(Routine routine) throws SQLException {
        return queries.column(
                routine.kind() == Routine.Kind.FUNCTION ? TEXT_PARAMETERS : ARGUMENTS_WITH_SQL, routine.name());
    }

    private static Routine toFunction(Map<String, String> row) {
        String source = row.getOrDefault("source", "");
        boolean isAggregate = Set.of("a", "w").contains(row.getOrDefault("prokind", ""));
        return new Routine(
                row.getOrDefault("proname", ""),
                PostgreSqlNames.toLowerCase(row.getOrDefault("nspname", "")),
                isAggregate ? Routine.Kind.AGGREGATE : Routine.Kind.FUNCTION,
                source.isEmpty() ? behaviorByDeclaration(row) : Behavior.AS_IN_SOURCE,
                source.isEmpty() ? null : source,
                !"v".equals(row.get("provolatile")),
                "i".equals(row.get("provolatile")),
                Routine.Firing.EACH_ROW);
    }

    private static Behavior behaviorByDeclaration(Map<String, String> row) {
        Behavior exception = EXCEPTIONS.get(row.getOrDefault("proname", ""));
        if (exception != null) {
            return exception;
        }
        String volatility = row.getOrDefault("provolatile", "");
        if (volatility.equals("i") || (volatility.equals("s") && "s".equals(row.get("proparallel")))) {
            return Behavior.ROW_ONLY;
        }
        // Only a volatile function can write a table.
        return volatility.equals("s") || "t".equals(row.get("is_built_in"))
                ? Behavior.UNKNOWN_RESULT
                : Behavior.UNKNOWN;
    }
}
