package dev.freno.server.group.mysql;

import dev.freno.core.time.TimeSource;
import dev.freno.server.config.NodeGroupSettings;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Reads the state of a group from the tables of its MySQL backend, without joining the group. Not thread-safe. */
public final class MySqlBackendInspector {
    /**
     * The timeout for inspecting one table of the MySQL backend. It is generous because the first query of a freshly
     * started JVM is slow.
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final int MAX_ROWS = 1000;
    private static final String AGE = "timestampdiff(second, last_seen_active, now())";
    private static final String IN_OWN_DOMAINS = " where (domain = ? or (share_domain = ? and share_domain <> ''))";
    private static final String LEASES = "select convert(domain using utf8mb4), convert(service_id using utf8mb4), "
            + AGE + ", " + LeaseTable.EXPIRED + " from service_election" + IN_OWN_DOMAINS + " order by domain limit "
            + MAX_ROWS;
    private static final String SERVICES = "select convert(domain using utf8mb4), convert(service_id using utf8mb4), "
            + AGE + " from service_health" + IN_OWN_DOMAINS + " and last_seen_active >= now() - interval 1 hour"
            + " order by domain, service_id limit " + MAX_ROWS;

    private final BackendConnection backendConnection;
    private final BackendConnector backend;
    private final String domain;
    private final String shareDomain;
    private final List<String> errors = new ArrayList<>();
    private final List<String> warnings = new ArrayList<>();
    private final List<MySqlBackendStatus.Lease> leases = new ArrayList<>();
    private final List<MySqlBackendStatus.NodeHeartbeat> services = new ArrayList<>();
    private final Map<String, Long> activeRuleCounts = new HashMap<>();

    private MySqlBackendInspector(BackendConnector backend, String domain, String shareDomain) {
        this.backend = backend;
        this.domain = domain;
        this.shareDomain = shareDomain;
        backendConnection = new BackendConnection(backend, TIMEOUT);
    }

    /**
     * Reads the leases, nodes and rule counts from the backend, and checks its tables. Blocks. Failed queries are
     * listed in the report instead of being thrown.
     *
     * @throws IllegalArgumentException if the CA file for TLS is unreadable; the message names the file
     */
    public static MySqlBackendStatus inspect(
            NodeGroupSettings.MySqlBackend settings, String domain, String shareDomain, TimeSource moments) {
        MySqlBackendInspector inspection =
                new MySqlBackendInspector(new BackendConnector(settings, moments), domain, shareDomain);
        try {
            return inspection.buildReport();
        } finally {
            inspection.backendConnection.close();
        }
    }

    private MySqlBackendStatus buildReport() {
        try {
            backendConnection.run(connection -> true);
            BackendTableValidator.ALL.forEach(this::inspectTable);
        } catch (SQLException e) {
            errors.add("the " + backend + " cannot be used: " + BackendErrors.describeError(e));
        }
        return new MySqlBackendStatus(
                backend.toString(),
                domain,
                leases,
                services,
                activeRuleCounts.getOrDefault(RuleTable.THROTTLES.table, 0L),
                activeRuleCounts.getOrDefault(RuleTable.HOSTS.table, 0L),
                activeRuleCounts.getOrDefault(RuleTable.EXEMPTIONS.table, 0L),
                activeRuleCounts.getOrDefault(RuleTable.PAUSES.table, 0L),
                errors,
                warnings);
    }

    private void inspectTable(BackendTableValidator check) {
        try {
            backendConnection.run(connection -> {
                check.testPrivileges(connection);
                warnings.addAll(check.findWarnings(connection));
                inspect(connection, check.table());
                return true;
            });
        } catch (SQLException e) {
            (check.isTableRequired() ? errors : warnings).add(check.table() + ": " + BackendErrors.describeError(e));
        }
    }

    private void inspect(Connection connection, String table) throws SQLException {
        switch (table) {
            case "service_election" ->
                leases.addAll(JdbcStatements.queryRows(
                        connection,
                        LEASES,
                        row -> new MySqlBackendStatus.Lease(
                                row.getString(1), row.getString(2), row.getLong(3), row.getInt(4) == 0),
                        domain,
                        shareDomain));
            case "service_health" ->
                services.addAll(JdbcStatements.queryRows(
                        connection,
                        SERVICES,
                        row -> new MySqlBackendStatus.NodeHeartbeat(row.getString(1), row.getString(2), row.getLong(3)),
                        domain,
                        shareDomain));
            case RuleAuthorTable.NAME -> {}
            default -> {
                for (RuleTable rules : RuleTable.values()) {
                    if (rules.table.equals(table)) {
                        activeRuleCounts.put(table, rules.countActiveRules(connection));
                    }
                }
            }
        }
    }
}
