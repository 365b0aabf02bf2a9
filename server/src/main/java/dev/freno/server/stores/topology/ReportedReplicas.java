package dev.freno.server.stores.topology;

/**
 * What a server reports about its own replicas.
 *
 * @param count the number of connected standbys of a PostgreSQL primary; 0 for all other servers
 * @param isAuroraMySql whether the server is an Aurora MySQL instance, which lists its readers in
 *     {@code replica_host_status}
 */
public record ReportedReplicas(int count, boolean isAuroraMySql) {
    public static final ReportedReplicas NONE = new ReportedReplicas(0, false);
}
