package dev.freno.change.plan.check;

import dev.freno.change.plan.ChangePlan;
import dev.freno.change.plan.Planning;
import dev.freno.change.plan.effects.Names;
import dev.freno.change.sql.RefusedException;
import dev.freno.change.sql.RefusedException.Reason;
import dev.freno.change.sql.Sql;
import dev.freno.change.sql.SqlFailure;
import dev.freno.change.table.PostgreSqlDialect;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Refuses a job whose MySQL or MariaDB session has a setting that would break replication or the job's result. The values
 * come from the server, because a setting can come from the address, an option file, {@code init_connect} or a connection
 * pool. A setting is refused only where it does harm, so {@code sql_log_bin = 0} is accepted on a server without replicas.
 *
 * <p>PostgreSQL needs no such check. Its replication does not depend on the session, and the settings that could alter a
 * key or a timeout are set again in each transaction.
 */
final class SessionSettingsCheck {
    private static final String SESSION_VARIABLES = "SHOW SESSION VARIABLES WHERE variable_name IN ('log_bin',"
            + " 'sql_log_bin', 'skip_replication', 'wsrep_on', 'wsrep_provider', 'group_replication_group_name',"
            + " 'system_versioning_asof')";

    private static final Pattern READS_CLOCK = Pattern.compile(
            "(?i)\\b(NOW|CURDATE|CURTIME|UNIX_TIMESTAMP|LOCALTIME(STAMP)?|(CURRENT|UTC)_(DATE|TIME|TIMESTAMP))\\b");

    private static final String WHERE_TO_LOOK =
            "Look for it in the address (sessionVariables), in an option file (init-command), and in the server's init_connect";

    private final Connection connection;
    private final ChangePlan plan;
    private final Map<String, String> variables = new HashMap<>();

    private SessionSettingsCheck(Connection connection, ChangePlan plan) throws SQLException {
        this.connection = connection;
        this.plan = plan;
        Sql.queryRows(connection, SESSION_VARIABLES)
                .forEach(row -> variables.put(row.getOrDefault("variable_name", ""), row.getOrDefault("value", "")));
    }

    static void check(Planning planning, ChangePlan plan) throws SQLException {
        if (!(planning.dialect() instanceof PostgreSqlDialect)) {
            SessionSettingsCheck check = new SessionSettingsCheck(planning.connection(), plan);
            check.requireReplication();
            check.requireCurrentRows();
            check.requireRunningClock();
        }
    }

    private void requireReplication() throws SQLException {
        String setting = findSettingThatStopsReplication();
        if (!setting.isEmpty()) {
            throw refusal(
                    "the session has " + setting + ", so the other servers would get neither the job's changes nor"
                            + " its checkpoint, and would stop when a later job changes the checkpoint. To change the rows on all"
                            + " servers, remove that setting. " + WHERE_TO_LOOK
                            + ". To change them on this server only, run the statement with mysql");
        }
    }

    private String findSettingThatStopsReplication() throws SQLException {
        if (is("wsrep_on", "OFF")
                && !is("wsrep_provider", "none")
                && Set.of("1", "ON").contains(Sql.queryString(connection, "SELECT @@global.wsrep_on"))) {
            return "wsrep_on = OFF";
        }
        String setting = is("sql_log_bin", "OFF")
                ? "sql_log_bin = 0"
                : is("skip_replication", "ON") ? "skip_replication = 1" : "";
        return !setting.isEmpty() && is("log_bin", "ON") && mayHaveReplicas() ? setting : "";
    }

    private boolean is(String variable, String value) {
        return value.equals(variables.get(variable));
    }

    /** MariaDB counts each replica that has connected since its start. MySQL lists only the connected ones. */
    private boolean mayHaveReplicas() throws SQLException {
        List<Map<String, String>> connections =
                Sql.queryRows(connection, "SHOW GLOBAL STATUS LIKE 'Slave_connections'");
        if (!connections.isEmpty()) {
            return !"0".equals(connections.get(0).get("value"));
        }
        try {
            return is("wsrep_on", "ON")
                    || !variables
                            .getOrDefault("group_replication_group_name", "")
                            .isEmpty()
                    || !Sql.queryRows(connection, "SHOW REPLICAS").isEmpty();
        } catch (SQLException denied) {
            if (SqlFailure.of(denied).kind() != SqlFailure.Kind.FINAL) {
                throw denied;
            }
            return true;
        }
    }

    /** MariaDB applies {@code system_versioning_asof} to the queries that find a job's rows, but not to its changes. */
    private void requireCurrentRows() throws SQLException {
        if (variables.getOrDefault("system_versioning_asof", "DEFAULT").equals("DEFAULT")) {
            return;
        }
        Set<String> words = Names.findWords(plan.key().table() + " " + plan.statements());
        for (String table : Sql.queryColumn(
                connection, "SELECT table_name FROM information_schema.tables WHERE table_type = 'SYSTEM VERSIONED'")) {
            if (words.contains(Names.normalize(table))) {
                throw refusal("the session has system_versioning_asof, so freno would look for the rows in an earlier"
                        + " version of " + table + ". Remove that setting, which a DELETE or UPDATE ignores. "
                        + WHERE_TO_LOOK);
            }
        }
    }

    /** A chunk that needs one snapshot stops the session's clock, and afterwards lets it follow the real time again. */
    private void requireRunningClock() throws SQLException {
        if ((plan.statements().size() > 1 || plan.readsOtherRows())
                && READS_CLOCK.matcher(plan.statements().toString()).find()
                && Sql.queryString(connection, "SELECT ABS(TIMESTAMPDIFF(SECOND, NOW(), SYSDATE())) > 60")
                        .equals("1")) {
            throw refusal(
                    "the session has SET timestamp, which freno cannot keep for all chunks of this job. Write that"
                            + " time into the statements in place of the clock, such as NOW()");
        }
    }

    private static RefusedException refusal(String explanation) {
        return new RefusedException(Reason.UNSUPPORTED_STATEMENT, explanation);
    }
}
