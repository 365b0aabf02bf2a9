package dev.freno.change.run;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.plan.ChangePlan;
import dev.freno.change.sql.Sql;
import dev.freno.change.syntax.SqlTemplate;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.PostgreSqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Finds out whether an error within a job's statements can be swallowed, by {@code IGNORE} or by the exception handler
 * of a trigger or function. Such a handler would also swallow the errors that only freno causes, with its short lock
 * timeout or with {@code REPEATABLE READ}, and would silently skip a write for which the plain statement waits.
 */
final class ErrorSwallowingSql {
    /**
     * Finds a function that may catch errors, if the job names it, or if the job can fire a trigger. The parameters are
     * the job's tables and its text.
     */
    private static final String POSTGRESQL = """
            WITH RECURSIVE reached (id) AS (
                SELECT to_regclass(name)::oid FROM unnest(string_to_array(?, chr(10))) name
                UNION SELECT child FROM reached JOIN (
                    SELECT inhparent AS parent, inhrelid AS child FROM pg_inherits
                    UNION ALL SELECT confrelid, conrelid FROM pg_constraint WHERE contype = 'f') link ON parent = id)
            SELECT 1 FROM pg_proc JOIN pg_language l ON l.oid = prolang
            WHERE lanname NOT IN ('c', 'internal', 'sql') AND (lanname <> 'plpgsql' OR prosrc ~* '\\mexception\\M.*\\mwhen\\M')
                AND (strpos(lower(? COLLATE "C"), lower(proname)) > 0
                    OR EXISTS (SELECT 1 FROM pg_trigger JOIN reached ON tgrelid = id WHERE NOT tgisinternal OR tgfoid >= 16384))
            LIMIT 1""";

    private static final String MYSQL_FUNCTIONS =
            "SELECT 1 FROM information_schema.routines WHERE routine_schema <> 'sys'"
                    + " AND LOCATE(LOWER(routine_name), LOWER(?)) > 0 LIMIT 1";

    private ErrorSwallowingSql() {}

    static boolean maySwallowErrors(Connection connection, Dialect dialect, ChangePlan plan) throws SQLException {
        String text = plan.statements().stream().map(SqlTemplate::toString).collect(Collectors.joining("\n"));
        if (dialect instanceof PostgreSqlDialect) {
            return !Sql.queryString(connection, POSTGRESQL, String.join("\n", plan.tables()), text)
                    .isEmpty();
        }
        Catalog catalog = Catalog.of(connection, dialect);
        for (String table : plan.tables()) {
            for (Catalog.TriggerEvent event : Catalog.TriggerEvent.values()) {
                if (!catalog.triggers(table, event).isEmpty()) {
                    return true;
                }
            }
        }
        return plan.statements().stream().anyMatch(sql -> sql.containsKeyword(Set.of("IGNORE")))
                || !Sql.queryString(connection, MYSQL_FUNCTIONS, text).isEmpty();
    }
}
