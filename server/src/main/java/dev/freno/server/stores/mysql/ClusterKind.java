package dev.freno.server.stores.mysql;

import dev.freno.server.net.MySqlConnection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;

/** The clustering technology of a server, whose replication does not appear in {@code SHOW REPLICA STATUS}. */
enum ClusterKind {
    /** The server is in no cluster: it uses ordinary replication, or none. */
    NONE,
    AURORA,
    GALERA,
    /** MySQL's Group Replication. */
    GROUP;

    private static final String VARIABLES = "show global variables"
            + " where variable_name in ('aurora_server_id', 'wsrep_on', 'wsrep_provider', 'group_replication_group_name')";

    /** How often to detect again on a server that has a cluster's plugin, and so can join a cluster with one statement. */
    private static final Duration INTERVAL_WITH_PLUGIN = Duration.ofSeconds(1);

    /** The query costs a server more than any other probe, and a plugin is rarely installed at run time. */
    private static final Duration INTERVAL_WITHOUT_PLUGIN = Duration.ofSeconds(30);

    /** @param expiresNanos when to detect again; never for a server that is in a cluster */
    record Detection(ClusterKind kind, long expiresNanos) {}

    /** Detects a server's clustering technology from its global variables. */
    static Detection detect(MySqlConnection connection, long nowNanos) throws SQLException {
        Map<String, String> variables = connection.query(VARIABLES).valuesByName();
        ClusterKind kind = fromVariables(variables);
        boolean hasPlugin = variables.containsKey("group_replication_group_name")
                || !variables.getOrDefault("wsrep_provider", "none").equalsIgnoreCase("none");
        Duration interval = hasPlugin ? INTERVAL_WITH_PLUGIN : INTERVAL_WITHOUT_PLUGIN;
        return new Detection(kind, kind == NONE ? nowNanos + interval.toNanos() : Long.MAX_VALUE);
    }

    private static ClusterKind fromVariables(Map<String, String> variables) {
        if (variables.containsKey("aurora_server_id")) {
            return AURORA;
        }
        if ("ON".equals(variables.get("wsrep_on"))) {
            return GALERA;
        }
        return variables.getOrDefault("group_replication_group_name", "").isEmpty() ? NONE : GROUP;
    }
}
