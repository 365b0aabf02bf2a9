package dev.freno.change.plan;

import dev.freno.change.catalog.Catalog;
import dev.freno.change.catalog.Routine;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.plan.effects.SqlCode;
import dev.freno.change.sql.Sql;
import dev.freno.change.table.Dialect;
import dev.freno.change.table.PostgreSqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Detects statements whose rows depend on the session's role or settings, as under row level security. Each tenant then
 * needs its own checkpoint. For other statements, any role can resume a job that another role has started.
 */
public final class TenantScope {
    private static final String POLICIES_QUERY = """
            SELECT coalesce(pg_get_expr(polqual, polrelid), 'true') FROM pg_policy JOIN pg_class c ON c.oid = polrelid
            WHERE (c.oid = to_regclass(?) OR lower(relname) = ANY (string_to_array(?, ',')))
              AND row_security_active(c.oid)""";

    private static final Pattern CURRENT_ROLE_PATTERN =
            Pattern.compile("(?i)\\b(current_user|session_user|current_role)\\b|\\buser\\(");
    private static final Pattern CURRENT_SETTING_PATTERN =
            Pattern.compile("(?i)\\bcurrent_setting\\s*\\(\\s*'([\\w.]+)'");

    private TenantScope() {}

    /**
     * Returns the role and the values of the settings on which the job's rows depend; empty if they depend on neither.
     */
    public static String of(Connection connection, Dialect dialect, ChangePlan plan) throws SQLException {
        ChangePlan.ChangeWithWhereClause matching = plan.matching();
        String condition = matching == null ? plan.statements().toString() : matching.where();
        if (!(dialect instanceof PostgreSqlDialect)) {
            return CURRENT_ROLE_PATTERN.matcher(condition).find() ? dialect.currentAccount(connection) : "";
        }
        String words = String.join(",", Names.findWords(condition));
        String policies = String.join(
                "\n", Sql.queryColumn(connection, POLICIES_QUERY, plan.key().table(), words));
        StringBuilder text = new StringBuilder(condition + "\n" + policies);
        for (Routine function : Catalog.of(connection, dialect)
                .routines(new SqlCode(plan.statements().get(0).of(policies)).calls())) {
            text.append('\n').append(function.source());
        }
        StringBuilder tenant = new StringBuilder(
                !policies.isEmpty() || CURRENT_ROLE_PATTERN.matcher(condition).find()
                        ? dialect.currentAccount(connection)
                        : "");
        Set<String> settings = new TreeSet<>();
        CURRENT_SETTING_PATTERN.matcher(text).results().forEach(setting -> settings.add(setting.group(1)));
        for (String setting : settings) {
            tenant.append('\n').append(Sql.queryString(connection, "SELECT current_setting(?, true)", setting));
        }
        return tenant.toString();
    }
}
