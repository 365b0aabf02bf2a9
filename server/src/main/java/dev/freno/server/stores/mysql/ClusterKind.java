package dev.freno.server.stores.mysql;

import dev.freno.server.net.MySqlConnection;
import java.sql.SQLException;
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
            + " where variable_name in ('aurora_server_id', 'wsrep_on', 'group_replication_group_name')";

    /** Detects a server's clustering technology from its global variables. */
    static ClusterKind detect(MySqlConnection connection) throws SQLException {
        Map<String, String> variables = connection.query(VARIABLES).valuesByName();
        if (variables.containsKey("aurora_server_id")) {
            return AURORA;
        }
        if ("ON".equals(variables.get("wsrep_on"))) {
            return GALERA;
        }
        return variables.getOrDefault("group_replication_group_name", "").isEmpty() ? NONE : GROUP;
    }
}
